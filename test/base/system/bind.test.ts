import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { execa } from 'execa';
import { expect, it, onTestFinished, vi } from 'vitest';
import { answers } from '../../../src/base/system/bind.ts';
import { canMakeHosts } from '../../support/machine/hosts.ts';

it.runIf(process.platform === 'linux')(
  'a port that hangs counts as taken only while a socket listens there',
  async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const hanging = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
      setImmediate(() => this.emit('timeout'));
      return this;
    });
    onTestFinished(() => hanging.mockRestore());
    expect(await answers('127.0.0.1', port)).toBe(true);
    await once(server.close(), 'close');
    expect(await answers('127.0.0.1', port)).toBe(false);
  },
);

it.skipIf(!canMakeHosts).each([
  ['base/system/bind.ts', "await module.answers('127.0.0.1', 40000)"],
  ['supervisor/services/network.ts', "(await module.connectionError({ host: '127.0.0.1', port: 40000 }, 1)) === null"],
  ['supervisor/ready/attempt.ts', "(await module.attempt({ type: 'port', port: 40000 }, limits)).type === 'passed'"],
  [
    'supervisor/ready/attempt.ts',
    "await module.stillListens({ url: 'http://127.0.0.1:40000', ...limits }, limits.signal)",
  ],
])('a socket that connects to itself is no server for %s (needs root): %s', async (file, isServer) => {
  // The only source port of this network namespace is the one that is called.
  const script = 'ip link set lo up; echo 40000 40000 > /proc/sys/net/ipv4/ip_local_port_range; exec "$@"';
  const ask = `
    const module = await import(${JSON.stringify(new URL(`../../../src/${file}`, import.meta.url))});
    const limits = { timeoutMs: 3_600_000, signal: new AbortController().signal };
    process.stdout.write(String(${isServer}));`;
  const { stdout } = await execa`unshare --net sh -ec ${script} sh ${process.execPath} --input-type=module -e ${ask}`;
  expect(stdout).toBe('false');
});
