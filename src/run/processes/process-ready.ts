/** Chooses the ready check of a process. `start` and `check` share this, so that they reject the same settings. */

import { ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { portIn } from '../../supervisor/config/ports.ts';
import { defaultTiming, type ReadyCheck } from '../../supervisor/ready/check.ts';
import { resolveReady } from '../../supervisor/ready/setting.ts';
import { endpointOf } from '../etcd/process-endpoint.ts';
import { type RunOptions, stateDirOf } from '../options.ts';
import type { ProcessSettings } from '../project/process-settings.ts';

export interface Checked {
  /** How clients reach the process, or null if it is not an etcd. */
  readonly endpoint: MemberEndpoint | null;
  readonly ready: ReadyCheck;
}

/**
 * Returns how to tell that a process is ready. An etcd is ready when it knows a leader, unless its own settings say otherwise. `env` is the
 * environment of the process. The error says what is wrong with the settings.
 */
export async function readyCheckOf(
  command: string,
  env: EnvironmentVariables,
  { own, all, cwd, port: set }: ProcessSettings,
  options: RunOptions,
): Promise<Result<Checked, string>> {
  const port = set ?? (options.setPorts ? null : portIn(env));
  const found = await endpointOf({ command, env, cwd, settings: all.etcd, port }, options);
  if (!found.ok) return found;
  const endpoint = found.value;
  if (own.ready === null && endpoint !== null) {
    // For a test or a scenario, a cluster with an alarm has not recovered.
    const alarms = options.isIsolated ? {} : { toleratesAlarms: { stateDir: stateDirOf(options) } };
    return ok({ endpoint, ready: { type: 'etcd', endpoint, ...alarms, ...defaultTiming } });
  }
  const ready =
    all.ready === null
      ? ok({ type: 'started' } as const)
      : resolveReady(all.ready, port, { ...env, ...all.env }, all.host);
  if (!ready.ok) return ready;
  // Tests and scenarios judge by readiness, so they keep asking.
  const isQuiet = all.ready?.type === 'http' && all.ready.intervalMs === undefined && !options.isIsolated;
  return ok({ endpoint, ready: { ...ready.value, ...(isQuiet && { isQuiet }) } });
}
