/**
 * Compares what a client has experienced on bundled members and on etcd. Outcomes vary with timers and load, so a
 * difference counts only if every run of one server has it, and no run of the other.
 */
import type { Recovery } from '../../../src/etcd/recovery.ts';

export interface Cell {
  /** The texts of errors, `hang`, `lost` for a session, or `applied` for an abandoned put. */
  readonly failures: readonly string[];
  readonly longestMs: number;
}

/** One run, by operation and member, as in `put at the follower`. */
export type Outcomes = Readonly<Record<string, Cell>>;

/** Durations are alike within this factor, plus the spread of an election timer. */
const durationFactor = 1.5;
const durationSlackMs = 1_000;
/** The client gives up a request after this time, so all longer waits are alike. */
const hangMs = 8_000;

/** Returns a line for each cell that is harsher than on etcd, or with `recovery: etcd` more forgiving. */
export function differences(recovery: Recovery, bundled: readonly Outcomes[], real: readonly Outcomes[]): string[] {
  const names = new Set([...bundled, ...real].flatMap((run) => Object.keys(run)));
  return [...names].flatMap((name) => {
    const cellsOf = (runs: readonly Outcomes[]) =>
      runs.map((run) => normalized(run[name] ?? { failures: ['missing'], longestMs: 0 }));
    const [ours, theirs] = [cellsOf(bundled), cellsOf(real)];
    // Where etcd fails too, `fast` may fail with another error.
    const mayFail = recovery === 'fast' && theirs.some(hasFailed);
    const harsher = [...(mayFail ? [] : extraFailures(ours, theirs)), ...extraTime(ours, theirs)];
    const milder = recovery === 'fast' ? [] : [...extraFailures(theirs, ours), ...extraTime(theirs, ours)];
    return [
      ...harsher.map((text) => `${name}: only with recovery ${recovery}: ${text}`),
      ...milder.map((text) => `${name}: only on real etcd: ${text}`),
    ];
  });
}

/** Only the winner of an election names this cause, and the winner is random. */
function normalized({ failures, longestMs }: Cell): Cell {
  return { failures: failures.map((text) => text.replace(', possibly due to previous leader failure', '')), longestMs };
}

function hasFailed({ failures }: Cell): boolean {
  return failures.length > 0;
}

function extraFailures(cells: readonly Cell[], others: readonly Cell[]): string[] {
  const all = [...new Set(cells.flatMap(({ failures }) => failures))];
  if (cells.every(hasFailed) && !others.some(hasFailed)) return all;
  return all.filter((failure) => {
    const has = ({ failures }: Cell) => failures.includes(failure);
    return cells.every(has) && !others.some(has);
  });
}

function extraTime(cells: readonly Cell[], others: readonly Cell[]): string[] {
  const leastMs = Math.min(hangMs, ...cells.map(({ longestMs }) => longestMs));
  const mostMs = Math.max(...others.map(({ longestMs }) => longestMs));
  return leastMs > durationFactor * mostMs + durationSlackMs ? [`takes ${leastMs} ms, not ${mostMs} ms`] : [];
}
