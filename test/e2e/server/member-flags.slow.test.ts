/** Flags that concern the process of a member, not its cluster. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { canReusePort } from '../../../src/server/config/support.ts';
import { pprofProfile } from '../../../src/server/pprof/encode.ts';
import { clientOf } from '../../support/clusters/clusters.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { newMember } from '../../support/member/discovery.ts';
import { until } from '../../support/until.ts';

it('a slow call is logged without its key, in a log that is rotated', async () => {
  const flags = ['--enable-log-rotation', '--log-rotation-config-json={"maxsize": 1}', '--log-outputs=stderr,e.log'];
  const member = await newMember({ flags: [...flags, '--experimental-warning-unary-request-duration=1us'] });
  const file = join(member.folder, 'e.log');
  writeFileSync(file, Buffer.alloc(1024 * 1024 - 1));
  await member.start().ready;
  await clientOf(member).put('secret', 'v');
  const line = await until(() => /.*request stats.*/.exec(readFileSync(file, 'utf8')));
  expect(JSON.parse(line[0])).toMatchObject({ level: 'warn', 'response type': '/etcdserverpb.KV/Put' });
  expect(member.log).not.toContain('secret');
  expect(readdirSync(member.folder).filter((name) => /^e-[\dT.-]{23}\.log$/.test(name))).toHaveLength(1);
});

it("--enable-pprof serves V8's profiles, and nothing else does", async () => {
  const member = await newMember();
  const get = (path: string) => fetch(`${member.endpoint}/debug/pprof/${path}`);
  await member.start().ready;
  expect((await get('')).status).toBe(404);
  await member.kill('SIGKILL');
  await member.start(['--enable-pprof']).ready;
  const client = clientOf(member);
  for (const [name, unit] of [
    ['profile', 'nanoseconds'],
    ['heap', 'bytes'],
  ]) {
    const { strings } = await until(async () => {
      const writes = Array.from({ length: 50 }, () => client.put('k', 'v'));
      const [answer] = await Promise.all([get(`${name}?seconds=0.2`), ...writes]);
      const profile = pprofProfile.decode(gunzipSync(await answer.arrayBuffer()));
      return profile.samples.length > 0 && profile;
    });
    expect(strings).toContain(unit);
  }
  expect(await Promise.all(['goroutine', 'profile?seconds=x'].map(async (path) => (await get(path)).status))).toEqual([
    404, 400,
  ]);
});

it.runIf(canReusePort)('with --socket-reuse-port, two members listen on one port (needs Linux)', async () => {
  const [client = 0, ...peers] = await freePorts(3);
  for (const peer of peers)
    await (await newMember({ ports: [client, peer], flags: ['--socket-reuse-port'] })).start().ready;
});
