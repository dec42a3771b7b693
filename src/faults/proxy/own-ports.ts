/**
 * The way into the proxy that needs nothing but Node: each caller gets a loopback port of its own for each address of a
 * server, so the port tells who calls. A port is closed while its connections are to be refused.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type TcpNetConnectOpts } from 'node:net';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import { onLoopback } from '../../base/system/loopback.ts';
import { tcpSockets } from '../../base/system/proc-net.ts';
import { system } from '../../base/system/system.ts';
import { messageOf } from '../../base/thrown.ts';
import type { Address } from '../../supervisor/participant.ts';
import { claimPort, releasePort } from '../../supervisor/ports/claims.ts';
import { isRefused, relayHost } from './link-policy.ts';
import { type Call, type LinkProxy, socketOptions } from './proxy.ts';

interface Listener {
  readonly call: Call;
  readonly port: number;
  readonly server: Server;
}

/** Outside the range of generated clusters, and below the ephemeral range, where a closed port could be taken. */
const portMin = 28_000;
const portMax = 32_000;
const attemptsMax = 100;

export class OwnPorts {
  readonly #proxy: LinkProxy;
  readonly #onFailed: (message: string) => void;
  readonly #listeners = new Map<string, Listener>();
  /** The servers that run. */
  readonly #up = new Set<string>();
  /** Whether another program had a port on 127.0.0.1 before its server started. */
  readonly #isTaken = new Map<number, boolean>();
  /** Ports are opened and closed one change at a time. */
  readonly #queue = new SerialQueue();
  #isClosed = false;

  /** `onFailed` is called when a port cannot be opened again, or cannot accept a connection. */
  constructor(proxy: LinkProxy, onFailed: (message: string) => void) {
    this.#proxy = proxy;
    this.#onFailed = onFailed;
    proxy.addPortCloser(() => {
      for (const { call, server } of this.#listeners.values())
        if (server.listening && this.#refuses(call)) proxy.closePort(server);
    });
  }

  /** Resolves to the stable port at which the caller reaches this server address. Rejects if no port is free. */
  portFor(call: Call, address: Address): Promise<number> {
    return this.#queue.run(async () => {
      if (this.#isClosed) throw new Error('the relay is closed');
      const key = JSON.stringify([call.caller, call.server, address.host, address.port]);
      const listener = this.#listeners.get(key) ?? (await this.#newListener(call, address));
      this.#listeners.set(key, listener);
      await this.#reconcile(listener);
      return listener.port;
    });
  }

  /** Call this when a process has started or exited. */
  setRunning(name: string, isRunning: boolean): Promise<void> {
    if (isRunning) this.#up.add(name);
    else this.#up.delete(name);
    return this.applyRules();
  }

  /** Call this after the rules change. Closes the ports that must refuse connections, and opens the others. */
  applyRules(): Promise<void> {
    return this.#queue.run(async () => {
      await Promise.all([...this.#listeners.values()].map((listener) => this.#reconcile(listener)));
    });
  }

  /** Counts a hit for each dropping port with a waiting or earlier caller. The kernel does not report attempts. */
  countDropped(): void {
    const deaf = [...this.#listeners.values()].filter(({ call }) => this.#proxy.dropsPackets(call));
    if (deaf.length === 0) return;
    const wanted = new Set(tcpSockets('connecting').map(({ remotePort }) => remotePort));
    for (const { call, port } of deaf) {
      if (wanted.has(port)) this.#proxy.noteContact(call);
      if (wanted.has(port) || this.#proxy.hasSeen(call)) this.#proxy.countCut(call);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.applyRules();
    await Promise.all([...this.#listeners.values()].map(({ port }) => releasePort(port)));
  }

  async #newListener(call: Call, address: Address): Promise<Listener> {
    const target = await this.#targetOf(call, address);
    const server = createServer(socketOptions, (socket) =>
      this.#proxy.carry(call, socket, connect({ ...target(), ...socketOptions })),
    );
    const port = await listenOnFreePort(server);
    server.on('error', (error) =>
      this.#onFailed(`${call.caller} cannot reach ${call.server} at the relay's port ${port}: ${messageOf(error)}`),
    );
    return { call, port, server };
  }

  /** Returns a function that gives the options for the next connection to the server. */
  async #targetOf({ server }: Call, { host, port }: Address): Promise<() => TcpNetConnectOpts> {
    if (host !== 'localhost' || this.#isService(server)) return () => ({ host, port, autoSelectFamily: true });
    if (!this.#isTaken.has(port) && !this.#up.has(server))
      this.#isTaken.set(port, (await system.listenError('127.0.0.1', port)) === 'EADDRINUSE');
    if (!this.#isTaken.get(port)) return () => onLoopback(port);
    // macOS lets a server bind either loopback address beside a wildcard socket, such as AirPlay's.
    let bound: string | undefined;
    const isOnIpv6 = async () => {
      if (bound === undefined) {
        const hosts = (await system.listeners())?.all.flatMap((socket) => (socket.port === port ? socket.host : []));
        bound = ['::1', '127.0.0.1'].find((candidate) => hosts?.includes(candidate));
      }
      return bound === '::1';
    };
    return () => onLoopback(port, isOnIpv6());
  }

  #isService(server: string): boolean {
    return this.#proxy.services.some(({ name }) => name === server);
  }

  #refuses(call: Call): boolean {
    return isRefused(this.#proxy.rulesOf(call), this.#up.has(call.server) || this.#isService(call.server));
  }

  async #reconcile({ call, port, server }: Listener): Promise<void> {
    const isWanted = !this.#isClosed && !this.#refuses(call);
    if (isWanted && (server.listening || (await listen(server, port)))) this.#proxy.guard(call, server);
    else if (server.listening) this.#proxy.closePort(server);
  }
}

async function listenOnFreePort(server: Server): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const port = randomInt(portMin, portMax);
    if (!(await claimPort(port))) continue;
    if (await listen(server, port)) return port;
    await releasePort(port);
  }
  throw new Error(`the relay finds no free port from ${portMin} to ${portMax}: run fewer processes with --links`);
}

/** Resolves to whether it listens. */
function listen(server: Server, port: number): Promise<boolean> {
  return once(server.listen(port, relayHost), 'listening').then(
    () => true,
    () => false,
  );
}
