/** The step `wait` for a state of the whole run, such as `caught-up`. */
import { listed } from '../../../base/text/english.ts';
import {
  followedLeaders,
  milestoneCheck,
  reachesLeader,
  removedMembers,
} from '../../../supervisor/observe/cluster-progress.ts';
import { durationText, inTerm } from '../../../supervisor/observe/event-text.ts';
import { isMember, type Observation } from '../../../supervisor/observe/model.ts';
import type { Milestone } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { type Done, endedByCrash, late } from './done.ts';
import { recoveredCheck, unrecovered } from './recovered.ts';

/** Shorter than the interval of a probe that has yet to stay up, so that none of its failures is missed. */
const stretchPollMs = 100;

/** In a sequence, a timeout is a missed state, and not a failure. */
export async function waitFor(
  until: Milestone,
  withinMs: number,
  context: StepContext,
  isInSequence: boolean,
): Promise<Done> {
  const startMs = context.clock.monotonicMs();
  const problemOf =
    until === 'recovered'
      ? recoveredCheck(context, checkOf('caught-up', context.clock.now(), reachesLeader))
      : checkOf(until, context.clock.now());
  let lost: string | undefined;
  let crashed: string | undefined;
  let hasAwaitedProbe = false;
  const look = (now: Observation) => {
    hasAwaitedProbe ||= context.pendingProbes.size > 0;
    // Without a heal to come, the verdict is known, and the rest of the timeout would only delay the result.
    if (until === 'recovered' && now.faults.every(({ healsMs }) => healsMs === null)) lost = lostProbe(context);
    const problem = lost === undefined ? problemOf(now) : null;
    crashed = problem === null ? undefined : neededAmong(context.lostMembers, until, now);
    return crashed === undefined ? problem : null;
  };
  let waited = await context.until(withinMs, look);
  // The outage of a probe that stays up has ended in time, however long the stretch takes that shows it.
  while (!waited.ok && until === 'recovered' && isStayingUp(context)) waited = await context.until(stretchPollMs, look);
  if (crashed !== undefined) return endedByCrash(crashed);
  const tookMs = Math.round(context.clock.monotonicMs() - startMs);
  if (lost !== undefined) return late(context, startMs, lost);
  if (!waited.ok && isInSequence)
    return { outcome: 'inconclusive', detail: `not reached: after ${withinMs} ms, ${waited.error}` };
  if (!waited.ok)
    return late(context, startMs, `not within ${withinMs} ms: ${waited.error}${await context.memberTrouble()}`);

  if (until === 'recovered') context.recoveriesMs.push(context.clock.monotonicMs());
  const now = context.run.observer.observation();
  const clauses =
    until === 'recovered' ? [...(hasAwaitedProbe ? ['the probes are working now'] : []), ...unrecovered(now)] : [];
  return { outcome: 'passed', detail: [`after ${tookMs} ms${reached(until, now)}`, ...clauses].join('; ') };
}

/** Describes a probe that has been down for so long since the last heal that it is not expected back. */
function lostProbe({ lostProbes, faults }: StepContext): string | undefined {
  const healMs = Math.max(...faults.timeline.records.map(({ heal }) => heal?.atMs ?? Number.NEGATIVE_INFINITY));
  const [name, lost] =
    lostProbes.entries().find(([, { failedMs, patienceMs }]) => failedMs - healMs >= patienceMs) ?? [];
  if (lost === undefined) return undefined;
  const since = Number.isFinite(healMs) ? ` ${durationText(lost.failedMs - healMs)} after the last heal` : '';
  return `the probe ${name} has missed its limit, and is still down${since}`;
}

/** Whether probes have yet to stay up, and the last attempt of each has succeeded. */
function isStayingUp({ pendingProbes, goodMs, interrupted }: StepContext): boolean {
  return (
    !interrupted.aborted && pendingProbes.size > 0 && pendingProbes.keys().every((name) => goodMs.get(name) != null)
  );
}

/** Returns a crashed member without which the state cannot be reached. A leader needs only a majority. */
function neededAmong(crashed: readonly string[], until: Milestone, { processes }: Observation): string | undefined {
  if (until === 'healed') return undefined;
  const needsAll = until === 'caught-up' || until === 'recovered';
  return needsAll || 2 * crashed.length >= processes.filter(isMember).length ? crashed[0] : undefined;
}

/** Returns how long it takes until the last fault with a time is due to heal. */
export function faultsLeftMs({ run, clock }: StepContext): number {
  return Math.max(0, ...run.faults.faults().map(({ healsMs }) => (healsMs ?? 0) - clock.now()));
}

/**
 * Returns a function that says why the cluster has not reached this state, or null once the cluster has. Use each function for
 * one wait, which begins at `beganMs` in Unix time.
 */
export function checkOf(
  until: Exclude<Milestone, 'recovered'>,
  beganMs?: number,
  mustCatchUp?: (name: string, now: Observation) => boolean,
): (now: Observation) => string | null {
  if (until === 'healed')
    return ({ faults: [fault] }) => (fault === undefined ? null : `a fault is still active: ${fault.text}`);
  const problemOf = milestoneCheck(until, beganMs, mustCatchUp);
  if (until !== 'caught-up') return problemOf;
  return (now) => absentProblem(now) ?? (hasCluster(now) ? problemOf(now) : null);
}

export function hasCluster({ processes }: Observation): boolean {
  return processes.some(isMember);
}

/**
 * Returns which member is not running and ready yet, or null. Without a cluster, all processes count that have not
 * finished. Removed members, and members that a fault keeps down for good, are not waited for.
 */
function absentProblem(now: Observation): string | null {
  const { processes, faults } = now;
  const timed = faults.find(({ healsMs }) => healsMs !== null);
  if (timed !== undefined) return `a fault is still active: ${timed.text}`;
  const removed = removedMembers(now);
  const awaited = processes.filter(({ name, member, state, exit }) =>
    hasCluster(now)
      ? member !== null && !removed.includes(name)
      : state !== 'stopped' || (exit !== null && exit.code !== 0),
  );
  const isHit = (name: string) => faults.some(({ targets }) => targets.includes(name));
  const away = awaited.find(({ name, state, ready }) => !(state === 'running' && ready) && !isHit(name));
  if (away === undefined) return null;
  const down = awaited.flatMap(({ name, state }) => (state === 'stopped' && isHit(name) ? name : []));
  const cause = down.length === 0 ? '' : `, while faults keep ${listed(down, 'and')} down`;
  return `${away.name} is not running and ready yet${cause}`;
}

function reached(until: Milestone, now: Observation): string {
  const leaders = followedLeaders(now).map(({ name, term }) => `${name} leads${inTerm(term)}`);
  return leaders.length === 0 || until === 'healed' ? '' : `: ${leaders.join(', ')}`;
}
