import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { execaSync } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { noticeText } from '../../../src/base/notices/notice.ts';
import { ProxyThread } from '../../../src/faults/proxy/thread.ts';
import { until } from '../../support/until.ts';

describe('the thread of the proxy', () => {
  let folder: string;
  let file: string;
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clusterctl-proxy-'));
    file = join(folder, 'link-proxy.js');
    // As the build does it.
    await build({
      absWorkingDir: fileURLToPath(new URL('../../..', import.meta.url)),
      entryPoints: ['src/faults/proxy/worker.ts'],
      outfile: file,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      target: 'node26',
      logLevel: 'warning',
    });
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  function open(script = file) {
    const reports: string[] = [];
    const proxy = new ProxyThread(script, (notice) => reports.push(noticeText(notice)));
    onTestFinished(() => proxy.close());
    return { proxy, reports };
  }

  it('starts at the first command, and fails those after its end', async () => {
    const { proxy, reports } = open();
    expect(proxy.isStarted).toBe(false);
    expect(await proxy.ask('observed')).toEqual({ ok: true, value: [] });
    await proxy.close();
    expect(await proxy.ask('setRules', [])).toEqual({ ok: false, error: 'the proxy for links is closed' });
    expect(reports).toEqual([]);
  });

  it('carries the fabric and the relay while this thread is busy, and lists only the calls of the relay', async () => {
    const { proxy } = open();
    const free = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void free.close());
    await once(free, 'listening');
    // The kernel accepts connections while this thread is blocked.
    const { port } = free.address() as AddressInfo;
    const socks = await proxy.ask('addMembers', [{ name: 'b', host: '192.0.2.2', port }]);
    await proxy.ask('setRunning', 'db', true);
    const cut = { cut: true, mode: 'reset', delayMs: 0, jitterMs: 0, loss: 0 } as const;
    await proxy.ask('setRules', [{ ...cut, from: 'web', to: 'db' }]);
    const own = await proxy.ask('portFor', { caller: 'web', server: 'db' }, { host: '127.0.0.1', port });
    if (!socks.ok || !own.ok) return expect.fail('the proxy does not listen');
    const { password } = socks.value;
    const login = [5, 1, 2, 1, 1, 97, password.length, ...Buffer.from(password)];
    const script = `net.connect(${own.value}, '127.0.0.1').on('error', (error) => {
      const socket = net.connect(${socks.value.port}, '127.0.0.1');
      socket.write(Buffer.of(${login}, 5, 1, 0, 1, 192, 0, 2, 2, ${port >> 8}, ${port & 255}));
      socket.on('data', () => socket.bytesRead === 14 && (console.log(error.code), socket.destroy()));
    });`;
    // This blocks the thread of the test until both answers have come.
    expect(execaSync(process.execPath, ['-e', script], { timeout: 15_000 }).stdout).toBe('ECONNRESET');
    const observed = await proxy.ask('observed');
    expect(observed.ok && observed.value.map(({ from, isRelayed }) => [from, isRelayed])).toEqual([
      ['web', true],
      ['db', true],
      ['a', undefined],
      ['b', undefined],
    ]);
    await until(() => proxy.calls[0]?.connections === 0);
    expect(proxy.calls).toEqual([{ caller: 'web', server: 'db', connections: 0 }]);
  });

  it('says when it breaks, and what is asked of it then fails', async () => {
    const broken = join(folder, 'broken.js');
    writeFileSync(
      broken,
      `require('node:worker_threads').parentPort.once('message', () => { throw new Error('out of sockets'); });`,
    );
    const { proxy, reports } = open(broken);
    const failure = { ok: false, error: 'the proxy for links failed: out of sockets' };
    expect([await proxy.ask('setRules', []), await proxy.ask('observed')]).toEqual([failure, failure]);
    expect(reports).toEqual([failure.error]);
    const missing = open(join(folder, 'missing.js')).proxy;
    expect(await missing.ask('openTap', { relays: true, guards: false })).toEqual({
      ok: false,
      error: expect.stringMatching(/missing\.js/),
    });
  });
});
