/** What `restart` and `rolling-restart` share for --etcd-version: members come back as another release of the bundled etcd. */

import { oneOf, orElse } from '../base/json-check.ts';
import { pollUntil } from '../base/poll-until.ts';
import { err, ok, type Result } from '../base/result.ts';
import { parseReleaseName, type ReleaseName, releaseNames } from '../etcd/releases.ts';
import type { FlagRequirement } from './requirements.ts';
import { type Outcome, type ProcessTools, processCalled, success } from './tools.ts';
import { type Flags, flagValue, flagWords, type Words } from './words.ts';

export interface ReleaseChange {
  /** Absent if the members stay what they are. */
  readonly etcdVersion?: ReleaseName | undefined;
}

const startTimeoutMs = 60_000;

export const releaseFlags: Flags = {
  'etcd-version': { takes: 'value', summary: 'Come back as this version of etcd', values: releaseNames },
};

export const releaseRequirement: FlagRequirement<ReleaseChange> = {
  flag: '--etcd-version',
  isSet: ({ etcdVersion }) => etcdVersion !== undefined,
  requires: ['bundled'],
};

export const releaseFields = { etcdVersion: orElse(oneOf(releaseNames), undefined) };

export function releaseIn(words: Words): Result<ReleaseChange, string> {
  const text = flagValue(words, 'etcd-version');
  if (text === null) return ok({});
  const release = parseReleaseName(text);
  return release.ok ? ok({ etcdVersion: release.value }) : err(`--etcd-version ${text}: ${release.error}`);
}

export function releaseWords({ etcdVersion }: ReleaseChange): readonly string[] {
  return flagWords({ 'etcd-version': etcdVersion ?? null });
}

/** Returns the words that follow "restarted" in the text of a fault. */
export function releaseText({ etcdVersion }: ReleaseChange): string {
  return etcdVersion ? ` as etcd ${etcdVersion}` : '';
}

/**
 * Runs `restart`, which starts these members as the wanted release, and waits until they are ready. If that fails, those that do not run as
 * the new release keep the old one, so that their next start works.
 */
export async function restartAs(
  { etcdVersion }: ReleaseChange,
  names: readonly string[],
  restart: () => Promise<Outcome>,
  tools: ProcessTools,
  over: AbortSignal,
): Promise<Outcome> {
  if (!etcdVersion) return restart();
  const changes: { readonly name: string; readonly starts: number; undo(): void }[] = [];
  const hasChanged = ({ name, starts }: (typeof changes)[number]) => processCalled(name, tools).starts > starts;
  const change = async (): Promise<Outcome> => {
    for (const name of names) {
      const chosen = tools.chooseRelease(name, etcdVersion);
      if (!chosen.ok) return chosen;
      changes.push({ name, starts: processCalled(name, tools).starts, undo: chosen.value });
    }
    const restarted = await restart();
    if (!restarted.ok) return restarted;
    for (const name of names) {
      const now = () => processCalled(name, tools);
      await pollUntil(() => now().ready || now().state === 'stopped', { timeoutMs: startTimeoutMs, signal: over });
      if (!now().ready) return err(`${name} is not ready as etcd ${etcdVersion}: clusterctl logs ${name} says why`);
    }
    return success;
  };
  const outcome = await change();
  if (!outcome.ok)
    for (const member of changes)
      if (!hasChanged(member) || processCalled(member.name, tools).state !== 'running') member.undo();
  return outcome;
}
