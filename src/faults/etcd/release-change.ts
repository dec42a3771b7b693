/** Adds --etcd-version to the faults that restart processes: bundled members come back as another release. */

import { oneOf, orElse } from '../../base/json-check.ts';
import { pollUntil } from '../../base/poll-until.ts';
import { err, ok } from '../../base/result.ts';
import { parseReleaseName, type ReleaseName, releaseNames } from '../../etcd/releases.ts';
import type { Command, FaultKind, Plan, Traits, Verb } from '../model/kind.ts';
import { type FaultTools, type Outcome, type ProcessTools, processCalled, success } from '../model/tools.ts';
import { flagValue, flagWords } from '../model/words.ts';

export interface ReleaseChange {
  /** Absent if the members stay what they are. */
  readonly etcdVersion?: ReleaseName | undefined;
}

const startTimeoutMs = 60_000;

export const releaseFields = { etcdVersion: orElse(oneOf(releaseNames), undefined) };

/** Defines a fault that restarts the targets of its plan. The kind itself gets only the tools for processes. */
export function defineRestartFault<C extends Command & ReleaseChange>(
  kind: Omit<Verb<C> & Traits<C, ProcessTools>, 'flags' | 'requires'> & {
    restart(plan: Plan<C>, tools: ProcessTools): Promise<Outcome>;
  },
): FaultKind<C> {
  return {
    ...kind,
    family: 'process',
    flags: {
      'etcd-version': {
        takes: 'value',
        valueName: 'VERSION',
        summary: 'Come back as this version of etcd',
        values: releaseNames,
      },
    },
    requires: [
      'supervised',
      { flag: '--etcd-version', isSet: ({ etcdVersion }) => etcdVersion !== undefined, requires: ['bundled'] },
    ],
    onProcess: 'hinders',
    ends: 'gracefully',
    causesExits: true,
    parse(words) {
      const command = kind.parse(words);
      const text = flagValue(words, 'etcd-version');
      if (!command.ok || text === null) return command;
      const release = parseReleaseName(text);
      return release.ok
        ? ok({ ...command.value, etcdVersion: release.value })
        : err(`--etcd-version ${text}: ${release.error}`);
    },
    format: (command) => [...kind.format(command), ...flagWords({ 'etcd-version': command.etcdVersion ?? null })],
    plan(command, resolver) {
      const plan = kind.plan(command, resolver);
      if (!plan.ok || !command.etcdVersion) return plan;
      return ok({ ...plan.value, text: `${plan.value.text}, as etcd ${command.etcdVersion}` });
    },
    steps: (plan, tools) => ({
      begin: (signal) => restartAs(plan.command, plan.targets, () => kind.restart(plan, tools), tools, signal),
    }),
  };
}

/**
 * Runs `restart`, which starts these members as the wanted release, and waits until they are ready. If that fails,
 * those that do not run as the new release keep the old one, so that their next start works.
 */
export async function restartAs(
  { etcdVersion }: ReleaseChange,
  names: readonly string[],
  restart: () => Promise<Outcome>,
  tools: FaultTools,
  signal: AbortSignal,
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
      await pollUntil(() => now().ready || now().state === 'stopped', { timeoutMs: startTimeoutMs, signal });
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
