/** Directories that a member must refuse, repair or leave usable for etcd's own programs. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { call } from '../support/clients/calls.ts';
import { databasePath } from '../support/member/database.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { realProgram, run } from '../support/real-etcd/real-etcd.ts';

const oldEtcd = realProgram('etcd-last-release') ?? '';
const etcdutl = realProgram('etcdutl') ?? '';

describe.skipIf(oldEtcd === '' || etcdutl === '')('directories (needs REAL_ETCD_DIR)', () => {
  it('one of 3.5 whose log has v2 keys is refused, and 3.5 still has them afterwards', async () => {
    await using member = await TestMember.create({ binary: oldEtcd });
    const key = `${member.endpoint}/v2/keys/old`;
    await member.start(['--enable-v2']).ready;
    await fetch(key, { method: 'PUT', body: new URLSearchParams({ value: 'kept' }) });
    await call(member, 'KV/Put', { key: Buffer.from('new') });
    await member.kill('SIGTERM');
    member.binary = bundledEtcd;
    await expect(member.start().ready).rejects.toThrow(
      'detected disallowed v2 WAL for stage --v2-deprecation=write-only',
    );
    await expect(member.start(['--etcd-version=3.7']).ready).rejects.toThrow(
      'unexpected non-metadata legacy v2 request',
    );
    member.binary = oldEtcd;
    await member.start(['--enable-v2']).ready;
    expect(await (await fetch(key)).text()).toContain('"value":"kept"');
  });

  it("a member that is killed before its first commit leaves a database that etcd's tools can read", async () => {
    await using member = await TestMember.create({ flags: ['--backend-batch-interval=1h'] });
    await member.start().ready;
    await call(member, 'KV/Put', { key: Buffer.from('a') });
    await member.kill('SIGKILL');
    for (const words of [['hashkv'], ['snapshot', 'status']])
      expect(await run(etcdutl, [...words, databasePath(member)])).toMatchObject({ code: 0 });
    member.binary = realProgram('etcd') ?? '';
    await member.start().ready;
    expect(await call(member, 'KV/Range', { key: Buffer.from('a') })).toMatchObject({ count: '1' });
  });

  it('3.7 starts without its .snap files, and 3.6 refuses its directory', async () => {
    await using member = await TestMember.create({ flags: ['--snapshot-count=3'] });
    await member.start(['--etcd-version=3.7']).ready;
    for (const key of 'abcdefgh') await call(member, 'KV/Put', { key: Buffer.from(key) });
    await member.waitForLog('saved snapshot');
    await member.waitForLog('"new-storage-version":"3.7.0"');
    await member.kill('SIGTERM');
    await expect(member.start().ready).rejects.toThrow('is not supported: start with --etcd-version 3.7');
    const folder = join(member.dataDir, 'member/snap');
    for (const name of readdirSync(folder)) if (name.endsWith('.snap')) rmSync(join(folder, name));
    await member.start(['--etcd-version=3.7']).ready;
    expect(member.log).toContain('constructed a snapshot from WAL record');
    expect(await call(member, 'KV/Range', { key: Buffer.from('a'), range_end: Buffer.from('z') })).toMatchObject({
      count: '8',
    });
  });
});
