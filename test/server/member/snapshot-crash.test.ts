/**
 * Power or the disk fails while a member takes snapshots, purges, and receives and installs its leader's databases. A restart must find
 * everything that was acknowledged, in a state to which the log can be applied. test/long does this at every single operation.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { isFull } from '../../support/sweep.ts';
import { live, makeWorld, type Trouble, type World } from './snapshot-crash-workload.ts';

let world: World;

beforeAll(async () => {
  world = await makeWorld();
});

/** Trouble comes at one in this many operations. */
const stride = isFull ? 13 : 37;

/** Returns what was wrong after trouble at an operation, for each operation where something was. */
async function faults(type: Trouble['type'], seed: number): Promise<string[]> {
  const { operations, fault } = await live(world, seed, null);
  const found = fault === '' ? [] : [`without trouble: ${fault}`];
  for (let operation = seed % stride; operation < operations; operation += stride) {
    const life = await live(world, seed, { type, operation });
    if (life.fault !== '') found.push(`${type} at operation ${operation}: ${life.fault}`);
  }
  return found;
}

describe('a follower that takes and installs snapshots', () => {
  it('keeps what it acknowledged when power fails', async () => {
    expect(await faults('crash', 1)).toEqual([]);
  });

  it('keeps what it acknowledged when the disk fails', async () => {
    expect(await faults('error', 2)).toEqual([]);
  });

  it('would be caught if it did not sync', async () => {
    let caught = 0;
    for (let operation = 40; operation < 180; operation += 20) {
      const life = await live(world, 1, { type: 'crash', operation }, { ignoresSync: true });
      if (life.fault !== '') caught++;
    }
    expect(caught).toBeGreaterThan(3);
  });
});
