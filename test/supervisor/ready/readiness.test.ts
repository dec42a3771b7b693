import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it } from 'vitest';
import type { LogChannel } from '../../../src/supervisor/output/log-mux.ts';
import { defaultTiming } from '../../../src/supervisor/ready/check.ts';
import { Readiness } from '../../../src/supervisor/ready/readiness.ts';

const log: LogChannel = {
  attach: () => {},
  listen: () => {},
  listenToUnfinished: () => {},
  keepIn: () => {},
  note: () => {},
  drain: async () => {},
};

it('follows another check while the process runs, whatever the check was before', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, 'localhost');
  await once(server, 'listening');
  let changed: () => void = () => {};
  const change = new Promise<void>((resolve) => {
    changed = resolve;
  });
  const readiness = new Readiness(log, () => changed());
  const { port } = server.address() as AddressInfo;
  const check = { type: 'port', port, ...defaultTiming } as const;
  readiness.replace(check, '/');
  expect(readiness.isReady).toBe(false);
  readiness.begin({ type: 'started' }, { cwd: '/', env: {} });
  expect(readiness.isReady).toBe(true);
  readiness.replace(check, '/');
  expect(readiness.isReady).toBe(false);
  await change;
  expect(readiness.isReady).toBe(true);
  readiness.replace({ type: 'started' }, '/');
  expect(readiness.isReady).toBe(true);
  readiness.end();
  server.close();
});
