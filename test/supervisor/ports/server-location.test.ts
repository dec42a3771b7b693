/** The search for an entry's server must not delay a fault, whatever the number of the machine's sockets. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { system } from '../../../src/base/system/system.ts';
import { locateServer, systemView } from '../../../src/supervisor/ports/server-location.ts';
import type { SupervisedProcess } from '../../../src/supervisor/process/process.ts';

async function listen(port = 0) {
  const server = createServer((socket) => socket.resume()).listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

/** An entry that consists of this process, and has declared the port. */
function entry(port: number): SupervisedProcess {
  return {
    spec: { port, isPortDeclared: true, env: {}, endpoint: null, ready: { type: 'started' } },
    containers: { running: [], owned: null },
    group: { findParts: () => [process.pid] },
  } as unknown as SupervisedProcess;
}

function countListings() {
  const listings = vi.spyOn(system, 'listeners');
  onTestFinished(() => listings.mockRestore());
  return listings;
}

it('lists the sockets once for all targets of a fault', async () => {
  const entries = [await listen(), await listen()].map(({ port }) => entry(port));
  const listings = countListings();
  const view = systemView();
  const locations = await Promise.all(entries.map((one) => locateServer(one, entries, view)));
  expect([locations, listings.mock.calls.length]).toEqual([[{ type: 'inside' }, { type: 'inside' }], 1]);
});

it.runIf(system.name === 'Linux')('lists no sockets for as long as the entry has the one that was listed', async () => {
  const { server, port } = await listen();
  await system.listeners();
  const listings = countListings();
  await locateServer(entry(port), [], systemView());
  expect(listings).not.toHaveBeenCalled();
  await once(server.close(), 'close');
  await locateServer(entry(port), [], systemView());
  expect(listings).toHaveBeenCalled();
});

it('finds a listener beside sockets in TIME_WAIT', async () => {
  const { port } = await listen();
  for (let count = 0; count < 100; count++) await once(connect(port, '127.0.0.1').end().resume(), 'close');
  const later = await listen();
  const ports = (await system.listeners())?.of(process.pid).map((socket) => socket.port);
  expect(ports).toEqual(expect.arrayContaining([port, later.port]));
});
