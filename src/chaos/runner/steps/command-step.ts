/** The steps `run` and `etcdctl`. */

import { join } from 'node:path';
import { qualifier } from '../../../base/notices/qualifier.ts';
import { ok, type Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { parseShell, type ShellCommand } from '../../../base/shell/shell-syntax.ts';
import { shellWord } from '../../../base/shell/shell-word.ts';
import { defaultAddressRefusal } from '../../../run/isolation/files/rules.ts';
import { sharesAllData } from '../../../run/isolation/policy/consent.ts';
import { isOfService } from '../../../run/isolation/routing/test-env.ts';
import { bundledFolders } from '../../../run/programs/bundled-folders.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { endpointsValue, endpointsVariable } from '../../../supervisor/etcd/endpoint.ts';
import { withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { describeExit } from '../../../supervisor/process/machine.ts';
import { addresseesOf } from '../../scenario/addressees.ts';
import { type Names, nameVariables } from '../../scenario/names.ts';
import type { Addressee } from '../../scenario/scenario.ts';
import type { Task } from '../../scenario/schedule.ts';
import { backgroundAdvice, explainsLeftovers, withErrexitAdvice } from '../../scenario/scripts.ts';
import { sidesOf } from '../../scenario/sides.ts';
import { lastWords } from '../context/program.ts';
import type { StepContext } from '../context/step-context.ts';
import { type Done, late } from './done.ts';
import { leaderWithinMs } from './fault-step.ts';

const endpointsFlag = /(?:^|[\s'"])--endpoints(?:$|[\s=])/;
const silentSuccess = describeExit({ code: 0, signal: null });
const userFlag = /(?:^|[\s'"])--user(?:$|[\s=])/;

/** Runs a command with the endpoints of the members that the command is meant for. */
export async function runCommandStep(
  task: Extract<Task, { type: 'run' | 'etcdctl' }>,
  context: StepContext,
  named: Names = new Map(),
): Promise<Done> {
  const { members } = context;
  const names = task.on === undefined ? ok([...members.keys()]) : await addressees(context, task.on);
  if (!names.ok) return { outcome: 'inconclusive', detail: names.error };
  const endpoints = endpointsValue(names.value.flatMap((name) => members.get(name)?.url ?? []));
  const env = task.on === undefined ? {} : { [endpointsVariable]: endpoints };
  if (task.type === 'run') {
    const specs = context.run.supervisor.processes.map(({ spec }) => spec);
    return runCommand(context, task.command, task.withinMs, { ...nameVariables(named, specs), ...env });
  }
  const bundled = bundledFolders();
  if (!bundled.ok) return { outcome: 'inconclusive', detail: bundled.error };
  const etcdctl = join(bundled.value.last, 'etcdctl');
  const script = `${shellWord(etcdctl)} ${task.line}`;
  // The flags of a command after `&&` or `|` are not the flags of this etcdctl.
  const commands = parseShell(script).flatMap((statement) => statement.commands);
  const ownWords = commands[0]?.words.join(' ') ?? '';
  const hasEndpoints = endpointsFlag.test(ownWords);
  const usesService =
    !hasEndpoints && endpoints === '' && isOfService('ETCDCTL_ENDPOINTS', context.run.services.declared);
  if (!hasEndpoints && !usesService && endpoints === '' && !sharesAllData()) {
    const warning = qualifier('default-endpoint', defaultAddressRefusal);
    return { outcome: 'inconclusive', detail: 'etcdctl was not run', warning };
  }
  const ran = await runCommand(context, script, task.withinMs, {
    ...env,
    // etcdctl refuses a flag if its variable is set as well.
    ...(!usesService && { ETCDCTL_ENDPOINTS: hasEndpoints || endpoints === '' ? undefined : endpoints }),
    ...(userFlag.test(ownWords) && { ETCDCTL_USER: undefined }),
  });
  // etcdctl exits with 0 and prints nothing for a missing key.
  const foundNoKey = ran.detail === silentSuccess && printsKeys(commands);
  const done = foundNoKey ? { ...ran, detail: `found no key, and ${silentSuccess}` } : ran;
  if (hasEndpoints || usesService) return done;
  if (done.outcome === 'passed' || task.on !== undefined) return done;
  const { minority } = sidesOf(await context.poll());
  const advice = `it may have asked ${minority.join(' or ')}, which is cut off: add on: majority to the step`;
  return minority.length === 0 ? done : { ...done, detail: `${done.detail} (${advice})` };
}

/** Whether the script is one `get` whose output has the keys that it finds. */
function printsKeys([first, ...others]: readonly ShellCommand[]): boolean {
  const words = first?.words ?? [];
  return others.length === 0 && words.includes('get') && !words.some((word) => /^>|^--print-value-only/.test(word));
}

async function addressees(context: StepContext, on: Addressee): Promise<Result<readonly string[], string>> {
  let names: Result<readonly string[], string> = ok([]);
  await context.until(on === 'minority' ? 0 : leaderWithinMs, (now) => {
    names = addresseesOf(on, withClusters(now, [etcdCluster]));
    return names.ok ? null : names.error;
  });
  return names;
}

async function runCommand(
  context: StepContext,
  command: string,
  withinMs: number,
  env: EnvironmentVariables,
): Promise<Done> {
  const startMs = context.clock.monotonicMs();
  const program = context.start(command, 'commands', env);
  const exit = await program.endedWithin(withinMs, context.interrupted);
  await context.end(program);
  if (exit === null) return late(context, startMs, `not done within ${withinMs} ms (within sets the timeout)`);
  const output = lastWords(program);
  const detail = output === '' ? describeExit(exit) : output;
  if (exit.code !== 0) return { outcome: 'failed', detail: withErrexitAdvice(detail, command) };
  const done: Done = { outcome: 'passed', detail };
  if (!program.hadLeftovers || explainsLeftovers(command)) return done;

  const text = `a background process was terminated when this step ended (${backgroundAdvice})`;
  return { ...done, warning: qualifier('background-process', text) };
}
