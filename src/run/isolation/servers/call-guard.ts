/** Gathers the facts about a call of a test, and has `policy.ts` decide. Every routing asks here. */

import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { system } from '../../../base/system/system.ts';
import { tryOr } from '../../../base/try-or.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import type { Address } from '../../../supervisor/participant.ts';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { isOfThisMachine } from '../../../supervisor/services/network.ts';
import {
  isStore,
  mail,
  type Protocol,
  storeAtPort,
  storeOfProgram,
  storeOfSocket,
} from '../../../supervisor/services/protocols.ts';
import type { RunPlan } from '../../project/plan.ts';
import {
  type CallerRole,
  type CallFacts,
  type Decision,
  decide,
  type ObservedFacts,
  type Ownership,
  type ServerClass,
} from '../policy/policy.ts';
import { isToolProgram, toolPorts, xdebugPort } from '../policy/tools.ts';
import type { Development, ServerKind } from './kind.ts';
import { kindOf, kinds } from './kinds.ts';
import { hiddenStoresOfOwner, type Listeners, programIn, type StoreProcess, storeProcesses } from './listeners.ts';
import { keyOf, namedProtocol, type OutsideServer, searchedEnvironments } from './named-servers.ts';
import { containerAt, type PublishingContainer, publishedPorts } from './place.ts';
import { type Identity, probeServer } from './probe.ts';
import { sharedContainerAt, sharedServers } from './shared-servers.ts';

/** It has the observed facts on which the decision depends. */
export interface Judgement extends Partial<ObservedFacts> {
  readonly decision: Decision;
  readonly server: OutsideServer;
  /** Present if the server is of a kind that gets a private one, and has been recognized. */
  readonly kind?: ServerKind | undefined;
}

export interface Caller {
  readonly role: CallerRole;
  /** Whether a participant of the run has this address. */
  isOfRun?(address: Address): boolean;
  /** Whether `start` runs one of the test's entries at this port. */
  hasDevelopmentCopyAt?(port: number): boolean;
}

/** Where the facts about a TCP server come from. */
export interface Observer {
  ownershipOf(address: Address): Promise<Ownership>;
  /** Returns the command line of the listener. Empty if it is hidden. */
  programAt(port: number): string;
  containerAt(address: Address): Promise<PublishingContainer | null>;
  /** Whether it may connect to a server that no file names as a mail server. */
  readonly mayProbe: boolean;
}

export class CallGuard {
  readonly observer: Observer;
  readonly #listeners: Listeners;
  #plan: RunPlan;
  #named: readonly OutsideServer[] = [];
  /** The result of `sharedServers`, with real paths. */
  #shared: ReadonlySet<string> = new Set();
  #toolPorts: ReadonlySet<number> = new Set();
  /** Every process may call the same socket, as that of the name service, and the search for its owner is slow. */
  readonly #holders = new Map<string, StoreProcess | undefined>();
  readonly #hiddenHolders = new Map<string, readonly StoreProcess[]>();
  readonly #identities = new Map<string, Promise<Identity>>();

