/** A leader whose sync lags behind its followers is asked about a lease. No later entry may be needed for the response. */
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Episode } from './episode.ts';
import { slowSyncs } from './renewals.ts';
import { send, stepMs } from './send.ts';

const syncMs = 3 * stepMs;
/** Longer than a lease request waits for an entry. */
const idleMs = 2_000;

export const lastEntry: Episode = {
  settings: () => ({ unplannedDelayMs: syncMs }),

  async play(cluster, [leader]) {
    const lease = { id: 1n, ttl: 60 };
    await send(cluster, leader, '/etcdserverpb.Lease/LeaseGrant', lease);
    slowSyncs(leader, syncMs);
    cluster.put(leader, 'key', 'value');
    await cluster.pass(stepMs);
    new LeaseCalls(cluster).lookUp(leader, lease.id, lease.ttl);
    await cluster.pass(idleMs);
  },
};
