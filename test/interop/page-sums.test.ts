/**
 * The page checksums that a bundled member keeps beside etcd's database. Real etcd and etcdutl do not mention them, and what these programs
 * write is never mistaken for damage.
 */
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { call, hashOf, put } from '../support/clients/calls.ts';
import { databasePath } from '../support/member/database.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { exitOf, fatals, flip, pagesOf } from '../support/member/page-damage.ts';
import { debianEtcd, realProgram, run } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd') ?? '';
const etcdutl = realProgram('etcdutl') ?? '';
const skipped = realEtcd === '' ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';
const discarded = 'page checksums are stale';

function sumsPath(member: TestMember): string {
  return join(member.options.dataDir, 'member/db.sums');
}

/** Runs the member with `binary`, puts a few keys, and ends it with the signal. Returns its log. */
async function runAs(member: TestMember, binary: string, signal: NodeJS.Signals, round: string): Promise<string> {
  const from = member.log.length;
  member.binary = binary;
  await member.start().ready;
  for (let i = 0; i < 30; i++) await put(member, `${round}/${i % 20}`, `value ${i}`.repeat(40));
  await call(member, 'KV/DeleteRange', { key: Buffer.from(`${round}/3`) });
  if (round.length % 2 === 0) await call(member, 'Maintenance/Defragment', {});
  await hashOf(member);
  await member.kill(signal);
  return member.log.slice(from);
}

async function etcdutlDefrag(member: TestMember): Promise<void> {
  const { code, stdout, stderr } = await run(etcdutl, ['defrag', '--data-dir', member.options.dataDir]);
  expect(code, stderr).toBe(0);
  expect(stdout + stderr).not.toContain('sums');
}

describe.skipIf(realEtcd === '')(`page checksums${skipped}`, () => {
  it('are nothing to real etcd 3.6.5, and are discarded when it has written', { timeout: 120_000 }, async () => {
    await using member = await TestMember.create();
    expect(await runAs(member, bundledEtcd, 'SIGTERM', 'one')).not.toContain(discarded);
    expect(existsSync(sumsPath(member))).toBe(true);
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      const output = await runAs(member, realEtcd, signal, 'real');
      expect(output).not.toContain('sums');
      expect(output).not.toContain('"level":"fatal"');
      expect(await runAs(member, bundledEtcd, signal, 'bundled')).toContain(discarded);
      expect(await runAs(member, bundledEtcd, signal, 'again')).not.toContain('"level":"fatal"');
    }
  });

  it('never take for damage what etcdutl has made anew', { timeout: 120_000 }, async () => {
    await using member = await TestMember.create();
    for (const round of ['a', 'bb', 'c']) {
      expect(await runAs(member, bundledEtcd, 'SIGTERM', round)).not.toContain('"level":"fatal"');
      await etcdutlDefrag(member);
      const status = await run(etcdutl, ['snapshot', 'status', databasePath(member), '-w', 'json']);
      expect(status.code, status.stderr).toBe(0);
    }
    const keys = await runAs(member, bundledEtcd, 'SIGTERM', 'last');
    expect(keys).toContain(discarded);
    expect(keys).not.toContain('"level":"fatal"');
    expect(await runAs(member, bundledEtcd, 'SIGTERM', 'after')).not.toContain(discarded);
  });

  it('find damage to a database that real etcd wrote, once a bundled member has read it', {
    timeout: 60_000,
  }, async () => {
    await using member = await TestMember.create();
    await runAs(member, realEtcd, 'SIGTERM', 'real');
    await runAs(member, bundledEtcd, 'SIGTERM', 'bundled');
    const { leaves } = await pagesOf(member);
    const leaf = leaves[1];
    if (leaf === undefined) throw new Error('no such page');
    flip(member, leaf.id * 4096 + 1500);
    const from = member.log.length;
    member.start();
    expect(await exitOf(member)).toBe(1);
    expect(fatals(member, from)[0]?.error).toContain(`page ${leaf.id}: the leaf at byte ${leaf.id * 4096}`);
  });

  it('go with a directory that is copied, and are not missed', async () => {
    await using member = await TestMember.create();
    await runAs(member, bundledEtcd, 'SIGTERM', 'one');
    const { dataDir } = member.options;
    cpSync(dataDir, `${dataDir}.copy`, { recursive: true });
    rmSync(dataDir, { recursive: true });
    cpSync(`${dataDir}.copy`, dataDir, { recursive: true });
    expect(await runAs(member, bundledEtcd, 'SIGTERM', 'two')).not.toContain(discarded);
    rmSync(sumsPath(member));
    expect(await runAs(member, bundledEtcd, 'SIGTERM', 'three')).not.toContain('"level":"fatal"');
    expect(existsSync(sumsPath(member))).toBe(true);
  });

  it.skipIf(debianEtcd() === null)('are nothing to real etcd 3.4', async () => {
    await using member = await TestMember.create();
    await runAs(member, debianEtcd() ?? '', 'SIGTERM', 'old');
    await using other = await TestMember.create();
    await runAs(other, bundledEtcd, 'SIGTERM', 'new');
    cpSync(sumsPath(other), sumsPath(member));
    const output = await runAs(member, debianEtcd() ?? '', 'SIGTERM', 'old');
    expect(output).not.toContain('sums');
    expect(await runAs(member, bundledEtcd, 'SIGTERM', 'new')).toContain(discarded);
  });
});
