/**
 * What a test gets in place of each outside server. A replacement listens at a port of its own. If the server's kind has a private server,
 * that runs behind it. Otherwise it has each connection judged.
 */
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { finished } from 'node:stream/promises';
import { within } from '../../../base/async/within.ts';
import type { Qualifier } from '../../../base/notices/qualifier.ts';
import { qualifier } from '../../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Relay } from '../../../faults/links/relay.ts';
import { type Address, unrelayedCaller } from '../../../supervisor/participant.ts';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { implicitName } from '../../project/implicit-services.ts';
import type { RunPlan } from '../../project/plan.ts';
import type { Report } from '../../report.ts';
import type { CallerRole } from '../policy/policy.ts';
import type { CallGuard, Judgement } from './call-guard.ts';
import type { ConfiguredDatabase } from './configured-servers.ts';
import type { ServerKind } from './kind.ts';
import type { Listeners } from './listeners.ts';
import { loginsOf } from './logins.ts';
import { describeServer, keyOf, type OutsideServer, searchedEnvironments } from './named-servers.ts';
import { PrivateServer } from './private-server.ts';
import { lateCopyHints, noPrivateServer } from './refusals.ts';
import { connectTo, readBytes, splice } from './sockets.ts';
import type { TestSockets } from './test-sockets.ts';

export interface Replacement {
  readonly server: OutsideServer;
  readonly address: Address;
  /** The address for commands, if it has no kind. Their calls are closed where those of a process end the test. */
  readonly commandAddress: Address;
  /** Undefined as long as the server is not known to get a private one. */
  kind: ServerKind | undefined;
  /** Whether a client has sent a request to its private server. */
  isUsed: boolean;
  /** Whether variables lead clients to its port that would have called a unix socket. */
  replacesSocket: boolean;
}

export interface ReplacementContext {
  readonly guard: CallGuard;
  readonly listeners: Listeners;
  readonly testSockets: TestSockets;
  readonly report: Report;
  plan(): RunPlan;
  isEnding(): boolean;
  readonly relay: Relay | null;
  /** Resolves when the run knows the services that the replacements are. */
  publishServices(): Promise<void>;
  /** Resolves to the program that keeps a private server from the outside servers, or to undefined if there is no sandbox. */
  serverSandbox(): Promise<readonly string[] | undefined>;
  /** Judges a connection to the replacement at this port, which has no private server. */
  judge(server: OutsideServer, role: CallerRole, port: number): Promise<Judgement>;
}

/** Where a connection to a replacement comes from. Null if the relay no longer knows. */
type Origin = 'socket' | { readonly port: number; readonly isRelayed: boolean } | null;

/** How long the check whether a service is up may keep its connection. */
const checkMsMax = 1_000;

export class Replacements {
  /** Those that listen. */
  readonly all: Replacement[] = [];
  /** What the files of frameworks say. */
  configured: readonly ConfiguredDatabase[] = [];
  readonly #context: ReplacementContext;
  readonly #opening = new Map<string, Promise<Replacement>>();
  readonly #servers = new Map<Replacement, PrivateServer>();
  readonly #paths = new Map<string, Promise<string>>();
  /** The connections in which calls to a unix socket pass the relay. */
  readonly #relayedSockets = new Set<Socket>();

  constructor(context: ReplacementContext) {
    this.#context = context;
  }

  /** Whether a client waits for a copy. */
  get isAwaited(): boolean {
    return this.#servers.values().some(({ isAwaited }) => isAwaited);
  }

