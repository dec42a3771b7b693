/**
 * Kills single members and whole clusters again and again at random moments, while clients write and keep leases alive. The seed and the
 * number of kills can be given: DURABILITY_SEED, DURABILITY_KILLS (200).
 */

import { afterEach, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { LeaseLoad } from '../../support/clients/lease-load.ts';
import { hashesOf, WriteLoad } from '../../support/clients/write-load.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';

const seed = Number(process.env['DURABILITY_SEED'] ?? 20_261_122);
const kills = Number(process.env['DURABILITY_KILLS'] ?? 200);
/** The stored data are compared with the acknowledgements after this many kills, and at the end. */
const killsPerCheck = 20;

const closers: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

describe(`durability, seed ${seed}`, () => {
  it(`finds every acknowledged write after ${kills} kills`, async () => {
    const random = seededRandom(seed);
    const cluster = await startCluster();
    closers.push(() => cluster.close());
    const endpoints = [...cluster.endpoints];
    const load = new WriteLoad(endpoints, 6);
    closers.push(() => load.close());
    const leases = new LeaseLoad(endpoints, 2);
    closers.push(() => leases.close());
    let acknowledgedBefore = 0;
    for (let killed = 0; killed < kills;) {
      await load.acknowledges(1 + random.below(60));
      const isWhole = random.below(4) === 0;
      const only = `etcd${1 + random.below(3)}`;
      const victims = isWhole ? cluster.members : cluster.members.filter(({ name }) => name === only);
      await Promise.all(victims.map(({ name }) => cluster.kill(name)));
      // Sometimes the others continue without the victim for a while, and sometimes it is started again at once.
      if (victims.length === 1 && random.below(2) === 0) await load.acknowledges(10);
      await cluster.heal();
      const before = Math.floor(killed / killsPerCheck);
      killed += victims.length;
      if (Math.floor(killed / killsPerCheck) > before || killed >= kills) {
        await load.acknowledges(1);
        for (const endpoint of endpoints) {
          const violations = await load.violations(endpoint);
          // While writers run, a key may change between reading its acknowledgement and its value here. So only lost writes count.
          expect(violations.filter((violation) => violation.includes('acknowledged'))).toEqual([]);
        }
        expect(load.acknowledgedWrites).toBeGreaterThan(acknowledgedBefore);
        acknowledgedBefore = load.acknowledgedWrites;
      }
    }
    await load.stop();
    await leases.end();
    expect(leases.violations).toEqual([]);
    expect(leases.renewals).toBeGreaterThan(kills / 4);
    for (const endpoint of endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
  }, 600_000);
});
