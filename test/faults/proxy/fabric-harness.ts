/** Stand-ins for members around a fabric in this process. They send what rafthttp sends, when a test says so. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { LinkRule } from '../../../src/faults/model/link-backend.ts';
import { LinkProxy } from '../../../src/faults/proxy/proxy.ts';
import { type FabricMember, SocksServer } from '../../../src/faults/proxy/socks.ts';

export const password = 'secret';

/** A socket, and everything that has arrived on it. */
export class End {
  readonly socket: Socket;
  readonly ended: Promise<void>;
  /** How the other side has ended the connection; null while it is open. */
  over: 'ended' | 'reset' | null = null;
  /** The number of bytes that have arrived. */
  length = 0;
  #received: Buffer[] = [];
  #wake: (() => void)[] = [];

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#received.push(chunk);
      this.length += chunk.length;
      for (const wake of this.#wake.splice(0)) wake();
    });
    this.ended = new Promise((resolve) => {
      socket.on('error', () => {
        this.over ??= 'reset';
      });
      socket.on('end', () => {
        this.over ??= 'ended';
        // Go closes a connection when its other side has ended.
        socket.end();
      });
      socket.on('close', () => resolve());
    });
  }

  get received(): Buffer {
    const all = Buffer.concat(this.#received);
    this.#received = [all];
    return all;
  }

  get text(): string {
    return this.received.toString('latin1');
  }

  /** Resolves when this many bytes, or this text, have arrived. */
  async until(wanted: number | string): Promise<void> {
    const has = () => (typeof wanted === 'number' ? this.length >= wanted : this.text.includes(wanted));
    while (!has()) await new Promise<void>((resolve) => this.#wake.push(resolve));
  }
}

export class FakeCluster {
  readonly proxy = new LinkProxy(seededRandom(7), () => {});
  readonly members: FabricMember[] = [];
  readonly #socks = new SocksServer(this.proxy, password);
  #port = 0;
  readonly #accepted = new Map<string, ((end: End) => void)[]>();
  readonly #closers: (() => void)[] = [];

  static async start(count: number): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (let at = 1; at <= count; at++) {
      const name = `m${at}`;
      const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
        cluster.#closers.push(() => socket.destroy());
        cluster.#accepted.get(name)?.shift()?.(new End(socket));
      });
      server.listen(0, '127.0.0.1');
      await once(server, 'listening');
      cluster.#closers.push(() => server.close());
      const address = server.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      cluster.members.push({ name, host: `192.0.2.${at}`, port });
    }
    cluster.#port = await cluster.#socks.addMembers(cluster.members);
    return cluster;
  }

  setRules(rules: readonly LinkRule[]): void {
    this.proxy.setRules(rules);
    this.#socks.applyRules();
  }

  member(name: string): FabricMember {
    const found = this.members.find((one) => one.name === name);
    if (found === undefined) throw new Error(`no ${name}`);
    return found;
  }

  get pairs(): [string, string][] {
    const names = this.members.map((one) => one.name);
    return names.flatMap((from) => names.filter((to) => to !== from).map((to): [string, string] => [from, to]));
  }

  /** Connects to the fabric and sends the dialer's handshake, without waiting for the answer. Returns the dialer's end. */
  async greet(from: string, host: string, port: number, secret = password): Promise<End> {
    const socket = connect({ host: '127.0.0.1', port: this.#port, noDelay: true });
    this.#closers.push(() => socket.destroy());
    const end = new End(socket);
    await once(socket, 'connect');
    const portBytes = Buffer.alloc(2);
    portBytes.writeUInt16BE(port);
    const name = Buffer.from(from);
    const key = Buffer.from(secret);
    const target = Buffer.of(5, 1, 0, 1, ...host.split('.').map(Number), ...portBytes);
    socket.write(Buffer.concat([Buffer.of(5, 1, 2, 1, name.length), name, Buffer.of(key.length), key, target]));
    await end.until(4);
    return end;
  }

  /** Makes a connection, and returns both of its ends after the handshake. */
  async connect(from: string, to: string): Promise<{ readonly dialer: End; readonly server: End }> {
    const { host, port } = this.member(to);
    const accepted = new Promise<End>((resolve) => {
      const waiting = this.#accepted.get(to) ?? [];
      waiting.push(resolve);
      this.#accepted.set(to, waiting);
    });
    const dialer = await this.greet(from, host, port);
    const server = await accepted;
    await dialer.until(handshakeBytes);
    return { dialer, server };
  }

  /** Opens a stream for messages of `from` to `to`. The receiver dials it. */
  async stream(from: string, to: string, type = 'message'): Promise<{ readonly dialer: End; readonly server: End }> {
    const { dialer, server } = await this.connect(to, from);
    dialer.socket.write(`GET /raft/stream/${type}/1 HTTP/1.1\r\nHost: x\r\n\r\n`);
    await server.until('\r\n\r\n');
    server.socket.write('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n');
    await dialer.until('\r\n\r\n');
    return { dialer, server };
  }

  close(): void {
    for (const close of this.#closers) close();
    this.#socks.close();
    this.proxy.close();
  }
}

/** How many bytes the fabric sends in the handshake, before it lets anything through. */
export const handshakeBytes = 2 + 2 + 10;

/** Makes a chunk with one frame of a message stream. */
export function chunkOf(text: string): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), Buffer.from(text)]);
  frame.writeBigUInt64BE(BigInt(text.length), 0);
  return Buffer.concat([Buffer.from(`${frame.length.toString(16)}\r\n`), frame, Buffer.from('\r\n')]);
}

export function post(text: string): string {
  return `POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: ${text.length}\r\n\r\n${text}`;
}
