/** Finds where the last election begins and ends, so that its replay answers why its winner won. Pure. */
import { campaignBehind, lastElected } from '../../supervisor/observe/campaigns.ts';
import type { Observation, RunEvent } from '../../supervisor/observe/model.ts';
import { namesIn } from '../../supervisor/observe/process-names.ts';
import { type Replayed, skewMs } from './steps.ts';

type LeaderChange = Extract<RunEvent, { type: 'leader-changed' }>;

/** A fault that has ended may still cause an election for this long: a stop, a restart or a move of the leader is short. */
const aftermathMs = 2_000;
/** A new leader appends at once. A later first append goes to a member that has come back. */
const firstAppendMs = 500;

/**
 * Returns the time from the election's fault to the winner's first reported appends. Without a fault, it begins with
 * the loss of the old leader, or with the winner's first request for votes. Null if there was no election.
 */
export function lastElection(observation: Observation): Replayed | null {
  const { events } = observation;
  const elected = lastElected(events);
  if (elected?.type !== 'leader-changed') return null;
  const before = events.slice(0, events.indexOf(elected));
  const previous = before.findLastIndex(
    (event) => event.type === 'leader-changed' && event.cluster === elected.cluster,
  );
  const since = before.slice(previous + 1);

  const begins = (event: RunEvent): boolean =>
    (event.type === 'leader-lost' || (event.type === 'election' && event.term === elected.term)) &&
    event.cluster === elected.cluster;
  const starts = [elected, since.find(begins), campaignBehind(elected, observation)];
  const startMs = Math.min(...starts.map((start) => start?.atMs ?? Number.POSITIVE_INFINITY));
  const previousMs = before[previous]?.atMs ?? Number.POSITIVE_INFINITY;
  const causeMs = causeOf(elected, previousMs, startMs, events)?.atMs ?? startMs;
  return { fromMs: Math.min(causeMs, startMs), toMs: endMsOf(elected, observation) };
}

/**
 * Returns the fault on the old leader, or else its exit, or else the last fault that was active when it was lost.
 * Faults from before its own election do not count. A fault may be reported after its effect.
 */
function causeOf(
  { from }: LeaderChange,
  previousMs: number,
  startMs: number,
  events: readonly RunEvent[],
): RunEvent | undefined {
  const recent = events.filter(({ atMs }) => atMs > previousMs && atMs <= startMs + skewMs);
  const isOver = (id: string): boolean =>
    recent.some((event) => event.type === 'fault-healed' && event.id === id && event.atMs < startMs - aftermathMs);
  const faults = recent.flatMap((event) => (event.type === 'fault-injected' && !isOver(event.fault.id) ? event : []));
  return (
    faults.findLast(({ fault }) => from !== null && fault.targets.includes(from)) ??
    recent.findLast((event) => event.type === 'member-exited' && event.name === from) ??
    faults.at(-1)
  );
}

function endMsOf({ to, term, atMs }: LeaderChange, observation: Observation): number {
  const nameOf = namesIn(observation);
  const appends = observation.messages.filter(
    (message) =>
      message.type === 'MsgApp' &&
      message.term === term &&
      nameOf(message.from) === nameOf(to) &&
      message.atMs < atMs + firstAppendMs,
  );
  const firsts = appends.filter((message) => appends.find((other) => other.to === message.to) === message);
  return Math.max(atMs, ...firsts.map((message) => message.atMs));
}
