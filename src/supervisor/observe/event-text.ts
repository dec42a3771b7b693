/** Describes the events of a run in words. Pure. */
import { unreachable } from '../../base/assert.ts';
import { listed } from '../../base/text/english.ts';
import type { FaultFacts, RunEvent } from './model.ts';

/** Returns what stands before the length of a gap. */
export function atLeast({ isLowerBound }: { readonly isLowerBound?: true }): string {
  return isLowerBound ? 'at least ' : '';
}

/** Returns what happened as a sentence, without its time. */
export function eventText(event: RunEvent): string {
  switch (event.type) {
    case 'leader-changed': {
      const { from, to, term, downtimeMs } = event;
      if (from === null) return `${to} leads${inTerm(term)}`;
      const after =
        downtimeMs === null || (downtimeMs === 0 && !event.isLowerBound)
          ? 'at once'
          : `after ${atLeast(event)}${durationText(downtimeMs)} without a leader`;
      return from === to
        ? `${to} leads again${inTerm(term)}, ${after}`
        : `${to} leads${inTerm(term)} in place of ${from}, ${after}`;
    }
    case 'leader-lost':
      return `${event.from} does not lead any more${event.term === null ? '' : ` (term ${event.term})`}`;
    case 'two-leaders':
      return rivalsText(event.members);
    case 'two-leaders-ended':
      return `${event.cluster} no longer has two leaders, after ${durationText(event.afterMs)}`;
    case 'election':
      return `${event.member} wants to lead in term ${event.term}`;
    case 'fault-injected':
      return `fault ${event.fault.id}: ${event.fault.text}`;
    case 'fault-effective':
      return `fault ${event.id} is effective after ${durationText(event.afterMs)}`;
    case 'fault-healed':
      return `fault ${event.id} is healed${event.aftermath === undefined ? '' : `: ${event.aftermath.summary}`}`;
    case 'member-started':
      return `${event.name} started as process ${event.pid}`;
    case 'member-exited':
      return event.signal === null
        ? `${event.name} exited with code ${event.code}`
        : `${event.name} was terminated by ${event.signal}`;
    default:
      return unreachable(event);
  }
}

/** Returns " in term 3", or nothing if there are no terms. */
export function inTerm(term: number | null): string {
  return term === null ? '' : ` in term ${term}`;
}

/** Says that these members, two or more, claim to lead. */
export function rivalsText(names: readonly string[]): string {
  return `${listed(names, 'and')} ${names.length === 2 ? 'both' : 'all'} claim to lead`;
}

/** Formats a duration, as in `12 ms`, `1.25 s` or `75 s`. */
export function durationText(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  const seconds = ms / 1_000;
  return `${seconds < 60 ? Number(seconds.toFixed(2)) : Math.round(seconds)} s`;
}

/**
 * Returns a warning for each fault on links that has affected no traffic. Call this function at the heal: traffic may
 * come late.
 */
export function ineffectiveWarnings(faults: readonly FaultFacts[]): readonly string[] {
  const advice = 'send traffic over its links while it lasts';
  return faults
    .filter(({ effectiveMs, links }) => effectiveMs === null && links.length > 0)
    .map(
      ({ command, aftermath }) =>
        `\`${command}\` has ended without an observed effect, so it may prove nothing: ${aftermath?.summary ?? advice}`,
    );
}
