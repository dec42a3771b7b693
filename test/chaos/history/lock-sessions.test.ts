/** Clients that take locks with one lease for a long time, as etcd's sessions do, on a correct store in miniature. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { sweep } from '../../support/sweep.ts';
import { complaintsOf } from './judge.ts';
import type { Line } from './model.ts';

interface Client {
  readonly name: string;
  readonly key: string;
  readonly lease: string;
  /** When it asked for the lock, or null if it does not wait. */
  waitsSince: number | null;
  /** The create revision of its key while it holds the lock, or null. */
  held: number | null;
}

/** Returns a history in which so many of a hundred answers to locks and unlocks get lost. */
function correctHistory(seed: number, steps: number, lostPercent: number): readonly Line[] {
  const random = seededRandom(seed);
  const lines: Line[] = [];
  /** The create revisions of the keys in the queue. */
  const queue = new Map<string, number>();
  let revision = 1;
  let nowMs = 10;
  const clients = ['a', 'b', 'c'].map(
    (name): Client => ({ name, key: `m/${name}`, lease: name, waitsSince: null, held: null }),
  );
  /** Records an operation that has just ended. Returns whether the client has the answer. */
  const note = ({ name }: Client, request: Line, call: number, answer: Line): boolean => {
    const isLost = random.below(100) < lostPercent;
    const ended = isLost ? { outcome: 'unknown' } : { ...answer, revision, outcome: 'ok' };
    lines.push({ client: name, name: 'm', ...request, call, return: nowMs + 0.5, ...ended });
    return !isLost;
  };
  for (const { name, lease } of clients)
    lines.push({ type: 'grant', client: name, lease, ttl: 3600, revision, call: 1, return: 2, outcome: 'ok' });

  for (let step = 0; step < steps; step++) {
    nowMs += 1;
    const client = clients[random.below(clients.length)];
    if (client === undefined || client.waitsSince !== null) continue;
    const { key, held } = client;
    if (held === null || random.below(4) === 0) {
      // Who asks again keeps the place, if it is still there.
      if (!queue.has(key)) queue.set(key, ++revision);
      client.waitsSince = nowMs - 0.5;
    } else {
      if (queue.delete(key)) revision++;
      note(client, { type: 'unlock', key, createRevision: held }, nowMs - 0.5, {});
      client.held = null;
    }
    const first = Math.min(...queue.values());
    for (const one of clients) {
      const createRevision = queue.get(one.key);
      if (one.waitsSince === null || createRevision !== first) continue;
      const request = { type: 'lock', key: one.key, lease: one.lease };
      one.held = note(one, request, one.waitsSince, { createRevision }) ? createRevision : null;
      one.waitsSince = null;
    }
  }
  return [{ version: 1 }, ...lines];
}

it.each([0, 20])(
  'locks with one lease for each client pass, also if %i of a hundred answers get lost',
  async (lostPercent) => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 2 ** 31 }), (seed) => {
        expect(complaintsOf(correctHistory(seed, 60, lostPercent))).toEqual([]);
      }),
      { numRuns: sweep(80) },
    );
  },
);
