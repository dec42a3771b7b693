/** What the usual alerts of etcd read from /metrics is the same on bundled and real members, through the same troubles. */
import type { Member } from 'clusterctl';
import { expect, it } from 'vitest';
import { call } from '../support/clients/calls.ts';
import { clientOf } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

async function scrape({ endpoint }: Pick<Member, 'endpoint'>): Promise<string> {
  return (await fetch(`${endpoint}/metrics`)).text();
}

/** Returns the sum of the series of a family whose labels have this text, or null if there is none. */
function sumOf(page: string, name: string, labels = ''): number | null {
  const lines = page.split('\n').filter((line) => /^[^{ ]+/.exec(line)?.[0] === name && line.includes(labels));
  return lines.length === 0 ? null : lines.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
}

function familiesIn(page: string): string[] {
  return [...page.matchAll(/^# TYPE (\S+ \S+)$/gm)].map(([, family = '']) => family);
}

async function troubles(etcd: string, env: Readonly<Record<string, string>>) {
  await using cluster = await startCluster({
    etcd,
    env,
    flags: { metrics: 'extensive', 'strict-reconfig-check': false },
  });
  const leader = await cluster.leader();
  const [first, second] = cluster.members.filter(({ name }) => name !== leader.name);
  if (first === undefined || second === undefined) throw new Error('a cluster of three has two followers');
  const { header } = await call(first, 'Maintenance/Status', {});
  const id = (header as { readonly member_id: string }).member_id;
  const hex = `"${BigInt(id).toString(16)}"`;
  const now = async (name: string, labels = '') => sumOf(await scrape(leader), name, labels);
  const ofPeer = async () => ({
    active: await now('etcd_network_active_peers', hex),
    known: await now('etcd_network_known_peers', hex),
    disconnections: await now('etcd_network_disconnected_peers_total', hex),
    hasLeader: await now('etcd_server_has_leader'),
  });
  const client = clientOf(leader);
  await client.put('a', '1');
  await client.get('a');
  await until(async () => (await now('etcd_network_peer_round_trip_time_seconds_count', hex)) !== null, {
    everyMs: 200,
  });
  const healthy = await ofPeer();

  await cluster.kill(first.name);
  // The alert for a member that is down needs this counter to keep rising.
  await until(async () => ((await now('etcd_network_peer_sent_failures_total', hex)) ?? 0) > 10, { everyMs: 200 });
  const killed = await ofPeer();

  await call(leader, 'Cluster/MemberRemove', { ID: id });
  const removed = await ofPeer();
  const failures = await now('etcd_network_peer_sent_failures_total', hex);
  const families = familiesIn(await scrape(leader));

  const failedBefore = (await now('etcd_server_proposals_failed_total')) ?? 0;
  await cluster.kill(second.name);
  await Promise.all([
    client.put('a', '2', 300),
    client.call('etcdserverpb.KV/Range', { key: Buffer.from('a') }, { deadlineMs: 300 }),
  ]);
  await until(async () => (await now('etcd_server_has_leader')) === 0, { everyMs: 200 });
  const page = await scrape(leader);
  const handledAs = (code: string) => sumOf(page, 'grpc_server_handled_total', `"${code}",grpc_method="Put"`) ?? 0;
  const facts = {
    healthy,
    killed,
    removed,
    failuresAfterRemoval: (sumOf(page, 'etcd_network_peer_sent_failures_total', hex) ?? 0) - (failures ?? 0),
    failedPuts: (sumOf(page, 'grpc_server_handled_total', '"Put"') ?? 0) - handledAs('OK'),
    failedProposals: (sumOf(page, 'etcd_server_proposals_failed_total') ?? 0) - failedBefore,
    pending: sumOf(page, 'etcd_server_proposals_pending'),
    isLeader: sumOf(page, 'etcd_server_is_leader'),
    timedPuts: sumOf(page, 'grpc_server_handling_seconds_count', '"Put"'),
    putsInBuckets: sumOf(
      page,
      'grpc_server_handling_seconds_bucket',
      '"Put",grpc_service="etcdserverpb.KV",grpc_type="unary",le="+Inf"',
    ),
    requestedPuts: sumOf(page, 'etcd_server_request_duration_seconds_count', '"Put"'),
  };
  return { facts, families, unavailablePuts: handledAs('Unavailable') };
}

it.for([
  ['3.6', 'etcd'],
  ['3.7', 'etcd-next'],
] as const)('alerts read the same from bundled and real members of %s', async ([release, program], { skip }) => {
  const real = realProgram(program);
  if (real === null) return skip(`needs REAL_ETCD_DIR with ${program}`);
  const theirs = await troubles(real, {});
  const ours = await troubles('bundled', { CLUSTERCTL_ETCD_VERSION: release });
  expect.soft(theirs.families.filter((family) => !ours.families.includes(family))).toEqual([]);
  // Real members mostly count the same. In a race with the client's cancellation, they sometimes have another code.
  expect.soft(ours.unavailablePuts).toBe(1);
  expect(ours.facts).toEqual(theirs.facts);
});
