import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { QuietCheck } from '../../../src/supervisor/ports/quiet-check.ts';
import { ServiceMonitor } from '../../../src/supervisor/services/monitor.ts';
import { until } from '../../support/until.ts';

// The server shares the event loop of the monitor, so a stall cannot delay the server alone.
it("a service is down while it closes each connection, as Docker's port forwarder does", async () => {
  const server = createServer((socket) => socket.on('error', () => {}).end());
  const monitor = new ServiceMonitor();
  onTestFinished(() => {
    monitor.close();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const addresses = [{ host: '127.0.0.1', port: (server.address() as AddressInfo).port }];
  await monitor.watch([{ name: 'db', env: [], addresses, sockets: [], fileValues: {} }]);
  expect(monitor.facts).toMatchObject([{ isUp: false, error: 'connection closed by the server' }]);
});

/** Starts a server on a free port, and counts its connections. */
async function listen(onConnection: (socket: Socket) => void) {
  const counted = { connections: 0 };
  const server = createServer((socket) => {
    counted.connections++;
    onConnection(socket.on('error', () => {}).resume());
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { server, counted, port: (server.address() as AddressInfo).port };
}

async function monitorOf(port: number): Promise<ServiceMonitor> {
  const monitor = new ServiceMonitor();
  onTestFinished(() => monitor.close());
  await monitor.watch([{ name: 'db', env: [], addresses: [{ host: '127.0.0.1', port }], sockets: [], fileValues: {} }]);
  return monitor;
}

/** Runs a forwarder to the port in a process of its own, and resolves to its port. */
async function forwarderTo(port: number): Promise<number> {
  const script = `const net = require('net');
    const server = net.createServer((client) => {
      const backend = net.connect(${port}, '127.0.0.1').on('error', () => client.destroy());
      client.on('error', () => {}).pipe(backend).pipe(client);
    }).listen(0, '127.0.0.1', () => console.log(String(server.address().port)));`;
  const child = spawn(process.execPath, ['-e', script]);
  onTestFinished(() => void child.kill());
  return Number(String(await once(child.stdout, 'data')));
}

it.each([
  ['a server on this machine', false],
  ['a server behind a forwarder', true],
])('%s that greets as MySQL does gets few connections from many checks', { tags: 'slow' }, async (_, isForwarded) => {
  const { counted, port } = await listen((socket) => socket.write('greeting'));
  const monitor = await monitorOf(isForwarded ? await forwarderTo(port) : port);
  for (let checks = 0; checks < 30; checks++) await monitor.refresh(-1);
  expect(monitor.facts).toMatchObject([{ isUp: true }]);
  expect(counted.connections).toBeLessThan(10);
});

it.each([
  ['its own socket', false],
  ['the server behind its forwarder', true],
])('a service is down once %s has closed', async (_, isForwarded) => {
  const { server, port } = await listen(() => {});
  const monitor = await monitorOf(isForwarded ? await forwarderTo(port) : port);
  for (let checks = 0; checks < 3; checks++) await monitor.refresh(-1);
  server.close();
  await until(async () => {
    await monitor.refresh(-1);
    return monitor.facts[0]?.isUp === false;
  });
});

it('a repeated ready check does not connect, and still notices that the port has closed', async () => {
  const { server, counted, port } = await listen(() => {});
  const check = new QuietCheck({ host: 'localhost', port }, 'port');
  await until(() => check.showsUp());
  expect([await check.showsUp(), counted.connections]).toEqual([true, 0]);
  server.close();
  await until(async () => !(await check.showsUp()));
});
