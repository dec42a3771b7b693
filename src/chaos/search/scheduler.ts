/** Chooses the next job of a search. Pure. */
import type { Room } from './lab.ts';

/** A free slot gets the first of these. Among equals, it goes to the phase that has had the least time for them. */
export const priorities = [
  // The repetition of a failure before any fault. The start of another stack may cause one, so no trial starts meanwhile.
  'start-check',
  // The first run of a fault of a database, which is the answer that most users have come for.
  'first',
  // A repetition on which the outcome or `--max-findings` depends, as that of an outage.
  'confirmation',
  // A trial that a pass requires.
  'essential',
  // The runs that plan further phases.
  'survey',
  // For a Raft that no application calls: the storm, the sequences, and the first fault of each kind.
  'early',
  // A repetition that shrinks a finding, or measures its failure rate.
  'improvement',
  // Any other trial.
  'planned',
] as const;
export type Priority = (typeof priorities)[number];

export interface Job {
  readonly priority: Priority;
  /** With the start and the end of its stack. */
  readonly expectedMs: number;
  /** No other job may run beside it. That holds for a trial's stack until a check has shown that two stacks can run at once. */
  readonly isExclusive?: boolean;
  /** It needs no idle CPU time. */
  readonly mostlyWaits?: boolean;
  /** How much of the search's time its phase has had at this priority. The default is 0. */
  readonly spentMs?: number;
}

export interface Jobs<Waiting extends Job> {
  /** Their order decides among equals. */
  readonly waiting: readonly Waiting[];
  readonly running: readonly Job[];
  readonly room: Exclude<Room, 'none'>;
  /** The time until no trial may run any more. */
  readonly leftMs: number;
}

/** Returns null if the first job must wait. No other overtakes it, because a stream of such jobs would starve it. */
export function nextJob<Waiting extends Job>(jobs: Jobs<Waiting>): Waiting | null {
  const [first] = jobs.waiting.toSorted((a, b) => rankOf(a) - rankOf(b) || (a.spentMs ?? 0) - (b.spentMs ?? 0));
  return first !== undefined && mayStart(first, jobs) ? first : null;
}

function mayStart(job: Job, { running, room, leftMs }: Jobs<Job>): boolean {
  if (running.length > 0 && [job, ...running].some(({ isExclusive }) => isExclusive)) return false;
  if (running.some(({ priority }) => priority === 'start-check')) return false;
  if (job.priority === 'early' && endangersEssentials(job, running, leftMs)) return false;
  // On a busy machine, the start of a stack takes CPU time from those on which the outcome depends.
  return room === 'any' || (job.mostlyWaits === true && (decidesOutcome(job) || !running.some(decidesOutcome)));
}

/**
 * The running surveys and essential trials must keep the time to run once more. Example: `comeback` runs, is estimated
 * at 40 s, and may miss its state. A sequence of 30 s starts if 70 s are left.
 */
function endangersEssentials(job: Job, running: readonly Job[], leftMs: number): boolean {
  const essentials = running.filter(({ priority }) => priority === 'essential' || priority === 'survey');
  return essentials.length > 0 && leftMs < essentials.reduce((sum, { expectedMs }) => sum + expectedMs, job.expectedMs);
}

/**
 * Returns for how long an exclusive job may start trials, so that all phases that wait at its priority get equal time.
 * Example: 100 s are left, and another phase has had 20 s more. The job gets 60 s.
 */
export function shareMs(job: Job, { waiting, leftMs }: Pick<Jobs<Job>, 'waiting' | 'leftMs'>): number {
  const equals = waiting.filter(({ priority }) => priority === job.priority);
  const totalMs = equals.reduce((sum, { spentMs = 0 }) => sum + spentMs, leftMs);
  return Math.min(leftMs, totalMs / equals.length - (job.spentMs ?? 0));
}

export function decidesOutcome(job: Job): boolean {
  return rankOf(job) <= priorities.indexOf('survey');
}

function rankOf({ priority }: Job): number {
  return priorities.indexOf(priority);
}
