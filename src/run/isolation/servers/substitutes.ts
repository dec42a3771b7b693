/** What a test gets in place of each outside server: a stand-in, behind which a private server runs if the server's kind has one. */
import type { Socket } from 'node:net';
import { finished } from 'node:stream/promises';
import { qualifier } from '../../../base/qualifier.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { within } from '../../../base/within.ts';
import type { Relay } from '../../../faults/links/relay.ts';
import { type Address, unrelayedCaller } from '../../../supervisor/participant.ts';
import type { RunPlan } from '../../project/plan.ts';
import type { Report } from '../../report.ts';
import type { CallGuard } from '../routing/call-guard.ts';
import type { ConfiguredDatabase } from './configured-servers.ts';
import { implicitName } from './implicit-services.ts';
import type { ServerKind } from './kind.ts';
import type { Listeners } from './listeners.ts';
import { loginsOf } from './logins.ts';
import { describeServer, keyOf, type OutsideServer, searchedEnvironments } from './named-servers.ts';
import { PrivateServer } from './private-server.ts';
import { noPrivateServer } from './refusals.ts';
import { connectTo, readBytes, splice } from './sockets.ts';
import type { StandIns } from './stand-ins.ts';

export interface Substitute {
  readonly server: OutsideServer;
  /** The address of the stand-in. */
  readonly address: Address;
  /** Undefined as long as the server is not known to get a private one. */
  kind: ServerKind | undefined;
  /** Whether a client has sent a request to its private server. */
  isUsed: boolean;
  /** Whether variables lead clients to its port that would have called a unix socket. */
  replacesSocket: boolean;
}

export interface SubstituteContext {
  readonly guard: CallGuard;
  readonly listeners: Listeners;
  readonly standIns: StandIns;
  readonly report: Report;
  plan(): RunPlan;
  relay(): Relay | null;
  /** Resolves when the run knows the services that the substitutes are. */
  publishServices(): Promise<void>;
  /** Judges a connection to a stand-in without a private server. Resolves to what it gets, which is nothing if it has been refused. */
  judge(substitute: Substitute): Promise<ServerKind | 'direct' | null>;
}

/** Where a connection to a stand-in comes from. Null if the relay no longer knows. */
type Origin = 'socket' | { readonly port: number; readonly isRelayed: boolean } | null;

/** How long the check whether a service is up may keep its connection. */
const checkMsMax = 1_000;

export class Substitutes {
  /** Those whose stand-ins listen. */
  readonly all: Substitute[] = [];
  /** What the files of frameworks say. */
  configured: readonly ConfiguredDatabase[] = [];
  readonly #context: SubstituteContext;
  readonly #opening = new Map<string, Promise<Substitute>>();
  readonly #servers = new Map<Substitute, PrivateServer>();
  readonly #paths = new Map<string, Promise<string>>();
  /** The connections in which calls to a unix socket pass the relay. */
  readonly #relayedSockets = new Set<Socket>();

  constructor(context: SubstituteContext) {
    this.#context = context;
  }