  constructor(listeners: Listeners, plan: RunPlan) {
    [this.#listeners, this.#plan] = [listeners, plan];
    this.observer = {
      ownershipOf: (address) => listeners.ownershipOf(address),
      programAt: (port) => system.portHolder(port)?.command ?? '',
      containerAt,
      mayProbe: true,
    };
  }

  /** Call this whenever the files have been read. `local` are those of the `named` servers that are on this machine. */
  async configure(plan: RunPlan, named: readonly OutsideServer[], local: readonly OutsideServer[]): Promise<void> {
    const shared = await sharedServers(plan, named);
    [this.#plan, this.#named] = [plan, local];
    this.#shared = new Set(shared.values().map((key) => (key.startsWith('/') ? realPath(key) : key)));
    // Our own arguments include the command of `test`.
    const commands = [process.argv.join(' '), ...plan.planned.specs.map(({ command }) => command)];
    this.#toolPorts = toolPorts(searchedEnvironments(plan), commands);
  }

  async judge(target: Target, caller: Caller, observer = this.observer): Promise<Judgement> {
    if ('path' in target) return this.#judgeSocket(target.path, caller);
    const server = this.serverAt(target);
    const facts = this.#factsOf(server, caller);
    const ownershipOf = async (): Promise<Ownership> => {
      const found = await observer.ownershipOf(target);
      const mayBeOwn = found === 'new' && facts.address === 'store';
      return mayBeOwn && (await this.#listeners.hasNewContainerAt(target)) ? 'own' : found;
    };
    const known = caller.isOfRun?.(target) ? { ...facts, address: 'run' as const } : facts;
    return this.#decide(server, known, ownershipOf, () => this.#identityOf(server, observer));
  }

  /** Judges a call at the first way to the server that is open. A server may have only its socket. */
  async judgeServer(
    { address, sockets }: Pick<OutsideServer, 'address' | 'sockets'>,
    caller: Caller,
  ): Promise<Judgement> {
    const paths = sockets.filter((path) => existsSync(path)).map((path) => ({ path: realPath(path) }));
    const [first = { path: sockets[0] ?? '' }, ...others] = [...paths, ...(address === null ? [] : [address])];
    let judgement = await this.judge(first, caller);
    for (const target of others) if (judgement.ownership === 'absent') judgement = await this.judge(target, caller);
    return judgement;
  }

  /** Whether the policy allows the calls to this server, whatever listens there. */
  alwaysAllows(server: OutsideServer): boolean {
    return decide(this.#factsOf(server, { role: 'process' })) === 'direct';
  }

  /** Resolves to an observer for all ports that listened before the test. It looks once, and disturbs no server. */
  async observerOfOldPorts(): Promise<Observer> {
    const [ownershipOf, table, published] = await Promise.all([
      this.#listeners.ownershipOfOldPorts(),
      system.listeners(),
      publishedPorts(),
    ]);
    const programs = system.programs();
    const pids = new Map(
      programs.all.keys().flatMap((pid) => (table?.of(pid) ?? []).map(({ port }) => [port, pid] as const)),
    );
    return {
      ownershipOf: async ({ port }) => ownershipOf(port),
      programAt: (port) => programs.program(pids.get(port) ?? 0).command,
      containerAt: async ({ port }) => published.get(port) ?? null,
      mayProbe: false,
    };
  }

  /** Returns the named server at this address of this machine, or else one without names. */
  serverAt(target: Address): OutsideServer {
    // Most servers listen on several addresses of the machine.
    const isAt = ({ address }: OutsideServer): boolean => address?.port === target.port;
    const named = this.#named;
    const address = isLocalhost(target.host) ? { ...target, host: 'localhost' } : target;
    const unnamed = { address, sockets: [], service: null, mentions: [] };
    return named.find((server) => keyOf(server) === keyOf(unnamed)) ?? named.find(isAt) ?? unnamed;
  }

  /** Returns all ways to a server of this kind. Scans the processes. */
  developmentOf({ address, sockets }: OutsideServer, kind: ServerKind): Development {
    const pid = address === null ? this.#holderOf(sockets[0] ?? '')?.pid : system.portHolder(address.port)?.pid;
    const bound = pid == null ? [] : [...system.unixPaths([pid])].filter((path) => path.startsWith('/'));
    const isStoreProcess = pid != null && storeOfProgram(programIn(system.program(pid).command)) !== undefined;
    const usual = address === null ? [] : kind.defaultSockets(address.port);
    const all = [...sockets, ...(isStoreProcess ? bound : usual)].filter((path) => existsSync(path)).map(realPath);
    return { address, sockets: [...new Set(all)], pid: isStoreProcess ? pid : null };
  }

  /** A socket is known by the program of its owner, by its name, or by a probe if its owner may be a store that hides its sockets. */
  async #judgeSocket(path: string, caller: Caller): Promise<Judgement> {
    const named = this.#named.find(({ sockets }) => sockets.some((own) => realPath(own) === path));
    const holder = existsSync(path) ? this.#holderOf(path) : undefined;
    const hidden = holder === undefined ? this.#hiddenHoldersOf(path) : [];
    const known = holder?.protocol ?? storeOfSocket(path) ?? (named && namedProtocol(named));
    const protocol = known ?? (hidden.length === 0 ? undefined : await this.#probedStoreAt(path));
    const alone = named ?? { address: null, sockets: [path], service: null, mentions: [] };
    const isOfStore = isStore(protocol) || named !== undefined;
    const found = isOfStore ? await this.#listeners.ownershipOfSocket(path, holder?.pid) : 'outside';
    const isOutside = isOfStore && found !== 'own' && found !== 'absent';
    const port = isOutside ? await this.#portBeside(path, protocol, holder, hidden) : null;
    const atPort = port === null ? null : this.serverAt({ host: 'localhost', port });
    const server =
      atPort === null
        ? { ...alone, address: null, sockets: [path] }
        : {
            ...(atPort.mentions.length > 0 ? atPort : alone),
            address: atPort.address,
            sockets: [path, ...atPort.sockets],
          };
    // A server that has restarted has a new socket.
    const ownership = found === 'new' && port !== null && this.#listeners.oldPorts.has(port) ? 'outside' : found;
    const isDefault = kinds.some((kind) =>
      kind
        .defaultSockets(protocol?.port ?? 0)
        .map(realPath)
        .includes(path),
    );
    const isStoreAddress =
      named !== undefined || isDefault || /^(?:\/private)?(?:\/var)?\/run\/\w+$/.test(dirname(path));
    const address = !isOfStore ? 'socket' : isStoreAddress ? 'store' : 'other';
    const identify = async (): Promise<Identity> => protocol ?? this.#identityOf(server, this.observer);
    return this.#decide(server, { ...this.#factsOf(server, caller), address }, async () => ownership, identify);
  }

  /** Returns the facts that the files give. */
  #factsOf(server: OutsideServer, caller: Caller): CallFacts {
    const port = server.address?.port ?? 0;
    const isStoreAddress = storeAtPort(port) !== undefined || isNamedStore(server);
    const isTolerated = this.#plan.options.toleratedAddresses?.includes(keyOf(server)) === true;
    return {
      caller: caller.role,
      address: isStoreAddress ? 'store' : this.#toolPorts.has(port) ? 'tool' : 'other',
      consent: this.#isShared(server) ? 'shared' : isTolerated ? 'tolerated' : 'none',
      isDevelopmentCopy: caller.hasDevelopmentCopyAt?.(port) === true,
    };
  }

  /** Observes what the policy asks for, until it has decided. */
  async #decide(
    server: OutsideServer,
    known: CallFacts,
    ownershipOf: () => Promise<Ownership>,
    identify: () => Promise<Identity>,
  ): Promise<Judgement> {
    let [facts, kind]: [CallFacts, ServerKind | undefined] = [known, undefined];
    const observe = {
      ownership: ownershipOf,
      async serverClass(): Promise<ServerClass> {
        const identity = await identify();
        if (identity === 'tool') return isNamedStore(server) ? 'store' : 'tool';
        kind = kindOf(identity);
        return kind !== undefined ? 'private' : isStore(identity) || isNamedStore(server) ? 'store' : 'other';
      },
      sharedContainer: async () => (server.address === null ? 'none' : sharedContainerAt(server.address, this.#plan)),
    };
    for (;;) {
      const decision = decide(facts);
      if (typeof decision === 'string') return { ...facts, decision, server, kind };
      facts = { ...facts, [decision.needs]: await observe[decision.needs]() };
    }
  }

  /** Names, programs and default ports come first, because a probe leaves an error in the log of most servers. */
  #identityOf(server: OutsideServer, observer: Observer): Promise<Identity> {
    const { address, sockets } = server;
    const find = async (): Promise<Identity> => {
      const named = namedProtocol(server);
      if (named !== undefined && named !== mail) return named;
      if (address === null) return probeServer({ path: sockets[0] ?? '' });
      const program = observer.programAt(address.port);
      const known = isToolProgram(program) ? 'tool' : (storeOfProgram(programIn(program)) ?? storeAtPort(address.port));
      // An editor takes any connection for a session of its debugger.
      const isXdebug = address.port === xdebugPort && named === undefined;
      const mayProbe = (observer.mayProbe && !isXdebug) || named === mail;
      const probed = known ?? (mayProbe ? await probeServer(address, named === mail) : undefined);
      if (probed !== undefined && probed !== mail) return probed;
      const container = await observer.containerAt(address);
      const isTool = container === null ? isXdebug : isToolProgram(container.tag);
      return isTool ? 'tool' : (probed ?? storeAtPort(container?.port ?? 0));
    };
    return observer.mayProbe ? this.#identities.getOrInsertComputed(keyOf(server), find) : find();
  }

  /** Resolves to the TCP port of the server that has this socket, or to null. The ports of another user's process are hidden. */
  async #portBeside(
    path: string,
    protocol: Protocol | undefined,
    holder: StoreProcess | undefined,
    hidden: readonly StoreProcess[],
  ): Promise<number | null> {
    const likely = kindOf(protocol)?.portOfSocket(path) ?? protocol?.port ?? 0;
    const table = await system.listeners();
    const ports = holder === undefined ? null : (table?.of(holder.pid) ?? []).map(({ port }) => port);
    if (ports !== null) return ports.includes(likely) ? likely : (ports[0] ?? null);
    // A listener whose process is visible belongs to another server than a socket whose process is hidden.
    const isOfOther = hidden.some((one) => one.protocol === protocol) && system.portHolder(likely)?.pid != null;
    return !isOfOther && (await system.listening([likely])).includes(likely) ? likely : null;
  }

  #holderOf(path: string): StoreProcess | undefined {
    return this.#holders.getOrInsertComputed(socketKey(path), () =>
      storeProcesses().find(({ pid }) => system.unixPaths([pid]).has(path)),
    );
  }

