import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer as createHttpServer, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { newAuthority } from '../../../src/base/certificates/authority.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { attempt, etcdHealth } from '../../../src/supervisor/ready/attempt.ts';
import type { PolledCheck } from '../../../src/supervisor/ready/check.ts';
import { shellRunner } from '../../../src/supervisor/ready/command.ts';
import { resolveReady } from '../../../src/supervisor/ready/setting.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { setsid } from '../../support/machine/processes.ts';
import { serveFakeMember } from '../../support/member/served-member.ts';

const servers: Server[] = [];
afterEach(async () => {
  for (const server of servers.splice(0)) await new Promise((resolve) => server.close(resolve));
});

/** Without `wanted`, the port is one that nobody else has on either loopback address, because probes try both. */
async function listen(server: Server, host = '127.0.0.1', wanted?: number): Promise<number> {
  const [port = 0] = wanted === undefined ? await freePorts(1) : [wanted];
  servers.push(server);
  await once(server.listen(port, host), 'listening');
  return port;
}

const timing = { intervalMs: 10, timeoutMs: 15_000 };
const run = shellRunner({ cwd: '/', env: { PATH: process.env['PATH'], X: '7' } });
const context = { timeoutMs: 15_000, signal: new AbortController().signal, run };

/** Resolves to the error, or to null. */
async function errorOf(what: PolledCheck, signal = new AbortController().signal): Promise<string | null> {
  const result = await attempt(what, { timeoutMs: what.timeoutMs, signal, run });
  return result.type === 'passed' ? null : result.message;
}

