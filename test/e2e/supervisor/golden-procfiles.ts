/** Runs the collected Procfiles as another tool ran them, and compares the output with that tool's. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { isFull } from '../../support/sweep.ts';
import { type Installation, install, Run } from '../supervisor-harness.ts';

const cases = fileURLToPath(new URL('../../testdata/procfile/', import.meta.url));

/** The complete output of 06-lines. Every other tool tears or loses some of these lines. */
export const wholeLines: readonly string[] = [
  'a | no newline at end',
  'b | part1-part2',
  'c | \x1b[31mred\x1b[0m plain \x1b[1mnever reset',
  'c | after',
  'd | progress 1\rprogress 2\rprogress 3',
  'e | to-stderr',
  'e | to-stdout',
  'f | ',
  'f | ',
  'f | blank lines above',
  'f |    leading blanks',
];

export interface Case {
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The supervisor gets these signals, some time apart, once its output matches `when`. Without `when`, it ends by itself. */
  readonly when?: RegExp;
  readonly signals?: readonly NodeJS.Signals[];
  /** Why our result differs, and what it is. */
  readonly differs?: {
    readonly because: string;
    readonly lines?: readonly string[];
    /** Changes the lines of this tool, or of the tool named in `like`. */
    readonly change?: (lines: readonly string[]) => readonly string[];
    readonly like?: string;
    readonly exit?: number | null;
  };
}

/** Removes the differences that come from the shells of our machine and of goreman's, and not from a program in the Procfile. */
function normalised(line: string): string {
  return line
    .replace(/A{1048576}/, '<A x 1048576>')
    .replace(/B{100000}/, '<B x 100000>')
    .replace(/: (?:line )?\d+: (\/no\/such\/binary)/, ': $1');
}

/**
 * Sorts lines by process and keeps the order within each. The order between processes is chance, and so is that of the two streams of `e`.
 */
function byProcess(lines: readonly string[]): string[] {
  const nameOf = (line: string) => (line.startsWith('e | to-') ? line : (line.split(' | ')[0] ?? ''));
  return [...lines].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : nameOf(a) > nameOf(b) ? 1 : 0));
}

/** Lines about signals that come from this machine's shell, not from a program. */
const shellNotes = / \| (?:Terminated|Hangup|Interrupt)$/;
const ours =
  / \| (?:Starting .*|exited with code \d+|terminated by SIG\w+|still running .*|terminating its remaining .*|ending .* process group: .*|etcd is .*)$/;

/** Returns the lines that the processes of a case printed under a tool, and the tool's exit code. */
export function goldenOf(name: string, tool: string): { lines: string[]; exit: number } {
  const lines = readFileSync(join(cases, name, `${tool}.txt`), 'latin1')
    .trimEnd()
    .split('\n');
  const exit = Number(lines.pop()?.replace('exit ', ''));
  return { lines: byProcess(lines.filter((line) => !shellNotes.test(line)).map(normalised)), exit };
}

/** Returns whether the case must give the same as beside the tool named in `like`, where it is tried, too. */
function repeats({ differs }: Case): boolean {
  return differs?.like !== undefined && differs.change === undefined && differs.exit === undefined;
}

/** Adds a test for each case of the table, without those that only full sweeps repeat. `flags` apply to all of them. */
export function compareWith(tool: string, flags: readonly string[], table: Readonly<Record<string, Case>>): void {
  describe.concurrent(`the Procfiles of the collection, beside ${tool}`, () => {
    let installation: Installation;
    beforeAll(async () => {
      installation = await install();
    });
    afterAll(() => installation.remove());

    const tried = Object.entries(table).filter(([, one]) => isFull || !repeats(one));
    it.for(tried)('%s', async ([name, one], { expect }) => {
      const { args = [], env = {}, when, signals = [], differs } = one;
      const run = new Run(installation, {
        cwd: join(cases, name),
        args: ['start', '--timestamps=false', '--history=false', ...flags, ...args],
        env,
      });
      if (when !== undefined) {
        await run.seen(when);
        await run.endBy(...signals);
      }
      const { code } = await run.ended;
      const lines = run.stdout
        .toString('latin1')
        .split('\n')
        .map((line) => line.replace(/^ +/, ''));
      const output = lines.filter((line) => line !== '' && !ours.test(line) && !shellNotes.test(line)).map(normalised);
      const golden = goldenOf(name, tool);
      expect(code).toBe(differs?.exit === undefined ? golden.exit : differs.exit);
      const { lines: theirs } = differs?.like === undefined ? golden : goldenOf(name, differs.like);
      const expected = differs?.lines ?? differs?.change?.(theirs) ?? theirs;
      expect(byProcess(output)).toEqual(byProcess(expected));
      await expect.poll(() => run.survivors()).toEqual([]);
    });
  });
}
