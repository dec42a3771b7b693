/**
 * Finds free ports for tests. They are below the kernel's ephemeral range and those of the relay, so that no outgoing connection and no
 * `listen(0)` takes one meanwhile. Use them as well where a test relies on nobody listening, or needs one port on both loopback addresses.
 */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';

/** Above the base ports of isolated runs. */
const lowest = 12_000;
const rangeSize = 1_125;
const rangeCount = 14;
const rememberedMax = 500;
/** Held until the process exits. */
let ownRange: Promise<PortRange> | undefined;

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

async function freePortWith(offsets: readonly number[]): Promise<number> {
  ownRange ??= PortRange.claim();
  return (await ownRange).find(offsets);
}

/**
 * A range in which no other test process looks for ports. Its lock is a UDP socket on its first port, which the kernel releases when the
 * process exits. VITEST_POOL_ID cannot select the range: two workers can have the same id, and so can two runs.
 */
export class PortRange implements Disposable {
  readonly #start: number;
  readonly #lock: Socket | null;
  readonly #taken = new Set<number>();

  private constructor(start: number, lock: Socket | null) {
    this.#start = start;
    this.#lock = lock;
  }

  /** Locks the first free range. If all are locked, shares a random one. */
  static async claim(): Promise<PortRange> {
    for (let index = 0; index < rangeCount; index++) {
      const start = lowest + index * rangeSize;
      const lock = await tryLock(start);
      if (lock !== null) return new PortRange(start, lock);
    }
    return new PortRange(lowest + randomInt(rangeCount) * rangeSize, null);
  }

  get isExclusive(): boolean {
    return this.#lock !== null;
  }

  /** Returns a port from which every offset leads to a free port of the range. */
  async find(offsets: readonly number[]): Promise<number> {
    const taken = this.#taken;
    for (let attempt = 1; ; attempt++) {
      // The remembered ports can fragment the range so that no place fits.
      const [oldest] = taken;
      if (attempt % rangeSize === 0 && oldest !== undefined) taken.delete(oldest);
      const first = this.#start + randomInt(1, rangeSize - Math.max(...offsets));
      const ports = offsets.map((offset) => first + offset);
      if (ports.some((port) => taken.has(port) || isMemberDefault(port))) continue;
      for (const port of ports) taken.add(port);
      for (const old of [...taken].slice(0, -rememberedMax)) taken.delete(old);
      const free = await Promise.all(ports.flatMap((port) => [isFree(port, '127.0.0.1'), isFree(port, '::1')]));
      if (!free.includes(false)) return first;
    }
  }

  [Symbol.dispose](): void {
    this.#lock?.close();
  }
}

function tryLock(port: number): Promise<Socket | null> {
  return new Promise((done) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', () => socket.close(() => done(null)));
    socket.bind(port, '127.0.0.1', () => done(socket));
  });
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
