/** No input makes the member work more than its size warrants, and none keeps others waiting. Work is counted, not timed. */
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { seeds } from '../../support/sweep.ts';
import type { receive } from './client-side.ts';
import { crowded, type Input, patterned, sliced, whole } from './inputs.ts';
import { WorkMeter, workPerMs } from './work-meter.ts';

const meter = new WorkMeter();
let loaded: { readonly receive: typeof receive };

beforeAll(async () => {
  loaded = meter.load(join(import.meta.dirname, 'client-side.ts')) as typeof loaded;
  // The first requests make tables, which would count as their work.
  for (const input of Object.values(whole)) await workFor(input(2000, seededRandom(1)));
});

/** A socket passes on this much at once. */
const chunkBytes = 65_536;

/** Returns the work for what a client sends: all of it, and the most in one turn of the event loop. */
async function workFor(sent: string): Promise<{ readonly total: number; readonly longestTurn: number }> {
  const bytes = Buffer.from(sent, 'latin1');
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, at) =>
    bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes),
  );
  const begun = meter.work;
  const close = loaded.receive(chunks);
  let longestTurn = 0;
  for (let before = begun, idleTurns = 0; idleTurns < 3; before = meter.work) {
    await new Promise(setImmediate);
    longestTurn = Math.max(longestTurn, meter.work - before);
    idleTurns = meter.work === before ? idleTurns + 1 : 0;
  }
  const total = meter.work - begun;
  await close();
  return { total, longestTurn };
}

/**
 * Expects less than 20 times the work for ten times the size. That leaves room for sorting, and for counting the elements of large requests.
 * Returns the work for the larger size.
 */
async function expectLinear(input: Input, n: number, seed: number) {
  const small = await workFor(input(n, seededRandom(seed)));
  const large = await workFor(input(10 * n, seededRandom(seed)));
  expect(large.total / small.total, `the growth with seed ${seed}`).toBeLessThan(20);
  return large;
}

describe('ten times the input takes about ten times the work', () => {
  it.for(Object.entries(sliced))('and others get their turns during %s', async ([, input]) => {
    const { longestTurn } = await expectLinear(input, 10_000, 1);
    expect(longestTurn).toBeLessThan(10 * workPerMs);
  });

  it.for(Object.entries(whole))('for %s', async ([, input]) => {
    await expectLinear(input, 20_000, 1);
  });

  it.for(Object.entries(patterned))('for random patterns in %s', async ([, input]) => {
    for (const seed of seeds(80)) await expectLinear(input, 400, seed);
  });
});

it.for(Object.entries(crowded))('a request is refused before a megabyte of %s is decoded', async ([, sent]) => {
  expect((await workFor(sent)).longestTurn).toBeLessThan(50 * workPerMs);
});
