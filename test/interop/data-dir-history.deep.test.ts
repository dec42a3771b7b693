/**
 * Data directories with a history: real etcd's with snapshots and purged segments, and a bundled member's after every stage of a random
 * workload. Also, what etcd's own tools do with them.
 */
import { createHash } from 'node:crypto';
import { copyFile, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import {
  type Answer,
  bytes,
  call,
  contentsOf,
  hashOf,
  membersOf,
  put,
  untilStorageVersion,
} from '../support/clients/calls.ts';
import { leasesOf, lifeOf } from '../support/clients/leases.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { debianEtcd, debianEtcdctl, realProgram, run } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd') ?? '';
const etcdutl = realProgram('etcdutl') ?? '';
const etcdctl = realProgram('etcdctl') ?? '';
const skipped = realEtcd === '' ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

async function restartAs(member: TestMember, binary: string, signal: NodeJS.Signals): Promise<void> {
  await member.kill(signal);
  member.binary = binary;
  await member.start().ready;
}

const inMember = (member: TestMember, name: string) => join(member.options.dataDir, 'member', name);

async function filesOf(member: TestMember, name: 'wal' | 'snap', suffix: string): Promise<string[]> {
  return (await readdir(inMember(member, name))).filter((file) => file.endsWith(suffix)).sort();
}

/** Returns what the member serves from its data directory. Large values take long to compare, so they are replaced with their hashes. */
async function served(member: TestMember): Promise<unknown> {
  const contents = ((await contentsOf(member)) as readonly { readonly value: Buffer }[]).map(({ value, ...rest }) => ({
    ...rest,
    value: value.length < 1000 ? String(value) : createHash('sha256').update(value).digest('hex'),
  }));
  // 3.4 does not report the revision of the hash.
  const { hash } = await hashOf(member);
  return { contents, hash, members: await membersOf(member) };
}

/** Returns the keys attached to each lease. */
async function keysByLease(member: TestMember): Promise<unknown> {
  const leases = await leasesOf(member);
  return Promise.all(leases.map(async (id) => [id, (await lifeOf(member, id)).keys]));
}

/** Returns the leases that are about to end by themselves. */
async function shortLeases(member: TestMember): Promise<readonly string[]> {
  const lives = await Promise.all((await leasesOf(member)).map(async (id) => ({ id, ...(await lifeOf(member, id)) })));
  return lives.filter(({ grantedTtl }) => grantedTtl === 2).map(({ id }) => id);
}

/** Runs a tool that must succeed. Returns its answer as JSON or as text. */
async function tool(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args);
  if (code !== 0) throw new Error(`${args.join(' ')}: ${stderr}${stdout}`);
  return stdout;
}

const firstSegment = '0000000000000000-0000000000000000.wal';

/** Writes more than a segment holds, and waits until etcd has purged the first segment and all but two snapshots. */
async function outliveSegments(member: TestMember): Promise<void> {
  const large = 'x'.repeat(1_000_000);
  for (let i = 0; i < 80; i++) await put(member, `large/${i % 3}`, `${i}${large}`);
  for (let i = 0; i < 30; i++) await put(member, `small/${i % 7}`, `${i}`);
  await expect
    .poll(async () => (await filesOf(member, 'wal', '.wal')).includes(firstSegment), { timeout: 40_000 })
    .toBe(false);
  await expect.poll(async () => (await filesOf(member, 'snap', '.snap')).length, { timeout: 40_000 }).toBeLessThan(4);
  const { header } = await put(member, 'small/0', 'after the purge');
  const revision = Number((header as Answer)['revision']);
  await call(member, 'KV/DeleteRange', { key: bytes('small/1') });
  await call(member, 'KV/Compact', { revision: revision - 20, physical: true });
  for (let i = 0; i < 13; i++) await put(member, `tail/${i}`, `${i}`);
}

/** The installed versions of etcd; null for a missing one. */
const versions = [realEtcd, realProgram('etcd-last-release'), debianEtcd()];

async function handOver(binary: string): Promise<void> {
  const flags = ['--snapshot-count=10', '--max-wals=1', '--max-snapshots=2'];
  await using member = await TestMember.create({ binary, flags });
  await member.start().ready;
  await outliveSegments(member);
  const before = await served(member);
  await restartAs(member, bundledEtcd, 'SIGKILL');
  expect(await served(member)).toEqual(before);
  // The log in memory began at a snapshot. It continues from there, and the member takes its own snapshots.
  for (let i = 0; i < 25; i++) await put(member, `bundled/${i % 5}`, `${i}`);
  const after = await served(member);
  await restartAs(member, bundledEtcd, 'SIGKILL');
  expect(await served(member)).toEqual(after);
  await restartAs(member, realEtcd, 'SIGKILL');
  expect(await served(member)).toEqual(after);
  await put(member, 'real', 'again');
  expect((await filesOf(member, 'snap', '.broken')).length).toBe(0);
}

