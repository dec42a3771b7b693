/** Checks that leases which are renewed in time outlive a fault: see "Leases" in docs/internals/invariants.md. */
import { leaseKeepAliveRequest, leaseKeepAliveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import type { Some } from '../choices.ts';
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Cluster } from '../cluster.ts';
import { link } from '../trials/links.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { addLatency, type Episode, pick } from './episode.ts';

const leaseCount = 40;
const stepMs = 50;
/** Each lease is renewed every 2 s. A renewal that waits for the request timeout therefore ends its session. */
const ttlSeconds = 8;
const faultMs = 14_000;

type Roles = Readonly<Record<'leader' | 'follower' | 'other', Machine>>;

interface RenewalFault {
  /** The member at which the client renews. */
  readonly at: keyof Roles;
  /** Whether sessions end on etcd, and so with `recovery: etcd`. */
  readonly needsShortcuts?: true;
  start(cluster: Cluster, roles: Roles): void;
}

export function slowSyncs({ slowIo }: Machine, delayMs: number): void {
  slowIo.add({ calls: ['sync'], delayMs, sparesLog: false, syncsInBackground: true });
}

export const renewalFaults = {
  'the leader syncs slowly': { at: 'follower', start: (_, { leader }) => slowSyncs(leader, 300) },
  'the leader is killed': { at: 'follower', start: (cluster, { leader }) => cluster.kill(leader, false) },
  'a round trip takes 0.8 s': { at: 'leader', start: (cluster) => addLatency(cluster, 400) },
  'all members sync slowly': {
    at: 'follower',
    start: (cluster) => {
      for (const machine of cluster.founders()) slowSyncs(machine, 400);
    },
  },
  'all members sync slowly, and the client uses the leader': {
    at: 'leader',
    start: (cluster) => {
      for (const machine of cluster.founders()) slowSyncs(machine, 300);
    },
  },
  'the disk of the leader hangs': {
    at: 'follower',
    start: (_, { leader }) => slowSyncs(leader, Number.POSITIVE_INFINITY),
  },
  'the leader stalls without a successor': {
    at: 'leader',
    needsShortcuts: true,
    start: (cluster, { leader, follower, other }) => {
      link(cluster, follower, [other], false);
      slowSyncs(leader, 2_000);
    },
  },
  'the leader is isolated': {
    at: 'follower',
    needsShortcuts: true,
    start: (cluster, { leader, follower, other }) => link(cluster, leader, [follower, other], false),
  },
} satisfies Record<string, RenewalFault>;

export const renewals: Episode = {
  settings: () => ({ unplannedDelayMs: 2_000 }),
  play(cluster, machines, random) {
    const [first, ...others] = Object.entries<RenewalFault>(renewalFaults).filter(
      ([, { needsShortcuts }]) => cluster.recovery === 'fast' || needsShortcuts !== true,
    );
    return first === undefined
      ? Promise.resolve()
      : renewDuring(cluster, machines, ...pick([first, ...others], random));
  },
};

/** Renews leases on one stream while another client writes. Throws a Violation if a session would end. */
export async function renewDuring(
  cluster: Cluster,
  machines: Some<Machine>,
  situation: string,
  fault: RenewalFault,
): Promise<void> {
  const { world } = cluster;
  const [leader, follower = leader, other = leader] = machines;
  const roles = { leader, follower, other };
  /** When the client gives up each lease. */
  const deadlinesMs = new Map<bigint, number>();
  for (let count = 0; count < leaseCount; count++)
    new LeaseCalls(cluster).grant(leader, ttlSeconds, (id, endsMs) => deadlinesMs.set(id, endsMs));
  await cluster.run(world.nowMs + 1_000, () => deadlinesMs.size === leaseCount);
  const ids = [...deadlinesMs.keys()];
  const open = () =>
    roles[fault.at].services?.call('/etcdserverpb.Lease/LeaseKeepAlive', null, {
      isFull: false,
      message: (message) => {
        const { id, ttl } = leaseKeepAliveResponse.decode(message);
        deadlinesMs.set(id, world.nowMs + ttl * 1_000);
      },
      ended: () => {
        stream = undefined;
      },
    });
  let stream = open();
  cluster.tell(null, () => situation);
  for (let step = 0; step < leaseCount + faultMs / stepMs && cluster.checks.violation === null; step++) {
    if (step === leaseCount) fault.start(cluster, roles);
    stream ??= open();
    stream?.send(() => leaseKeepAliveRequest.encode({ id: ids[step % leaseCount] ?? 0n }));
    if (step % 4 === 0) cluster.put(other, 'key', 'value');
    await cluster.pass(stepMs);
    if (Math.min(...deadlinesMs.values()) < world.nowMs)
      throw new Violation('renewals during faults', `a session at the ${fault.at} ends while ${situation}`);
  }
  stream?.cancel();
}