describe('an attempt', () => {
  it.runIf(process.platform === 'linux')('connects to the host of a port check', async () => {
    const port = await listen(createServer(), '127.0.0.2');
    expect(await errorOf({ type: 'port', port, host: '127.0.0.2', ...timing })).toBeNull();
    expect(await errorOf({ type: 'port', port, host: '127.0.0.3', ...timing })).not.toBeNull();
  });

  it.each([
    [200, 'wrong', 'content'],
    [404, 'wrong', 'status'],
    [429, 'unavailable', 'status'],
    [503, 'unavailable', 'status'],
  ])('classifies status %i with another body as %s', async (status, type, code) => {
    const port = await listen(createHttpServer((_, response) => response.writeHead(status).end('b'.repeat(999))));
    const result = await attempt(
      { type: 'http', url: `http://127.0.0.1:${port}`, status: 200, contains: 'a' },
      context,
    );
    expect(result).toMatchObject({ type, code, status, body: `${'b'.repeat(200)}…` });
  });

  it.each([
    [1, 'wrong'],
    [75, 'unavailable'],
  ])('classifies exit code %i as %s', async (exitCode, type) => {
    expect(await attempt({ type: 'exec', command: `exit ${exitCode}` }, context)).toMatchObject({ type, exitCode });
  });

  it('follows redirects unless it expects one, and sends credentials only to their origin', async () => {
    const server = createHttpServer(({ url, headers, socket }, response) => {
      if (url === '/login') response.writeHead(headers.authorization === undefined ? 401 : 200).end();
      else response.writeHead(302, { location: `http:/${url}:${socket.localPort}/login` }).end();
    });
    const origin = `http://ann:secret@127.0.0.1:${await listen(server)}`;
    for (const [host, status] of [
      ['127.0.0.1', 200],
      ['127.0.0.1', 302],
      ['localhost', 401],
    ] as const)
      expect(await attempt({ type: 'http', url: `${origin}/${host}`, status }, context)).toMatchObject({
        type: 'passed',
      });
  });

  it('at a port succeeds when somebody listens', async () => {
    const port = await listen(createServer((socket) => socket.destroy()));
    expect(await errorOf({ type: 'port', port, ...timing })).toBeNull();
    for (const server of servers.splice(0)) await new Promise((resolve) => server.close(resolve));
    expect(await errorOf({ type: 'port', port, ...timing })).toContain(`:${port}: connection refused`);
  });

  it('at an address wants its status, however long and in however many pieces the answer is', async () => {
    const server = createHttpServer((request, response) => {
      response.statusCode = request.url === '/up?x=1' ? 200 : 503;
      response.write('x'.repeat(100_000));
      response.end();
    });
    const url = `http://127.0.0.1:${await listen(server)}`;
    expect(await errorOf({ type: 'http', url: `${url}/up?x=1`, status: 200, ...timing })).toBeNull();
    expect(await errorOf({ type: 'http', url, status: 503, ...timing })).toBeNull();
    expect(await errorOf({ type: 'http', url, status: 200, ...timing })).toBe(`${url} answers 503`);
  });

  it('at an address does not wait for the end of an answer that never ends', async () => {
    const stream = (_: unknown, response: ServerResponse) => response.writeHead(200).write('data: 1\n\n');
    const certificate = newAuthority('ca', Date.now(), Date.now() + 60_000).issue('server', ['127.0.0.1']);
    const secure = createSecureServer(certificate, stream);
    for (const [scheme, server] of [['http', createHttpServer(stream)] as const, ['https', secure] as const]) {
      const url = `${scheme}://127.0.0.1:${await listen(server)}/`;
      expect(await errorOf({ type: 'http', url, status: 200, ...timing })).toBeNull();
      expect(await errorOf({ type: 'http', url, status: 204, ...timing })).toBe(`${url} answers 200`);
      server.closeAllConnections();
    }
  });

  it('at a path prefers 127.0.0.1 to ::1, where another program may listen', async () => {
    const serve = (status: number) => createHttpServer((_, response) => response.writeHead(status).end());
    const other = serve(403);
    const port = await listen(other, '::1');
    const check = resolveReady({ type: 'http', url: '/', status: 200 }, port);
    if (!check.ok || check.value.type !== 'http') throw new Error('no address');
    expect(await errorOf(check.value)).toBe(`http://[::1]:${port}/ answers 403`);
    expect(await errorOf({ ...check.value, status: 403 })).toBeNull();
    await listen(serve(200), '127.0.0.1', port);
    expect(await errorOf(check.value)).toBeNull();
  });

  it('at a path finds an app on ::1 while another program answers at 127.0.0.1', async () => {
    const serve = (status: number) => createHttpServer((_, response) => response.writeHead(status).end());
    const port = await listen(serve(403));
    const check = resolveReady({ type: 'http', url: '/', status: 200 }, port);
    if (!check.ok || check.value.type !== 'http') throw new Error('no address');
    const app = serve(503);
    await listen(app, '::1', port);
    expect(await errorOf(check.value)).toBe(`http://127.0.0.1:${port}/ answers 403`);
    app.removeAllListeners('request').on('request', (_, response) => response.end());
    expect(await errorOf(check.value)).toBeNull();
  });

  it('at an address with a user logs in', async () => {
    const server = createHttpServer(({ headers }, response) => {
      const [, login = ''] = headers.authorization?.split('Basic ') ?? [];
      response.writeHead(Buffer.from(login, 'base64').toString() === 'ann:pä:ss' ? 200 : 401).end();
    });
    const port = await listen(server);
    const url = (user: string) => `http://${user}127.0.0.1:${port}/`;
    expect(await errorOf({ type: 'http', url: url('ann:p%C3%A4:ss@'), status: 200, ...timing })).toBeNull();
    expect(await errorOf({ type: 'http', url: url(''), status: 401, ...timing })).toBeNull();
  });

  it('is not deceived by what is no HTTP', async () => {
    const port = await listen(createServer((socket) => socket.resume().end('SSH-2.0-x\r\n')));
    const url = `http://127.0.0.1:${port}/`;
    expect(await errorOf({ type: 'http', url, status: 200, ...timing })).toBe(
      `no HTTP response from 127.0.0.1:${port}: malformed HTTP response "SSH-2.0-x"`,
    );
  });

  it('at what cannot be asked has a reason', async () => {
    expect(await errorOf({ type: 'port', port: 70_000, ...timing })).toContain('70000');
    expect(await errorOf({ type: 'http', url: 'http://localhost:$X/', status: 200, ...timing })).toBe('Invalid URL');
  });

  it('ends in time when nobody answers', async () => {
    const silent = createServer((socket) => socket.resume().on('error', () => {}));
    const url = `http://127.0.0.1:${await listen(silent)}/`;
    const reason = await errorOf({ type: 'http', url, status: 200, intervalMs: 10, timeoutMs: 50 });
    expect(reason).toBe('no answer within 0.05 s');
    const command: PolledCheck = { type: 'exec', command: 'sleep 60 & sleep 60', intervalMs: 10, timeoutMs: 50 };
    expect(await errorOf(command)).toBe('not done within 50 ms');
  });

  it('that hangs leaves nothing behind, not even what has left its process group', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-probe-'));
    const pids = join(folder, 'pids');
    try {
      const command = `${setsid} sleep 60 & echo $! >${pids}; sleep 60 & echo $! >>${pids}; wait`;
      expect(await errorOf({ type: 'exec', command, intervalMs: 10, timeoutMs: 1_000 })).toBe('not done within 1 s');
      const started = readFileSync(pids, 'utf8').trim().split('\n').map(Number);
      expect(started).toHaveLength(2);
      await expect.poll(() => started.filter(isAlive)).toEqual([]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('ends at once when it is called off', async () => {
    const abort = new AbortController();
    const looking = errorOf({ type: 'exec', command: 'sleep 60', intervalMs: 10, timeoutMs: 60_000 }, abort.signal);
    abort.abort();
    expect(await looking).not.toBeNull();
  });

  it('by a command runs in the environment it is given', async () => {
    expect(await errorOf({ type: 'exec', command: 'test "$X $PWD" = "7 /"', ...timing })).toBeNull();
    expect(await errorOf({ type: 'exec', command: 'exit 3', ...timing })).toBe('exited with code 3');
  });

  it('at an etcd wants a leader', async () => {
    const { member, address, close } = await serveFakeMember();
    const url = `http://${address}`;
    try {
      member.leader = 0n;
      expect(await etcdHealth(plainEndpoint(url), 5_000)).toMatchObject({ error: `${url} does not know a leader` });
      member.leader = member.memberId;
      expect(await etcdHealth(plainEndpoint(url), 5_000)).toEqual({ ok: true });
      // A learner does not take reads through the leader, but it is healthy nevertheless.
      member.learner = true;
      expect(await etcdHealth(plainEndpoint(url), 5_000)).toEqual({ ok: true });
      // An alarm does not mean that there is no leader.
      member.learner = false;
      member.databaseBytes = 2 ** 40;
      await new Promise<void>((done) => void member.refuseForSpace(1, () => done()));
      expect(await etcdHealth(plainEndpoint(url), 5_000)).toMatchObject({
        error: expect.stringMatching(/^http:\S+: memberID:\d+ alarm:NOSPACE$/),
      });
    } finally {
      await close();
    }
  });
});
