/** Records runs that the test makes up, and reads the files again. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readRecording } from '../../../src/chaos/recording/read.ts';
import { openRecording, type Recording } from '../../../src/chaos/recording/recorder.ts';
import { Replay } from '../../../src/chaos/recording/replay.ts';
import { unknownMember } from '../../../src/supervisor/observe/member-facts.ts';
import type { Observation, ProcessFacts, RunEvent } from '../../../src/supervisor/observe/model.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-recording-'));
const file = join(folder, 'recording.jsonl');
afterAll(() => rmSync(folder, { recursive: true }));

const web: ProcessFacts = {
  ...{
    name: 'web',
    colourIndex: 0,
    state: 'running',
    exit: null,
    ended: null,
    ready: false,
    pid: 7,
    port: 5000,
    startedMs: 1,
  },
  ...{ restarts: 0, cpu: null, rssBytes: null, member: null, tty: false },
};
const nothing: Observation = { atMs: 0, startedMs: 0, processes: [], links: [], faults: [], events: [], messages: [] };

/** Stands in for the observer of a run. */
class Observed {
  now = nothing;
  readonly #listeners = new Set<() => void>();
  readonly #followers = new Set<(event: RunEvent) => void>();

  observation(): Observation {
    return this.now;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  follow(follower: (event: RunEvent) => void): () => void {
    this.#followers.add(follower);
    return () => this.#followers.delete(follower);
  }

  followMessages(): () => void {
    return () => {};
  }

  change(change: Partial<Observation>): void {
    this.now = { ...this.now, ...change };
    for (const listener of this.#listeners) listener();
  }

  happen(event: RunEvent): void {
    this.now = { ...this.now, events: [...this.now.events, event] };
    for (const follower of this.#followers) follower(event);
  }
}

it('says what has changed, and only that', async () => {
  const observer = new Observed();
  const started: RunEvent = { type: 'member-started', atMs: Date.now(), name: 'web', pid: 7 };
  observer.happen(started);
  const recording: Recording = await openRecording({ file, observer, program: 'test' });
  observer.change({ processes: [web] });
  observer.change({ processes: [web] });
  observer.change({ processes: [{ ...web, ready: true }] });
  observer.change({ processes: [] });
  recording.step({ text: 'fault kill web', line: 3, outcome: null, detail: '' });
  expect(await recording.close()).toEqual({ ok: true });
  observer.change({ processes: [web] });

  const read = readRecording(file);
  const { heading, records, cut } = read.ok ? read.value : expect.fail(read.error);
  expect([heading.program, cut]).toEqual(['test', null]);
  const at = expect.any(Number);
  const { name, member: _, ...facts } = web;
  expect(records).toEqual([
    { type: 'event', at, event: started },
    { type: 'process', at, name, ...facts },
    { type: 'process', at, name, ready: true },
    { type: 'removed', at, name },
    { type: 'step', at, text: 'fault kill web', line: 3, outcome: null, detail: '' },
    { type: 'end', at },
  ]);
});

it('brings back exactly what was observed', async () => {
  const facts = join(folder, 'facts.jsonl');
  const observer = new Observed();
  const recording = await openRecording({ file: facts, observer, program: 'test' });
  const member = (name: string, raftIndex: number): ProcessFacts => {
    const known = { ...unknownMember('http://127.0.0.1:1').facts, memberId: `id of ${name}`, raftIndex, lag: [3] };
    return { ...web, name, member: known };
  };
  const link = { from: 'a', to: 'b', up: true, rttMs: 1.5, faults: [] };
  observer.change({ processes: [member('a', 1), member('b', 1), web], links: [link, { ...link, from: 'b', to: 'a' }] });
  observer.change({
    processes: [member('a', 2), member('b', 1)],
    links: [link, { ...link, from: 'b', to: 'a', up: false }],
  });
  await recording.close();
  const read = readRecording(facts);
  const replay = new Replay(read.ok ? read.value : expect.fail(read.error));
  const { processes, links } = replay.observationAt(replay.toMs);
  const withoutTime = (all: readonly ProcessFacts[]) =>
    all.map((one) => ({ ...one, member: one.member && { ...one.member, updatedMs: 0 } }));
  expect(withoutTime(processes)).toEqual(withoutTime(observer.now.processes));
  expect(links).toEqual(observer.now.links);
});

it('says everything again after the disk was too slow', async () => {
  const slow = join(folder, 'slow.jsonl');
  const observer = new Observed();
  const recording = await openRecording({ file: slow, observer, program: 'test' });
  observer.change({ processes: [web] });
  // Nothing is written in this turn, so there is no room for the second one.
  for (const text of ['a', 'b']) recording.step({ text: text.repeat(600_000), line: 1, outcome: null, detail: '' });
  await expect.poll(() => statSync(slow).size).toBeGreaterThan(600_000);
  observer.change({ processes: [{ ...web, ready: true }] });
  expect(await recording.close()).toEqual({ ok: true });
  const read = readRecording(slow);
  const { records } = read.ok ? read.value : expect.fail(read.error);
  const { name, member: _, ...facts } = { ...web, ready: true };
  const at = expect.any(Number);
  expect(records.slice(2)).toEqual([
    { type: 'missed', at, count: 1 },
    { type: 'process', at, name, ...facts },
    { type: 'end', at },
  ]);
});

it('reads a recording as far as it goes', async () => {
  const whole = readFileSync(file, 'utf8');
  const half = join(folder, 'half.jsonl');
  writeFileSync(half, whole.slice(0, whole.lastIndexOf('"step"')));
  const read = readRecording(half);
  expect(read.ok && read.value.records.at(-1)).toMatchObject({ type: 'removed' });
  expect(read.ok && read.value.cut).toBe('it is truncated at line 6');
});

it('skips what later versions may add, and refuses other files', () => {
  const other = join(folder, 'other.jsonl');
  writeFileSync(other, '{"version":1}\n{"type":"put"}\n');
  expect(readRecording(other)).toMatchObject({ ok: false, error: expect.stringContaining('is not a recording') });
});
