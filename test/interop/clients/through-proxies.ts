/** Runs a client program through a bundled proxy before bundled members, and compares what it sees with real etcd. */

import { expect, onTestFinished } from 'vitest';
import { story } from '../../support/clients/client-program.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { bundledEtcd } from '../../support/member/member.ts';
import { startProxy } from '../../support/member/proxy.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';
import { clientPrograms, install } from './programs.ts';

type ProxyKind = 'gateway' | 'grpc-proxy';

/** No gRPC proxy serves the JSON API that some libraries use. */
export function proxyKindsFor(name: string): readonly ProxyKind[] {
  return ['etcd3gw', 'etcd3-py', 'Patroni'].includes(name) ? ['gateway'] : ['gateway', 'grpc-proxy'];
}

/**
 * The control for the gateway is the real gateway. That for the gRPC proxy is real members without a proxy, because most programs fail at
 * the real one: it ignores requests for progress, cancels a renewal whose client has ended its side, and loses the codes of errors.
 */
export async function compareProxies(name: string, kind: ProxyKind, skip: (reason: string) => void): Promise<void> {
  const program = await install(clientPrograms.find((one) => one.name === name) ?? expect.unreachable());
  if (!program.ok) return skip(program.error);
  // Programs then see the real list of members.
  const flags = kind === 'gateway' ? [] : ['--advertise-client-url='];
  const told = async (etcd: string, binary: string | null) => {
    const cluster = await startCluster({ etcd, flags: { 'bcrypt-cost': 4 } });
    onTestFinished(() => cluster.close());
    // A gateway may join any connection to the leader that is killed, and only the program in Go connects again wherever that happens.
    const spared = kind === 'gateway' && name !== 'clientv3 for Go' ? (await cluster.leader()).endpoint : null;
    const endpoints = cluster.endpoints.filter((endpoint) => endpoint !== spared);
    const proxy = binary === null ? null : await startProxy(kind, endpoints, { binary, flags });
    return story(program.value, cluster, proxy?.endpoint);
  };
  const realEtcd = realProgram('etcd') ?? '';
  const control = kind === 'gateway' ? realEtcd : null;
  const [bundled, real] = await Promise.all([told('bundled', bundledEtcd), told(realEtcd, control)]);
  expect(bundled).toEqual(real);
}
