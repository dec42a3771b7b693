import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { type PlannedStep, scheduleOf } from '../../../src/chaos/scenario/schedule.ts';
import { sidesOf } from '../../../src/chaos/scenario/sides.ts';
import { LeaderTimeline } from '../../../src/supervisor/observe/leader-timeline.ts';
import { eventsMax, type Observation, type RunEvent } from '../../../src/supervisor/observe/model.ts';
import { RunEvents } from '../../../src/supervisor/observe/run-events.ts';
import { cutLinks } from '../../support/faults/fault-links.ts';
import { sweep } from '../../support/sweep.ts';

const members = ['etcd1', 'etcd2', 'etcd3'];

function scheduled(text: string, seed: number): readonly PlannedStep[] {
  const scenario = parseScenario('a.yaml', text);
  if (!scenario.ok) throw new Error(JSON.stringify(scenario.error));
  return scheduleOf(scenario.value, seed, members);
}

/** Returns the texts of all steps that do something, in their order. */
function textsOf(steps: readonly PlannedStep[]): readonly string[] {
  return steps.flatMap(({ text, task }) => ('steps' in task ? textsOf(task.steps) : [text]));
}

const chance = `
steps:
  - repeat: 20
    do:
      - random:
          - { fault: kill random, for: 1s..5s }
          - { fault: pause follower, for: 2s }
          - do: [{ fault: move-leader }, { wait: new-leader }]
      - { wait: 10ms..2s }
`;

describe('a schedule', () => {
  it('is the same for the same seed, and another for another', async () => {
    await fc.assert(
      fc.property(fc.nat(2 ** 40), (seed) => {
        const schedule = scheduled(chance, seed);
        expect(scheduled(chance, seed)).toEqual(schedule);
        expect(textsOf(scheduled(chance, seed + 1))).not.toEqual(textsOf(schedule));
      }),
      { numRuns: sweep(30) },
    );
  });

  it('reads as a person would type it', () => {
    const steps = scheduled(
      `steps:
  - { fault: "partition --link 'leader>follower'", for: 1500ms }
  - { repeat: 2, do: [{ wait: caught-up }] }
  - { at: 10s, etcdctl: defrag --cluster }`,
      1,
    );
    expect(textsOf(steps)).toEqual([
      "fault partition --link 'leader>follower' --for 1.5s",
      'wait caught-up',
      'wait caught-up',
      'etcdctl defrag --cluster',
    ]);
    expect(steps.map(({ atMs }) => atMs)).toEqual([null, null, 10_000]);
  });

  it('checks what a group expects once, after its last round', () => {
    const [group] = scheduled('steps: [{ repeat: 2, do: [{ wait: 1s }], expect: { command: ./audit.sh } }]', 1);
    const rounds = group?.task.type === 'list' ? group.task.steps : [];
    expect([group, ...rounds].map((step) => step?.expect.checks)).toEqual([
      [{ type: 'exec', command: './audit.sh' }],
      [],
      [],
    ]);
  });

  it('draws every member for `random` sooner or later, and each once in an order', () => {
    const orders = Array.from({ length: 40 }, (_, seed) => {
      const [step] = scheduled('steps: [{ fault: kill random }]', seed);
      return step?.task.type === 'fault' ? step.task.order : [];
    });
    expect(new Set(orders.map(([first]) => first))).toEqual(new Set(members));
    for (const order of orders) expect([...order].sort()).toEqual(members);
  });
});

function observed(states: Readonly<Record<string, 'running' | 'paused'>>, ...cuts: readonly string[]) {
  const fault = { links: cutLinks(...cuts) };
  const processes = Object.entries(states).map(([name, state]) => ({ name, state, member: { source: 'poll' } }));
  return { processes, faults: [fault] } as unknown as Observation; // only what the function reads
}

describe('the sides of a partition', () => {
  it('are the largest group that is connected both ways, and the rest', () => {
    const running = { a: 'running', b: 'running', c: 'running' } as const;
    expect(sidesOf(observed(running))).toMatchObject({ majority: ['a', 'b', 'c'], minority: [] });
    expect(sidesOf(observed(running, 'a>b', 'a>c'))).toMatchObject({ majority: ['b', 'c'], minority: ['a'] });
    expect(sidesOf(observed(running, 'a>b'))).toMatchObject({ majority: ['a', 'c', 'b'], minority: [] });
    expect(sidesOf(observed({ ...running, b: 'paused' }, 'a>c'))).toMatchObject({ majority: ['a'], minority: ['c'] });
  });

  it('need not all hear the leader if some reach each other only through others', () => {
    const running = { a: 'running', b: 'running', c: 'running', d: 'running', e: 'running' } as const;
    expect(sidesOf(observed(running)).listeners).toBe(5);
    expect(sidesOf(observed(running, 'a>b')).listeners).toBe(3);
    expect(sidesOf(observed(running, 'a>b', 'a>c', 'a>d', 'a>e')).listeners).toBe(4);
  });
});

describe('the time without a leader', () => {
  const changed = (atMs: number, downtimeMs: number | null): RunEvent => ({
    type: 'leader-changed',
    atMs,
    cluster: 'c',
    from: null,
    to: 'a',
    term: 2,
    downtimeMs,
  });
  const lost = (atMs: number): RunEvent => ({ type: 'leader-lost', atMs, cluster: 'c', from: 'a', term: 2 });

  const longestMs = (...events: readonly RunEvent[]) => {
    const time = new LeaderTimeline();
    for (const event of events) time.add(event);
    return Math.max(0, ...time.leaderless(900).map(({ fromMs, toMs }) => toMs - fromMs));
  };

  it('is the longest one, and lasts until now if nobody leads', () => {
    expect(longestMs(changed(100, null))).toBe(0);
    expect(longestMs(changed(100, null), lost(200), changed(700, 500), changed(800, 50))).toBe(500);
    expect(longestMs(changed(100, null), lost(200))).toBe(700);
  });

  it('is still known when the run has forgotten the event', { tags: 'slow' }, () => {
    const events = new RunEvents(() => {});
    const time = new LeaderTimeline();
    events.follow((event) => time.add(event));
    events.add(changed(700, 500));
    for (let count = 0; count < eventsMax; count++) events.add(changed(800, 50));
    expect(events.all).not.toContainEqual(changed(700, 500));
    expect(Math.max(...time.leaderless(900).map(({ fromMs, toMs }) => toMs - fromMs))).toBe(500);
  });
});
