/**
 * The way into the relay that leaves addresses as they are. Processes run under the launcher in `tap.c`, which asks here before each
 * connection to this machine. If the server belongs to the run, the answer is a port of the relay that only this caller is told.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import { messageOf } from '../../base/thrown.ts';
import type { Call, Relay } from '../relay/relay.ts';
import type { Address } from '../relay/relay-ports.ts';
import { ownerOfSocket } from './socket-owner.ts';

interface Question extends Address {
  /** The inode of the socket that listens there, or 0 if none does. */
  readonly inode: number;
  readonly caller: string;
}

/** Who listened at an address when it was last asked for. */
interface Owner {
  readonly inode: number;
  /** Null if it is no process of the run. */
  readonly server: string | null;
}

interface Entrance {
  readonly listener: Server;
  readonly port: Promise<number>;
}

/** The answers that are no port. */
const direct = 0;
const refuse = -1;
/** The name fills `sun_path`, because some versions of Node pad a shorter one with zeros, and others do not. */
const socketNameBytes = 107;
/** A launcher whose question is longer loses its connection. */
const questionBytesMax = 4_096;
/** The most addresses that are remembered, and the most ports that are open. The one that was unused for the longest time makes room. */
export const addressesMax = 1_024;

export class Tap {
  readonly #program: string;
  readonly #relay: Relay;
  readonly #onFailed: (message: string) => void;
  readonly #socketName = `clusterctl-tap-${randomBytes(socketNameBytes).toString('hex')}`.slice(0, socketNameBytes);
  readonly #server = createServer((socket) => this.#serve(socket));
  readonly #launchers = new Set<Socket>();
  readonly #pids = new Map<string, number>();
  readonly #owners = new Map<string, Owner>();
  readonly #entrances = new Map<string, Entrance>();

  private constructor(program: string, relay: Relay, onFailed: (message: string) => void) {
    this.#program = program;
    this.#relay = relay;
    this.#onFailed = onFailed;
  }

  /** `program` is the compiled launcher. `onFailed` is called when a connection cannot be relayed. Rejects if it cannot listen. */
  static async open(program: string, relay: Relay, onFailed: (message: string) => void): Promise<Tap> {
    const tap = new Tap(program, relay, onFailed);
    await once(tap.#server.listen(`\0${tap.#socketName}`), 'listening');
    tap.#server.on('error', (error) => onFailed(`warning: the tap cannot accept a process: ${messageOf(error)}`));
    return tap;
  }

  /** Returns the `launcher` for the spec of this process. */
  launcherOf(name: string): readonly string[] {
    return [this.#program, this.#socketName, name];
  }

  /** Call this when a process has started, under the launcher or not. */
  started(name: string, pid: number): void {
    this.#pids.set(name, pid);
  }

  exited(name: string): void {
    this.#pids.delete(name);
  }

  /** Processes that still run connect directly from then on. */
  close(): void {
    this.#server.close();
    for (const launcher of this.#launchers) launcher.destroy();
    for (const { listener } of this.#entrances.values()) listener.close();
  }

  /** A launcher sends one line, and waits for its answer. */
  #serve(launcher: Socket): void {
    this.#launchers.add(launcher);
    launcher.on('close', () => this.#launchers.delete(launcher)).on('error', () => {});
    let line = '';
    launcher.setEncoding('utf8').on('data', (text: string) => {
      line += text;
      if (!line.endsWith('\n') && line.length <= questionBytesMax) return;
      const question = parseQuestion(line);
      line = '';
      if (question === null) launcher.destroy();
      else void this.#route(question).then((answer) => launcher.write(int32(answer)));
    });
  }

  async #route(question: Question): Promise<number> {
    const { caller, inode } = question;
    const server = this.#serverAt(question);
    if (server === null || server === caller) return direct;
    const call = { caller, server };
    if (this.#relay.refuses(call, true)) {
      this.#relay.refused(call);
      return refuse;
    }
    // Where nothing listens, the launcher finds out by itself what the kernel says.
    return this.#relay.refuses(call, inode !== 0) ? direct : this.#portFor(call, question);
  }

  /** Returns the process that listens at the address. While none does, that is the one that did last. */
  #serverAt({ host, port, inode }: Question): string | null {
    const key = `${host} ${port}`;
    const known = this.#owners.get(key);
    if (inode === 0) return known?.server ?? null;
    const owner = known?.inode === inode ? known : { inode, server: ownerOfSocket(inode, this.#pids) };
    remember(this.#owners, key, owner);
    return owner.server;
  }

  async #portFor(call: Call, { host, port }: Address): Promise<number> {
    const key = `${call.caller} ${call.server} ${host} ${port}`;
    const entrance = this.#entrances.get(key) ?? this.#newEntrance(call, { host, port });
    remember(this.#entrances, key, entrance)?.listener.close();
    const answer = await entrance.port;
    if (answer === refuse) this.#entrances.delete(key);
    return answer;
  }

  /** A connection that cannot be relayed is refused, because it would escape all faults. */
  #newEntrance(call: Call, address: Address): Entrance {
    const host = loopbackFor(address.host);
    const options = { allowHalfOpen: true, noDelay: true };
    const listener = createServer(options, (socket) => {
      // The server sees the address to which the caller has bound its socket, if that is a special one.
      const { remoteAddress: from = host } = socket;
      const source = from === host || from === '127.0.0.1' ? {} : { localAddress: from };
      this.#relay.carry(call, socket, connect({ ...address, ...source, ...options }));
    });
    listener.on('error', (error) =>
      this.#onFailed(`warning: ${call.caller} cannot reach ${call.server} through the relay: ${messageOf(error)}`),
    );
    const port = once(listener.listen(0, host), 'listening').then(
      () => portOf(listener),
      () => refuse,
    );
    return { listener, port };
  }
}

function parseQuestion(line: string): Question | null {
  const [, host = '', port, inode, caller] = /^(\S+) (\d{1,5}) (\d{1,10}) (.+)\n$/.exec(line) ?? [];
  if (caller === undefined || isIP(host) === 0 || Number(port) > 65_535) return null;
  return { host, port: Number(port), inode: Number(inode), caller };
}

/** Returns where the relay listens for connections to this host. The launcher follows the same rule. */
function loopbackFor(host: string): string {
  if (host.includes(':')) return '::1';
  return host.startsWith('127.') ? host : '127.0.0.1';
}

function portOf(listener: Server): number {
  const address = listener.address();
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
