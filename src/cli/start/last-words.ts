/** The last lines of failed processes, which stay on the screen when the dashboard has closed. */

import { plainText } from '../../base/text/plain-text.ts';
import { MemberExcerpt } from '../../run/etcd/member-excerpt.ts';
import type { Run } from '../../run/run.ts';
import { HistoryReader } from '../../supervisor/history/reader.ts';
import { isEtcd, type Observation } from '../../supervisor/observe/model.ts';
import { lastLines } from '../../supervisor/output/last-lines.ts';
import { readableLine } from '../../supervisor/output/readable-line.ts';
import { describeExit, type Exit } from '../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';

/** All failed processes share this many lines. */
const linesMax = 12;
/** If more processes have failed, the rest are only counted. */
const processesMax = 3;
/** How many of an etcd's last lines are searched for the cause of its exit. */
const causeLinesMax = 200;

/** Returns the processes whose last instance has failed by itself, with their exits. The map is kept up to date. */
export function watchFailures(run: Pick<Run, 'supervisor' | 'onExit'>): ReadonlyMap<string, Exit> {
  const failures = new Map<string, Exit>();
  for (const { spec, state, exit: lastExit } of run.supervisor.processes) {
    // While the supervisor looks for remaining children, only the state has the exit.
    const exit = state.type === 'sweeping' ? state.exit : lastExit;
    if (exit !== null && exit.code !== 0 && state.type !== 'running') failures.set(spec.name, exit);
  }
  run.onExit(({ spec, state }, exit) => {
    if (state.type === 'running' && exit.code !== 0) failures.set(spec.name, exit);
    else failures.delete(spec.name);
  });
  return failures;
}

/** Says how each of them has ended, with its last lines of this run in the log history, if there is one. */
export function lastWords(
  failures: ReadonlyMap<string, Exit>,
  history: string | null,
  { processes, startedMs }: Observation,
): string {
  const shown = [...failures].slice(0, processesMax);
  const lines = shown.flatMap(([name, exit]) => {
    const count = Math.floor(linesMax / shown.length);
    const member = processes.filter(isEtcd).find((process) => process.name === name);
    const read = member === undefined ? linesOf : causeOf;
    const output = history === null ? [] : read(history, name, startedMs, count);
    return [
      `clusterctl: ${name} ${describeExit(exit)}`,
      ...output.map((line) => `  ${readableLine(line, member !== undefined)}`),
    ];
  });
  if (failures.size > shown.length) lines.push(`clusterctl: ${failures.size - shown.length} more have failed`);
  return plainText(lines.map((line) => `${line}\n`).join(''));
}

/** Names the processes that the stop of the run had to kill, or that needed another signal. */
export function stopTroubles(processes: readonly SupervisedProcess[]): string {
  const lines = processes.flatMap(({ spec, grace }) =>
    grace.trouble === null ? [] : `clusterctl: ${spec.name}: ${grace.trouble}\n`,
  );
  return plainText(lines.join(''));
}

function causeOf(history: string, name: string, sinceMs: number, count: number): string[] {
  const excerpt = new MemberExcerpt();
  for (const line of linesOf(history, name, sinceMs, causeLinesMax)) excerpt.add(Buffer.from(`${line}\n`));
  return excerpt.text.split('\n').filter(Boolean).slice(0, count);
}

function linesOf(history: string, name: string, sinceMs: number, count: number): string[] {
  const isOutput = ({ stream, timeMs }: { stream: string; timeMs: number }) => stream !== 'n' && timeMs >= sinceMs;
  const reader = new HistoryReader(history, name);
  try {
    reader.seekBack(count, sinceMs, (record) => Number(isOutput(record)));
    const blocks = reader.read().flatMap((record) => (isOutput(record) ? [record.block] : []));
    const text = lastLines(Buffer.concat(blocks), count).toString().trimEnd();
    return text === '' ? [] : text.split(/\r?\n/);
  } finally {
    reader.close();
  }
}
