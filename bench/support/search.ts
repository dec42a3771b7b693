/** Runs `chaos explore` for the benchmarks that measure what a search finds. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import type { Exploration } from '../../src/chaos/search/result.ts';

export interface Search {
  readonly result: Exploration;
  /** When the first finding was printed. Null without a finding. */
  readonly foundSeconds: number | null;
}

/** Returns the program of the built checkout that `--clusterctl` names. */
export function programOf(checkout: string): string {
  const program = resolve(checkout, 'bin/clusterctl');
  return existsSync(program) ? program : refuse(`invalid --clusterctl ${checkout}: ${program} not found`);
}

/** Searches in `project`, and leaves there `report` and `output.txt`, whose lines begin with their seconds. */
export async function runSearch(program: string, project: string, args: readonly string[]): Promise<Search> {
  const report = join(project, 'report');
  // A search would first run the scenarios that an earlier one has found.
  for (const earlier of [report, join(project, 'found')]) rmSync(earlier, { recursive: true, force: true });
  const startMs = performance.now();
  const child = execa(program, ['chaos', 'explore', ...args, `--report=${report}`], {
    cwd: project,
    all: true,
    reject: false,
    forceKillAfterDelay: false,
  });
  let foundSeconds: number | null = null;
  let output = '';
  for await (const line of child.iterable({ from: 'all' })) {
    const seconds = (performance.now() - startMs) / 1_000;
    if (line.startsWith('✗')) foundSeconds ??= seconds;
    output += `${seconds.toFixed(1).padStart(6)} ${line}\n`;
  }
  // Not earlier: a file that changes in the project makes the search run one trial at a time.
  writeFileSync(join(project, 'output.txt'), output);
  if (!existsSync(join(report, 'result.json'))) throw new Error(`the search in ${project} has no result:\n${output}`);
  return { result: JSON.parse(readFileSync(join(report, 'result.json'), 'utf8')), foundSeconds };
}

/** Runs a found scenario as it was saved, with its `rounds`, and resolves to whether it fails. */
export async function failsAgain(program: string, project: string, file: string): Promise<boolean> {
  const report = join(project, 'replay');
  rmSync(report, { recursive: true, force: true });
  const args = ['chaos', 'run', file, '--fail-fast', '--discard-data', `--report=${report}`];
  return (await execa(program, args, { cwd: project, reject: false })).exitCode === 1;
}

/** Ends the benchmark because of an invalid argument. */
export function refuse(problem: string): never {
  console.error(`bench: ${problem}`);
  process.exit(2);
}
