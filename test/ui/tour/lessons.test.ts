/** What the lessons notice, and whether their answers are what the members themselves report. */
import { describe, expect, it } from 'vitest';
import type { MemberFacts, Observation } from '../../../src/supervisor/observe/model.ts';
import { type Lesson, lessons, valuesOf } from '../../../src/ui/tour/lessons.ts';
import { leaderKilled } from '../observations.ts';
import { changed, fault, handedOver, led, stranded } from './clusters.ts';

function lesson(name: Lesson['name']): Lesson {
  const found = lessons.find((one) => one.name === name);
  if (found === undefined) throw new Error(`there is no lesson ${name}`);
  return found;
}

const whole = led(0, 2);
const down = { state: 'stopped', pid: null, exit: { code: null, signal: 'SIGKILL' } } as const;
/** Each with what is so before the action, what is so halfway, and what is so when it has shown its effect. */
const moments: Readonly<Record<Lesson['name'], readonly [Observation, Observation, Observation]>> = {
  leader: [whole, changed(handedOver(led(1, 3), 1), 0, { role: 'leader', term: 2 }), handedOver(led(1, 3), 1)],
  write: [
    whole,
    changed(whole, 0, { raftIndex: 510 }),
    changed(changed(whole, 0, { raftIndex: 510 }), 1, { raftIndex: 505 }),
  ],
  kill: [whole, changed(whole, 0, {}, down), leaderKilled],
  terms: [
    whole,
    changed(whole, 0, {}, { state: 'paused' }),
    changed(
      led(2, 3),
      0,
      { role: 'leader', term: 2, leader: whole.processes[0]?.member?.memberId ?? null },
      { state: 'paused' },
    ),
  ],
  minority: [whole, changed(led(1, 3), 0, { role: 'leader', term: 2 }), stranded(0, 1, 3)],
  reads: [whole, changed(stranded(1, 0, 2), 1, { appliedIndex: 499 }), stranded(1, 0, 2)],
  'catch-up': [stranded(1, 0, 2), changed(led(0, 2), 1, { appliedIndex: 420 }), led(0, 2)],
  replace: [whole, changed(whole, 2, { memberId: 'abc', role: 'learner' }), changed(whole, 2, { memberId: 'abc' })],
};

describe.each(lessons.map((one) => [one.name, one] as const))('the lesson %s', (name, { outcome }) => {
  const [before, halfway, after] = moments[name];
  it('notices the action when the members show its effect, and not before', () => {
    expect(outcome(before, before)).toBeNull();
    expect(outcome(before, halfway)).toBeNull();
    expect(outcome(before, after)).not.toBeNull();
  });
});

describe('what has happened', () => {
  it('names who led, who leads, and how long nobody did', () => {
    const [before, , after] = moments.kill;
    expect(lesson('kill').outcome(before, after)).toEqual({
      old: 'etcd1',
      new: 'etcd2',
      before: '2',
      term: '3',
      gap: '58ms',
    });
  });

  it('is no handing over if the new leader was not called to its election', () => {
    expect(lesson('leader').outcome(whole, led(1, 3))).toBeNull();
  });

  it('names the new member by its old id and the one that it has now', () => {
    const [before, , after] = moments.replace;
    const id = before.processes[2]?.member?.memberId;
    expect(lesson('replace').outcome(before, after)).toEqual({ member: 'etcd3', before: id, after: 'abc' });
  });
});

/** The answers, worked out anew from nothing but what each member says of itself. */
const derived: Readonly<Record<Lesson['name'], (now: Observation) => string | undefined>> = {
  leader: (now) => who(now, ({ role, term }) => role === 'leader' && term === latestTerm(now)),
  write: ({ processes }) => String([1, 2, 3].find((count) => 2 * count > processes.length)),
  kill: (now) => String(losses(now)),
  terms: (now) => String(latestTerm(now)),
  minority: (now) => who(now, ({ leader }) => leader === '0'),
  reads: (now) => {
    const least = Math.min(...reports(now).map(([, { appliedIndex }]) => appliedIndex ?? 0));
    return who(now, ({ appliedIndex }) => appliedIndex === least);
  },
  'catch-up': (now) => {
    const [, follower] = reports(now).find(([, { role }]) => role === 'follower') ?? [];
    return who(now, ({ memberId }) => memberId === follower?.leader);
  },
  replace: (now) => String(losses(now)),
};

function reports({ processes }: Observation): (readonly [string, MemberFacts])[] {
  return processes.flatMap(({ name, state, member }) =>
    state === 'running' && member !== null ? [[name, member] as const] : [],
  );
}

function who(now: Observation, is: (member: MemberFacts) => boolean): string | undefined {
  return reports(now).find(([, member]) => is(member))?.[0];
}

function latestTerm(now: Observation): number {
  return Math.max(...reports(now).map(([, { term }]) => term ?? 0));
}

/** Takes one running member after the other away while the rest is more than half of all. */
function losses(now: Observation): number {
  const all = now.processes.filter(({ member }) => member !== null).length;
  let left = reports(now).length;
  let lost = 0;
  for (; 2 * (left - 1) > all; left--) lost++;
  return lost;
}

describe('the answer to the question', () => {
  it.each(lessons.map((one) => [one.name, one] as const))(
    '%s is what the members report',
    (name, { answer, choices }) => {
      const [, , after] = moments[name];
      expect(answer(after)).toBe(derived[name](after));
      expect(choices(after)).toContain(answer(after));
      expect(choices(after)).toHaveLength(3);
    },
  );

  it('follows the members when they change', () => {
    expect([led(0, 2), led(1, 3), led(2, 7)].map(lesson('leader').answer)).toEqual(['etcd1', 'etcd2', 'etcd3']);
    expect([led(0, 2), led(1, 3), led(2, 7)].map(lesson('terms').answer)).toEqual(['2', '3', '7']);
    expect([whole, changed(whole, 0, {}, down)].map(lesson('kill').answer)).toEqual(['1', '0']);
    expect(lesson('minority').answer(whole)).toBeNull();
  });

  it('is not given away by its place', () => {
    const places = [2, 3, 4].map((term) => lesson('terms').choices(led(0, term)).indexOf(String(term)));
    expect(new Set(places).size).toBe(3);
  });
});

it('names in the task who is behind, and by how much', () => {
  expect(valuesOf(stranded(1, 0, 2))).toMatchObject({ member: 'etcd2', lag: '100', leader: 'etcd1', quorum: '2' });
  expect(valuesOf({ ...whole, faults: [fault('kill', 'etcd3')] })).not.toHaveProperty('member');
});
