/** What a test gets in place of each outside server: a stand-in, behind which a private server runs if the server's kind has one. */
import type { Socket } from 'node:net';
import { qualifier } from '../../base/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Relay } from '../../faults/links/relay.ts';
import { type Address, unrelayedCaller } from '../../supervisor/participant.ts';
import type { RunPlan } from '../plan.ts';
import type { Report } from '../report.ts';
import type { CallGuard } from './call-guard.ts';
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

export class Substitutes {
  /** Those whose stand-ins listen. */
  readonly all: Substitute[] = [];
  readonly #context: SubstituteContext;
  readonly #opening = new Map<string, Promise<Substitute>>();
  readonly #servers = new Map<Substitute, PrivateServer>();
  readonly #paths = new Map<string, Promise<string>>();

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
      return this.#context.standIns.listenOnPath((socket) =>
        address === substitute.address
          ? void this.#serve(substitute, socket, async () => process.pid)
          : splice(socket, connectTo(address)),
      );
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
    const logins = refusal === undefined ? loginsOf(server, searchedEnvironments(plan())) : err(refusal);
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
    const address = await this.#context.standIns.listenOnPort(
      (socket) => void this.#serve(substitute, socket, () => this.#callerOf(socket, address)),
    );
    const substitute: Substitute = { server, address, kind: undefined, isUsed: false, replacesSocket: false };
    this.all.push(substitute);
    return substitute;
  }

  /** The relay is part of this process, so a connection that it has passed on is judged by its origin. */
  async #callerOf({ remotePort = 0 }: Socket, standIn: Address): Promise<number | null> {
    const relay = this.#context.relay();
    const origin = relay === null ? remotePort : await relay.originOf(remotePort);
    return origin === null
      ? null
      : this.#context.listeners.callerAt(origin, origin === remotePort ? standIn.port : null);
  }

  /** Resolves when a client uses the server. The check whether a service is up sends nothing, and does not pass the relay. */
  async #untilUsed(substitute: Substitute, socket: Socket): Promise<void> {
    const { remotePort = 0 } = socket;
    const origin = substitute.isUsed ? remotePort : await this.#context.relay()?.originOf(remotePort);
    if ((origin ?? remotePort) === remotePort) socket.unshift(await readBytes(socket));
    if (substitute.isUsed) return;
    substitute.isUsed = true;
    void this.#context.publishServices();
  }

  /** `findCaller` resolves to a known process, which is this one for a call to a unix socket. Never rejects. */
  async #serve(substitute: Substitute, socket: Socket, findCaller: () => Promise<number | null>): Promise<void> {
    const { server } = substitute;
    try {
      const kind = substitute.kind ?? (await this.#context.judge(substitute));
      if (kind === null) return void socket.destroy();
      if (kind === 'direct') return splice(socket, connectTo(server.address ?? { path: server.sockets[0] ?? '' }));
      substitute.kind = kind;
      await this.#untilUsed(substitute, socket);
      const isKnown = async (): Promise<boolean> => (await findCaller()) !== null;
      const isKnownAtSocket = async (): Promise<boolean> =>
        substitute.replacesSocket ? isKnown() : (await findCaller()) === process.pid;
      const privateServer = this.privateServerOf(substitute, kind);
      if (privateServer.ok) return await privateServer.value.serve({ socket, isKnown, isKnownAtSocket });
      this.#context.report(noPrivateServer([{ server, reason: privateServer.error }]));
      socket.destroy();
    } catch {
      socket.destroy();
    }
  }
}
