/** Replaces the servers that the variables of a test name: with a stand-in if they are up, and with a closed port if they are down. */
import { existsSync } from 'node:fs';
import { type Qualifier, qualifier } from '../../../base/qualifier.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import type { Address } from '../../../supervisor/participant.ts';
import { releasePort } from '../../../supervisor/ports/claims.ts';
import { usesContainers } from '../../../supervisor/ready/container-command.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import type { Move, SocketMove } from '../../../supervisor/services/moved-addresses.ts';
import { isStore, mail, protocolAtPort } from '../../../supervisor/services/protocols.ts';
import { configuredDatabases } from '../files/frameworks/configured-databases.ts';
import { claimFreePort } from '../servers/free-port.ts';
import type { ServerKind } from '../servers/kind.ts';
import { kindOf, kinds } from '../servers/kinds.ts';
import { storeProcesses } from '../servers/listeners.ts';
import {
  describeServer,
  keyOf,
  namedProtocol,
  type OutsideServer,
  searchedEnvironments,
  serversIn,
  variablesOf,
} from '../servers/named-servers.ts';
import type { RefusedServer } from '../servers/refusals.ts';
import { sharedServers } from '../servers/shared-servers.ts';
import { writeBeside } from '../servers/stand-ins.ts';
import { type Substitute, type SubstituteContext, Substitutes } from '../servers/substitutes.ts';
import { CallGuard, type Judgement } from './call-guard.ts';
import type { Leading } from './leading.ts';
import { type DeniedStore, deniedStores } from './sandbox/denied-stores.ts';
import { Sandbox } from './sandbox/sandbox.ts';
import {
  defaultPortOf,
  defaultServer,
  isTakenOver,
  localServers,
  runsOwnServer,
  sharedBrokerHints,
  socketsIn,
  treatmentOf,
} from './survey.ts';

/** Whose calls the tap judges, and whether it can redirect a unix socket. */
export type TapCoverage = Readonly<Record<'processes' | 'commands' | 'sockets', boolean>>;

export interface Audience {
  readonly isTapped: boolean;
  readonly isProcess: boolean;
  /** Whether development may be made to refuse its logins. */
  readonly isGuarded: boolean;
  readonly tap: TapCoverage;
}

interface Replacement {
  /** The server as the files name it. */
  readonly server: OutsideServer;
  readonly substitute: Substitute;
  /** Who needs it in the variables: everybody, everybody without the tap, or only such a process. */
  readonly scope: 'all' | 'untapped' | 'process';
}

export class Replacements {
  readonly guard: CallGuard;
  readonly substitutes: Substitutes;
  readonly sandbox: Sandbox;
  /** Whether an outside store was running when the files were read. */
  hasStore = false;
  readonly #context: Omit<SubstituteContext, 'guard'>;
  /** By the key of the server. A reload may add others. */
  readonly #replaced = new Map<string, Replacement>();
  readonly #closed = new Map<string, Move & { readonly server: OutsideServer }>();
  /** The kinds of which the test may use a server that is not private. */
  #unguarded: readonly ServerKind[] = [];

  constructor(context: Omit<SubstituteContext, 'guard'>) {
    this.#context = context;
    this.guard = new CallGuard(context.listeners);
    this.substitutes = new Substitutes({ ...context, guard: this.guard });
    this.sandbox = new Sandbox(context.standIns);
  }

