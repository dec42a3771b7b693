/** How far somebody has got in the tour, and which keys and reports of members lead to the next page. Pure. */
import { unreachable } from '../../base/assert.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { TourBinding } from '../input/bindings.ts';
import type { DashboardAction } from '../source.ts';
import { faultAction } from '../view-model/actions.ts';
import { isolatedIn, isWhole, leaderIn, membersOf, strandedIn } from './cluster-view.ts';
import { type Lesson, lessons } from './lessons.ts';
import type { Values } from './texts.ts';

export interface TourState {
  /** An index into `lessons`, or their number at the end of the tour. */
  readonly lesson: number;
  /** First a task, then what has happened, then a question. */
  readonly page: 'task' | 'seen' | 'question';
  /** What was known when the task was set. Null while the tour gets the cluster ready for it. */
  readonly begun: Observation | null;
  /** What came of the action. */
  readonly outcome: Values;
  readonly answer: { readonly text: string; readonly isRight: boolean } | null;
  /** What the tour has asked for last, so that it gives that some time before it asks again. */
  readonly asked: { readonly what: string; readonly atMs: number } | null;
}

/** What the tour asks the dashboard to do. `read` asks these members for the key of the load. */
export type TourEffect =
  | { readonly type: 'act'; readonly action: DashboardAction }
  | { readonly type: 'load' }
  | { readonly type: 'read'; readonly leader: string; readonly member: string };

export interface TourStep {
  readonly tour: TourState;
  readonly effect: TourEffect | null;
}

/** How long the tour waits for what it has asked for. Starting a member takes a second or two. */
const timeoutMs = 5_000;
/** How often the key of the load is read. */
const readEveryMs = 1_000;
/** After an election, members report their new state within this time. */
const settledMs = 3_000;

export const firstPage: TourState = taskOf(0);

function taskOf(lesson: number): TourState {
  return { lesson, page: 'task', begun: null, outcome: {}, answer: null, asked: null };
}

export function lessonOf({ lesson }: TourState): Lesson | null {
  return lessons[lesson] ?? null;
}

/** Looks at the members: gets them ready for the task, or finds out whether it has been done. */
export function watchMembers(tour: TourState, now: Observation, isLoadOn: boolean): TourStep {
  const lesson = lessonOf(tour);
  if (lesson === null || tour.page === 'question') return only(tour);
  if (tour.page === 'seen') {
    const { member } = tour.outcome;
    const leader = leaderIn(now)?.name;
    if (lesson.name !== 'reads' || member === undefined || leader === undefined) return only(tour);
    return ask(tour, { type: 'read', leader, member }, now.atMs, readEveryMs);
  }
  if (tour.begun === null) {
    const missing = preparation(lesson, now, isLoadOn);
    if (missing === 'nothing') return only({ ...tour, begun: now, asked: null });
    return missing === 'time' ? only(tour) : ask(tour, missing, now.atMs, timeoutMs);
  }
  const outcome = lesson.outcome(tour.begun, now);
  if (outcome !== null) return only({ ...tour, page: 'seen', outcome, asked: null });
  // Something else has been done, and the task still names the old leader.
  return only(hasOtherLeader(tour.begun, now) ? taskOf(tour.lesson) : tour);
}

function only(tour: TourState): TourStep {
  return { tour, effect: null };
}

function ask(tour: TourState, effect: TourEffect, nowMs: number, waitMs: number): TourStep {
  const what = JSON.stringify(effect);
  if (tour.asked?.what === what && nowMs - tour.asked.atMs < waitMs) return only(tour);
  return { tour: { ...tour, asked: { what, atMs: nowMs } }, effect };
}

function hasOtherLeader(begun: Observation, now: Observation): boolean {
  const [old, leader] = [leaderIn(begun), leaderIn(now)];
  const changedMs = now.events.findLast((event) => event.type === 'leader-changed')?.atMs ?? 0;
  return leader !== null && old?.name !== leader.name && now.atMs - changedMs > settledMs;
}

/** Returns what is still to be done before the task makes sense. */
function preparation(lesson: Lesson, now: Observation, isLoadOn: boolean): TourEffect | 'time' | 'nothing' {
  const isStranded = lesson.begins === 'stranded' && isolatedIn(now) !== null;
  if (!isStranded && !isWhole(now)) {
    // A cut needs its time until the member notices that it is alone.
    if (lesson.begins === 'stranded' && now.faults.some(({ links }) => links.length > 0)) return 'time';
    if (now.faults.length > 0) return act(faultAction({ type: 'heal', ids: 'all' }));
    const stopped = membersOf(now).find(({ state, exit }) => state === 'stopped' && exit !== null);
    return stopped === undefined ? 'time' : act({ words: ['run', 'start', stopped.name] });
  }
  if (isLoadOn !== lesson.hasLoad) return { type: 'load' };
  if (lesson.begins === 'whole' || strandedIn(now) !== null) return 'nothing';
  const partition = { type: 'isolate', target: 'follower' } as const;
  return isStranded ? 'time' : act(faultAction({ type: 'partition', partition, mode: null, messages: null }));
}

function act(action: DashboardAction): TourEffect {
  return { type: 'act', action };
}

/** Adds what members have answered to the tour's reads. */
export function withReads(tour: TourState, reads: Values): TourState {
  const isShown = lessonOf(tour)?.name === 'reads' && tour.page === 'seen';
  return isShown ? { ...tour, outcome: { ...tour.outcome, ...reads } } : tour;
}

const letters = ['tour-a', 'tour-b', 'tour-c'] as const satisfies readonly TourBinding[];

/** Returns null if the key means nothing on this page. */
export function turnPage(tour: TourState, binding: TourBinding, now: Observation): TourState | null {
  switch (binding) {
    case 'tour-next':
      if (tour.lesson === lessons.length) return tour;
      return tour.page === 'seen' ? { ...tour, page: 'question' } : taskOf(tour.lesson + 1);
    case 'tour-previous':
      if (tour.page === 'question') return { ...tour, page: 'seen', answer: null };
      return taskOf(Math.max(0, tour.page === 'seen' ? tour.lesson : tour.lesson - 1));
    case 'tour-a':
    case 'tour-b':
    case 'tour-c': {
      const lesson = lessonOf(tour);
      const text = lesson?.choices(now)[letters.indexOf(binding)];
      if (lesson === null || tour.page !== 'question' || text === undefined) return null;
      if (tour.answer?.isRight === true) return tour;
      return { ...tour, answer: { text, isRight: text === (lesson.answer(now) ?? lesson.pastAnswer?.(tour.outcome)) } };
    }
    default:
      return unreachable(binding);
  }
}
