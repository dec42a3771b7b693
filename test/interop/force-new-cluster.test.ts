/** --force-new-cluster: one survivor of three continues alone, like real etcd on the same directory, and other members can join it. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Answer, bytes, call, contentsOf, hashOf, membersOf, put } from '../support/clients/calls.ts';
import { memberOf, scratchFolder } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { writeProcfile } from '../support/clusters/procfile.ts';
import { bundledEtcd, type MemberOptions, TestMember } from '../support/member/member.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd') ?? '';
const skipped = realEtcd === '' ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

/** Returns the first of three members that wrote data and were all killed. Its cluster is gone, but not its directory. */
async function survivorOf(program: string, flags: readonly string[]): Promise<MemberOptions> {
  const folder = scratchFolder();
  const procfile = await writeProcfile(folder, [program, program, program], { flags });
  await using cluster = await startCluster({ procfile });
  const { members } = cluster;
  const first = memberOf(cluster, 0);
  for (let i = 0; i < 40; i++) await put(memberOf(cluster, i % 3), `k${i % 7}`, `${i}`);
  await call(first, 'KV/DeleteRange', { key: bytes('k3') });
  // A member that answers this has applied everything.
  for (const member of members) await contentsOf(member);
  const founders = (await membersOf(first)).map(({ name, peerURLs }) => `${name}=${peerURLs}`);
  const peerUrl = founders.find((one) => one.startsWith('infra1='))?.slice('infra1='.length) ?? '';
  await Promise.all(members.map(({ name }) => cluster.kill(name)));
  const dataDir = join(folder, 'killed');
  await cp(first.dataDir ?? '', dataDir, { recursive: true });
  const { endpoint } = first;
  return {
    name: 'infra1',
    binary: program,
    endpoint,
    peerUrl,
    dataDir,
    flags: [`--initial-cluster=${founders}`, ...flags],
  };
}

describe.skipIf(realEtcd === '')(`--force-new-cluster${skipped}`, () => {
  it.each([
    { of: 'bundled', from: 'etcd', flags: [] },
    { of: 'real, with snapshots', from: realEtcd, flags: ['--snapshot-count=10'] },
  ])('makes one survivor of three $of members a cluster of its own', async ({ from, flags }) => {
    const survivor = await survivorOf(from, flags);
    const found: unknown[] = [];
    for (const binary of [realEtcd, bundledEtcd]) {
      const dataDir = `${survivor.dataDir}-${binary === realEtcd ? 'real' : 'bundled'}`;
      await cp(survivor.dataDir, dataDir, { recursive: true });
      await using member = new TestMember({ ...survivor, binary, dataDir });
      await member.start(['--force-new-cluster']).ready;
      const members = await membersOf(member);
      expect(members.map(({ name, peerURLs }) => ({ name, peerURLs }))).toEqual([
        { name: 'infra1', peerURLs: [survivor.peerUrl] },
      ]);
      const clusterId = ((await call(member, 'Maintenance/Status', {}))['header'] as Answer)['cluster_id'];
      found.push({ clusterId, members, contents: await contentsOf(member), hash: await hashOf(member) });
      // Alone, the member has a quorum. What it writes now, and that it is alone, remains true when it starts without the flag.
      await put(member, 'alone', 'yes');
      await member.kill('SIGKILL');
      await member.start().ready;
      expect(await call(member, 'KV/Range', { key: bytes('alone') })).toMatchObject({ count: '1' });
      expect(await membersOf(member)).toHaveLength(1);
      // A member that joins gets all data.
      await using other = await TestMember.create({
        name: 'joined',
        binary: binary === realEtcd ? bundledEtcd : realEtcd,
        joins: `infra1=${survivor.peerUrl}`,
      });
      await call(member, 'Cluster/MemberAdd', { peerURLs: [other.options.peerUrl] });
      await other.start().ready;
      await put(other, 'joined', 'yes');
      expect(await contentsOf(other)).toEqual(await contentsOf(member));
      expect(await hashOf(other)).toEqual(await hashOf(member));
      expect(await membersOf(other)).toHaveLength(2);
    }
    expect(found[1]).toEqual(found[0]);
  });
});
