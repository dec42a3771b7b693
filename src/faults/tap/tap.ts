/**
 * The way into the proxy that leaves addresses as they are. Processes run under the launcher in `tap.c`, which asks here before each
 * connection to this machine. If the server belongs to the run, the answer is a port of the relay that only this caller is told.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import { messageOf } from '../../base/thrown.ts';
import { isRefused } from '../proxy/link-policy.ts';
import { type Address, type Call, type LinkProxy, socketOptions } from '../proxy/proxy.ts';

interface Request extends Address {
  /** The inode of the socket that listens there, or 0 if none does. */
  readonly inode: number;
  readonly caller: string;
}

/** The process that listened at an address at the last connection to it. */
interface Owner {
  readonly inode: number;
  /** Null if it is no process of the run. */
  readonly server: Promise<string | null>;
}

interface Listener {
  readonly server: Server;
  readonly port: Promise<number>;
}

/** The answers other than a port. */
const direct = 0;
const refuse = -1;
/** The name fills `sun_path`, because some versions of Node pad a shorter one with zeros, and others do not. */
const socketNameBytes = 107;
/** A launcher whose request is longer loses its connection. */
const requestBytesMax = 4_096;
/** The most addresses that are remembered, and the most ports that are open. The one that was unused for the longest time makes room. */
export const addressesMax = 1_024;

export class Tap {
  readonly #proxy: LinkProxy;
  readonly #ownerOf: (inode: number) => Promise<string | null>;
  readonly #onFailed: (message: string) => void;
  readonly #socketName = `clusterctl-tap-${randomBytes(socketNameBytes).toString('hex')}`.slice(0, socketNameBytes);
  readonly #server = createServer((socket) => this.#serve(socket));
  readonly #launchers = new Set<Socket>();
  readonly #owners = new Map<string, Owner>();
  readonly #listeners = new Map<string, Listener>();

  /** `ownerOf` resolves to the process of the run that has a socket. `onFailed` is called when a connection cannot be relayed. */
  constructor(
    proxy: LinkProxy,
    ownerOf: (inode: number) => Promise<string | null>,
    onFailed: (message: string) => void,
  ) {
    this.#proxy = proxy;
    this.#ownerOf = ownerOf;
    this.#onFailed = onFailed;
  }

  /** Resolves to the name of the socket at which launchers ask. Rejects if it cannot listen. */
  async open(): Promise<string> {
    await once(this.#server.listen(`\0${this.#socketName}`), 'listening');
    this.#server.on('error', (error) =>
      this.#onFailed(`warning: the tap cannot accept a process: ${messageOf(error)}`),
    );
    return this.#socketName;
  }

  /** Processes that still run connect directly from then on. */
  close(): void {
    this.#server.close();
    for (const launcher of this.#launchers) launcher.destroy();
    for (const { server } of this.#listeners.values()) server.close();
  }

  /** A launcher sends one line, and waits for its answer. */
  #serve(launcher: Socket): void {
    this.#launchers.add(launcher);
    launcher.on('close', () => this.#launchers.delete(launcher)).on('error', () => {});
    let line = '';
    launcher.setEncoding('utf8').on('data', (text: string) => {
      line += text;
      if (!line.endsWith('\n') && line.length <= requestBytesMax) return;
      const request = parseRequest(line);
      line = '';
      if (request === null) launcher.destroy();
      else void this.#route(request).then((answer) => launcher.write(int32(answer)));
    });
  }

  async #route(request: Request): Promise<number> {
    const { caller, inode } = request;
    const server = await this.#serverAt(request);
    if (server === null || server === caller) return direct;
    const call = { caller, server };
    const rules = this.#proxy.rulesOf(call);
    if (isRefused(rules, true)) {
      this.#proxy.countRefusal(call);
      return refuse;
    }
    // Where nothing listens, the launcher finds out by itself what the kernel says.
    return isRefused(rules, inode !== 0) ? direct : this.#portFor(call, request);
  }

  /** Returns the process that listens at the address. If none does now, returns the last one that did. */
  async #serverAt({ host, port, inode }: Request): Promise<string | null> {
    const key = `${host} ${port}`;
    const known = this.#owners.get(key);
    if (inode === 0) return known?.server ?? null;
    const owner = known?.inode === inode ? known : { inode, server: this.#ownerOf(inode) };
    remember(this.#owners, key, owner);
    return owner.server;
  }

  async #portFor(call: Call, { host, port }: Address): Promise<number> {
    const key = `${call.caller} ${call.server} ${host} ${port}`;
    const listener = this.#listeners.get(key) ?? this.#newListener(call, { host, port });
    remember(this.#listeners, key, listener)?.server.close();
    const answer = await listener.port;
    if (answer === refuse) this.#listeners.delete(key);
    return answer;
  }

  /** A connection that cannot be relayed is refused, because it would escape all faults. */
  #newListener(call: Call, address: Address): Listener {
    const host = loopbackFor(address.host);
    const server = createServer(socketOptions, (socket) => {
      // The server sees the address to which the caller has bound its socket, if that is a special one.
      const { remoteAddress: from = host } = socket;
      const source = from === host || from === '127.0.0.1' ? {} : { localAddress: from };
      this.#proxy.carry(call, socket, connect({ ...address, ...source, ...socketOptions }));
    });
    server.on('error', (error) =>
      this.#onFailed(`warning: ${call.caller} cannot reach ${call.server} through the relay: ${messageOf(error)}`),
    );
    const port = once(server.listen(0, host), 'listening').then(
      () => portOf(server),
      () => refuse,
    );
    return { server, port };
  }
}

function parseRequest(line: string): Request | null {
  const [, host = '', port, inode, caller] = /^(\S+) (\d{1,5}) (\d{1,10}) (.+)\n$/.exec(line) ?? [];
  if (caller === undefined || isIP(host) === 0 || Number(port) > 65_535) return null;
  return { host, port: Number(port), inode: Number(inode), caller };
}

/** Returns where the relay listens for connections to this host. The launcher follows the same rule. */
function loopbackFor(host: string): string {
  if (host.includes(':')) return '::1';
  return host.startsWith('127.') ? host : '127.0.0.1';
}

function portOf(server: Server): number {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : refuse;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

/** Makes an entry the newest one. Returns the oldest if that had to make room. */
function remember<T>(map: Map<string, T>, key: string, value: T): T | undefined {
  map.delete(key);
  map.set(key, value);
  const [oldest] = map;
  if (map.size <= addressesMax || oldest === undefined) return undefined;
  map.delete(oldest[0]);
  return oldest[1];
}
