/** Asks before `start` runs processes a second time, and offers to join the run that has them. */
import { plainText } from '../base/plain-text.ts';
import { type Source, sourceText } from '../supervisor/control/path.ts';
import { failed } from './complain.ts';
import { anyListens, type ControlTarget, findRunOf, isCalled, nearby } from './control-target.ts';

/**
 * Resolves to the exit code of `start`, or to null if it should start its processes. `names` are the entries, instances
 * and groups to start, or empty for all. Standard input and output must be a terminal.
 */
export async function offerToJoin(
  source: Source,
  names: readonly string[],
  join: (target: ControlTarget) => Promise<number>,
): Promise<number | null> {
  if (!(await anyListens([source]))) return null;
  const target = await findRunOf(source);
  if (names.length > 0 && (target === null || !runsAny(target, names))) return null;
  const running = `${plainText(nearby(sourceText(source)))} is already running`;
  if (target === null) {
    process.stdout.write(`${running}, but does not respond. After Ctrl-Z, fg resumes it.\n`);
    const answer = await ask('Start a second run? [y/N] ', ['no', 'yes']);
    return answer === 'yes' ? null : failed('nothing was started');
  }
  process.stdout.write(`${running} (process ${target.status.pid}).\n`);
  const answer = await ask('Join that run as it is? [Y]es, [n]o, [s]tart a second run: ', ['yes', 'no', 'start']);
  if (answer === 'start') return null;
  return answer === 'yes' ? join(target) : failed('nothing was started');
}

function runsAny({ status }: ControlTarget, names: readonly string[]): boolean {
  const groups = new Map(Object.entries(status.groups ?? {}));
  const members = names.flatMap((name) => groups.get(name) ?? name);
  return status.processes.some((process) => process.state !== 'stopped' && isCalled(process, members));
}

/** Asks until the input is a prefix of an answer. The first answer is the default. Resolves to null on Ctrl-D. */
async function ask<Answer extends string>(question: string, answers: readonly Answer[]): Promise<Answer | null> {
  const { createInterface } = await import('node:readline');
  const lines = createInterface({ input: process.stdin, terminal: false });
  try {
    process.stdout.write(question);
    for await (const line of lines) {
      const answer = answers.find((candidate) => candidate.startsWith(line.trim().toLowerCase()));
      if (answer !== undefined) return answer;
      process.stdout.write(question);
    }
    process.stdout.write('\n');
    return null;
  } finally {
    lines.close();
  }
}
