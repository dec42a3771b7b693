/**
 * Finds free ports for tests. They are below the kernel's ephemeral range and those of the relay, so that no outgoing connection and no
 * `listen(0)` takes one meanwhile. Use them as well where a test relies on nobody listening, or needs one port on both loopback addresses.
 */
import { createServer } from 'node:net';

const lowest = 10_000;
const highest = 28_000;
/** Each worker of vitest draws from ports of its own, so that two cannot find the same one free. */
const workersMax = 16;
const worker = Number(process.env['VITEST_POOL_ID'] ?? 0) % workersMax;
const rememberedMax = 500;
const taken = new Set<number>();

/** Returns ports that were free on 127.0.0.1 and on ::1 a moment ago. A port comes again only after 500 others. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = lowest + worker + workersMax * Math.floor((Math.random() * (highest - lowest)) / workersMax);
    if (taken.has(port)) continue;
    taken.add(port);
    const [oldest = port] = taken;
    if (taken.size > rememberedMax) taken.delete(oldest);
    if ((await isFree(port, '127.0.0.1')) && (await isFree(port, '::1'))) ports.push(port);
  }
  return ports;
}

/** Returns a `--base-port` at which the PORTs of so many entries were free a moment ago. */
export async function freeBasePort(entries: number): Promise<number> {
  for (;;) {
    const [base = 0] = await freePorts(1);
    const free = await Promise.all(Array.from({ length: entries }, (_, at) => isFree(base + 100 * at, '127.0.0.1')));
    if (!free.includes(false)) return base;
  }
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
