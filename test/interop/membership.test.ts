/** Adds, promotes, moves and removes members with etcdctl, in clusters of bundled and real members of all versions. */
import { join } from 'node:path';
import type { Member } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { membersOf } from '../support/clients/calls.ts';
import { hashesOf, WriteLoad } from '../support/clients/write-load.ts';
import { exitCodeOf, memberOf, scratchFolder, untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { writeProcfile } from '../support/clusters/procfile.ts';
import { freePorts } from '../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { debianEtcd, debianEtcdctl, type Run, realProgram, run } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

const etcd36 = realProgram('etcd') ?? '';
const etcd35 = realProgram('etcd-last-release') ?? '';
const etcd34 = debianEtcd() ?? '';
const etcdctl = realProgram('etcdctl') ?? '';
const etcdutl = realProgram('etcdutl') ?? '';
const etcdctl34 = debianEtcdctl() ?? '';
const missing = [etcd36, etcdctl, etcdutl].includes('');
const skipped = missing ? ' (skipped: needs REAL_ETCD_DIR with etcd, etcdctl and etcdutl)' : '';

type Asked = readonly Pick<Member, 'endpoint'>[];

/** Runs etcdctl with these members until it succeeds, because a cluster counts as healthy only after five seconds. */
async function ctl(members: Asked, ...args: string[]): Promise<Run> {
  const endpoints = members.map(({ endpoint }) => endpoint).join(',');
  let complaint = '';
  const succeeded = async () => {
    const ran = await run(etcdctl, [`--endpoints=${endpoints}`, ...args], { ETCDCTL_API: '3' });
    complaint = ran.stderr;
    return ran.code === 0 && ran;
  };
  return until(succeeded, { what: () => `${args.join(' ')}: ${complaint}`, withinMs: 30_000, everyMs: 300 });
}

interface Listed {
  readonly ID: bigint;
  readonly name: string;
  readonly isLearner: boolean;
}

async function listed(members: Asked): Promise<readonly Listed[]> {
  const { stdout } = await ctl(members, 'member', 'list');
  return stdout
    .trim()
    .split('\n')
    .map((line) => line.split(', '))
    .map(([id = '', , name = '', , , learner]) => ({ ID: BigInt(`0x${id}`), name, isLearner: learner === 'true' }));
}

/** Adds a member to a cluster, and starts it with the flags that etcdctl prints for it. */
async function joined(running: Asked, name: string, binary: string, ...flags: string[]): Promise<TestMember> {
  const [client, peer] = await freePorts(2);
  const peerUrl = `http://127.0.0.1:${peer}`;
  const added = await ctl(running, 'member', 'add', name, `--peer-urls=${peerUrl}`, ...flags);
  const initial = /ETCD_INITIAL_CLUSTER="(.*)"/.exec(added.stdout)?.[1] ?? '';
  const member = new TestMember({
    name,
    binary,
    dataDir: join(scratchFolder(), `${name}.etcd`),
    endpoint: `http://127.0.0.1:${client}`,
    peerUrl,
    flags: [`--initial-cluster=${initial}`, '--initial-cluster-state=existing'],
  });
  onTestFinished(() => member.close());
  await member.start().ready;
  return member;
}

async function idOf(members: Asked, name: string): Promise<string> {
  const found = (await listed(members)).find((one) => one.name === name);
  return (found?.ID ?? 0n).toString(16);
}

describe.skipIf(missing)(`members of a mixed cluster${skipped}`, () => {
  it.for([
    ['two of 3.6 and one bundled, for a bundled one', [etcd36, etcd36, 'etcd'], bundledEtcd],
    ['one of 3.6 and two bundled, for one of 3.6', [etcd36, 'etcd', 'etcd'], etcd36],
    ['of 3.5 and bundled, for a bundled one', [etcd35, etcd35, 'etcd'], bundledEtcd],
    ['of 3.4 and bundled, for a bundled one', [etcd34, 'etcd', etcd34], bundledEtcd],
    ['bundled and of 3.4, for one of 3.4', ['etcd', etcd34, 'etcd'], etcd34],
  ] as const)('are replaced, by way of a learner: %s', async ([, programs, replacement], { skip }) => {
    if (programs.some((program) => program === '')) return skip('one of its etcds is not here');
    await using cluster = await startCluster({ procfile: await writeProcfile(scratchFolder(), programs) });
    const [first, second] = [memberOf(cluster, 0), memberOf(cluster, 1)];
    const rest = [first, second];
    const load = new WriteLoad([first.endpoint, second.endpoint], 2);
    onTestFinished(() => load.close());
    await load.acknowledges(30);
    await ctl([first], 'member', 'remove', await idOf([first], 'infra3'));
    await load.acknowledges(20);
    const third = await joined(rest, 'infra4', replacement, '--learner');
    const id = await idOf(rest, 'infra4');
    expect((await listed(rest)).find(({ name }) => name === 'infra4')).toMatchObject({ isLearner: true });
    await load.acknowledges(20);
    // A follower can promote a learner, too: it asks the leader.
    await ctl([second], 'member', 'promote', id);
    expect((await listed(rest)).map(({ isLearner }) => isLearner)).toEqual([false, false, false]);
    await load.acknowledges(20);
    await load.stop();
    const all = [first, second, third].map(({ endpoint }) => endpoint);
    for (const endpoint of all) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(all)).size).toBe(1);
    const code = await exitCodeOf(cluster, 'etcd3');
    // A real etcd may panic if a Status request meets its removal.
    if (programs[2] === 'etcd') expect(code).toBe(0);
  });
});