describe.skipIf(realEtcd === '')(`a data directory with a history${skipped}`, () => {
  it('of real 3.6.5, 3.5.23 and 3.4.23, of which snapshots and segments were purged, serves the bundled member, and real 3.6.5 after it', {
    timeout: 120_000,
  }, async () => {
    // The versions run at the same time, because etcd purges only every thirty seconds.
    await Promise.all(versions.map((binary) => (binary === null ? null : handOver(binary))));
  });

  it('of a bundled member passes bbolt’s check after every stage of a random workload', {
    timeout: 90_000,
  }, async () => {
    const seed = Date.now() % 100_000;
    const random = seededRandom(seed);
    await using member = await TestMember.create({ flags: ['--snapshot-count=20', '--max-snapshots=2'] });
    await member.start().ready;
    for (let stage = 0; stage < 8; stage++) {
      const steps: string[] = [];
      let revision = 0;
      for (let i = 0; i < 40; i++) {
        const key = `key/${random.below(60)}`;
        const choice = random.below(24);
        if (choice < 13) {
          const size = random.below(8) === 0 ? 9_000 : random.below(200);
          const { header } = await put(member, key, String.fromCharCode(97 + random.below(26)).repeat(size));
          revision = Number((header as Answer)['revision']);
        } else if (choice < 17) {
          await call(member, 'KV/DeleteRange', { key: bytes(key), range_end: bytes(`key/${random.below(60)}`) });
        } else if (choice < 19 && revision > 10) {
          const physical = random.below(2) === 0;
          // Another compaction may have reached a later revision already.
          await call(member, 'KV/Compact', { revision: revision - random.below(5), physical }).catch(() => undefined);
        } else if (choice === 19) await call(member, 'Maintenance/Defragment', {});
        else if (choice < 23) {
          // Keys move from one lease to another. In some stages, leases end by themselves.
          const lease = `${1 + random.below(9)}`;
          const ttl = stage % 4 === 1 && random.below(3) > 0 ? 2 : 600;
          await call(member, 'Lease/LeaseGrant', { ID: lease, TTL: ttl }).catch(() => undefined);
          for (let k = random.below(4); k >= 0; k--) {
            const leased = { key: bytes(`key/${random.below(60)}`), value: bytes(`of ${lease}`), lease };
            await call(member, 'KV/Put', leased).catch(() => undefined);
          }
        } else if (choice === 23)
          await call(member, 'Lease/LeaseRevoke', { ID: `${1 + random.below(9)}` }).catch(() => undefined);
        steps.push(`${choice}`);
      }
      if (stage % 4 === 1) await expect.poll(() => shortLeases(member), { timeout: 20_000 }).toEqual([]);
      const before = { ...((await served(member)) as object), leases: await keysByLease(member) };
      const signal = random.below(4) === 0 ? 'SIGTERM' : 'SIGKILL';
      await member.kill(signal);
      const copy = join(member.folder, `db-${stage}`);
      await copyFile(inMember(member, 'snap/db'), copy);
      await tool(etcdutl, 'snapshot', 'status', copy, '-w', 'json');
      await member.start().ready;
      const after = { ...((await served(member)) as object), leases: await keysByLease(member) };
      expect(after, `seed ${seed}, stage ${stage}: ${signal} after ${steps.join(' ')}`).toEqual(before);
    }
  });

  it('of a bundled member is one to etcdutl: defrag, hashkv, migrate, snapshot restore', {
    timeout: 60_000,
  }, async () => {
    const answers: unknown[] = [];
    for (const binary of [realEtcd, bundledEtcd]) {
      await using member = await TestMember.create({ binary, flags: ['--snapshot-count=10'] });
      await member.start().ready;
      await untilStorageVersion([member], '3.6.0');
      for (let i = 0; i < 25; i++) await put(member, `k${i % 9}`, `${i}`);
      await call(member, 'KV/DeleteRange', { key: bytes('k3') });
      const before = await served(member);
      await member.kill('SIGTERM');
      const { dataDir } = member.options;
      await tool(etcdutl, 'defrag', '--data-dir', dataDir);
      const hashed = await tool(etcdutl, 'hashkv', inMember(member, 'snap/db'), '-w', 'json');
      const migrated = await run(etcdutl, ['migrate', '--data-dir', dataDir, '--target-version=3.5']);
      await member.start().ready;
      expect(await served(member)).toEqual(before);
      await member.kill('SIGTERM');

      const restored = join(member.folder, 'restored');
      const { name, peerUrl } = member.options;
      await tool(
        etcdutl,
        ...['snapshot', 'restore', inMember(member, 'snap/db'), '--skip-hash-check', '--data-dir', restored],
        ...['--name', name, '--initial-cluster', `${name}=${peerUrl}`, '--initial-advertise-peer-urls', peerUrl],
      );
      await rm(dataDir, { recursive: true });
      await rename(restored, dataDir);
      await member.start().ready;
      const { contents, hash } = (await served(member)) as { contents: unknown; hash: unknown };
      expect({ contents, hash }).toMatchObject({ contents: (before as { contents: unknown }).contents });
      const words = `${migrated.stderr}${migrated.stdout}`;
      answers.push({
        hashed,
        migrated: migrated.code,
        why: /"?error"?:.*|Error:.*/.exec(words)?.[0] ?? '',
        contents,
        hash,
      });
    }
    expect(answers[1]).toEqual(answers[0]);
  });

  it('made by etcdutl of a bundled member’s snapshot starts real and bundled members', {
    timeout: 60_000,
  }, async () => {
    await using member = await TestMember.create();
    await member.start().ready;
    for (let i = 0; i < 30; i++) await put(member, `k${i % 9}`, `${i}`);
    await call(member, 'KV/Compact', { revision: 20, physical: true });
    const before = await contentsOf(member);
    const saved = join(member.folder, 'saved.db');
    await tool(etcdctl, `--endpoints=${member.endpoint}`, 'snapshot', 'save', saved);
    const { totalKey } = JSON.parse(await tool(etcdutl, 'snapshot', 'status', saved, '-w', 'json')) as Answer;
    expect(totalKey).toBeGreaterThan(0);
    for (const bumped of [[], ['--bump-revision=1000', '--mark-compacted']]) {
      const found: unknown[] = [];
      for (const binary of [realEtcd, bundledEtcd]) {
        await using other = await TestMember.create({ binary });
        const { name, peerUrl, dataDir } = other.options;
        await tool(
          etcdutl,
          ...['snapshot', 'restore', saved, '--data-dir', dataDir, '--name', name],
          ...['--initial-cluster', `${name}=${peerUrl}`, '--initial-advertise-peer-urls', peerUrl],
          ...['--initial-cluster-token', 'etcd-cluster-1', ...bumped],
        );
        await other.start().ready;
        expect(await contentsOf(other)).toEqual(before);
        const { hash } = await hashOf(other);
        const { header } = await put(other, 'new', 'value');
        const old = call(other, 'KV/Range', { key: bytes('k1'), revision: 25 });
        const answer = await old.then(({ count }) => count).catch((error: Error) => error.message);
        found.push({ hash, revision: (header as Answer)['revision'], answer });
        await restartAs(other, binary === realEtcd ? bundledEtcd : realEtcd, 'SIGKILL');
        expect(await call(other, 'KV/Range', { key: bytes('new') })).toMatchObject({ count: '1' });
      }
      expect(found[1]).toEqual(found[0]);
    }
  });
});

