/**
 * Routes connections through the proxy without changing addresses. Processes run under the launcher in `tap.c`, which
 * sends a request here before each local connection. If the server belongs to the run or is a declared service, the
 * response is a relay port reserved for this caller. In a test, a call to any other server first needs a verdict of the guard.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import { listeningAmong } from '../../../base/system/proc-net.ts';
import { messageOf } from '../../../base/thrown.ts';
import { type Address, unrelayedCaller } from '../../../supervisor/participant.ts';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import { connectionError, isOfThisMachine } from '../../../supervisor/services/network.ts';
import { hasAddress } from '../../../supervisor/services/service.ts';
import type { OutsideCall } from '../../../supervisor/services/undeclared.ts';
import type { LinkRule } from '../../model/link-backend.ts';
import { isRefused } from '../link-policy.ts';
import { type Call, type LinkProxy, socketOptions } from '../proxy.ts';
import type { CallJudge, CallVerdict } from './call-judge.ts';
import { Launchers } from './launchers.ts';

export interface TapOptions {
  /** Whether the relay carries the calls to processes and services. */
  readonly relays: boolean;
  /** Whether the calls to servers outside the run need a verdict. */
  readonly guards: boolean;
}

interface Request extends Address {
  /** The inode of the socket that listens there, or 0 if none does. */
  readonly inode: number;
  /** If several sockets listen there: a port from which the kernel leads to this one. Otherwise 0. */
  readonly sourcePort: number;
  readonly caller: string;
}

/**
 * Resolves to the process of the run that has a socket, or to null. `launchers` has the names of processes by the ids
 * of their launchers.
 */
type OwnerOf = (inode: number, launchers: ReadonlyMap<number, string>) => Promise<string | null>;

interface Listener {
  readonly call: Call;
  readonly address: Address;
  readonly server: Server;
  readonly port: Promise<number>;
  /** The `sourcePort` of each request whose connection has not arrived yet. */
  readonly sourcePorts: number[];
}

/** The responses other than a port. */
const direct = 0;
const refuse = -1;
/** The bit of a port that belongs to a replacement. */
const replacementBit = 1 << 16;
/** The name fills `sun_path`, because some versions of Node pad a shorter one with zeros, and others do not. */
const socketNameBytes = 107;
/** A launcher whose request is longer loses its connection. */
const requestBytesMax = 4_096;
/** The limit of remembered addresses, and of open ports. The least recently used one is evicted. */
export const addressesMax = 1_024;
/** A launcher keeps no more source ports free. */
const sourcePortsMax = 256;

export class Tap {
  readonly launchers: Launchers;
  readonly #proxy: LinkProxy;
  readonly #ownerOf: OwnerOf;
  readonly #onFailed: (message: string) => void;
  readonly #socketName = `clusterctl-tap-${randomBytes(socketNameBytes).toString('hex')}`.slice(0, socketNameBytes);
  readonly #server = createServer((socket) => this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  /** The process that has a listening socket, by its inode, and the one that has last listened at an address. */
  readonly #owners = new Map<number, Promise<string | null>>();
  readonly #lastServers = new Map<string, Promise<string | null>>();
  readonly #listeners = new Map<string, Listener>();
  /** A client may dial these, because `getpeername()` shows them. Closed ports stay: a request can race a close. */
  readonly #relayPorts = new Set<number>();
  readonly #outsideCalls = new Map<string, OutsideCall>();
  readonly #calledPorts = new Map<string, Set<number>>();
  /** By the caller, the target and the inode of its listener. */
  readonly #verdicts = new Map<string, CallVerdict>();
  #relays = true;
  #judge: CallJudge | null = null;

