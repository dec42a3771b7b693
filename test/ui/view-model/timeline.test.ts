import { describe, expect, it } from 'vitest';
import { formerAfter } from '../../../src/supervisor/observe/former-members.ts';
import { namesIn } from '../../../src/supervisor/observe/process-names.ts';
import { eventLines, eventSpans } from '../../../src/ui/view-model/event-lines.ts';
import { lanesOf } from '../../../src/ui/view-model/lanes.ts';
import { layoutOf } from '../../../src/ui/view-model/layout.ts';
import type { Line } from '../../../src/ui/view-model/line.ts';
import { defaultZoom, timelineView, windowOf, zoomLevels } from '../../../src/ui/view-model/timeline.ts';
import { costText } from '../../../src/ui/view-model/writes.ts';
import { calm, healed, leaderCutOff, leaderKilled, startMs } from '../observations.ts';

const live = { zoom: defaultZoom, endMs: null };
const text = (line: Line) => line.map((one) => one.text).join('');
const view = (
  observation: typeof calm,
  window: { zoom: number; endMs: number | null },
  width: number,
  height: number,
) => timelineView(observation, window, null, { width, height }, 0).lines.map(text);

describe('lanes', () => {
  it('keep a member that has left while it is in view, with its name in the votes', () => {
    const processes = leaderKilled.processes.slice(1);
    const formerMembers = formerAfter([], leaderKilled.processes, processes, startMs + 50_000);
    const left = { ...leaderKilled, processes, formerMembers };
    const shown = view(left, live, 120, 14).join('\n');
    expect(shown).toMatch(/^etcd1 +─*[█▓]+×+ {5}/m);
    expect(shown).toContain('etcd1 silent');
    expect(view({ ...left, atMs: startMs + 200_000 }, live, 120, 14).join('\n')).not.toMatch(/^etcd1 /m);
  });

  it('begin when their member has been added', () => {
    const started = (name: string, afterMs: number) =>
      ({ type: 'member-started', name, pid: 1, atMs: startMs + afterMs }) as const;
    const events = [started('etcd1', 0), started('etcd2', 0), started('etcd3', 30_000)];
    const [, second, third] = view({ ...calm, atMs: startMs + 60_000, events }, live, 67, 14);
    expect([second, third]).toEqual([`etcd2 ${'─'.repeat(60)}`, `etcd3 ${' '.repeat(30)}${'─'.repeat(30)}`]);
  });

  it('say who led from when to when', () => {
    const lanes = lanesOf(healed.events, namesIn(healed));
    expect(lanes.get('etcd1')?.leads).toEqual([{ fromMs: startMs + 850, toMs: startMs + 45_004 }]);
    expect(lanes.get('etcd2')?.leads).toEqual([{ fromMs: startMs + 45_062, toMs: startMs + 71_100 }]);
    expect(lanes.get('etcd3')?.leads).toEqual([{ fromMs: startMs + 71_230, toMs: Number.POSITIVE_INFINITY }]);
  });

  it('say who was down, and who was under a fault', () => {
    const lanes = lanesOf(healed.events, namesIn(healed));
    expect(lanes.get('etcd1')?.down).toEqual([{ fromMs: startMs + 45_004, toMs: startMs + 60_000 }]);
    expect(lanes.get('etcd2')?.faulted).toEqual([{ fromMs: startMs + 70_000, toMs: startMs + 85_000 }]);
  });

  it('show a fault upon the links of a member in its own lane alone', () => {
    const fault = leaderCutOff.faults[0];
    if (fault === undefined) throw new Error('the fault is missing');
    const all = { ...fault, targets: ['etcd1', 'etcd2', 'etcd3'] };
    const lanes = lanesOf([{ type: 'fault-injected', atMs: 5, fault: all }], namesIn(calm));
    expect([...lanes.keys()]).toEqual(['etcd2']);
  });

  it('join events that know a member by its id alone', () => {
    const [id = ''] = calm.processes.map((one) => one.member?.memberId ?? '');
    const events = [
      { type: 'leader-changed', atMs: 5, cluster: 'c', from: null, to: id, term: 2, downtimeMs: null },
    ] as const;
    expect(lanesOf(events, namesIn(calm)).get('etcd1')?.leads).toHaveLength(1);
  });
});