const oldEtcd = debianEtcd() ?? '';
const oldEtcdctl = debianEtcdctl() ?? '';
const hasOld = oldEtcd !== '' && oldEtcdctl !== '';

describe.skipIf(!hasOld)(`a data directory of etcd 3.4${hasOld ? '' : ' (skipped: Debian’s etcd is missing)'}`, () => {
  it('that its etcdctl restored serves, although the database still lists the members of the old cluster', {
    timeout: 60_000,
  }, async () => {
    await using old = await TestMember.create({ binary: oldEtcd });
    await old.start().ready;
    await put(old, 'old', 'yes');
    const saved = join(old.folder, 'saved.db');
    await tool(oldEtcdctl, `--endpoints=${old.endpoint}`, 'snapshot', 'save', saved);
    await old.kill('SIGKILL');
    await using member = await TestMember.create({ binary: oldEtcd });
    const { name, peerUrl, dataDir } = member.options;
    await tool(
      oldEtcdctl,
      ...['snapshot', 'restore', saved, '--data-dir', dataDir, '--name', name],
      ...['--initial-cluster', `${name}=${peerUrl}`, '--initial-advertise-peer-urls', peerUrl],
    );
    await member.start().ready;
    await put(member, 'new', 'yes');
    const contents = await contentsOf(member);
    await restartAs(member, bundledEtcd, 'SIGKILL');
    expect(await contentsOf(member)).toEqual(contents);
    expect((await membersOf(member)).map(({ peerURLs }) => peerURLs)).toEqual([[peerUrl]]);
  });

  it('that was killed before the first write serves', async () => {
    await using member = await TestMember.create({ binary: oldEtcd });
    await member.start().ready;
    await restartAs(member, bundledEtcd, 'SIGKILL');
    await put(member, 'k', 'v');
    expect(await membersOf(member)).toHaveLength(1);
  });
});