  get closed(): readonly Move[] {
    return [...this.#closed.values()];
  }

  /** Resolves to the servers that refuse the test. `work` says what is made for the others. */
  async provide(
    named: readonly OutsideServer[],
    tap: TapCoverage,
    work: 'nothing' | 'dumps' | 'servers',
  ): Promise<readonly RefusedServer[]> {
    const plan = this.#context.plan();
    const [local, shared] = await Promise.all([localServers(named), sharedServers(plan, named)]);
    this.guard.settings = {
      named: local,
      shared: new Set([...shared].map((key) => (key.startsWith('/') ? realPath(key) : key))),
      tolerated: new Set(plan.options.toleratedAddresses),
      isTakenOver: (address, serverClass) => isTakenOver(address, serverClass, plan),
    };
    const isShared = (server: OutsideServer): boolean => shared.has(keyOf(server));
    const added = local.filter(
      (server) => !isShared(server) && !this.#replaced.has(keyOf(server)) && !this.#closed.has(keyOf(server)),
    );
    const refused = (await Promise.all(added.map((server) => this.#replace(server, tap)))).flat();
    await this.#replaceUnnamed(tap, shared);
    const usable = named.filter((server) => isShared(server) || !local.includes(server));
    this.#unguarded = kinds.filter(
      (kind) =>
        usable.some(
          (server) =>
            kindOf(namedProtocol(server) ?? protocolAtPort(server.address?.port ?? 0)) === kind ||
            namedProtocol(server) === undefined,
        ) ||
        (plan.config.testHosts ?? []).length > 0 ||
        plan.planned.specs.some(({ command }) => usesContainers(command)),
    );
    const { oldPorts } = this.#context.listeners;
    this.hasStore ||=
      [...this.#replaced.values()].some(({ scope }) => scope !== 'process') ||
      [...oldPorts].some((port) => isStore(protocolAtPort(port))) ||
      storeProcesses().length > 0;
    if (this.hasStore) this.substitutes.configured = await configuredDatabases(plan);
    if (!tap.processes) refused.push(...(await this.#refusedForFixedAddresses()));
    if (!tap.processes && this.hasStore && refused.length === 0)
      refused.push(...(await this.#denyStores(named.filter((server) => !local.includes(server)))));
    if (refused.length > 0 || work === 'nothing') return refused;

    // A copy can take longer than the timeout of its first client.
    const ofFrameworks = [...this.#replaced.values()].flatMap(({ server, substitute: { kind }, scope }) =>
      scope === 'untapped' &&
      this.substitutes.configured.some(
        ({ scheme, localPort }) => scheme === kind?.scheme && [0, server.address?.port].includes(localPort ?? -1),
      )
        ? server
        : [],
    );
    const prepared = (
      await Promise.all([...added, ...ofFrameworks].map((server) => this.#prepare(server, work)))
    ).flat();
    const copied = this.substitutes.all.find(
      ({ kind, server }) => kind !== undefined && !kind.startsEmpty && server.mentions.length > 0,
    );
    for (const hint of copied === undefined ? [] : sharedBrokerHints(named.filter(isShared), copied.server))
      this.#context.report(hint);
    return prepared;
  }

  /** Resolves to where this caller finds the stand-ins. Without the tap, its addresses are those of the relay, if there is one. */
  async leadingOf(caller: string, { isTapped, isProcess, isGuarded, tap }: Audience): Promise<Leading> {
    const plan = this.#context.plan();
    const seesSockets = isTapped && tap.sockets;
    const replaced = [...this.#replaced.values()].filter(
      ({ scope }) => scope === 'all' || (scope === 'untapped' ? !seesSockets : isProcess && !isTapped),
    );
    const addressOf = async (substitute: Substitute): Promise<Address> =>
      isTapped ? substitute.address : this.substitutes.addressFor(substitute, caller);
    const moves: Move[] = isTapped ? [] : [...this.closed].map(({ from, to }) => ({ from, to }));
    const socketMoves: SocketMove[] = [];
    for (const { server, substitute } of replaced) {
      if (server.address !== null) moves.push({ from: server.address, to: await addressOf(substitute) });
      substitute.replacesSocket ||= server.sockets.length > 0;
      // A path that has a port is replaced as an address.
      for (const from of server.sockets.filter((path) => substitute.kind?.portOfSocket(path) == null))
        socketMoves.push({ from, to: await this.substitutes.pathFor(substitute, caller) });
    }

    const defaults = kinds.map(async (kind) => {
      const own = replaced.filter(({ substitute }) => substitute.kind === kind);
      const isDefault = ({ server }: Replacement): boolean => server.address?.port === defaultPortOf(kind, plan);
      // Otherwise a plain `psql` or `dropdb` would find no server at all.
      const isOnlyOne =
        own.length === 1 && ![...this.#replaced.values()].some(isDefault) && !this.#unguarded.includes(kind);
      const { server, substitute } = own.find(isDefault) ?? (isOnlyOne ? own[0] : undefined) ?? {};
      const address = moves.find((move) => move.from === server?.address)?.to;
      if (kind.defaults === undefined || address === undefined || substitute === undefined || runsOwnServer(kind, plan))
        return [];
      substitute.replacesSocket = true;
      const { filesFor } = kind.defaults;
      const path = filesFor === undefined ? '' : await this.substitutes.pathFor(substitute, caller);
      const socket = filesFor === undefined ? null : { path, files: writeBeside(path, filesFor(address, path)) };
      return {
        clients: kind.defaults,
        standIn: { address, socket },
        isGuarded: isGuarded && !isTapped && !this.#unguarded.includes(kind),
      };
    });
    return { moves, socketMoves, defaults: (await Promise.all(defaults)).flat() };
  }

  /** Returns what may explain a failure before the first fault. */
  failureHints(): readonly Qualifier[] {
    const empty = this.substitutes.all.filter(({ kind, isUsed }) => isUsed && kind?.startsEmpty === true);
    const closed = [...this.#closed.values()].filter(({ server }) => variablesOf(server).length > 0);
    return [
      ...empty.map(({ server }) =>
        qualifier(
          'empty-server',
          `the test's private server for ${describeServer(server)} starts empty: if the application needs keys, write them with --prepare of a search, setup of a scenario, or a task`,
        ),
      ),
      ...closed.map(({ server }) =>
        qualifier(
          'closed-port',
          `${describeServer(server)} was down, so it is closed for the test: start it first, or give the entry that listens there the setting port`,
        ),
      ),
    ];
  }

  async close(): Promise<void> {
    this.sandbox.close();
    await this.substitutes.close();
    await Promise.all(this.closed.map(({ to }) => releasePort(to.port)));
  }

  /** Judges a call of a process at the first way to the server that is open. A server may have only its socket. */
  async #judge({ address, sockets }: OutsideServer): Promise<Judgement> {
    const caller = { isCommand: false, hasDevelopmentCopyAt: () => false };
    const paths = sockets.filter((path) => existsSync(path)).map((path) => ({ path: realPath(path) }));
    const [first = { path: '' }, ...others] = [...paths, ...(address === null ? [] : [address])];
    let judgement = await this.guard.judge(first, caller);
    for (const target of others)
      if (judgement.ownership === 'absent') judgement = await this.guard.judge(target, caller);
    return judgement;
  }

  async #replace(server: OutsideServer, tap: TapCoverage): Promise<readonly RefusedServer[]> {
    let found = server;
    const judge = async (): Promise<Judgement> => {
      const judgement = await this.#judge(server);
      found = judgement.server;
      return judgement;
    };
    const treatment = await treatmentOf(server, { plan: this.#context.plan(), hasTap: tap.processes, judge });
    if (treatment.type === 'refused') return [{ server, reason: treatment.reason }];
    if (treatment.type === 'stand-in')
      this.#replaced.set(keyOf(server), {
        server,
        substitute: await this.substitutes.open(found, treatment.kind),
        scope: 'all',
      });
    if (treatment.type !== 'closed' || server.address === null) return [];
    const port = await claimFreePort();
    if (!port.ok) return [{ server, reason: port.error }];
    this.#closed.set(keyOf(server), { server, from: server.address, to: { host: '127.0.0.1', port: port.value } });
    return [];
  }

  /** Gives a stand-in to the servers at the default addresses of clients, and without the tap to all others that a variable names. */
  async #replaceUnnamed(tap: TapCoverage, shared: ReadonlySet<string>): Promise<void> {
    const plan = this.#context.plan();
    const { oldPorts } = this.#context.listeners;
    const isNew = (server: OutsideServer): boolean => !this.#replaced.has(keyOf(server)) && !shared.has(keyOf(server));
    for (const kind of kinds.filter(({ defaults }) => defaults !== undefined)) {
      const server = await defaultServer(kind, plan, oldPorts);
      const judgement = server !== null && isNew(server) ? await this.#judge(server) : null;
      if (server === null || judgement?.decision !== 'private') continue;
      this.#replaced.set(keyOf(server), {
        server,
        substitute: await this.substitutes.open(judgement.server, judgement.kind),
        scope: 'untapped',
      });
    }
    for (const path of tap.sockets ? [] : socketsIn(searchedEnvironments(plan))) {
      const server = { address: null, sockets: [path], service: null, mentions: [] };
      const judgement = isNew(server) ? await this.#judge(server) : null;
      if (judgement?.decision !== 'private' && judgement?.decision !== 'refused') continue;
      const substitute = await this.substitutes.open(judgement.server, judgement.kind);
      this.#replaced.set(keyOf(server), { server, substitute, scope: 'untapped' });
    }
    const found = tap.processes
      ? []
      : searchedEnvironments(plan).flatMap((env) => serversIn({ ...plan.environment, ...env }));
    for (const { address } of found) {
      if (address === null || !isLocalhost(address.host) || !oldPorts.has(address.port)) continue;
      const server = this.guard.serverAt(address);
      const isExempt = namedProtocol(server) === mail || this.guard.settings.tolerated.has(keyOf(server));
      if (
        !isNew(server) ||
        isExempt ||
        !['outside', 'start'].includes(await this.#context.listeners.ownershipOf(address))
      )
        continue;
      this.#replaced.set(keyOf(server), {
        server,
        substitute: await this.substitutes.open(server, undefined),
        scope: 'process',
      });
    }
  }

  /** Resolves to the servers that need the sandbox, and cannot get it. `elsewhere` are the named servers of other machines. */
  async #denyStores(elsewhere: readonly OutsideServer[]): Promise<readonly RefusedServer[]> {
    const replaced = [...this.#replaced.values()].filter(({ scope }) => scope !== 'process');
    const servers = replaced.map(({ server }) => server);
    const stores = await deniedStores(this.guard, servers, this.#context.listeners.oldPorts);
    // The sandbox denies a port on every host.
    const hasTestHosts = (this.#context.plan().config.testHosts ?? []).length > 0;
    const isUsedElsewhere = ({ target, server }: DeniedStore): boolean =>
      'port' in target &&
      (elsewhere.some(({ address }) => address?.port === target.port) ||
        (hasTestHosts && server.mentions.length === 0));
    const required = replaced.filter(
      ({ scope, server, substitute: { kind } }) =>
        scope === 'all' && (hasNoGuard(kind) || variablesOf(server).length === 0),
    );
    return this.sandbox.deny(
      stores.filter((store) => !isUsedElsewhere(store)),
      required.map(({ server }) => server),
    );
  }

  /** Without the tap, a driver in C that takes development's address from a framework's file can only fail. */
  async #refusedForFixedAddresses(): Promise<readonly RefusedServer[]> {
    const unguarded = kinds.filter(hasNoGuard);
    const refused: RefusedServer[] = [];
    for (const { scheme, file, fixed } of this.substitutes.configured) {
      const kind = unguarded.find((own) => own.scheme === scheme);
      if (kind?.defaults === undefined || fixed === null) continue;
      if (!('path' in fixed) && !isLocalhost(fixed.host)) continue;
      const server = 'path' in fixed ? { address: null, sockets: [fixed.path] } : { address: fixed, sockets: [] };
      const judgement = await this.#judge({ ...server, service: null, mentions: [] });
      const reason = `${file} has its ${'path' in fixed ? 'socket' : 'port'}, which only the tap can redirect: ${kind.defaults.remedy}`;
      if (judgement.decision === 'private' && !refused.some((known) => known.reason === reason))
        refused.push({ server: judgement.server, reason });
    }
    return refused;
  }

  async #prepare(server: OutsideServer, work: 'dumps' | 'servers'): Promise<readonly RefusedServer[]> {
    const substitute = this.#replaced.get(keyOf(server))?.substitute;
    if (substitute?.kind === undefined) return [];
    const own = this.substitutes.privateServerOf(substitute, substitute.kind);
    const prepared = own.ok ? await (work === 'dumps' ? own.value.dump() : own.value.prepare()) : own;
    return prepared.ok ? [] : [{ server, reason: prepared.error }];
  }
}

/** Whether its drivers in C take defaults from variables, but no variable makes development refuse their login. */
function hasNoGuard(kind: ServerKind | undefined): boolean {
  return kind?.defaults !== undefined && kind.defaults.guardIn === undefined;
}