  /** Whether a client waits for a copy. */
  get isAwaited(): boolean {
    return [...this.#servers.values()].some(({ isAwaited }) => isAwaited);
  }

  /** Resolves to the one substitute of this server. */
  async open(server: OutsideServer, kind: ServerKind | undefined): Promise<Substitute> {
    const opening = this.#opening.get(keyOf(server)) ?? this.#listen(server);
    this.#opening.set(keyOf(server), opening);
    const substitute = await opening;
    substitute.kind ??= kind;
    return substitute;
  }

  /** Returns the name by which faults reach it. Null if it has no private server, or if a search leaves out its address. */
  serviceOf({ server, kind }: Substitute): string | null {
    const plan = this.#context.plan();
    if (kind === undefined) return null;
    if (server.service !== null && plan.services.some(({ name }) => name === server.service?.name))
      return server.service.name;
    return plan.options.unfaultedAddresses?.includes(keyOf(server))
      ? null
      : implicitName(kind.scheme, server.address, plan);
  }

  /** Resolves to the address at which this caller reaches it: through the relay, if there is one. */
  async addressFor(substitute: Substitute, caller: string): Promise<Address> {
    const [relay, server] = [this.#context.relay(), this.serviceOf(substitute)];
    if (relay === null || server === null || caller === unrelayedCaller) return substitute.address;
    return { host: '127.0.0.1', port: await relay.portFor({ caller, server }, substitute.address) };
  }

  /** The same with a unix socket, which only this user can reach. */
  pathFor(substitute: Substitute, caller: string): Promise<string> {
    const open = async (): Promise<string> => {
      const address = await this.addressFor(substitute, caller);
      return this.#context.standIns.listenOnPath((socket) => {
        if (address === substitute.address) return void this.#serve(substitute, socket);
        const relayed = connectTo(address).once('close', () => this.#relayedSockets.delete(relayed));
        this.#relayedSockets.add(relayed);
        splice(socket, relayed);
      });
    };
    const key = `${substitute.address.port} ${caller}`;
    const path = this.#paths.get(key) ?? open();
    this.#paths.set(key, path);
    return path;
  }

  /** The error is why the files rule out a private server. */
  privateServerOf(substitute: Substitute, kind: ServerKind): Result<PrivateServer, string> {
    const known = this.#servers.get(substitute);
    if (known !== undefined) return ok(known);
    const { server } = substitute;
    const { guard, plan, report } = this.#context;
    const [refusal] = server.mentions.flatMap(({ text }) => (text === null ? [] : (kind.refusalOf(text) ?? [])));
    if (refusal !== undefined) return err(refusal);
    const configured = this.configured.filter(({ scheme }) => scheme === kind.scheme);
    const logins = loginsOf(server, kind.scheme, searchedEnvironments(plan()), configured);
    if (!logins.ok) return logins;
    const name = describeServer(server);
    const created = new PrivateServer(kind, guard.developmentOf(server, kind), logins.value, {
      onProgress: (text) => report(`copying ${name}: ${text}`),
      onUnread: (unread) =>
        report(qualifier('unread-settings', `the private server for ${name} may differ from it: ${unread.join('; ')}`)),
      onRefused: (reason) => report(noPrivateServer([{ server, reason }])),
    });
    this.#servers.set(substitute, created);
    return ok(created);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#servers.values()].map((server) => server.close()));
  }

  async #listen(server: OutsideServer): Promise<Substitute> {
    const address = await this.#context.standIns.listenOnPort((socket) => void this.#serve(substitute, socket));
    const substitute: Substitute = { server, address, kind: undefined, isUsed: false, replacesSocket: false };
    this.all.push(substitute);
    return substitute;
  }

  /** The relay is part of this process, so a connection that it has passed on is judged by its origin. */
  async #originOf({ remotePort }: Socket): Promise<Origin> {
    if (remotePort === undefined) return 'socket';
    const relay = this.#context.relay();
    const port = relay === null ? remotePort : await relay.originOf(remotePort);
    if ([...this.#relayedSockets].some(({ localPort }) => localPort === port)) return 'socket';
    return port === null ? null : { port, isRelayed: port !== remotePort };
  }

  /** Resolves to the known process that has made a connection. For a unix socket, that is this one. */
  async #callerOf(socket: Socket, standIn: Address): Promise<number | null> {
    const origin = await this.#originOf(socket);
    if (origin === 'socket') return process.pid;
    return origin && this.#context.listeners.callerAt(origin.port, origin.isRelayed ? null : standIn.port);
  }

  /**
   * Resolves when a client uses the server, and rejects if it leaves first. The check whether a service is up comes from this process, sends
   * nothing, and does not pass the relay.
   */
  async #untilUsed(substitute: Substitute, { probe }: ServerKind, socket: Socket): Promise<void> {
    const origin = substitute.isUsed ? null : await this.#originOf(socket);
    const mayBeCheck = origin === null || origin === 'socket' || !origin.isRelayed;
    if (mayBeCheck && probe.request.length > 0) socket.unshift(await readBytes(socket));
    else if (mayBeCheck && origin !== 'socket' && !substitute.isUsed) {
      const ended = finished(socket, { writable: false }).catch(() => {});
      const caller = await this.#callerOf(socket, substitute.address);
      if (caller === null || caller === process.pid) await within(ended, checkMsMax);
      if (socket.readableEnded || socket.destroyed) throw new Error('the connection has ended');
    }
    if (substitute.isUsed) return;
    substitute.isUsed = true;
    void this.#context.publishServices();
  }

  /** Never rejects. */
  async #serve(substitute: Substitute, socket: Socket): Promise<void> {
    const { server, address } = substitute;
    try {
      const kind = substitute.kind ?? (await this.#context.judge(substitute));
      if (kind === null) return void socket.destroy();
      if (kind === 'direct') return splice(socket, connectTo(server.address ?? { path: server.sockets[0] ?? '' }));
      substitute.kind = kind;
      await this.#untilUsed(substitute, kind, socket);
      const hasCalledSocket = async (): Promise<boolean> => (await this.#originOf(socket)) === 'socket';
      const isKnown = async (): Promise<boolean> => (await this.#callerOf(socket, address)) !== null;
      const isKnownAtSocket = substitute.replacesSocket ? isKnown : hasCalledSocket;
      const privateServer = this.privateServerOf(substitute, kind);
      if (privateServer.ok)
        return await privateServer.value.serve({ socket, hasCalledSocket, isKnown, isKnownAtSocket });
      this.#context.report(noPrivateServer([{ server, reason: privateServer.error }]));
      socket.destroy();
    } catch {
      socket.destroy();
    }
  }
}
