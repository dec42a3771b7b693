/** Counts the calls on all links, decides which of them a rule hits, and keeps a trace. Pure. */

import type { Random } from '../../base/ports.ts';
import { firstOf } from '../../base/text/english.ts';
import {
  type CallPhase,
  type CallRecord,
  type CallRule,
  matchedBy,
  needsHttp1,
  phaseOf,
  type TracedCall,
} from '../model/call.ts';
import type { CallLog } from '../protocols/write-reader.ts';
import { TracedWrites, traceOverflow } from './traced-writes.ts';

/** A trace ignores further calls. */
export const tracedCallsMax = 20_000;
const tracedWritesMax = 100_000;
/** A rule counts the calls with so many different labels, and names the most frequent ones. */
const seenLabelsMax = 100;
const shownLabelsMax = 8;
const shareSteps = 1_000_000;

interface Counter {
  readonly rule: CallRule;
  readonly matched: { label: number; command: number };
  /** How many calls with each label have begun on its links, whether they match or not. */
  readonly seen: Map<string, number>;
  hit: number;
  finished: number;
}

interface TraceEntry extends Pick<TracedCall, 'atMs' | 'wasPending'> {
  respondedMs?: number;
  writes?: TracedWrites;
}

export class CallLedger {
  /** Values that are replaced in labels, although they look like words. */
  credentials: readonly string[] = [];
  readonly #random: Random;
  readonly #nowMs: () => number;
  readonly #counters = new Map<number, Counter>();
  #trace: Map<CallRecord, TraceEntry> | null = null;
  #lastEntry: TraceEntry | null = null;
  readonly #writeBudget = { remaining: 0 };
  #traceStartMs = 0;
  #epoch = 0;
  #connections = 0;

  constructor(random: Random, nowMs: () => number) {
    this.#random = random;
    this.#nowMs = nowMs;
  }

  /** Changes whenever a trace or a rule begins to count. */
  get epoch(): number {
    return this.#epoch;
  }

  nextConnection(): number {
    return ++this.#connections;
  }

  hideCredentials(text: string): string {
    return this.credentials.reduce((rest, value) => rest.replaceAll(value, ':id'), text);
  }

  add(rule: CallRule): void {
    this.#epoch++;
    this.#counters.set(rule.id, { rule, matched: { label: 0, command: 0 }, seen: new Map(), hit: 0, finished: 0 });
  }

  /** Returns a clause that lists the calls on the rule's links, or null if the rule has hit one. */
  remove(id: number): string | null {
    const counter = this.#counters.get(id);
    this.#counters.delete(id);
    if (counter === undefined || counter.hit > 0) return null;
    const labels = [...counter.seen].sort(([, a], [, b]) => b - a).map(([label, count]) => `"${label}" ×${count}`);
    return `the calls were: ${firstOf(labels, shownLabelsMax) || 'none'}`;
  }

  /** Whether the calls on this link have to be decoded. Hot path: called for every chunk. */
  isCounted(caller: string, server: string): boolean {
    if (this.#trace !== null) return true;
    return this.#counters.size > 0 && this.#counters.values().some(({ rule }) => isOnLink(rule, caller, server));
  }

  /** Whether a rule may replace a response on this link. */
  replacesResponses(caller: string, server: string): boolean {
    return this.#counters
      .values()
      .some(({ rule }) => rule.effect.type === 'status-after' && isOnLink(rule, caller, server));
  }

  /** Returns the previous trace. From now on, all links are counted. */
  startTrace(): readonly TracedCall[] {
    const previous = this.trace();
    this.#epoch++;
    this.#trace = new Map();
    this.#traceStartMs = this.#nowMs();
    this.#writeBudget.remaining = tracedWritesMax;
    return previous;
  }

  /** The calls have no `commands`, because `credentials` are replaced only in labels. */
  trace(): readonly TracedCall[] {
    return [...(this.#trace ?? [])].map(([{ commands: _, ...call }, { writes, ...entry }]) => ({
      ...call,
      ...entry,
      ...writes?.snapshot(),
    }));
  }

  /** Returns where the writes of a call go in the current trace. Null if there is no trace, or if it is full. */
  writesOf(call: CallRecord): CallLog | null {
    const entry = this.#trace?.get(call) ?? this.#addEntry(call, true);
    const holder = entry ?? this.#lastEntry;
    if (holder === null) return null;
    holder.writes ??= new TracedWrites(this.#writeBudget);
    if (entry !== null) return holder.writes;
    holder.writes.add({ unchecked: [traceOverflow] });
    return null;
  }

  /** Returns the rule that hits this request or response. Of several, the oldest wins, and the others stay armed. */
  count(call: CallRecord, phase: CallPhase): CallRule | null {
    this.#record(call, phase);
    let winner: CallRule | null = null;
    for (const counter of this.#counters.values()) {
      const { rule, matched, seen } = counter;
      const isSeen = phase === 'request' && isOnLink(rule, call.caller, call.server);
      if (isSeen && (seen.has(call.label) || seen.size < seenLabelsMax))
        seen.set(call.label, (seen.get(call.label) ?? 0) + 1);
      const part = appliesTo(rule, call, phase) ? matchedBy(rule, call) : null;
      if (part === null || (part === 'command' && skipsCommands(counter))) continue;
      matched[part]++;
      const isDue = counter.hit > 0 || (matched.label || matched.command) >= rule.nth;
      if (winner !== null || !isDue || counter.hit === rule.times) continue;
      if (this.#random.below(shareSteps) >= rule.share * shareSteps) continue;
      counter.hit++;
      call.effect = rule.effect;
      winner = rule;
    }
    return winner;
  }

  /** Call this when the effect of a hit is over. Returns whether it was the last hit of the rule. */
  finish({ id, times }: CallRule): boolean {
    const counter = this.#counters.get(id);
    return counter !== undefined && ++counter.finished === times;
  }

  #record(call: CallRecord, phase: CallPhase): void {
    const entry = this.#trace?.get(call);
    if (entry === undefined) this.#addEntry(call, phase === 'response');
    else entry.respondedMs = this.#nowMs() - this.#traceStartMs;
  }

  #addEntry(call: CallRecord, wasPending: boolean): TraceEntry | null {
    if (this.#trace === null || this.#trace.size >= tracedCallsMax) return null;
    this.#lastEntry = { atMs: this.#nowMs() - this.#traceStartMs, wasPending };
    this.#trace.set(call, this.#lastEntry);
    return this.#lastEntry;
  }
}

/**
 * Saved scenarios rely on `nth` and `times` counting labels, so a command must not use up a hit that a label would get.
 * Whether a label will follow is unknown, unless the rule says so. It is likely for the end of a transaction.
 */
function skipsCommands({ rule: { labelsOnly, match, nth, times }, matched }: Counter): boolean {
  if (match === undefined || (times === null && nth === 1)) return false;
  return matched.label > 0 || (labelsOnly ?? (nth > 1 && /^(?:commit|exec)$/i.test(match)));
}

function appliesTo(rule: CallRule, call: CallRecord, phase: CallPhase): boolean {
  if (phaseOf(rule.effect) !== phase || (needsHttp1(rule.effect) && !call.isHttp1)) return false;
  return isOnLink(rule, call.caller, call.server);
}

function isOnLink({ links }: CallRule, caller: string, server: string): boolean {
  return links.some(({ from, to }) => from === caller && to === server);
}
