import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/supervisor/observe/model.ts';
import { lessons } from '../../../src/ui/tour/lessons.ts';
import {
  firstPage,
  type TourEffect,
  type TourState,
  turnPage,
  watchMembers,
  withReads,
} from '../../../src/ui/tour/tour-state.ts';
import { leaderKilled, startMs } from '../observations.ts';
import { changed, fault, handedOver, led, stranded } from './clusters.ts';

const whole = led(0, 2);

/** Turns pages, and looks at the members after each. */
function turned(keys: readonly Parameters<typeof turnPage>[1][], now: Observation, isLoadOn = false): TourState {
  let tour = watchMembers(firstPage, now, isLoadOn).tour;
  for (const key of keys) tour = watchMembers(turnPage(tour, key, now) ?? tour, now, isLoadOn).tour;
  return tour;
}

function taskOf(name: (typeof lessons)[number]['name']): TourState {
  return { ...firstPage, lesson: lessons.findIndex((one) => one.name === name) };
}

describe('the tour', () => {
  it('sets a task, sees that it is done, asks, and goes on', () => {
    const task = turned([], whole);
    expect([task.lesson, task.page, task.begun]).toEqual([0, 'task', whole]);
    const now = handedOver(led(1, 3), 1);
    const seen = watchMembers(task, now, false).tour;
    expect([seen.page, seen.outcome['new']]).toEqual(['seen', 'etcd2']);
    const question = turnPage(seen, 'tour-next', now);
    expect(question?.page).toBe('question');
    if (question === null) return;
    expect(turnPage(question, 'tour-a', now)?.answer).toEqual({ text: 'etcd1', isRight: false });
    expect(turnPage(question, 'tour-b', now)?.answer).toEqual({ text: 'etcd2', isRight: true });
    expect(turnPage(question, 'tour-next', now)).toMatchObject({ lesson: 1, page: 'task' });
  });

  it('knows after the heal who was cut off, and keeps a right answer', () => {
    const lesson = lessons.findIndex(({ name }) => name === 'minority');
    const question = { ...turned([], whole), lesson, page: 'question', outcome: { old: 'etcd2' } } as const;
    const answered = turnPage(question, 'tour-b', whole) ?? question;
    expect(turnPage(answered, 'tour-c', whole)?.answer).toEqual({ text: 'etcd2', isRight: true });
  });

  it('can be gone through without doing anything, to its end and back', () => {
    const forth = lessons.map(() => 'tour-next' as const);
    const back = lessons.map(() => 'tour-previous' as const);
    expect(turned(forth, whole).lesson).toBe(lessons.length);
    expect(turned([...forth, 'tour-next'], whole).lesson).toBe(lessons.length);
    expect(turned([...forth, ...back, 'tour-previous'], whole)).toMatchObject({ lesson: 0, page: 'task' });
  });

  it('leaves letters to others where there is no question', () => {
    expect(turnPage(turned([], whole), 'tour-a', whole)).toBeNull();
  });

  it('sets the task again when something else has changed the leader', () => {
    const task = turned([], whole);
    // It was killed instead of handing over.
    expect(watchMembers(task, leaderKilled, false).tour.begun).toBeNull();
    const sooner = { ...leaderKilled, atMs: startMs + 46_000 };
    expect(watchMembers(task, sooner, false).tour).toBe(task);
  });
});

describe('the tour gets the cluster ready', () => {
  const asked = (tour: TourState, now: Observation, isLoadOn = true): TourEffect | null =>
    watchMembers(tour, now, isLoadOn).effect;
  const act = (...words: readonly string[]) => ({ type: 'act', action: expect.objectContaining({ words }) });

  it('heals what the lesson before has broken, and starts what is down', () => {
    const killed = changed(whole, 1, {}, { state: 'stopped', exit: { code: null, signal: 'SIGKILL' } });
    expect(asked(taskOf('kill'), { ...killed, faults: [fault('kill', 'etcd2')] })).toEqual(
      act('fault', 'heal', '--all'),
    );
    expect(asked(taskOf('kill'), killed)).toEqual(act('run', 'start', 'etcd2'));
  });

  it('switches the load on or off', () => {
    expect(asked(taskOf('write'), whole, true)).toEqual({ type: 'load' });
    expect(asked(taskOf('kill'), whole, false)).toEqual({ type: 'load' });
    expect(watchMembers(taskOf('kill'), whole, true).tour.begun).toBe(whole);
  });

  it('cuts a member off for the lesson about catching up, unless one is', () => {
    expect(asked(taskOf('catch-up'), whole)).toEqual(act('fault', 'partition', '--isolate', 'follower'));
    const late = stranded(1, 0, 2);
    expect(watchMembers(taskOf('catch-up'), late, true)).toMatchObject({ tour: { begun: late }, effect: null });
    const early = changed(late, 1, { appliedIndex: 495 });
    expect(watchMembers(taskOf('catch-up'), early, true)).toMatchObject({ tour: { begun: null }, effect: null });
  });

  it('gives that some time before it asks again', () => {
    const broken = { ...whole, faults: [fault('kill', 'etcd2')] };
    const first = watchMembers(taskOf('kill'), broken, true).tour;
    const later = (ms: number) => asked(first, { ...broken, atMs: broken.atMs + ms });
    expect([later(0), later(4_999)]).toEqual([null, null]);
    expect(later(5_000)).toEqual(act('fault', 'heal', '--all'));
  });
});

describe('reads from a member that is cut off', () => {
  const late = stranded(1, 0, 2);
  const seen: TourState = { ...taskOf('reads'), page: 'seen', begun: whole, outcome: { member: 'etcd2' } };

  it('are made every second while they are shown', () => {
    const first = watchMembers(seen, late, true);
    expect(first.effect).toEqual({ type: 'read', leader: 'etcd1', member: 'etcd2' });
    expect(watchMembers(first.tour, { ...late, atMs: late.atMs + 999 }, true).effect).toBeNull();
    expect(watchMembers(first.tour, { ...late, atMs: late.atMs + 1_000 }, true).effect).not.toBeNull();
  });

  it('are forgotten if their answers come when another page is shown', () => {
    expect(withReads(seen, { stale: '7' }).outcome).toEqual({ member: 'etcd2', stale: '7' });
    expect(withReads(firstPage, { stale: '7' })).toBe(firstPage);
  });
});
