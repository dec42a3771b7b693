/**
 * Other people's etcd clients before three bundled members, and before three real ones as the control: both must look the same to them. The
 * programs are in clients/. Their libraries are installed once, into the cache folder of the user.
 */
import type { Cluster } from 'clusterctl';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Result } from '../../src/base/result.ts';
import { type Program, story } from '../support/clients/client-program.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';
import { clientPrograms, install } from './clients/programs.ts';
import { compareProxies } from './clients/through-proxies.ts';

const realEtcd = realProgram('etcd');

describe.skipIf(realEtcd === null)('bundled and real members look the same to (needs REAL_ETCD_DIR)', () => {
  const programs = new Map<string, Result<Program, string>>();
  beforeAll(async () => {
    const installing = clientPrograms.map(async (client) => programs.set(client.name, await install(client)));
    await Promise.all(installing);
  }, 1_200_000);

  let clusters: readonly Cluster[] = [];
  const close = async () => {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    clusters = [];
  };
  beforeEach(async () => {
    if (clusters.length > 0) return;
    const start = (etcd: string) => startCluster({ etcd, flags: { 'bcrypt-cost': 4 } });
    clusters = await Promise.all(['bundled', realEtcd ?? ''].map(start));
  });
  // A program that fails may leave anything behind, such as authentication.
  afterEach(({ task }) => (task.result?.state === 'fail' ? close() : undefined));
  afterAll(close);

  it.for(clientPrograms.map(({ name }) => name))('%s', async (name, { skip }) => {
    const program = programs.get(name);
    if (program?.ok !== true) return skip(program?.error);
    const [bundled, real] = await Promise.all(clusters.map((cluster) => story(program.value, cluster)));
    expect(bundled).toEqual(real);
  });
});

/** test/long/proxies.deep.test.ts tries the other libraries, and the gateway. */
it.skipIf(realEtcd === null)('a gRPC proxy looks like real members to clientv3 (needs REAL_ETCD_DIR)', ({ skip }) =>
  compareProxies('clientv3 for Go', 'grpc-proxy', skip),
);
