import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ServiceMonitor } from '../../../src/supervisor/services/monitor.ts';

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
