/**
 * The way into the relay that needs nothing but Node: each caller gets a loopback port of its own for each address of a server, so the port
 * tells who calls. A port is closed while its connections are to be refused.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { messageOf } from '../../base/thrown.ts';
import { Turns } from '../../base/turns.ts';
import { claimPort, releasePort } from '../../supervisor/ports/claims.ts';
import type { LinkRule } from '../link-backend.ts';
import { type Call, Relay } from './relay.ts';

/** Where a server really listens. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Entrance extends Call {
  readonly port: number;
  readonly listener: Server;
}

const relayHost = '127.0.0.1';
/** The ports lie between those of generated clusters, and below those for outgoing connections, which could take a closed one. */
const portMin = 28_000;
const portMax = 32_000;
const attemptsMax = 100;

export class RelayPorts {
  readonly relay = new Relay({ below: (bound) => randomInt(bound) });
  readonly #onFailed: (message: string) => void;
  readonly #entrances = new Map<string, Entrance>();
  /** The servers that run. */
  readonly #up = new Set<string>();
  /** Ports are opened and closed one change at a time. */
  readonly #turns = new Turns();
  #isClosed = false;

  /** `onFailed` is called when a port cannot be opened again, or cannot accept a connection. */
  constructor(onFailed: (message: string) => void) {
    this.#onFailed = onFailed;
  }

  /** All calls that have a port. */
  get calls(): readonly Call[] {
    return [...this.#entrances.values()];
  }

  /** Resolves to the port at which the caller reaches this address of the server. It stays the same. Rejects if no port is free. */
  portFor(call: Call, address: Address): Promise<number> {
    return this.#turns.take(async () => {
      if (this.#isClosed) throw new Error('the relay is closed');
      const key = JSON.stringify([call.caller, call.server, address.host, address.port]);
      const entrance = this.#entrances.get(key) ?? (await this.#newEntrance(call, address));
      this.#entrances.set(key, entrance);
      await this.#reconcile(entrance);
      return entrance.port;
    });
  }

  /** Replaces the rules of all links, and resolves when they apply to new connections as well. */
  setRules(rules: readonly LinkRule[]): Promise<void> {
    this.relay.setRules(rules);
    return this.#reconcileAll();
  }

  /** Call this when a process has started or exited. */
  setRunning(name: string, isRunning: boolean): Promise<void> {
    if (isRunning) this.#up.add(name);
    else this.#up.delete(name);
    return this.#reconcileAll();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reconcileAll();
    this.relay.close();
    await Promise.all([...this.#entrances.values()].map(({ port }) => releasePort(port)));
  }

  async #newEntrance(call: Call, address: Address): Promise<Entrance> {
    const options = { allowHalfOpen: true, noDelay: true };
    const listener = createServer(options, (socket) =>
      this.relay.carry(call, socket, connect({ ...address, ...options, autoSelectFamily: true })),
    );
    const port = await listenOnFreePort(listener);
    listener.on('error', (error) =>
      this.#onFailed(
        `warning: ${call.caller} cannot reach ${call.server} at the relay's port ${port}: ${messageOf(error)}`,
      ),
    );
    return { ...call, port, listener };
  }

  #reconcileAll(): Promise<void> {
    return this.#turns.take(async () => {
      await Promise.all([...this.#entrances.values()].map((entrance) => this.#reconcile(entrance)));
    });
  }

  async #reconcile(entrance: Entrance): Promise<void> {
    const { listener, port, server } = entrance;
    const isWanted = !this.#isClosed && !this.relay.refuses(entrance, this.#up.has(server));
    if (isWanted === listener.listening) return;
    if (isWanted) await listen(listener, port);
    else listener.close();
  }
}

async function listenOnFreePort(listener: Server): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const port = randomInt(portMin, portMax);
    if (!(await claimPort(port))) continue;
    if (await listen(listener, port)) return port;
    await releasePort(port);
  }
  throw new Error(`the relay finds no free port from ${portMin} to ${portMax}: run fewer processes with --links`);
}

/** Resolves to whether it listens. */
function listen(listener: Server, port: number): Promise<boolean> {
  return once(listener.listen(port, relayHost), 'listening').then(
    () => true,
    () => false,
  );
}