describe('the timeline', () => {
  it('has a lane for each member, marks, an axis, and what happened last', () => {
    const lines = view(leaderKilled, live, 70, 9);
    expect(lines[0]).toMatch(/^etcd1 +─*█+▓?×+$/);
    expect(lines[1]).toMatch(/^etcd2 +─+█+$/);
    expect(lines[3]?.trim()).toMatch(/★.*!/);
    expect(lines[4]).toMatch(/└11:59:55 .*now┘/);
    expect(lines[5]).toBe('12:00:45.062 ★ etcd2 leads in term 3, 58ms after etcd1');
  });

  it('has one lane for all where there is no room', () => {
    const lines = view(leaderCutOff, live, 60, 2);
    expect(lines).toHaveLength(2);
    expect(lines[0]).toMatch(/^leads etcd1█+etcd2█+etcd3█+$/);
    expect(lines[1]).toBe('12:01:11.230 ★ etcd3 leads in term 4, 1.2s after etcd2');
  });

  it('shows a leadership of a moment, however much of the run is on the screen', () => {
    const lines = view(healed, { zoom: zoomLevels.length - 1, endMs: null }, 30, 6);
    expect(lines[0]).toContain('█');
    expect(lines[1]).toMatch(/[█▓]/);
    expect(lines[2]).toContain('█');
  });

  it.each([
    { zoom: defaultZoom, name: 'a minute' },
    { zoom: zoomLevels.length - 1, name: 'the whole run' },
  ])('never draws the past anew while it shows $name', ({ zoom }) => {
    const lanes = (atMs: number) => view({ ...healed, atMs }, { zoom, endMs: null }, 77, 8).slice(0, 3);
    const first = lanes(healed.atMs);
    for (let laterMs = 100; laterMs <= 3_000; laterMs += 100) {
      const later = lanes(healed.atMs + laterMs);
      // The columns move to the left, all by as many places, and none changes.
      const isMoved = (by: number) =>
        first.every((lane, at) => later[at]?.slice(6, lane.length - by - 1) === lane.slice(6 + by, -1));
      expect([0, 1, 2, 3, 4].some(isMoved), `${laterMs} ms later`).toBe(true);
    }
  });

  it('scrolls back over the whole run, and not beyond it', () => {
    expect(windowOf({ zoom: 0, endMs: startMs }, healed)).toEqual({ fromMs: startMs, toMs: startMs + 10_000 });
    expect(windowOf({ zoom: 0, endMs: startMs + 1e9 }, healed).toMs).toBe(healed.atMs);
    expect(windowOf({ zoom: zoomLevels.length - 1, endMs: null }, healed)).toEqual({
      fromMs: startMs,
      toMs: healed.atMs,
    });
  });

  it('in the past tells what had happened until then', () => {
    const lines = view(healed, { zoom: 0, endMs: startMs + 46_000 }, 70, 9);
    expect(lines[5]).toMatch(/^12:00:45.062 ★ etcd2 leads/);
    expect(lines[4]).toMatch(/└12:00:36 .*12:00:46┘/);
  });

  it.each([3, 4, 7, 30])(
    'shows the cause, the campaign, the votes and the leader on 80 by 24 with %i processes',
    (processes) => {
      const { sections } = layoutOf({ width: 80, height: 24 }, 'overview', null, { processes, members: 3 });
      expect(sections.map(({ name }) => name)).toEqual(['members', 'timeline', 'logs']);
      expect(view(leaderCutOff, live, 80, (sections[1]?.rect.height ?? 0) - 1).slice(-4)).toEqual([
        '12:01:11.230 ★ etcd3 leads in term 4, 1.2s after etcd2',
        '               2 of 3 votes: etcd1 yes, etcd2 silent · heard no leader for 1.1s',
        '12:01:11.180 ▲ etcd3 campaigns in term 4',
        '12:01:10.000 ! f2 etcd2 is cut off from etcd1, etcd3',
      ]);
    },
  );

  it("shows the new leader in a single row if the old leader's exit was reported later", () => {
    const events = leaderKilled.events.toSorted(
      (a, b) => Number(a.type === 'member-exited') - Number(b.type === 'member-exited'),
    );
    expect(view({ ...leaderKilled, events }, live, 80, 2)[1]).toContain('★ etcd2 leads in term 3');
  });

  it('says that nobody leads, however little room there is', () => {
    const { events } = leaderKilled;
    const lost = events.findIndex((event) => event.type === 'leader-lost');
    const lines = view({ ...leaderKilled, events: events.slice(0, lost + 1) }, live, 80, 2);
    expect(lines[1]).toContain('∘ etcd1 leads no more (term 2)');
  });

  it.each([1, 2, 3, 4, 5, 6, 12, 40])('takes %i rows at most', (height) => {
    expect(view(healed, live, 80, height).length).toBeLessThanOrEqual(height);
  });
});

