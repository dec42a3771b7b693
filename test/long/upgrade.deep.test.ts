/** A cluster's way from 3.6 to 3.7 and back while clients write, and RangeStream for etcd's own client. */
import type { Cluster, RestartOptions } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { call } from '../support/clients/calls.ts';
import { hashesOf, WriteLoad } from '../support/clients/write-load.ts';
import { memberOf } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { freePorts } from '../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { realProgram, run } from '../support/real-etcd/real-etcd.ts';

const [real36 = '', real37 = '', etcdctl = ''] = ['etcd', 'etcd-next', 'etcdctl-next'].map(
  (name) => realProgram(name) ?? '',
);

const programs = {
  bundled: { '3.6': { etcd: 'bundled', etcdVersion: '3.6' }, '3.7': { etcd: 'bundled', etcdVersion: '3.7' } },
  real: { '3.6': { etcd: real36 }, '3.7': { etcd: real37 } },
} as const satisfies Record<string, Record<string, RestartOptions>>;
type Kinds = readonly (keyof typeof programs)[];

async function untilAllReport({ members }: Cluster, expected: object): Promise<void> {
  for (const member of members)
    await expect
      .poll(() => call(member, 'Maintenance/Status', {}), { timeout: 60_000, interval: 200 })
      .toMatchObject(expected);
}

describe.skipIf(real37 === '' || etcdctl === '')('3.7 (needs REAL_ETCD_DIR, built with BUILD_NEXT=1)', () => {
  it.each<[string, Kinds, Kinds]>([
    ['bundled', ['bundled', 'bundled', 'bundled'], ['bundled', 'bundled', 'bundled']],
    ['real', ['real', 'real', 'real'], ['real', 'real', 'real']],
    // Each kind of program takes over a directory from the other kind, in both directions.
    ['mixed', ['bundled', 'real', 'bundled'], ['real', 'bundled', 'bundled']],
  ])('%s members go from 3.6 to 3.7 and back without losing a write', { timeout: 300_000 }, async (_, older, newer) => {
    await using cluster = await startCluster({
      etcd: older.map((kind) => programs[kind]['3.6'].etcd),
      flags: { 'snapshot-count': 200 },
    });
    const load = new WriteLoad(cluster.endpoints, 2);
    onTestFinished(() => load.close());
    const restartAll = async (kinds: Kinds, release: '3.6' | '3.7') => {
      for (const [at, kind] of kinds.entries()) {
        await load.acknowledges(30);
        await cluster.restart(memberOf(cluster, at).name, programs[kind][release]);
        await cluster.caughtUp();
      }
    };
    await untilAllReport(cluster, { version: '3.6.5', storageVersion: '3.6.0' });
    await restartAll(newer, '3.7');
    await untilAllReport(cluster, { version: '3.7.4', storageVersion: '3.7.0' });
    expect(await run(etcdctl, [`--endpoints=${cluster.endpoints}`, 'downgrade', 'enable', '3.6'])).toMatchObject({
      code: 0,
    });
    await untilAllReport(cluster, { storageVersion: '3.6.0', downgradeInfo: { enabled: true } });
    await restartAll(older, '3.6');
    await untilAllReport(cluster, { version: '3.6.5', storageVersion: '3.6.0', downgradeInfo: { enabled: false } });
    await load.stop();
    for (const endpoint of cluster.endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(cluster.endpoints)).size).toBe(1);
  });

  it('a real member survives the first entries of a cluster that bundled members of 3.6 began without it', async () => {
    const ports = await freePorts(6);
    const list = [0, 1, 2].map((at) => `m${at}=http://127.0.0.1:${ports[2 * at + 1]}`).join();
    const create = (at: number, binary: string) =>
      TestMember.create({ name: `m${at}`, binary, ports: ports.slice(2 * at), flags: [`--initial-cluster=${list}`] });
    await using first = await create(0, bundledEtcd);
    await using second = await create(1, bundledEtcd);
    await using late = await create(2, real37);
    await Promise.all([first.start().ready, second.start().ready]);
    await call(first, 'KV/Put', { key: Buffer.from('a') });
    await late.start().ready;
    expect(late.log).toContain('dropping legacy v2 WAL request');
    expect(await call(late, 'KV/Range', { key: Buffer.from('a') })).toMatchObject({ count: '1' });
  });

  it('etcdctl and its clientv3 read the same through RangeStream as from real etcd, in the same number of chunks', async () => {
    const readFrom = async (binary: string, flags: readonly string[]) => {
      await using member = await TestMember.create({ binary, flags });
      await member.start().ready;
      for (let batch = 0; batch < 10; batch++) {
        const puts = Array.from({ length: 100 }, (_, at) => ({
          key: Buffer.from(`a${batch}${at}`),
          value: Buffer.alloc(3000, 97 + batch),
        }));
        await call(member, 'KV/Txn', { success: puts.map((put) => ({ request_put: put })) });
      }
      const answers = [];
      for (const more of [[], ['--limit=25'], ['--keys-only'], ['--rev=5'], ['--order=DESCEND']]) {
        const { code, stdout } = await run(etcdctl, [
          `--endpoints=${member.endpoint}`,
          'get',
          'a',
          '--prefix',
          '--stream',
          '-w=json',
          ...more,
        ]);
        answers.push({ code, answer: stdout.replace(/"(?:cluster|member)_id":\d+/g, '') });
      }
      const metrics = await (await fetch(`${member.endpoint}/metrics`)).text();
      return { answers, chunks: /^grpc_server_msg_sent_total\{grpc_method="RangeStream".* (\d+)$/m.exec(metrics)?.[1] };
    };
    const ours = await readFrom(bundledEtcd, ['--etcd-version=3.7']);
    expect(ours.answers.map(({ code }) => code)).toEqual([0, 0, 0, 0, 1]);
    expect(ours).toEqual(await readFrom(real37, []));
  });
});
