import { expect, it } from 'vitest';
import { emptyConfState, messageType, newMessage } from '../../../../src/etcd/proto/raftpb.ts';
import { DriverBench, lead } from '../../../support/faults/driver-bench.ts';

it('nothing is applied while the database is too far behind, and then all of it in order', () => {
  const bench = new DriverBench(1n, [1n]);
  lead(bench);
  const before = bench.applied.length;
  bench.mayApply = false;
  for (const text of ['a', 'b']) {
    bench.driver.propose(Buffer.from(text));
    bench.turn();
    bench.disk();
  }
  bench.driver.resumeApplying();
  expect(bench.applied).toHaveLength(before);
  bench.mayApply = true;
  bench.driver.resumeApplying();
  bench.turn();
  expect(bench.applied.slice(before).map((entry) => String(entry.data))).toEqual(['a', 'b']);
});

it('an entry that takes long is given again when it is done, and nothing after it before', () => {
  const bench = new DriverBench(1n, [1n]);
  lead(bench);
  const texts = (): string[] => bench.applied.slice(before).map((entry) => String(entry.data));
  const before = bench.applied.length;
  bench.takesLong = 'b';
  for (const text of ['a', 'b', 'c']) bench.driver.propose(Buffer.from(text));
  bench.turn();
  bench.disk();
  bench.driver.propose(Buffer.from('d'));
  bench.turn();
  bench.disk();
  bench.driver.resumeApplying();
  expect(texts()).toEqual(['a']);
  // Raft must count only what is applied. Otherwise a snapshot could remove entries that Raft still needs.
  expect(bench.driver.raft.log.applied).toBe(bench.applied.at(-1)?.index);
  bench.takesLong = null;
  bench.mayApply = true;
  bench.driver.resumeApplying();
  bench.turn();
  expect(texts()).toEqual(['a', 'b', 'c', 'd']);
});

it('what was held back is not applied to the database of a snapshot', () => {
  const bench = new DriverBench(1n, [1n, 2n, 3n]);
  bench.turn();
  const before = bench.applied.length;
  bench.mayApply = false;
  const entries = [4, 5].map((index) => ({ type: 0 as const, term: 2, index, data: Buffer.from(`${index}`) }));
  bench.driver.step(newMessage(messageType.app, 2n, 1n, { term: 2, index: 3, logTerm: 1, entries, commit: 5 }));
  bench.turn();
  bench.disk();
  bench.turn();
  expect(bench.applied).toHaveLength(before);
  const metadata = { index: 20, term: 2, confState: { ...emptyConfState, voters: [1n, 2n] } };
  bench.driver.step(newMessage(messageType.snap, 2n, 1n, { term: 2, snapshot: { data: null, metadata } }));
  bench.mayApply = true;
  bench.driver.resumeApplying();
  bench.turn();
  expect(bench.installs).toHaveLength(1);
  expect(bench.applied).toHaveLength(before);
});

it('a member is overloaded when it has more than 5000 committed entries to apply', () => {
  const bench = new DriverBench(1n, [1n]);
  lead(bench);
  bench.mayApply = false;
  const commit = (entries: number): void => {
    for (let left = entries; left > 0; left--) bench.driver.propose(Buffer.from('x'));
    bench.turn();
    bench.disk();
  };
  commit(5_000);
  expect(bench.driver.isOverloaded()).toBe(false);
  commit(1);
  expect(bench.driver.isOverloaded()).toBe(true);
  bench.mayApply = true;
  bench.driver.resumeApplying();
  bench.turn();
  expect(bench.driver.isOverloaded()).toBe(false);
});

it('a follower takes no entries while too much waits for its disk, and the same ones later', () => {
  const bench = new DriverBench(1n, [1n, 2n, 3n]);
  bench.turn();
  const entries = [{ type: 0 as const, term: 2, index: 4, data: Buffer.from('a') }];
  const append = newMessage(messageType.app, 2n, 1n, { term: 2, index: 3, logTerm: 1, entries, commit: 3 });
  bench.isCongested = true;
  bench.driver.step(append);
  bench.turn();
  expect([bench.driver.isOverloaded(), bench.saves.length]).toEqual([true, 0]);
  bench.isCongested = false;
  bench.driver.step(append);
  bench.turn();
  expect(bench.saves.map((save) => save.entries)).toEqual([entries]);
});