it('tells each kind of event as a sentence', () => {
  const sentences = healed.events.map((event) => text(eventSpans(event, (name) => name)));
  expect(sentences).toEqual([
    '↑ etcd1 started as process 4100',
    '↑ etcd2 started as process 4101',
    '↑ etcd3 started as process 4102',
    '▲ etcd1 campaigns in term 2',
    '★ etcd1 leads in term 2',
    '! f1 etcd1 is killed',
    '× etcd1 terminated by SIGKILL',
    '∘ etcd1 leads no more (term 2)',
    '+ f1 healed: kill etcd1',
    '▲ etcd2 campaigns in term 3',
    '★ etcd2 leads in term 3, 58ms after etcd1',
    '↑ etcd1 started as process 4200',
    '! f2 etcd2 is cut off from etcd1, etcd3',
    '· f2 effective after 9.0ms',
    '∘ etcd2 leads no more (term 3)',
    '▲ etcd3 campaigns in term 4',
    '★ etcd3 leads in term 4, 1.2s after etcd2',
    '+ f2 healed: partition --isolate etcd2',
  ]);
});

describe('the timeline agrees with the rest of the screen', () => {
  const injected = healed.events.find((event) => event.type === 'fault-injected') ?? expect.unreachable();
  const faultOf = (type: string) => ({
    ...injected,
    fault: { ...injected.fault, type, targets: ['etcd1'], links: [] },
  });
  const lines = (observation: typeof calm, width = 80) =>
    eventLines(observation, Number.POSITIVE_INFINITY, { count: 9, width }, 0).map(text).join('\n');

  it('a narrow tally says that its names are not the voters', () => {
    expect(lines(leaderKilled, 60)).toMatch(/2 of 3 votes; no answer from etcd1$/m);
  });

  it('a handover is neither shaded nor healed', () => {
    const end = {
      type: 'fault-healed',
      id: injected.fault.id,
      command: 'move-leader',
      atMs: injected.atMs + 50,
    } as const;
    const events = [faultOf('move-leader'), end];
    expect(lanesOf(events, (name) => name).get('etcd1')?.faulted ?? []).toEqual([]);
    expect(lines({ ...calm, events })).toMatch(/^\S+ → [^\n]+$/);
  });

  it('a paused leader has not stepped down', () => {
    const lost = { type: 'leader-lost', cluster: 'c', from: 'etcd1', term: 2, atMs: injected.atMs } as const;
    expect(lines({ ...calm, events: [faultOf('pause'), lost] })).toContain('etcd1 is paused as leader (term 2)');
    expect(lines({ ...calm, events: [faultOf('partition'), lost] })).toContain('etcd1 leads no more');
  });

  it('a change does not cost the writes that hang since the previous one', () => {
    const change = healed.events.findLast((event) => event.type === 'leader-changed') ?? expect.unreachable();
    const writes = [4_000, 500].map((beforeMs) => ({ atMs: change.atMs - beforeMs, tookMs: 5_000, isFailed: true }));
    expect(costText(writes, { ...change, downtimeMs: 1_000 }, change.atMs + 9_000)).toBe('1 failed write');
  });
});
