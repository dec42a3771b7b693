/** The setting `recovery`: whether the bundled member recovers from faults as soon as it can, or when etcd does. */
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { err, ok, type Result } from '../base/result.ts';

export const recoveries = ['etcd', 'fast'] as const;
export type Recovery = (typeof recoveries)[number];

/** Passes the setting to a member. Real etcd ignores it. */
export const recoveryVariable = 'CLUSTERCTL_RECOVERY';

export const recoveryExpected = `expected ${recoveries.join(' or ')}`;

export function parseRecovery(text: string): Result<Recovery, string> {
  const recovery = recoveries.find((name) => name === text);
  return recovery === undefined ? err(recoveryExpected) : ok(recovery);
}

/** Returns the setting in an environment, or null if the variable is unset or empty. */
export function recoveryIn(environment: EnvironmentVariables): Result<Recovery | null, string> {
  const text = environment[recoveryVariable] ?? '';
  if (text === '') return ok(null);
  const recovery = parseRecovery(text);
  return recovery.ok
    ? recovery
    : err(`invalid value ${JSON.stringify(text)} for ${recoveryVariable}: ${recovery.error}`);
}