  #hiddenHoldersOf(path: string): readonly StoreProcess[] {
    return this.#hiddenHolders.getOrInsertComputed(socketKey(path), () => hiddenStoresOfOwner(path));
  }

  async #probedStoreAt(path: string): Promise<Protocol | undefined> {
    const identity = await this.#identities.getOrInsertComputed(socketKey(path), () => probeServer({ path }));
    return identity !== 'tool' && isStore(identity) ? identity : undefined;
  }

  #isShared(server: OutsideServer): boolean {
    const shared = this.#shared;
    const { address, sockets } = server;
    const ofMachine = address !== null && isOfThisMachine(address.host) ? `localhost:${address.port}` : '';
    return [keyOf(server), ofMachine, ...sockets.map(realPath)].some((key) => key !== '' && shared.has(key));
  }
}

/** Changes when another server takes the path. */
function socketKey(path: string): string {
  const { ino, ctimeMs } = tryOr(() => statSync(path), { ino: 0, ctimeMs: 0 });
  return `${ino} ${ctimeMs} ${path}`;
}

/** A service may be any server, whereas variables are read only if they name a store or a mail server. */
function isNamedStore(server: OutsideServer): boolean {
  const protocol = namedProtocol(server);
  return protocol === undefined ? server.service === null && server.mentions.length > 0 : protocol !== mail;
}
