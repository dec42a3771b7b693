import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { answers } from '../../../src/base/system/bind.ts';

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
