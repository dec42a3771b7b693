/**
 * A member that has lost its data, in a cluster of real and bundled members. A real member that starts together with the others is not
 * refused, because it asks them only once, before they listen.
 */
import { rmSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { call, put } from '../support/clients/calls.ts';
import { exitCodeOf, memberOf, scratchFolder, untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { writeProcfile } from '../support/clusters/procfile.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd');
const real = realEtcd ?? '';
const skipped = realEtcd === null ? ' (needs REAL_ETCD_DIR with etcd)' : '';

describe.skipIf(realEtcd === null)(`a member that lost its data${skipped}`, () => {
  it.each([
    ['a bundled one among real ones', [real, real, 'etcd'], false],
    ['a bundled one among real ones that start with it', [real, real, 'etcd'], true],
    ['a real one among bundled ones', ['etcd', 'etcd', real], false],
  ])('is refused: %s', async (_, programs, isTogether) => {
    await using cluster = await startCluster({ procfile: await writeProcfile(scratchFolder(), programs) });
    const { name, dataDir } = memberOf(cluster, 2);
    await cluster.kill(name);
    rmSync(dataDir ?? '', { recursive: true });
    if (isTogether) await Promise.all(['etcd1', 'etcd2'].map((other) => cluster.stop(other)));
    const before = (await cluster.log(name)).length;
    await cluster.heal();
    await untilLogged(cluster, name, 'has already been bootstrapped', before);
    expect(await exitCodeOf(cluster, name)).toBe(1);
    await cluster.caughtUp();
  });
});

describe.skipIf(realEtcd === null)(`a new cluster on the addresses of an old one${skipped}`, () => {
  it.each([
    ['real members', [real, real, real]],
    ['bundled members', [bundledEtcd, bundledEtcd, bundledEtcd]],
    ['both', [bundledEtcd, real, bundledEtcd]],
  ])('is built member by member: %s', async (_, programs) => {
    const members = await Promise.all(programs.map((binary, at) => TestMember.create({ name: `m${at}`, binary })));
    for (const member of members) onTestFinished(() => member.close());
    const cluster = `--initial-cluster=${members.map(({ options }) => `${options.name}=${options.peerUrl}`).join()}`;
    await Promise.all(members.map((member) => member.start([cluster]).ready));
    await put(members[0] as TestMember, 'old', 'value');
    const replace = async (member: TestMember) => {
      await member.kill('SIGKILL');
      rmSync(member.dataDir, { recursive: true });
      member.log = '';
      return member.start([cluster, '--initial-cluster-token=new']);
    };
    const [first, second, third] = members as [TestMember, TestMember, TestMember];
    const { ready } = await replace(first);
    await first.waitForLog(first.binary === real ? 'cluster ID mismatch' : 'which has another token');
    await (await replace(second)).ready;
    await ready;
    await put(first, 'new', 'value');
    await (await replace(third)).ready;
    const all = { key: Buffer.from([0]), range_end: Buffer.from([0]) };
    expect(await call(third, 'KV/Range', all)).toMatchObject({ kvs: [{ key: Buffer.from('new') }] });
    await expect((await replace(third)).ready).rejects.toThrow('has already been bootstrapped');
  });
});
