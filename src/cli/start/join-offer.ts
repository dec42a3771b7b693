/** Asks before `start` runs processes a second time, and offers to join their run, or to start them in it. */
import { plainText } from '../../base/text/plain-text.ts';
import { type Source, sourceText } from '../../supervisor/control/path.ts';
import type { ProcessStatus } from '../../supervisor/control/protocol.ts';
import { changeTarget, defaultWatchMs, startFailures } from '../control/change-run.ts';
import { anyListens, type ControlTarget, findRunOf, isCalled, nearby } from '../control/control-target.ts';
import { exitCode } from '../exit-codes.ts';
import { ask } from '../output/ask.ts';
import { failed } from '../output/complain.ts';
import type { OutputValues } from '../output/output.ts';

/**
 * Resolves to the exit code of `start`, or to null if it should start its processes. `names` are the entries, instances
 * and groups to start, or empty for all. Standard input and output must be a terminal.
 */
export async function offerToJoin(
  source: Source,
  names: readonly string[],
  flags: OutputValues,
  join: (target: ControlTarget) => Promise<number>,
): Promise<number | null> {
  if (!(await anyListens([source]))) return null;
  const target = await findRunOf(source);
  const named = target === null ? [] : processesCalled(target, names);
  if (names.length > 0 && named.length === 0) return null;
  const running = `${plainText(nearby(sourceText(source)))} is already running`;
  if (target === null) {
    process.stdout.write(`${running}, but does not respond. After Ctrl-Z, fg resumes it.\n`);
    const answer = await ask('Start a second run? [y/N] ', ['no', 'yes']);
    return answer === 'yes' ? null : failed('nothing was started');
  }
  process.stdout.write(`${running} (process ${target.status.pid}).\n`);
  const stopped = named.filter(({ state }) => state === 'stopped').map(({ name }) => name);
  if (stopped.length > 0) return offerToStart(target, names, stopped, flags);
  const answer = await ask('Join that run as it is? [Y]es, [n]o, [s]tart a second run: ', ['yes', 'no', 'start']);
  if (answer === 'start') return null;
  return answer === 'yes' ? join(target) : failed('nothing was started');
}

async function offerToStart(
  target: ControlTarget,
  names: readonly string[],
  stopped: readonly string[],
  flags: OutputValues,
): Promise<number | null> {
  const list = plainText(stopped.join(', '));
  const answer = await ask(`Start ${list} in that run? [Y]es, [n]o, [s]tart a second run: `, ['yes', 'no', 'start']);
  if (answer === 'start') return null;
  if (answer !== 'yes') return failed('nothing was started');
  const code = await changeTarget(target, { command: 'start', names, watchMs: defaultWatchMs }, flags, startFailures);
  if (code === exitCode.ok) process.stdout.write(`Started ${list}; clusterctl dashboard shows the run.\n`);
  return code;
}

function processesCalled({ status }: ControlTarget, names: readonly string[]): readonly ProcessStatus[] {
  const groups = new Map(Object.entries(status.groups ?? {}));
  const members = names.flatMap((name) => groups.get(name) ?? name);
  return status.processes.filter((process) => isCalled(process, members));
}
