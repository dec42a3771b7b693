/** Records the kills and crashes of processes for the timeline of a report. `crashes.ts` judges them. */

import type { Clock } from '../../../base/ports.ts';
import type { Run } from '../../../run/run.ts';
import { describeExit, type Exit } from '../../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import { fromUnixMs } from '../../clock.ts';
import type { ProcessExit } from '../../result/result.ts';
import type { FaultTimeline } from '../faults/timeline.ts';
import { isCausedByFault } from './crashes.ts';

/** A result has only the latest exits, and at most this many. */
const exitsMax = 1_000;

interface Seen {
  readonly process: SupervisedProcess;
  readonly exit: Exit;
  /** In Unix time, as is `startedMs`. */
  readonly atMs: number;
  readonly startedMs: number;
  readonly starts: number;
  /** The supervisor was stopping the process. */
  readonly isRequested: boolean;
}

export class Exits {
  readonly #seen: Seen[] = [];
  readonly #clock: Clock;
  readonly #timeline: FaultTimeline;

  constructor(run: Pick<Run, 'onExit'>, clock: Clock, timeline: FaultTimeline) {
    this.#clock = clock;
    this.#timeline = timeline;
    run.onExit((process, exit) => {
      const { starts, startedAt, state } = process;
      const atMs = clock.now();
      const startedMs = startedAt?.getTime() ?? atMs;
      this.#seen.push({ process, exit, atMs, startedMs, starts, isRequested: state.type !== 'running' });
      if (this.#seen.length > exitsMax) this.#seen.shift();
    });
  }

  /** A fault is announced only after it has been applied, so the causes are decided late. */
  get all(): readonly ProcessExit[] {
    return this.#seen.flatMap((seen, at) => {
      const cause = this.#causeOf(seen);
      if (cause === null) return [];
      const { process, exit, atMs, starts } = seen;
      const next = this.#seen.find((later, index) => index > at && later.process === process);
      const restartedMs = next?.startedMs ?? (process.starts > starts ? process.startedAt?.getTime() : undefined);
      return {
        process: process.spec.name,
        atMs: fromUnixMs(atMs, this.#clock),
        cause,
        text: describeExit(exit),
        ...(restartedMs !== undefined && restartedMs >= atMs && { restartedMs: fromUnixMs(restartedMs, this.#clock) }),
      };
    });
  }

  /** Null for a task that has finished, and for the shutdown. */
  #causeOf({ process: { spec }, exit, atMs, isRequested }: Seen): ProcessExit['cause'] | null {
    const { name } = spec;
    const { records } = this.#timeline;
    const isHit = records.some(
      ({ fault, heal }) =>
        fault.links.length === 0 &&
        fault.targets.includes(name) &&
        fault.injectedMs <= atMs &&
        atMs <= (heal?.unixMs ?? atMs),
    );
    if ((isRequested && isHit) || isCausedByFault({ name, isMember: spec.endpoint !== null, atMs }, records))
      return 'fault';
    return isRequested || exit.code === 0 ? null : 'crash';
  }
}
