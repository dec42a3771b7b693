/**
 * The difference between two observations, for a dashboard in another process. Unlike the records of a recording, a
 * delta is lossless. Observations share unchanged objects, so values are compared by identity. Pure.
 */
import type { MessageFacts, Observation, RunEvent } from './model.ts';

/** The new list is `old.slice(start, end)`, followed by `added`. */
interface ListDelta<T> {
  readonly start: number;
  readonly end: number;
  readonly added: readonly T[];
}

/** An observation in which the two long lists are replaced by their changes. */
export interface ObservationDelta extends Omit<Observation, 'events' | 'messages'> {
  readonly events: ListDelta<RunEvent>;
  readonly messages: ListDelta<MessageFacts>;
}

/** `previous` is null for the first delta. */
export function observationDelta(previous: Observation | null, next: Observation): ObservationDelta {
  return {
    ...next,
    events: listDelta(previous?.events ?? [], next.events),
    messages: listDelta(previous?.messages ?? [], next.messages),
  };
}

/** A list without changes keeps its identity, by which the dashboard detects new events. */
export function applyDelta(previous: Observation | null, delta: ObservationDelta): Observation {
  return {
    ...delta,
    events: applyListDelta(previous?.events ?? [], delta.events),
    messages: applyListDelta(previous?.messages ?? [], delta.messages),
  };
}

function listDelta<T>(previous: readonly T[], next: readonly T[]): ListDelta<T> {
  const [first] = next;
  const start = first === undefined ? 0 : Math.max(0, previous.indexOf(first));
  let kept = 0;
  while (kept < next.length && previous[start + kept] === next[kept]) kept++;
  return { start, end: start + kept, added: next.slice(kept) };
}

function applyListDelta<T>(previous: readonly T[], { start, end, added }: ListDelta<T>): readonly T[] {
  const isUnchanged = end - start === previous.length && added.length === 0;
  return isUnchanged ? previous : [...previous.slice(start, end), ...added];
}