describe.skipIf(missing)(`etcdctl in front of bundled members${skipped}`, () => {
  it('saves a snapshot that etcdutl restores and real etcd starts on', async () => {
    await using member = await TestMember.create();
    await member.start().ready;
    for (let i = 0; i < 20; i++) await ctl([member], 'put', `key-${i}`, 'value');
    const file = join(member.folder, 'saved.db');
    expect((await ctl([member], 'snapshot', 'save', file)).stdout).toContain('Snapshot saved at');
    expect(await run(etcdutl, ['snapshot', 'status', file])).toMatchObject({ code: 0 });
    const before = await hashesOf([member.endpoint]);
    await member.kill('SIGTERM');
    const { name, peerUrl } = member.options;
    const restored = join(member.folder, 'restored.etcd');
    const flags = [
      `--name=${name}`,
      `--initial-cluster=${name}=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
    ];
    expect(await run(etcdutl, ['snapshot', 'restore', file, `--data-dir=${restored}`, ...flags])).toMatchObject({
      code: 0,
    });
    for (const binary of [etcd36, bundledEtcd]) {
      await using again = new TestMember({ ...member.options, binary, dataDir: restored });
      await again.start().ready;
      expect(await hashesOf([again.endpoint])).toEqual(before);
      await again.kill('SIGTERM');
    }
  });

  it.for([
    ['3.6.5', etcdctl],
    ['3.4.23', etcdctl34],
  ] as const)(
    'moves the leader, defragments, and lists and disarms alarms: etcdctl %s',
    async ([, program], { skip }) => {
      if (program === '') return skip('it is not installed');
      await using cluster = await startCluster({ etcd: ['bundled', etcd36, 'bundled'] });
      const endpoints = `--endpoints=${cluster.endpoints}`;
      const ask = (...args: string[]) => run(program, [endpoints, ...args], { ETCDCTL_API: '3' });
      const status = JSON.parse((await ask('endpoint', 'status', '-w', 'json')).stdout) as {
        Status: { leader: number; header: { member_id: number } };
      }[];
      const follower = status.findIndex(({ Status }) => Status.leader !== Status.header.member_id);
      const names = await listed(cluster.members);
      const target = names.find(({ name }) => name === `etcd${follower + 1}`)?.ID ?? 0n;
      expect((await ask('move-leader', target.toString(16))).stdout).toContain('Leadership transferred from');
      expect((await ask('defrag')).stdout.trim().split('\n')).toHaveLength(3);
      for (const name of ['etcd1', 'etcd3'])
        for (const text of ['starting defragment', 'finished defragment']) await untilLogged(cluster, name, text);
      expect(await ask('alarm', 'list')).toMatchObject({ code: 0, stdout: '' });
      expect(await ask('alarm', 'disarm')).toMatchObject({ code: 0, stdout: '' });
    },
  );

  it('is refused what etcd refuses', async () => {
    await using cluster = await startCluster();
    const ask = (...args: string[]) => run(etcdctl, [`--endpoints=${cluster.endpoints}`, ...args]);
    // Nobody listens on these ports.
    const [first, second, third] = (await freePorts(3)).map((port) => `--peer-urls=http://127.0.0.1:${port}`) as [
      string,
      string,
      string,
    ];
    const add = (...flags: string[]) => ask('member', 'add', 'x', first, ...flags);
    expect((await add()).stderr).toContain('etcdserver: unhealthy cluster');
    const voter = await idOf(cluster.members, 'etcd1');
    expect((await ask('member', 'promote', voter)).stderr).toContain('etcdserver: can only promote a learner member');
    expect((await ask('member', 'promote', '1')).stderr).toContain('etcdserver: member not found');
    await ctl(cluster.members, 'member', 'add', 'x', first, '--learner');
    const learner = await idOf(cluster.members, '');
    expect((await ask('member', 'promote', learner)).stderr).toContain(
      'etcdserver: can only promote a learner member which is in sync with leader',
    );
    expect((await ask('member', 'add', 'y', second, '--learner')).stderr).toContain(
      'etcdserver: too many learner members in cluster',
    );
    // That of a founder. The new member has its id from the URL and the second, so its URL could be refused for the id.
    const taken = (await membersOf(memberOf(cluster, 0))).find(({ name }) => name === 'etcd1')?.['peerURLs'];
    expect((await ask('member', 'add', 'y', `--peer-urls=${taken}`)).stderr).toContain(
      'etcdserver: Peer URLs already exists',
    );
    await ctl(cluster.members, 'member', 'update', learner, third);
    await ctl(cluster.members, 'member', 'remove', learner);
  });
});
