/**
 * Divides a run into disruptions, within which intermittent failures are one outage. Each fault begins one, and so does
 * each member of a rolling restart, each move of `elections` and each cut of a flap. A heal does not end one. Pure.
 */

import type { Clock } from '../../../base/ports.ts';
import { listed } from '../../../base/text/english.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import { followedLeaders } from '../../../supervisor/observe/cluster-progress.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import type { Span } from '../../result/result.ts';
import type { FaultRecord, FaultTimeline } from './timeline.ts';

/** Two attempts belong to the same disruption if they have the same object. */
export interface Disruption {
  /** Returns a clause that names the fault of an outage, such as "while etcd2 was cut off". */
  during(outage: Span): string;
}

/** An outage ends this soon after its heal if only its last attempt has had to time out. */
const afterHealMs = 3_000;

export class Disruptions {
  readonly #timeline: FaultTimeline;
  readonly #observer: { observation(): Observation };
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** For the id of each fault that has been seen: which of its repetitions was seen last. */
  readonly #parts = new Map<string, string>();
  #current: Disruption | null = null;

  constructor(timeline: FaultTimeline, observer: { observation(): Observation }, clock: Pick<Clock, 'monotonicMs'>) {
    this.#timeline = timeline;
    this.#observer = observer;
    this.#clock = clock;
  }

  /** Returns null before the first fault, and under a fault that makes requests fail at random. */
  current(): Disruption | null {
    const { records, active } = this.#timeline;
    for (const record of records) {
      const before = this.#parts.get(record.fault.id);
      const part = (record.heal === null ? this.#partOf(record) : null) ?? before ?? '';
      if (part !== before) this.#current = null;
      this.#parts.set(record.fault.id, part);
    }
    if (records.length === 0 || active.some(isRandom)) this.#current = null;
    else this.#current ??= { during: (outage) => faultClause(this.#timeline.records, outage) };
    return this.#current;
  }

  /** Returns what tells the repetitions within one fault apart. Null if it has none, or is between two of them. */
  #partOf({ fault, fromMs }: FaultRecord): string | null {
    const flapMs = injectionOf(fault)?.flapMs;
    if (flapMs !== undefined) return String(Math.floor((this.#clock.monotonicMs() - fromMs) / (2 * flapMs)));
    if (fault.type === 'elections') {
      const leaders = followedLeaders(this.#observer.observation());
      return leaders.length === 0 ? null : leaders.map(({ name, term }) => `${name} ${term}`).join();
    }
    if (fault.harm !== 'stops-in-turn') return null;
    const targets = this.#observer.observation().processes.filter(({ name }) => fault.targets.includes(name));
    const [youngest] = targets.toSorted((a, b) => (b.startedMs ?? 0) - (a.startedMs ?? 0));
    return (targets.find(({ state }) => state !== 'running') ?? youngest)?.name ?? null;
  }
}

function isRandom({ fault }: FaultRecord): boolean {
  const injection = injectionOf(fault);
  return injection !== null && kindOf(injection).isRandom?.(injection) === true;
}

function faultClause(records: readonly FaultRecord[], outage: Span): string {
  const begun = records.filter(({ fromMs }) => fromMs < outage.toMs);
  const active = begun.filter(({ heal }) => heal === null || heal.atMs > outage.fromMs);
  const cause = active.findLast(({ fault }) => fault.harm !== 'none') ?? active.at(-1);
  if (cause === undefined) return `after ${commandOf(begun.at(-1))}`;
  const lingers = cause.heal !== null && outage.toMs > cause.heal.atMs + afterHealMs;
  const state = stateUnder(cause);
  if (state === null) return `${lingers ? 'during and after' : 'during'} ${commandOf(cause)}`;
  return `while ${state}${lingers ? ', and afterwards' : ''}`;
}

function commandOf(record: FaultRecord | undefined): string {
  return record === undefined ? 'a fault' : `\`${record.partOf?.command ?? record.fault.command}\``;
}

/** Returns a clause such as "etcd2 was cut off", for the faults that have one. */
function stateUnder({ fault, partOf }: FaultRecord): string | null {
  const injection = injectionOf(fault);
  const state = injection === null || partOf !== undefined ? null : kindOf(injection).leaves?.(injection);
  if (state == null) return null;
  return `${listed(state.processes, 'and')} ${state.processes.length === 1 ? 'was' : 'were'} ${state.adjective}`;
}
