/**
 * Finds free ports for tests. They are below the kernel's ephemeral range and those of the relay, so that no outgoing connection and no
 * `listen(0)` takes one meanwhile. Use them as well where a test relies on nobody listening, or needs one port on both loopback addresses.
 */
import { createServer } from 'node:net';

const lowest = 10_000;
const highest = 28_000;
/** Each worker of vitest has its own range, so that two cannot find the same port free. */
const workersMax = 16;
const rangeSize = (highest - lowest) / workersMax;
const rangeStart = lowest + rangeSize * (Number(process.env['VITEST_POOL_ID'] ?? 0) % workersMax);
const rememberedMax = 500;
const taken = new Set<number>();

/** Returns ports that were free on 127.0.0.1 and on ::1 a moment ago. A port is reused after 500 others, or when the range is full. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePortWith([0]));
  return ports;
}

/** Returns a `--base-port` at which the PORTs of so many entries were free a moment ago. */
export function freeBasePort(entries: number): Promise<number> {
  return freePortWith(Array.from({ length: entries }, (_, at) => 100 * at));
}

/** Returns a `--client-port` at which the client and peer ports of so many members were free a moment ago. */
export function freeClientPort(members: number): Promise<number> {
  return freePortWith(Array.from({ length: members }, (_, at) => [10 * at, 10 * at + 1]).flat());
}

/** Returns a port from which every offset leads to a free port in this worker's range. */
async function freePortWith(offsets: readonly number[]): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    // The remembered ports can fragment the range so that no place fits.
    const [oldest] = taken;
    if (attempt % rangeSize === 0 && oldest !== undefined) taken.delete(oldest);
    const first = rangeStart + Math.floor(Math.random() * (rangeSize - Math.max(...offsets)));
    const ports = offsets.map((offset) => first + offset);
    if (ports.some((port) => taken.has(port) || isMemberDefault(port))) continue;
    for (const port of ports) taken.add(port);
    for (const old of [...taken].slice(0, -rememberedMax)) taken.delete(old);
    const free = await Promise.all(ports.flatMap((port) => [isFree(port, '127.0.0.1'), isFree(port, '::1')]));
    if (!free.includes(false)) return first;
  }
}

/** Generated clusters of other tests can take such a port at any time, and reserve it without listening. */
function isMemberDefault(port: number): boolean {
  return port % 10 === 9 || port % 10 === 0;
}

function isFree(port: number, host: string): Promise<boolean> {
  return new Promise((done) => {
    const server = createServer();
    // On a machine without IPv6, nobody listens on ::1.
    server.once('error', ({ code }: NodeJS.ErrnoException) =>
      done(code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT'),
    );
    server.listen(port, host, () => server.close(() => done(true)));
  });
}
