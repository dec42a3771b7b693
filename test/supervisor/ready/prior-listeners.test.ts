/** Which addresses a ready check guards against earlier servers, and when such a server stops counting. */
import { expect, it } from 'vitest';
import { parseLsofListeners } from '../../../src/base/system/listings.ts';
import { type Check, defaultTiming } from '../../../src/supervisor/ready/check.ts';
import { checkedAddresses } from '../../../src/supervisor/ready/checked-addresses.ts';
import { reusesContainer } from '../../../src/supervisor/ready/container-command.ts';
import { isSuperseded } from '../../../src/supervisor/ready/prior-listeners.ts';

const exec = (command: string): Check => ({ type: 'exec', command });
const http = (url: string): Check => ({ type: 'http', url, status: 200 });

it.each([
  ['redis-server --port $PORT', exec('./ping.sh'), [5000]],
  ['redis-server --port 6380', exec('redis-cli -p 6380 ping'), [6380]],
  ['worker --db-port 5432', exec('pg_isready -p 5432'), []],
  ['worker', exec('test -f ready'), []],
  ['rails server', http('http://app.localhost:3000/up'), [3000]],
  ['behind-proxy', http('http://localhost:5100/up'), []],
  ['tunnel', http('https://example.test/'), []],
])('guards the ports of %s', (command, check, ports) => {
  const env = { PORT: '5000', CLUSTERCTL_PORT_PROXY: '5100' };
  const addresses = checkedAddresses({ command, env, port: 5000, ready: { ...check, ...defaultTiming } });
  expect([...new Set(addresses.map(({ port }) => port))]).toEqual(ports);
});

it.each([
  ['*:5000', '127.0.0.1:5000', true],
  ['127.0.0.1:5000', '[::127.0.0.1]:5000', true],
  ['127.0.0.1:5000', '*:5000', false],
  ['127.0.0.1:5000', '[::1]:5000', false],
  ['*:5000', '*:5001', false],
])('a listener at %s is superseded by one at %s: %s', (earlier, later, expected) => {
  const table = parseLsofListeners(`p1\nf8\nd0xa1\nn${earlier}\np2\nf9\nd0xb2\nn${later}\n`);
  expect(isSuperseded({ host: '127.0.0.1', port: 5000, sockets: table.of(1) }, table.of(2))).toBe(expected);
});

it.each([
  ['docker compose -f dev.yml up db 2>&1 | cat', true],
  ['cd infra && /usr/bin/docker-compose up', true],
  ['podman start -a db', true],
  ['docker compose up -d db && exec sleep infinity', true],
  ['docker compose up -d db && npm start', false],
  ['docker run -p 3000:3000 app npm start', false],
  ['node docker/server.js start', false],
])('%s reuses a running container: %s', (command, expected) => {
  expect(reusesContainer(command)).toBe(expected);
});
