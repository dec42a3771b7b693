import { expect, it } from 'vitest';
import { collectGarbage, IdleMemory } from '../../src/server/idle-memory.ts';

const megabyte = 1024 * 1024;

it('an idle member collects garbage twice after each load, and not while it is busy', () => {
  const memory = new IdleMemory();
  let cpuMs = 0;
  const look = (usedMs: number, heapBytes = 20 * megabyte) => {
    cpuMs += usedMs;
    return memory.poll(cpuMs, heapBytes);
  };
  expect([look(900), look(600), look(100), look(100), look(100)]).toEqual([false, false, true, true, false]);
  expect([look(5000), look(400), look(501), look(0), look(0), look(0)]).toEqual([
    false,
    true,
    false,
    true,
    true,
    false,
  ]);
  // A large heap takes long to collect.
  expect([look(5000), look(0, 300 * megabyte), look(0)]).toEqual([false, false, true]);
});

it('a collection frees what nobody refers to', () => {
  const makeGarbage = () => new WeakRef(Array.from({ length: 100_000 }, (_, i) => ({ i })));
  const garbage = makeGarbage();
  return new Promise<void>((done) => setImmediate(done)).then(() => {
    collectGarbage();
    expect(garbage.deref()).toBe(undefined);
  });
});