  /** `onFailed` is called when a connection cannot be relayed. See `Launchers` for `onMissed`. */
  constructor(
    proxy: LinkProxy,
    ownerOf: OwnerOf,
    onFailed: (message: string) => void,
    onMissed: (name: string) => void,
  ) {
    this.launchers = new Launchers(onMissed);
    this.#proxy = proxy;
    this.#ownerOf = ownerOf;
    this.#onFailed = onFailed;
    proxy.addPortCloser(() => this.#closeRefusingPorts());
  }

  /** The most recent calls to servers on this machine that are neither processes of the run nor services. */
  get outsideCalls(): readonly OutsideCall[] {
    return [...this.#outsideCalls.values()];
  }

  /** Returns the ports on this machine to which a process has ever tried to connect, also without the relay. */
  calledPorts(caller: string): readonly number[] {
    return [...(this.#calledPorts.get(caller) ?? [])];
  }

  /** Resolves to the name of the socket that launchers connect to. Rejects if it cannot listen. */
  async open({ relays, guards }: TapOptions, judge: CallJudge): Promise<string> {
    this.#relays = relays;
    this.#judge = guards ? judge : null;
    await once(this.#server.listen(`\0${this.#socketName}`), 'listening');
    this.#server.on('error', (error) => this.#onFailed(`the tap cannot accept a process: ${messageOf(error)}`));
    return this.#socketName;
  }

  /** Call this when the proxy has new rules. Resolves when they apply to datagrams too. */
  applyRules(rules: readonly LinkRule[]): Promise<void> {
    return this.launchers.setCuts(rules.filter(({ cut, isRelayed }) => cut && isRelayed));
  }

  /** Call this when the files of the run have been read again. */
  forgetVerdicts(): void {
    this.#verdicts.clear();
  }

  /** Processes that still run connect directly from then on, or not at all if the tap guards. */
  close(): void {
    this.#server.close();
    for (const launcher of this.#sockets) launcher.destroy();
    for (const { server } of this.#listeners.values()) this.#proxy.closePort(server);
  }

  #closeRefusingPorts(): void {
    const dependsOnServer = ({ call }: Listener): boolean => {
      const callRules = this.#proxy.rulesOf(call);
      return isRefused(callRules, false) !== isRefused(callRules, true);
    };
    // An election changes the rules every few milliseconds, and the tables of sockets are slow to read.
    const ports = [...this.#listeners.values()].filter(dependsOnServer).map(({ address }) => address.port);
    const listening = new Set(listeningAmong(ports));
    // A connection attempt blocked by a cut does not query the tap again, so only a closed port can refuse it.
    for (const [key, { call, address, server }] of this.#listeners) {
      if (!server.listening || !isRefused(this.#proxy.rulesOf(call), listening.has(address.port))) continue;
      this.#listeners.delete(key);
      this.#proxy.closePort(server);
    }
  }

  /** A launcher has two connections: one for synchronous requests, and one on which it identifies itself. */
  #serve(launcher: Socket): void {
    this.#sockets.add(launcher);
    launcher.on('close', () => this.#sockets.delete(launcher)).on('error', () => {});
    let read = (line: string): void => {
      const [, pid, name] = /^launcher (\d{1,9}) (.+)$/.exec(line) ?? [];
      const [, inode, caller = '', path] = /^path (\d{1,20}) ([^\t]+)\t(.+)$/s.exec(line) ?? [];
      const request = parseRequest(line);
      if (name !== undefined) read = this.launchers.add(name, Number(pid), launcher);
      else if (path !== undefined)
        void this.#verdictOf(caller, { path }, Number(inode)).then((verdict) => launcher.write(pathResponse(verdict)));
      else if (request === null) launcher.destroy();
      else void this.#route(request).then((answer) => launcher.write(int32(answer)));
    };
    let rest = '';
    launcher.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) read(line);
      if (rest.length > requestBytesMax) launcher.destroy();
    });
  }

  async #route(request: Request): Promise<number> {
    const { caller, host, port, inode } = request;
    this.#calledPorts.set(caller, (this.#calledPorts.get(caller) ?? new Set<number>()).add(port));
    const container = this.#proxy.published.find(({ addresses }) => addresses.some((own) => leadsTo(request, own)));
    const owner = await this.#serverAt(request);
    const isOfRun = owner !== null || container !== undefined || this.#relayPorts.has(port);
    const verdict = isOfRun ? null : await this.#verdictOf(caller, { host, port }, inode);
    if (verdict?.type === 'port') return this.#toReplacement(request, verdict.port, verdict.service);
    if (verdict !== null && verdict.type !== 'direct') return refuse;
    if (caller === unrelayedCaller) return direct;

    const service = this.#proxy.services.find((candidate) => hasAddress(candidate, request));
    const server = service?.name ?? owner ?? container?.name ?? null;
    if (server === null && inode !== 0 && !this.#relayPorts.has(port))
      remember(this.#outsideCalls, `${caller} ${host} ${port}`, { caller, host, port });
    if (!this.#relays || server === null || server === caller || server === unrelayedCaller) return direct;
    const call = { caller, server };
    if (!this.#admits(call)) return refuse;
    // Docker can publish a port by firewall rules alone, without a listening socket.
    const isUp =
      inode !== 0 || ((service ?? container) !== undefined && (await connectionError({ host, port }, 1)) === null);
    // Without a listener, the launcher gets the error directly from the kernel.
    return isRefused(this.#proxy.rulesOf(call), isUp) ? direct : this.#portFor(call, request, { host, port });
  }

  /** A verdict holds as long as the same socket listens. `inode` is 0 if none does. */
  async #verdictOf(caller: string, target: Target, inode: number): Promise<CallVerdict> {
    if (this.#judge === null) return { type: 'direct' };
    const key = JSON.stringify([caller, target, inode]);
    const verdict = this.#verdicts.get(key) ?? (await this.#judge(caller, target));
    if (inode !== 0 && verdict.type !== 'refuse') remember(this.#verdicts, key, verdict);
    return verdict;
  }

  /** Never responds with `direct`, which would reach development. */
  async #toReplacement(request: Request, port: number, service: string | null): Promise<number> {
    const { caller } = request;
    if (!this.#relays || service === null || caller === unrelayedCaller) return port | replacementBit;
    const call = { caller, server: service };
    const to = { host: '127.0.0.1', port };
    const relayPort = this.#admits(call) ? await this.#portFor(call, { ...request, ...to, sourcePort: 0 }, to) : refuse;
    return relayPort === refuse ? refuse : relayPort | replacementBit;
  }

  /** Counts an attempt that a fault hits. Returns false if the fault refuses it. */
  #admits(call: Call): boolean {
    if (isRefused(this.#proxy.rulesOf(call), true)) {
      this.#proxy.countRefusal(call);
      return false;
    }
    if (this.#proxy.dropsPackets(call)) this.#proxy.countCut(call);
    return true;
  }

  /** Returns the process that listens at the address. If none does now, returns the last one that did. */
  async #serverAt({ host, port, inode }: Request): Promise<string | null> {
    const key = `${host} ${port}`;
    if (inode === 0) return this.#lastServers.get(key) ?? null;
    const owner =
      this.#owners.get(inode) ??
      this.#ownerOf(inode, new Map(this.launchers.facts.map(({ pid, name }) => [pid, name]))).then(
        (name) => name ?? this.launchers.ownerOfListener(inode),
      );
    void remember(this.#owners, inode, owner);
    void remember(this.#lastServers, key, owner);
    return owner;
  }

  async #portFor(call: Call, { host, port, sourcePort }: Request, target: Address): Promise<number> {
    const key = `${call.caller} ${call.server} ${host} ${port}`;
    const listener = this.#listeners.get(key) ?? this.#newListener(call, host, target);
    const oldest = remember(this.#listeners, key, listener);
    if (oldest !== undefined) this.#proxy.closePort(oldest.server);
    if (sourcePort !== 0 && listener.sourcePorts.push(sourcePort) > sourcePortsMax) listener.sourcePorts.shift();
    const answer = await listener.port;
    if (answer === refuse) this.#listeners.delete(key);
    else this.#relayPorts.add(answer);
    return answer;
  }

  /**
   * Listens at the host that was called, so that both ends see the hosts that they would see without the tap. A connection
   * that cannot be relayed is refused, because it would escape all faults.
   */
  #newListener(call: Call, host: string, address: Address): Listener {
    const usualSource = host.startsWith('127.') ? '127.0.0.1' : host;
    const sourcePorts: number[] = [];
    const server = createServer(socketOptions, (socket) => {
      const { remoteAddress: from = usualSource } = socket;
      if (from !== usualSource && !isOfThisMachine(from)) return void socket.destroy();
      const localPort = sourcePorts.pop();
      // The server sees the address to which the caller has bound its socket, if that is a special one.
      const bound = from === usualSource ? {} : { localAddress: from };
      const source = localPort === undefined ? bound : { localAddress: usualSource, localPort };
      this.#proxy.carry(call, socket, connect({ ...address, ...source, ...socketOptions }));
    });
    server.on('error', (error) =>
      this.#onFailed(`${call.caller} cannot reach ${call.server} through the relay: ${messageOf(error)}`),
    );
    const port = once(server.listen(0, host), 'listening').then(
      () => {
        this.#proxy.guard(call, server);
        return portOf(server);
      },
      () => refuse,
    );
    return { call, address, server, port, sourcePorts };
  }
}

/** `localhost` also stands for a port that is published on all addresses. */
function leadsTo({ host, port }: Address, published: Address): boolean {
  return (
    port === published.port && (host === published.host || (published.host === 'localhost' && isOfThisMachine(host)))
  );
}

function parseRequest(line: string): Request | null {
  const [, host = '', port, inode, source, caller] = /^(\S+) (\d{1,5}) (\d{1,10}) (\d{1,5}) (.+)$/.exec(line) ?? [];
  if (caller === undefined || isIP(host) === 0 || Math.max(Number(port), Number(source)) > 65_535) return null;
  return { host, port: Number(port), inode: Number(inode), sourcePort: Number(source), caller };
}

function pathResponse(verdict: CallVerdict): Buffer {
  if (verdict.type !== 'path') return int32(verdict.type === 'direct' ? direct : refuse);
  return Buffer.concat([int32(Buffer.byteLength(verdict.path)), Buffer.from(verdict.path)]);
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
function remember<Key, T>(map: Map<Key, T>, key: Key, value: T): T | undefined {
  map.delete(key);
  map.set(key, value);
  const [oldest] = map;
  if (map.size <= addressesMax || oldest === undefined) return undefined;
  map.delete(oldest[0]);
  return oldest[1];
}
