/** Members and tools that find a cluster at a discovery service, or in DNS. */
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { clientOf, scratchFolder } from '../../support/clusters/clusters.ts';
import { startDns } from '../../support/machine/dns-server.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { expectOneCluster, newMember, seekers, sizeKey } from '../../support/member/discovery.ts';
import { bundledEtcd, type TestMember } from '../../support/member/member.ts';
import { startProxy } from '../../support/member/proxy.ts';
import { run } from '../../support/real-etcd/real-etcd.ts';

const etcdctl = join(dirname(bundledEtcd), 'etcdctl');

const refusal = (member: TestMember | undefined, text: string, flags: readonly string[] = []) =>
  expect(member?.start(flags).ready).rejects.toThrow(text);

describe('v3 discovery', () => {
  it('founds a cluster of the given size, refuses one member more, and is not needed again', async () => {
    const service = await newMember();
    await service.start().ready;
    const [late, ...founders] = await seekers(service, [bundledEtcd, bundledEtcd, bundledEtcd]);
    await refusal(late, `discovery: size key not found: put the number of members into ${sizeKey}`);
    await clientOf(service).put(sizeKey, '2');
    await expectOneCluster(founders);
    await refusal(late, 'failed to join discovery cluster (discovery: cluster is full)');
    await Promise.all([service, ...founders].map((member) => member.kill('SIGKILL')));
    await expectOneCluster(founders);
  });

  it('uses TLS and a login, and waits for a service that is down', async () => {
    const authority = createAuthority(scratchFolder());
    const [server, client] = [authority.issue('server', ['127.0.0.1']), authority.issue('client', [])];
    const serving = [
      `--cert-file=${server.certFile}`,
      `--key-file=${server.keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
    ];
    const service = await newMember({ scheme: 'https', flags: [...serving, '--peer-auto-tls', '--bcrypt-cost=4'] });
    await service.start().ready;
    const tls = [`cacert=${authority.caFile}`, `cert=${client.certFile}`, `key=${client.keyFile}`];
    for (const words of [`put ${sizeKey} 1`, 'user add root:secret', 'auth enable'])
      await run(etcdctl, [`--endpoints=${service.endpoint}`, ...tls.map((flag) => `--${flag}`), ...words.split(' ')]);
    const [member = expect.unreachable()] = await seekers(
      service,
      [bundledEtcd],
      tls.map((flag) => `--discovery-${flag}`),
    );
    await refusal(member, 'check --discovery-user and --discovery-password', ['--discovery-user=root:wrong']);
    await service.kill('SIGKILL');
    const { ready } = member.start(['--discovery-user=root', '--discovery-password=secret']);
    await member.waitForLog('retry connecting to discovery service');
    await service.start().ready;
    await ready;
  });
});

it('members, etcdctl and both proxies find a cluster in SRV records', async () => {
  const [client1 = 0, client2 = 0, peer1 = 0, peer2 = 0, unused] = await freePorts(5);
  const env = await startDns({
    '_etcd-server-x._tcp.etcd.test': [peer1, peer2],
    '_etcd-client-x._tcp.etcd.test': [client1, client2],
  });
  const flags = ['--discovery-srv=etcd.test', '--discovery-srv-name=x'];
  const seeker = (name: string, ports?: readonly number[]) =>
    newMember({
      name,
      flags: ports ? [...flags, `--initial-advertise-peer-urls=http://localhost:${ports[1]}`] : flags,
      env,
      discovers: true,
      ...(ports && { ports }),
    });
  await expectOneCluster([await seeker('a', [client1, peer1]), await seeker('0', [client2, peer2])]);
  await refusal(await seeker('c'), 'cannot find local etcd member \\"c\\" in SRV records');
  await refusal(await seeker('d'), 'lookup _etcd-server-y._tcp.etcd.test: no such host', ['--discovery-srv-name=y']);

  const nowhere = `127.0.0.1:${unused}`;
  const put = await run(etcdctl, [...flags, `--endpoints=${nowhere}`, 'put', 'k', 'v'], env);
  expect(put.stdout, put.stderr).toBe('OK\n');
  for (const kind of ['gateway', 'grpc-proxy'] as const) {
    const proxy = await startProxy(kind, [nowhere], { flags: [...flags, '--insecure-discovery'], env });
    expect(await clientOf(proxy).get('k')).toMatchObject({ answer: { count: '1' } });
  }
  const wary = await startProxy('gateway', [nowhere], { flags, env });
  expect(wary.log()).toContain('endpoints without TLS need --insecure-discovery');
  expect(wary.log()).toContain(`"ready to proxy client requests","endpoints":["${nowhere}"]`);
});
