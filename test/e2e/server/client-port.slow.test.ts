/** HTTP/1.1 on the ports of the built member, beside gRPC, and what happens when there are too many clients. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { clientOf } from '../../support/clusters/clusters.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../../support/member/member.ts';

async function startMember(flags: readonly string[] = []): Promise<TestMember> {
  const member = await TestMember.create({ flags });
  onTestFinished(() => member.close());
  await member.start().ready;
  return member;
}

/** Returns the status of the answer, or the code of the error. */
function ask(url: string, headers: Readonly<Record<string, string>> = {}): Promise<number | string | undefined> {
  return new Promise((done) => {
    get(url, { headers, agent: false }, (response) => {
      response.resume();
      done(response.statusCode);
    }).once('error', (error: NodeJS.ErrnoException) => done(error.code));
  });
}

async function canPut(member: TestMember): Promise<boolean> {
  return (await clientOf(member).put('a', 'b')).ok;
}

/** Opens connections that send nothing and stay open until the end of the test. The member may close some of them. */
async function flood(member: TestMember, count: number): Promise<void> {
  const { hostname, port } = new URL(member.endpoint);
  const connected = Array.from({ length: count }, () => {
    const socket = connect(Number(port), hostname);
    socket.on('error', () => {});
    onTestFinished(() => {
      socket.destroy();
    });
    return new Promise<void>((done) => socket.once('connect', done).once('close', () => done()));
  });
  await Promise.all(connected);
}

describe('the client port of the built member', () => {
  it('answers on the client URL, gRPC beside it', async () => {
    const member = await startMember();
    expect(await ask(`${member.endpoint}/version`)).toBe(200);
    expect(await ask(`${member.endpoint}/health`)).toBe(200);
    expect(await ask(`${member.endpoint}/metrics`)).toBe(200);
    expect(await canPut(member)).toBe(true);
  });

  it('takes headers as long as a browser may send', async () => {
    const member = await startMember();
    expect(await ask(`${member.endpoint}/version`, { Cookie: 'x'.repeat(100_000) })).toBe(200);
  });

  it('outlives clients that open more connections than there are file descriptors', async () => {
    await using member = await TestMember.create();
    member.binary = join(member.folder, 'limited');
    writeFileSync(member.binary, `#!/bin/sh\nulimit -n 200\nexec ${bundledEtcd} "$@"\n`, { mode: 0o755 });
    await member.start().ready;
    const client = clientOf(member);
    expect((await client.put('early', 'connected')).ok).toBe(true);
    await flood(member, 250);
    // These writes fill the first segment of the WAL, which has 64 MB. The next segment needs a descriptor.
    const value = 'x'.repeat(1_400_000);
    for (let i = 0; i < 50; i++) expect((await client.put('big', value)).ok).toBe(true);
    expect(member.process).not.toBeNull();
  });

  it('leaves the client URL to gRPC where HTTP has URLs of its own', async () => {
    const [http = 0, metrics = 0] = await freePorts(2);
    const member = await startMember([
      `--listen-client-http-urls=http://127.0.0.1:${http}`,
      `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
    ]);
    expect(await ask(`${member.endpoint}/version`)).toBe('ECONNRESET');
    expect(await canPut(member)).toBe(true);
    expect(await ask(`http://127.0.0.1:${http}/version`)).toBe(200);
    expect(await ask(`http://127.0.0.1:${metrics}/metrics`)).toBe(200);
    expect(await ask(`http://127.0.0.1:${metrics}/version`)).toBe(404);
  });

  it('serves the pages over HTTP/2, too, where they have URLs with TLS', async () => {
    const [http = 0, metrics = 0] = await freePorts(2);
    const urls = [`https://127.0.0.1:${http}`, `https://127.0.0.1:${metrics}`];
    await startMember(['--auto-tls', `--listen-client-http-urls=${urls[0]}`, `--listen-metrics-urls=${urls[1]}`]);
    const gateway = '/v3/kv/range';
    expect(await Promise.all(urls.map((url) => askOverHttp2(url, ['/health', '/version', gateway])))).toEqual([
      [200, 200, 400],
      [200, 404, 404],
    ]);
  });

  it.each([
    ['7', 7],
    ['0', 250],
  ])('allows --max-concurrent-streams=%s on a connection with TLS, which are %i', async (flag, told) => {
    const [port = 0] = await freePorts(1);
    const url = `https://127.0.0.1:${port}`;
    await startMember(['--auto-tls', `--listen-client-urls=${url}`, `--max-concurrent-streams=${flag}`]);
    const session = connectHttp2(url, { rejectUnauthorized: false });
    onTestFinished(() => session.destroy());
    const [settings] = await once(session, 'remoteSettings');
    expect(settings).toMatchObject({ maxConcurrentStreams: told });
  });
});

/** Returns the status of each path. */
async function askOverHttp2(url: string, paths: readonly string[]): Promise<readonly number[]> {
  const session = connectHttp2(url, { rejectUnauthorized: false });
  onTestFinished(() => session.destroy());
  const ask = async (path: string): Promise<number> => {
    const stream = session.request({ ':path': path, ':method': path.startsWith('/v3') ? 'POST' : 'GET' });
    stream.end();
    const [headers] = await once(stream, 'response');
    return Number(headers[':status']);
  };
  return await Promise.all(paths.map(ask));
}
