/** Reads a recording that an earlier version of this program made of a real cluster: etcd1 was killed, then etcd3 handed over to it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { chronicleOf } from '../../../src/chaos/evidence/chronicle.ts';
import { electionsOf } from '../../../src/chaos/evidence/elections.ts';
import { leaderlessText, storyOf } from '../../../src/chaos/evidence/story.ts';
import { changesBetween } from '../../../src/chaos/recording/changes.ts';
import { recordSchema } from '../../../src/chaos/recording/format.ts';
import { readRecording } from '../../../src/chaos/recording/read.ts';
import { Replay } from '../../../src/chaos/recording/replay.ts';
import { longRecording } from '../../support/chaos/long-recording.ts';
import { scratchFolder } from '../../support/clusters/clusters.ts';

const file = join(import.meta.dirname, '../../testdata/recording/version-1.jsonl');
const read = readRecording(file);
const run = read.ok ? read.value : expect.fail(read.error);
const { records, cut, heading } = run;
const replay = new Replay(run);

it('opens recordings of version 1', () => {
  expect([heading.version, cut]).toEqual([1, null]);
  const types = new Set(records.map(({ type }) => type));
  expect([...types].sort()).toEqual(['end', 'event', 'link', 'member', 'message', 'process', 'step']);
});

it('knows the kind of a fault, which early recordings have only in words', () => {
  const faults = records.flatMap((one) =>
    one.type === 'event' && one.event.type === 'fault-injected' ? [one.event.fault] : [],
  );
  expect(faults.map(({ type, delayMs }) => [type, delayMs])).toEqual([
    ['kill', null],
    ['move-leader', null],
  ]);
  const delay = { ...faults[0], type: undefined, delayMs: undefined, command: "delay 50ms±5ms --link 'a>b' --for 5s" };
  const event = { type: 'fault-injected', atMs: 0, fault: delay };
  expect(recordSchema.parse({ type: 'event', at: 0, event })).toMatchObject({
    event: { fault: { type: 'delay', delayMs: 50 } },
  });
});

it('tells who asked for votes and why, who voted for whom, and who won', () => {
  const elections = electionsOf(replay.observationAt(replay.toMs));
  expect(elections.map(({ term, sentences }) => [term, ...sentences])).toEqual([
    [
      2,
      'etcd3 asked for votes, because it had heard no leader since it started: etcd1 no, etcd2 no (for etcd1).',
      'etcd1 asked for votes, because it had heard no leader since it started: etcd3 no, etcd2 yes.',
      'etcd1 leads in term 2.',
    ],
    [
      3,
      'etcd3 asked for votes, because the leader had closed its connections: etcd1 silent, etcd2 yes.',
      'etcd2 asked whether it would get votes, because the leader had closed its connections: etcd3 no, etcd1 silent.',
      'etcd3 leads in term 3 in place of etcd1, after 168 ms without a leader.',
    ],
    [
      4,
      'etcd1 asked for votes, because it was told to take over: etcd3 yes, etcd2 yes.',
      'etcd1 leads in term 4 in place of etcd3, after 20 ms without a leader.',
    ],
  ]);
});

it('reads each message and event of a long recording about as often as those of a short one', () => {
  const readsPerRepetition = (count: number): number => {
    const path = join(scratchFolder(), 'recording.jsonl');
    writeFileSync(path, longRecording(file, count));
    const result = readRecording(path);
    const long = result.ok ? result.value : expect.fail(result.error);
    const whole = new Replay(long).observationAt(Number.MAX_SAFE_INTEGER, true);
    let reads = 0;
    const counted = <T extends object>(item: T): T =>
      new Proxy(item, {
        get(target, key) {
          reads++;
          return Reflect.get(target, key);
        },
      });
    const observation = { ...whole, messages: whole.messages.map(counted), events: whole.events.map(counted) };
    expect(electionsOf(observation)).toHaveLength(3 * count);
    expect(chronicleOf(long, observation).filter(({ text }) => text.includes('asked'))).toHaveLength(5 * count);
    return reads / count;
  };
  expect(readsPerRepetition(100) / readsPerRepetition(10)).toBeLessThan(1.3);
});

it('brings back any moment, in any order', () => {
  const { fromMs, toMs } = replay;
  const moments = Array.from({ length: 21 }, (_, at) => fromMs + ((toMs - fromMs) * at) / 20);
  const forwards = moments.map((ms) => replay.observationAt(ms));
  const backwards = moments.toReversed().map((ms) => new Replay(run).observationAt(ms));
  expect(backwards.toReversed()).toEqual(forwards);

  const killed = records.find((record) => record.type === 'event' && record.event.type === 'member-exited');
  const then = replay.observationAt((killed?.at ?? 0) + 500);
  expect(then.processes.map(({ name, state }) => `${name} ${state}`)).toEqual([
    'etcd1 stopped',
    'etcd2 running',
    'etcd3 running',
  ]);
  expect(then.faults).toMatchObject([{ id: 'f1', command: 'kill etcd1' }]);
  expect(then.events.at(-1)?.atMs).toBeLessThanOrEqual(then.atMs + 10);
  expect(replay.observationAt(fromMs).events).toEqual([]);
});

it('tells who led when, when nobody did, and which faults there were', () => {
  const endMs = records.at(-1)?.at ?? 0;
  const story = storyOf(records, endMs);
  expect(story.leaders.map(({ leader, term }) => `${leader} ${term}`)).toEqual(['etcd1 2', 'etcd3 3', 'etcd1 4']);
  expect(story.leaders.at(-1)?.toMs).toBe(endMs);
  expect(leaderlessText(story.leaderless)).toBe('Nobody led for 188 ms in all, 168 ms at most.');
  expect(story.faults.map(({ text }) => text)).toEqual([
    'etcd1 is killed (SIGKILL) and stays down',
    'etcd3 hands leadership to etcd1',
  ]);
  // Nobody was there before the start, and etcd1 not after it was killed.
  expect(story.members.map(({ name, down }) => `${name} ${down.length}`)).toEqual(['etcd1 2', 'etcd2 1', 'etcd3 1']);
});

it('brings back who called whom, and who led a declared cluster', () => {
  const { atMs, ...start } = replay.observationAt(replay.fromMs);
  const moments = [1, 0].map((connections) => ({
    ...{ ...start, atMs, calls: [{ caller: 'web', server: 'a', connections }] },
    clusters: [{ name: 'db', leader: connections > 0 ? 'a' : null, rivals: connections > 0 ? ['a', 'b'] : [] }],
  }));
  const written = moments.flatMap((now, at) => changesBetween(moments[at - 1] ?? null, now, heading.at + at));
  const again = new Replay({
    heading,
    records: written.map((one) => recordSchema.parse(JSON.parse(JSON.stringify(one)))),
  });
  for (const [at, { calls, clusters }] of moments.entries())
    expect(again.observationAt(heading.at + at)).toMatchObject({ calls, clusters });
});
