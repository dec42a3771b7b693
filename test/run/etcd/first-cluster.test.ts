import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { firstCluster } from '../../../src/run/etcd/first-cluster.ts';

const scratch = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(scratch, { recursive: true }));

type Etcds = readonly {
  readonly name: string;
  readonly entry: string;
  readonly clusterIds: readonly (string | null)[];
  readonly command?: string;
  readonly env?: Readonly<Record<string, string>>;
}[];

/** Returns a run of etcds, each of which says at every poll to which cluster it belongs. */
function runOf(etcds: Etcds): Parameters<typeof firstCluster>[0] {
  let polls = 0;
  const processes = etcds.map(({ name, entry, command = 'etcd', env = {} }) => ({
    spec: { name, entry, command, env, cwd: scratch, endpoint: plainEndpoint(`http://${name}`) },
  }));
  const poll = async () => {
    const at = polls++;
    return { processes: etcds.map(({ name, clusterIds }) => ({ name, member: { clusterId: clusterIds[at] } })) };
  };
  const run = { supervisor: { processes }, observer: { poll }, changed: async () => {}, ending: { aborted: false } };
  return run as unknown as Parameters<typeof firstCluster>[0];
}

it('a load uses the members of one cluster, once all have said to which they belong', async () => {
  const run = runOf([
    { name: 'a1', entry: 'a1', clusterIds: ['a', 'a'] },
    { name: 'b', entry: 'b', clusterIds: [null, 'b'] },
    { name: 'a2', entry: 'a2', clusterIds: ['a', 'a'] },
  ]);
  expect(await firstCluster(run)).toMatchObject({ endpoints: ['http://a1', 'http://a2'], tls: null });
});

it('a load asks nobody about the members of a generated cluster', async () => {
  const run = runOf(['etcd1', 'etcd2'].map((name) => ({ name, entry: 'etcd', clusterIds: [] })));
  expect(await firstCluster(run)).toMatchObject({ endpoints: ['http://etcd1', 'http://etcd2'], tls: null });
});

it.each([
  ['etcd', {}, 1000],
  ['etcd --election-timeout=5000', { ETCD_ELECTION_TIMEOUT: '3000' }, 5000],
  ['etcd', { ETCD_ELECTION_TIMEOUT: '3000' }, 3000],
  ['etcd', { ETCD_ELECTION_TIMEOUT: '' }, 1000],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the shell's.
  ['etcd --election-timeout=${ELECTION:-500}', { ELECTION: '' }, 500],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the shell's.
  ['etcd --election-timeout=${ELECTION:-500}', { ELECTION: '700' }, 700],
  ['etcd --election-timeout=$(cat election)', {}, null],
  ['etcd --config-file etcd.yml', { ETCD_ELECTION_TIMEOUT: '3000' }, 2000],
  ['./run-etcd.sh', {}, null],
  ['./run-etcd.sh', { ETCD_ELECTION_TIMEOUT: '3000' }, 3000],
])('a load learns the election time-out of %j with %j', async (command, env, electionTimeoutMs) => {
  writeFileSync(join(scratch, 'etcd.yml'), 'election-timeout: 2000\n');
  const run = runOf([{ name: 'etcd1', entry: 'etcd', clusterIds: [], command, env }]);
  expect(await firstCluster(run)).toMatchObject({ electionTimeoutMs });
});
