/** What both etcdctls print about a cluster of three, while its leader moves, members come and go, and its quorum is lost. */
import { join } from 'node:path';
import type { Cluster } from 'clusterctl';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { memberId } from '../../src/server/cluster/ids.ts';
import { untilStorageVersion } from '../support/clients/calls.ts';
import { scratchFolder } from '../support/clusters/clusters.ts';
import { startWritten } from '../support/clusters/procfile.ts';
import { type Nobody, nobodyListens } from '../support/machine/nobody.ts';
import { freePorts } from '../support/machine/ports.ts';
import {
  compare,
  ctlFormats,
  type Etcdctl,
  inAllFormats,
  outputs,
  realEtcd,
  realEtcdctl,
  type Step,
} from '../support/real-etcd/ctl-compare.ts';

const first = (line: string): Step => ({ line, asks: [0] });
const brief = (line: string): Step => first(`${line} --command-timeout=300ms`);
/** protobuf prints sizes, terms and indexes as bytes, which cannot be taken out. */
const textFormats = ctlFormats.filter((format) => format !== 'protobuf');
const inTextFormats = (line: string): string[] => textFormats.map((format) => `${line} -w ${format}`);

/** The first member leads. ID1 to ID3 stand for the members, and NEW for the one that was added last. */
const healthy: readonly (string | Step)[] = [
  ...['put a 1', 'put b 2', 'get a -w json'].map(first),
  // Later, the hashes depend on the ids of leases.
  ...[...inAllFormats('endpoint hashkv'), first('endpoint hashkv --cluster')],
  ...[...inTextFormats('endpoint status'), first('endpoint status --cluster -w table')],
  ...[...inTextFormats('endpoint health'), first('endpoint health --cluster')],
  ...['endpoint status -w protobuf', 'endpoint health -w protobuf'].map(first),
  ...['defrag', first('defrag --cluster'), first('alarm disarm'), ...inTextFormats('alarm list').map(first)],
  ...[first('snapshot save SNAPSHOT'), 'snapshot save SNAPSHOT', 'snapshot status SNAPSHOT'],
  ...['lock l -- sh -c env|grep\tETCD_LOCK|sort', 'lock l true', 'get l --prefix'].map(first),
  ...[...inTextFormats('member list'), 'member update ID2 --peer-urls=http://127.0.0.1:9', 'member list'].map(first),
  ...[{ line: 'move-leader ID1', asks: [1] }, first('move-leader ID3'), 'move-leader ID3', 'move-leader ID1'],
  ...['move-leader abc', 'member promote ID1', 'member promote abc', 'member remove abc'].map(first),
  ...['member add infra4 --peer-urls=http://127.0.0.1:7', 'member list', 'endpoint status'].map(first),
  ...['member add infra5 --peer-urls=http://127.0.0.1:9', 'member update NEW --peer-urls=http://127.0.0.1:8'].map(
    first,
  ),
  ...['member remove NEW', 'member remove NEW', 'member list -w table'].map(first),
  ...['member add infra6 --learner --peer-urls=http://127.0.0.1:5 -w json', 'member list -w table'].map(first),
  ...['member add infra7 --learner --peer-urls=http://127.0.0.1:6', 'member promote NEW', 'member remove NEW'].map(
    first,
  ),
  ...['downgrade validate 3.5', 'downgrade enable 3.5', 'downgrade enable 3.5', 'endpoint status -w json'].map(first),
  ...['downgrade cancel', 'downgrade cancel', 'downgrade cancel -w json'].map(first),
];

const withoutQuorum: readonly Step[] = [
  ...['get a', 'put a 2', 'endpoint health', 'lease grant 60', 'member list', 'endpoint hashkv', 'txn'].map(brief),
  ...['get a --consistency=s', 'member list --consistency=s', ...inTextFormats('endpoint status')].map(first),
];

let nobody: Nobody;
beforeAll(async () => {
  nobody = await nobodyListens();
});
afterAll(() => nobody.remove());

