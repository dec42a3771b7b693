/** A member that cannot start: it logs a clear last line, exits with the right code, and loses nothing. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { clientOf } from '../../support/clusters/clusters.ts';
import { bundledEtcd, TestMember } from '../../support/member/member.ts';
import { run } from '../../support/real-etcd/real-etcd.ts';

/** Runs the member until it ends by itself. Returns its exit code and its last log line. */
async function startAndFail(
  member: TestMember,
  extraFlags: readonly string[] = [],
): Promise<{ code: number | null; last: string }> {
  member.start(extraFlags);
  const child = member.process;
  const code = await new Promise<number | null>((done) => child?.once('close', done));
  return { code, last: member.log.trimEnd().split('\n').at(-1) ?? '' };
}

describe('starting a member', () => {
  it('refuses an unknown flag with exit code 2', async () => {
    const { code, stderr } = await run(bundledEtcd, ['--no-such-flag']);
    expect(code).toBe(2);
    expect(stderr).toContain('flag provided but not defined: -no-such-flag');
  });

  it('refuses a URL without a port with exit code 2', async () => {
    const { code, stderr } = await run(bundledEtcd, ['--listen-client-urls=http://localhost']);
    expect(code).toBe(2);
    expect(stderr).toContain('URL address does not have the form "host:port": http://localhost');
  });

  it('says which port is in use, and writes nothing', async () => {
    await using member = await TestMember.create();
    const { host, port } = new URL(member.options.peerUrl);
    const squatter = createServer();
    await new Promise<void>((done) => squatter.listen(Number(port), '127.0.0.1', done));
    onTestFinished(() => new Promise<void>((done) => squatter.close(() => done())));
    const { code, last } = await startAndFail(member);
    expect(code).toBe(1);
    expect(JSON.parse(last)).toMatchObject({
      level: 'fatal',
      error: `listen tcp ${host}: bind: address already in use`,
    });
    expect(existsSync(member.dataDir)).toBe(false);
  });

  it('refuses a data directory that another process uses, and leaves that one alone', async () => {
    await using member = await TestMember.create();
    await member.start().ready;
    await using intruder = await TestMember.create();
    const { code, stderr } = await run(bundledEtcd, [
      `--data-dir=${member.dataDir}`,
      `--listen-client-urls=${intruder.options.endpoint}`,
      `--advertise-client-urls=${intruder.options.endpoint}`,
      `--listen-peer-urls=${intruder.options.peerUrl}`,
      `--initial-advertise-peer-urls=${intruder.options.peerUrl}`,
      `--initial-cluster=default=${intruder.options.peerUrl}`,
    ]);
    expect(code).toBe(1);
    expect(stderr).toMatch(/"level":"fatal".*in use|"level":"fatal".*held|"level":"fatal".*lock/);
    expect((await clientOf(member).put('still', 'there')).ok).toBe(true);
  });

  it('refuses the --wal-dir of another member, and leaves that one alone', async () => {
    await using first = await TestMember.create();
    const walDir = join(first.folder, 'wal');
    // The slash is what completion adds.
    const flags = [`--wal-dir=${walDir}/`];
    await first.start(flags).ready;
    await using second = await TestMember.create();
    const { code, last } = await startAndFail(second, flags);
    expect(code).toBe(1);
    expect(last).toContain(`${walDir}/ is in use by another process`);
    expect((await clientOf(first).put('still', 'there')).ok).toBe(true);
    await first.kill('SIGKILL');
    await first.start(flags).ready;
  });

  it('refuses a data directory that is a file', async () => {
    await using member = await TestMember.create();
    writeFileSync(member.dataDir, 'not a directory');
    const { code, last } = await startAndFail(member);
    expect(code).toBe(1);
    expect(last).toContain(member.dataDir);
    expect(readFileSync(member.dataDir, 'utf8')).toBe('not a directory');
  });

  it('says which folder cannot be made', async () => {
    await using member = await TestMember.create();
    writeFileSync(`${member.dataDir}-file`, '');
    const folder = `${member.dataDir}-file/member`;
    const { code, stderr } = await run(bundledEtcd, [
      `--data-dir=${member.dataDir}-file`,
      `--listen-client-urls=${member.options.endpoint}`,
      `--advertise-client-urls=${member.options.endpoint}`,
      `--listen-peer-urls=${member.options.peerUrl}`,
    ]);
    expect(code).toBe(1);
    expect(JSON.parse(stderr.trimEnd().split('\n').at(-1) ?? '')).toMatchObject({
      error: `cannot access data directory: mkdir ${folder}: not a directory`,
    });
  });

  it('listens again on the Unix socket that a killed member left behind', async () => {
    await using member = await TestMember.create();
    const onSocket = [`--listen-client-urls=unix://${member.folder}/client:1`];
    await member.start(onSocket).ready;
    await member.kill('SIGKILL');
    await member.start(onSocket).ready;
    // If somebody answers on a socket, a new member does not take it over.
    await using other = await TestMember.create();
    const { code, last } = await startAndFail(other, onSocket);
    expect(code).toBe(1);
    expect(last).toContain('bind: address already in use');
  });

  it('refuses a WAL that is broken in the middle, names the place, and changes nothing', async () => {
    await using member = await TestMember.create();
    await member.start().ready;
    const client = clientOf(member);
    for (let i = 0; i < 50; i++) await client.put(`key-${i}`, 'x'.repeat(100));
    await member.kill('SIGKILL');
    const folder = join(member.dataDir, 'member', 'wal');
    const name = readdirSync(folder).find((file) => file.endsWith('.wal')) ?? '';
    const bytes = readFileSync(join(folder, name));
    const at = bytes.indexOf('key-20');
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    writeFileSync(join(folder, name), bytes);
    const { code, last } = await startAndFail(member);
    expect(code).toBe(1);
    expect(last).toContain('corrupt');
    expect(last).toContain(name);
    expect(readFileSync(join(folder, name)).equals(bytes)).toBe(true);
  });

  it('refuses https without a certificate, instead of serving in the clear', async () => {
    await using member = await TestMember.create();
    const url = member.endpoint.replace('http:', 'https:');
    const { code, last } = await startAndFail(member, [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
    ]);
    expect(code).toBe(1);
    expect(last).toContain('TLS key/cert (--cert-file, --key-file) must be provided for client url');
  });

  it('prints the version that tools look for', async () => {
    const { code, stdout } = await run(bundledEtcd, ['--version']);
    expect(code).toBe(0);
    expect(stdout.split('\n')[0]).toBe('etcd Version: 3.6.5');
  });
});
