/** A member that has no file descriptor to spare goes on for the clients that are connected, as etcd does. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { clientOf } from '../../support/clusters/clusters.ts';
import { TestMember } from '../../support/member/member.ts';

const hasPrlimit = spawnSync('prlimit', ['--version']).status === 0;

/** Lowers the limit of a process to its first free descriptor. */
function starve(pid: number): void {
  const used = new Set(readdirSync(`/proc/${pid}/fd`).map(Number));
  let limit = 0;
  while (used.has(limit)) limit++;
  execFileSync('prlimit', [`--pid=${pid}`, `--nofile=${limit}:`]);
}

it.skipIf(!hasPrlimit)('a member without spare descriptors goes on (needs prlimit)', { tags: 'slow' }, async () => {
  const member = await TestMember.create({ flags: ['--enable-pprof', '--bcrypt-cost=4'] });
  onTestFinished(() => member.close());
  await member.start().ready;
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  const statusOf = (path: string) =>
    new Promise((done, fail) => {
      get(`${member.endpoint}${path}`, { agent }, (page) => page.resume().on('end', () => done(page.statusCode))).on(
        'error',
        fail,
      );
    });
  // Each service of a client has a connection of its own.
  const client = clientOf(member);
  await client.put('small', 'v');
  await client.call('etcdserverpb.Auth/AuthStatus', {});
  await client.call('etcdserverpb.Maintenance/Status', {});
  await statusOf('/version');
  starve(member.pid);

  expect([await statusOf('/metrics'), await statusOf('/debug/vars'), await statusOf('/debug/pprof/')]).toEqual([
    200, 200, 500,
  ]);
  expect(await client.put('large', 'v'.repeat(300_000))).toMatchObject({ ok: true });
  expect(await client.call('etcdserverpb.Maintenance/Hash', {})).toMatchObject({ ok: true });
  expect((await client.snapshot()).length).toBeGreaterThan(300_000);
  expect(await client.call('etcdserverpb.Maintenance/Defragment', {})).toMatchObject({
    message: expect.stringContaining('EMFILE'),
  });
  expect(await client.call('etcdserverpb.Auth/UserAdd', { name: 'ann', password: 'secret' })).toMatchObject({
    ok: true,
  });
  expect(await client.put('small', 'v')).toMatchObject({ ok: true });
});