  failureHints(): readonly Qualifier[] {
    return [...this.#servers].flatMap(([{ server }, { waitedMs }]) => lateCopyHints(server, waitedMs));
  }

  /** Resolves to the one replacement of this server. */
  async open(server: OutsideServer, kind: ServerKind | undefined): Promise<Replacement> {
    const replacement = await this.#opening.getOrInsertComputed(keyOf(server), () => this.#listen(server, kind));
    replacement.kind ??= kind;
    return replacement;
  }

  /** Opens the port that has been closed in place of a server. Rejects if the test listens there itself. */
  async reopen(server: OutsideServer, port: number): Promise<void> {
    await this.#listen(server, undefined, port);
  }

  /** A client with a fixed folder for its socket and our port looks for a socket that does not exist. */
  at(target: Target): Replacement | undefined {
    return this.all.find(({ address, commandAddress, kind }) =>
      'path' in target
        ? kind?.portOfSocket(target.path) === address.port && !existsSync(target.path)
        : [address.port, commandAddress.port].includes(target.port) && isLocalhost(target.host),
    );
  }

  /** Returns the name by which faults reach it. Null if it has no private server, or if a search leaves out its address. */
  serviceOf({ server, kind }: Replacement): string | null {
    const plan = this.#context.plan();
    if (kind === undefined) return null;
    if (server.service !== null && plan.services.some(({ name }) => name === server.service?.name))
      return server.service.name;
    return plan.options.unfaultedAddresses?.includes(keyOf(server))
      ? null
      : implicitName(kind.scheme, server.address, plan);
  }

  /** Resolves to the address at which this caller reaches it: through the relay, if there is one. */
  async addressFor(replacement: Replacement, caller: string): Promise<Address> {
    if (caller === unrelayedCaller) return replacement.commandAddress;
    const [relay, server] = [this.#context.relay, this.serviceOf(replacement)];
    if (relay === null || server === null) return replacement.address;
    return { host: '127.0.0.1', port: await relay.portFor({ caller, server }, replacement.address) };
  }

  /** The same with a unix socket, which only this user can reach. */
  pathFor(replacement: Replacement, caller: string): Promise<string> {
    const open = async (): Promise<string> => {
      const address = await this.addressFor(replacement, caller);
      return this.#context.testSockets.listenOnPath((socket) => {
        if (address === replacement.address) return void this.#serve(replacement, socket);
        const relayed = connectTo(address).once('close', () => this.#relayedSockets.delete(relayed));
        this.#relayedSockets.add(relayed);
        splice(socket, relayed);
      });
    };
    return this.#paths.getOrInsertComputed(`${replacement.address.port} ${caller}`, open);
  }

  /** The error is why the files rule out a private server. */
  privateServerOf(replacement: Replacement, kind: ServerKind): Result<PrivateServer, string> {
    const known = this.#servers.get(replacement);
    if (known !== undefined) return ok(known);
    const { server } = replacement;
    const { guard, plan, report, isEnding } = this.#context;
    const [refusal] = server.mentions.flatMap(({ text }) => (text === null ? [] : (kind.refusalOf(text) ?? [])));
    if (refusal !== undefined) return err(refusal);
    const configured = this.configured.filter(({ scheme }) => scheme === kind.scheme);
    const logins = loginsOf(server, kind.scheme, searchedEnvironments(plan()), configured);
    if (!logins.ok) return logins;
    const name = describeServer(server);
    const created = new PrivateServer(kind, guard.developmentOf(server, kind), logins.value, {
      sandbox: this.#context.serverSandbox,
      onProgress: (text) => report(`copying ${name}: ${text}`),
      onUnread: (unread) =>
        report(qualifier('unread-settings', `the private server for ${name} may differ from it: ${unread.join('; ')}`)),
      onDied: (clause) => {
        // A `stop` command may shut it down.
        if (!isEnding())
          report(
            qualifier(
              'private-server-died',
              `the test's private server for ${name} ${clause}, and no fault has done that`,
            ),
          );
      },
      onRefused: (reason) => report(noPrivateServer([{ server, reason }])),
    });
    this.#servers.set(replacement, created);
    return ok(created);
  }

  serverOf(service: string): PrivateServer | undefined {
    return this.#servers.entries().find(([replacement]) => this.serviceOf(replacement) === service)?.[1];
  }

  async look(): Promise<void> {
    await Promise.all(this.#servers.values().map((server) => server.look()));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#servers.values()].map((server) => server.close()));
  }

  async #listen(server: OutsideServer, kind: ServerKind | undefined, port = 0): Promise<Replacement> {
    const listen = (role: CallerRole): Promise<Address> =>
      this.#context.testSockets.listenOnPort((socket) => void this.#serve(replacement, socket, role), port);
    const address = await listen('process');
    const commandAddress = kind === undefined && port === 0 ? await listen('command') : address;
    const replacement: Replacement = { server, address, commandAddress, kind, isUsed: false, replacesSocket: false };
    this.all.push(replacement);
    return replacement;
  }

  /** The relay is part of this process, so a connection that it has passed on is judged by its origin. */
  async #originOf({ remotePort }: Socket): Promise<Origin> {
    if (remotePort === undefined) return 'socket';
    const relay = this.#context.relay;
    const port = relay === null ? remotePort : await relay.originOf(remotePort);
    if ([...this.#relayedSockets].some(({ localPort }) => localPort === port)) return 'socket';
    return port === null ? null : { port, isRelayed: port !== remotePort };
  }

  /** Resolves to the known process that has made a connection. For a unix socket, that is this one. */
  async #callerOf(socket: Socket): Promise<number | null> {
    const origin = await this.#originOf(socket);
    if (origin === 'socket') return process.pid;
    return (
      origin && this.#context.listeners.callerAt(origin.port, origin.isRelayed ? null : (socket.localPort ?? null))
    );
  }

  /**
   * Resolves when a client uses the server, and rejects if it leaves first. The check whether a service is up comes from this process, sends
   * nothing, and does not pass the relay.
   */
  async #untilUsed(replacement: Replacement, { probe }: ServerKind, socket: Socket): Promise<void> {
    const origin = replacement.isUsed ? null : await this.#originOf(socket);
    const mayBeCheck = origin === null || origin === 'socket' || !origin.isRelayed;
    if (mayBeCheck && probe.request.length > 0) socket.unshift(await readBytes(socket));
    else if (mayBeCheck && origin !== 'socket' && !replacement.isUsed) {
      const ended = finished(socket, { writable: false }).catch(() => {});
      const caller = await this.#callerOf(socket);
      if (caller === null || caller === process.pid) await within(ended, checkMsMax);
      if (socket.readableEnded || socket.destroyed) throw new Error('the connection has ended');
    }
    if (replacement.isUsed) return;
    replacement.isUsed = true;
    void this.#context.publishServices();
  }

  /** Never rejects. */
  async #serve(replacement: Replacement, socket: Socket, role: CallerRole = 'process'): Promise<void> {
    const { server, address } = replacement;
    try {
      if (replacement.kind === undefined) {
        const { decision, kind } = await this.#context.judge(server, role, address.port);
        if (decision === 'direct')
          return splice(socket, connectTo(server.address ?? { path: server.sockets[0] ?? '' }));
        if (decision === 'private') replacement.kind = kind;
      }
      const { kind } = replacement;
      if (kind === undefined) return void socket.destroy();
      await this.#untilUsed(replacement, kind, socket);
      const hasCalledSocket = async (): Promise<boolean> => (await this.#originOf(socket)) === 'socket';
      const isKnown = async (): Promise<boolean> => (await this.#callerOf(socket)) !== null;
      const isKnownAtSocket = replacement.replacesSocket ? isKnown : hasCalledSocket;
      const privateServer = this.privateServerOf(replacement, kind);
      if (privateServer.ok)
        return await privateServer.value.serve({ socket, hasCalledSocket, isKnown, isKnownAtSocket });
      this.#context.report(noPrivateServer([{ server, reason: privateServer.error }]));
      socket.destroy();
    } catch {
      socket.destroy();
    }
  }
}
