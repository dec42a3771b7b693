/** Adds --env and --etcd-version to the faults that restart processes, which then come back as another version. */

import { pollUntil } from '../../base/async/poll-until.ts';
import { listOf, oneOf, orElse, text } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { maskAssignment } from '../../base/text/shown-url.ts';
import { parseReleaseName, type ReleaseName, releaseNames } from '../../etcd/releases.ts';
import type { Command, FaultKind, Plan, Traits, Verb } from '../model/kind.ts';
import { type FaultTools, type Outcome, type ProcessTools, processCalled, success } from '../model/tools.ts';
import { flagValue, flagWords } from '../model/words.ts';

export interface RestartChange {
  /** Absent if the members stay what they are. */
  readonly etcdVersion?: ReleaseName | undefined;
  /** Each is `KEY=VALUE`, and holds for all later starts. Absent if there is none. */
  readonly env?: readonly string[] | undefined;
}

const startTimeoutMs = 60_000;

const assignment = /^([A-Za-z_]\w*)=([^\0]*)$/;

export const restartFields = {
  etcdVersion: orElse(oneOf(releaseNames), undefined),
  env: orElse(listOf(text(assignment, 'KEY=VALUE')), undefined),
};

/** Defines a fault that restarts the targets of its plan. The kind itself gets only the tools for processes. */
export function defineRestartFault<C extends Command & RestartChange>(
  kind: Omit<Verb<C> & Traits<C, ProcessTools>, 'flags' | 'requires'> & {
    restart(plan: Plan<C>, tools: ProcessTools, signal: AbortSignal): Promise<Outcome>;
  },
): FaultKind<C> {
  return {
    ...kind,
    family: 'process',
    flags: {
      env: {
        takes: 'value',
        isRepeatable: true,
        valueName: 'KEY=VALUE',
        summary: 'Set a variable for this and all later starts',
      },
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
      if (!command.ok) return command;
      const env = words.flags.get('env');
      // The word may be a secret without its name.
      if (env?.some((word) => !assignment.test(word)))
        return err('--env: expected KEY=VALUE, such as --env VERSION=2, with only letters, digits and _ in KEY');
      const changed = { ...command.value, ...(env && { env }) };
      const version = flagValue(words, 'etcd-version');
      if (version === null) return ok(changed);
      const release = parseReleaseName(version);
      return release.ok
        ? ok({ ...changed, etcdVersion: release.value })
        : err(`--etcd-version ${version}: ${release.error}`);
    },
    format: (command) => [
      ...kind.format(command),
      ...(command.env ?? []).flatMap((word) => ['--env', word]),
      ...flagWords({ 'etcd-version': command.etcdVersion ?? null }),
    ],
    withoutSecrets: (command) =>
      command.env === undefined ? command : { ...command, env: command.env.map(maskAssignment) },
    plan(command, resolver) {
      const plan = kind.plan(command, resolver);
      if (!plan.ok) return plan;
      const { env = [], etcdVersion } = command;
      const remote = resolver.everybody.find(({ name, process }) => !process && plan.value.targets.includes(name));
      if (env.length > 0 && remote !== undefined)
        return err(`--env works only on processes of the run, and ${remote.name} runs outside it`);
      const changes = [
        env.length > 0 && `with ${env.map(maskAssignment).join(' ')}`,
        etcdVersion && `as etcd ${etcdVersion}`,
      ];
      return ok({ ...plan.value, text: [plan.value.text, ...changes].filter(Boolean).join(', ') });
    },
    steps: (plan, tools) => ({
      begin: (signal) => restartAs(plan.command, plan.targets, () => kind.restart(plan, tools, signal), tools, signal),
    }),
  };
}

/**
 * Runs `restart`, which starts these processes with their changes. Members of another release must also become ready. If
 * the restart or the wait fails, the processes that do not run with the changes lose the changes, so that their next start works.
 */
export async function restartAs(
  { etcdVersion, env = [] }: RestartChange,
  names: readonly string[],
  restart: () => Promise<Outcome>,
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Outcome> {
  if (!etcdVersion && env.length === 0) return restart();
  const variables = Object.fromEntries(env.map((word) => assignment.exec(word)?.slice(1) ?? []));
  const changes: { readonly name: string; readonly starts: number; undo(): void }[] = [];
  const hasChanged = ({ name, starts }: (typeof changes)[number]) => processCalled(name, tools).starts > starts;
  const change = async (): Promise<Outcome> => {
    for (const name of names) {
      const { starts } = processCalled(name, tools);
      const chosen = etcdVersion ? tools.chooseRelease(name, etcdVersion) : null;
      if (chosen?.ok === false) return chosen;
      if (chosen !== null) changes.push({ name, starts, undo: chosen.value });
      if (env.length > 0) changes.push({ name, starts, undo: tools.processes.setVariables(name, variables) });
    }
    const restarted = await restart();
    if (!restarted.ok || !etcdVersion) return restarted;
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