describe.skipIf(realEtcdctl === '' || realEtcd === '')(
  'both etcdctls print the same on three real and three bundled members',
  () => {
    it('while all are there', async () => {
      const ports = await freePorts(6);
      const differences = await compare(healthy, async (etcdctl, binary) => {
        await using cluster = await start(binary, ports);
        return await outputs(healthy, withNames(etcdctl, idsOf(ports)), cluster.endpoints, nobody, withoutNumbers);
      });
      expect(differences).toEqual([]);
    });

    it('while only one is there', async () => {
      const ports = await freePorts(6);
      const differences = await compare(withoutQuorum, async (etcdctl, binary) => {
        await using cluster = await start(binary, ports);
        const { endpoints } = cluster;
        await etcdctl(['put', 'a', '1'], { ETCDCTL_ENDPOINTS: endpoints.join() }, '');
        await Promise.all(['etcd2', 'etcd3'].map((name) => cluster.kill(name)));
        const env = { ETCDCTL_ENDPOINTS: endpoints[0] ?? '' };
        await expect
          .poll(async () => (await etcdctl(['endpoint', 'status'], env, '')).stdout, { timeout: 20_000 })
          .toContain('no leader');
        return await outputs(withoutQuorum, etcdctl, endpoints, nobody, withoutNumbers);
      });
      expect(differences).toEqual([]);
    });
  },
);

/** Starts three members, and has the first one lead. */
async function start(binary: string, ports: readonly number[]): Promise<Cluster> {
  const flags = ['--strict-reconfig-check=false'];
  const cluster = await startWritten([binary, binary, binary], { ports, flags });
  await cluster.moveLeader('etcd1');
  await untilStorageVersion(cluster.members, '3.6.0');
  return cluster;
}

function idsOf(ports: readonly number[]): string[] {
  return [1, 3, 5].map((i) => memberId([`http://127.0.0.1:${ports[i]}`], 'etcd-cluster-1').toString(16));
}

/** Replaces the names of members and files in a command line by what they stand for. */
function withNames(etcdctl: Etcdctl, ids: readonly string[]): Etcdctl {
  const folder = scratchFolder();
  let added = '';
  return async (words, env, input) => {
    const named = words.map((word) =>
      word
        .replace(/^ID([123])$/, (_, n: string) => ids[Number(n) - 1] ?? '')
        .replace('NEW', added)
        .replace('SNAPSHOT', join(folder, 'snapshot.db')),
    );
    const { stdout, stderr, ...ended } = await etcdctl(named, env, input);
    const decimal = /"member":\{"ID":(\d+)/.exec(stdout)?.[1];
    added = /^Member +(\S+) added /.exec(stdout)?.[1] ?? (decimal === undefined ? added : BigInt(decimal).toString(16));
    const masked = (text: string) => {
      const known = text.replaceAll(folder, 'FOLDER');
      if (added === '') return known;
      return [added.padStart(16), added, String(BigInt(`0x${added}`))].reduce(
        (all, id) => all.replaceAll(id, 'NEW'),
        known,
      );
    };
    return { ...ended, stdout: masked(stdout), stderr: masked(stderr) };
  };
}

/**
 * Takes out what differs between any two runs of the same etcd: sizes, terms and indexes of the log. Lists are sorted if their
 * order depends on the id of a member that was added, or on who answers first.
 */
function withoutNumbers(text: string): string {
  return text
    .replace(/"(raft_term|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse)":\d+/g, '"$1":N')
    .replace(/"(RaftTerm|RaftIndex|RaftAppliedIndex|DBSize|DBSizeInUse)" : \d+/g, '"$1" : N')
    .replace(/(raftterm|raftindex|raftappliedindex|dbsize|dbsizeinuse): \d+/g, '$1: N')
    .replace(/^[0-9a-f]+(?=, \d+, \d+, [\d.]+ [kM]B$)/m, 'HASH') // of a snapshot, which has the term and the index
    .replace(/(?<=ETCD_LOCK_KEY=l\/)[0-9a-f]+/, 'LEASE')
    .replace(/(?<=ETCD_INITIAL_CLUSTER=")[^"]*/, (members) => members.split(',').sort().join(','))
    .replace(/(?<=^\[).*"health":.*(?=\]\n$)/, (members) =>
      members
        .split(/(?<=\}),/)
        .sort()
        .join(','),
    )
    .replace(/(?<="members":\[).*(?=\])/, (members) =>
      members
        .split(/(?<=\}),/)
        .sort()
        .join(','),
    )
    .split('\n')
    .map((line) => (/^[|+]|, (?:true|false), /.test(line) ? withoutSizes(line) : line))
    .sort()
    .join('\n');
}

/** Takes sizes and numbers out of a line of a table, and the blanks that depend on them. */
function withoutSizes(line: string): string {
  return line
    .replace(/\b[\d.]+(?: [kMG]?B|[mµ]s)\b|\b\d+%|\b\d+\b(?= *[,|])/g, 'N')
    .replace(/ +/g, ' ')
    .replace(/-+/g, '-');
}
