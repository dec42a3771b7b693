/** Counts the operations of a history before the first fault, until the last heal, and after it. Pure. */
import { parseObject } from '../../../base/json/json-check.ts';
import type { Coverage, Requirement } from '../../history/coverage.ts';
import type { Span } from '../../result/result.ts';
import type { CoverageSource } from '../expect/history-checks.ts';

/** The types of lines in either format, by what they count as. */
const groups = {
  writes: ['put', 'delete', 'txn', 'write', 'cas', 'add', 'remove', 'enqueue'],
  reads: ['get', 'read', 'dequeue'],
  'watch responses': ['events'],
  'granted leases': ['grant'],
  'acquired locks': ['lock', 'acquire'],
  hashes: ['hash'],
};
const groupOfType = new Map<unknown, string>(
  Object.entries(groups).flatMap(([group, types]) => types.map((type) => [type, group])),
);
const groupsOfCheck: Readonly<Record<string, readonly (keyof typeof groups)[]>> = {
  watches: ['watch responses'],
  leases: ['granted leases'],
  locks: ['acquired locks'],
  'one holder': ['acquired locks'],
  'fencing tokens': ['acquired locks'],
  hashes: ['hashes'],
  'write gap': ['writes'],
};

interface Counts {
  before: number;
  during: number;
  after: number;
  isTriedAfter: boolean;
}

export class HistoryCoverage implements CoverageSource {
  readonly #load: Span;
  readonly #faults: Span | null;
  readonly #toRunClock: (ms: number) => number;
  readonly #counts = new Map<string, Counts>();

  /** `load` is the time in which the load ran. Faults that began before it belong to the setup, and do not count. */
  constructor(load: Span, faults: readonly Span[], toRunClock: (ms: number) => number) {
    const [first, ...later] = faults.filter(({ fromMs }) => fromMs >= load.fromMs);
    this.#load = load;
    this.#faults =
      first === undefined
        ? null
        : { fromMs: first.fromMs, toMs: later.reduce((ms, { toMs }) => Math.max(ms, toMs), first.toMs) };
    this.#toRunClock = toRunClock;
  }

  push(line: string): void {
    if (this.#faults === null) return;
    const { type, outcome = 'ok', at, call = at } = parseObject(line) ?? {};
    const group = groupOfType.get(type);
    if (group === undefined || typeof call !== 'number') return;
    const callMs = this.#toRunClock(call);
    // The program of a user may have a clock of its own.
    if (callMs < this.#load.fromMs || callMs > this.#load.toMs) return;
    const phase = callMs < this.#faults.fromMs ? 'before' : callMs < this.#faults.toMs ? 'during' : 'after';
    const counts = this.#counts.getOrInsertComputed(group, () => ({
      before: 0,
      during: 0,
      after: 0,
      isTriedAfter: false,
    }));
    if (outcome === 'ok') counts[phase]++;
    counts.isTriedAfter ||= phase === 'after';
  }

  /** Returns null without faults, or if the times of the history cannot be related to them. */
  coverage(check: string): Coverage | null {
    const all = [...this.#counts.values()];
    if (all.length === 0) return null;
    const wanted = groupsOfCheck[check] ?? ['writes', 'reads'];
    const seen = all.reduce((sum, { after }) => sum + after, 0);
    return [
      {
        what: 'responses',
        phase: 'after',
        required: 1,
        seen,
        advice: 'keep the load running until it gets SIGTERM, and then read all keys',
      },
      ...wanted.flatMap((group) => this.#requirementsOf(group)),
    ];
  }

  #requirementsOf(what: string): readonly Requirement[] {
    const counts = this.#counts.get(what);
    if (counts === undefined) return [];
    const { before, during, after, isTriedAfter } = counts;
    return [
      // A program of the user starts together with the steps, so writes during the faults have to suffice.
      {
        what,
        phase: 'before',
        seen: before,
        required: what === 'writes' && during === 0 ? 1 : 0,
        advice: 'begin the steps with a wait',
      },
      { what, phase: 'during', seen: during, required: 0, advice: '' },
      {
        what,
        phase: 'after',
        seen: after,
        required: isTriedAfter ? 1 : 0,
        advice: 'end the steps with a wait if the store needs more time',
      },
    ];
  }
}
