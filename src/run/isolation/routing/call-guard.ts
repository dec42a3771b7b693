/** Gathers the facts about a call of a test, for `decision.ts`. The tap, the preloaded files and the stand-ins all ask here. */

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
  protocolAtPort,
  storeOfProgram,
  storeOfSocket,
} from '../../../supervisor/services/protocols.ts';
import { type Decision, decide, type Ownership, type ServerClass } from '../policy/decision.ts';
import type { Development, ServerKind } from '../servers/kind.ts';
import { kindOf, kinds } from '../servers/kinds.ts';
import { type Listeners, programIn, type StoreProcess, storeProcesses } from '../servers/listeners.ts';
import { keyOf, namedProtocol, type OutsideServer } from '../servers/named-servers.ts';
import { probeProtocol } from '../servers/probe.ts';

/** What the files of a test say about the servers of this machine. */
export interface GuardSettings {
  readonly named: readonly OutsideServer[];
  /** The result of `sharedServers`, with real paths. */
  readonly shared: ReadonlySet<string>;
  /** The keys of servers that may be used unless they get a private one. */
  readonly tolerated: ReadonlySet<string>;
  /** Resolves to whether an entry with `shareData` takes over the container at this address. */
  isTakenOver(address: Address, serverClass: ServerClass): Promise<boolean>;
}

export interface Judgement {
  readonly decision: Decision;
  readonly server: OutsideServer;
  readonly ownership: Ownership;
  /** Present if the server is of a kind that gets a private one, and has been recognized. */
  readonly kind?: ServerKind | undefined;
}

export interface Caller {
  readonly isCommand: boolean;
  /** Whether `start` runs one of the test's entries at this port. */
  hasDevelopmentCopyAt(port: number): boolean;
}

const dnsPort = 53;

export class CallGuard {
  settings: GuardSettings = { named: [], shared: new Set(), tolerated: new Set(), isTakenOver: async () => false };
  readonly #listeners: Listeners;
  /** Every process may call the same socket, as that of the name service, and the search for its owner is slow. */
  readonly #holders = new Map<string, StoreProcess | undefined>();
  readonly #protocols = new Map<string, Promise<Protocol | undefined>>();

  constructor(listeners: Listeners) {
    this.#listeners = listeners;
  }

  async judge(target: Target, caller: Caller): Promise<Judgement> {
    if ('path' in target) return this.#judgeSocket(target.path, caller);
    const server = this.serverAt(target);
    if (target.port === dnsPort || this.#isShared(server)) return { decision: 'direct', server, ownership: 'outside' };
    const found = await this.#listeners.ownershipOf(target);
    const isStoreAddress = isStore(protocolAtPort(target.port)) || this.#isNamedStore(server);
    const isOwn = found === 'new' && isStoreAddress && (await this.#listeners.hasNewContainerAt(target));
    const isDevelopmentCopy = caller.hasDevelopmentCopyAt(target.port);
    return this.#decide(server, isOwn ? 'own' : found, { isStoreAddress, isDevelopmentCopy }, caller, undefined);
  }

  /** Returns the named server at this address of this machine, or else one without names. */
  serverAt(target: Address): OutsideServer {
    // Most servers listen on several addresses of the machine.
    const isAt = ({ address }: OutsideServer): boolean => address?.port === target.port;
    const { named } = this.settings;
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

  /** A socket is known by the program of its owner, or by its name. Those of other programs stay usable. */
  async #judgeSocket(path: string, caller: Caller): Promise<Judgement> {
    const named = this.settings.named.find(({ sockets }) => sockets.some((own) => realPath(own) === path));
    const holder = existsSync(path) ? this.#holderOf(path) : undefined;
    const protocol = holder?.protocol ?? storeOfSocket(path) ?? (named && namedProtocol(named));
    const alone = named ?? { address: null, sockets: [path], service: null, mentions: [] };
    if (!isStore(protocol) && named === undefined) return { decision: 'direct', server: alone, ownership: 'outside' };

    const found = await this.#listeners.ownershipOfSocket(path, holder?.pid);
    const port = found === 'own' || found === 'absent' ? null : await this.#portBeside(path, protocol, holder);
    const atPort = port === null ? null : this.serverAt({ host: 'localhost', port });
    const server =
      atPort === null
        ? { ...alone, address: null, sockets: [path] }
        : {
            ...(atPort.mentions.length > 0 ? atPort : alone),
            address: atPort.address,
            sockets: [path, ...atPort.sockets],
          };
    if (this.#isShared(server)) return { decision: 'direct', server, ownership: found };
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
    const isDevelopmentCopy = port !== null && caller.hasDevelopmentCopyAt(port);
    return this.#decide(server, ownership, { isStoreAddress, isDevelopmentCopy }, caller, protocol);
  }

  async #decide(
    server: OutsideServer,
    ownership: Ownership,
    facts: { readonly isStoreAddress: boolean; readonly isDevelopmentCopy: boolean },
    { isCommand }: Caller,
    known: Protocol | undefined,
  ): Promise<Judgement> {
    let [kind, serverClass]: [ServerKind | undefined, ServerClass] = [undefined, 'other'];
    const classify = async (): Promise<ServerClass> => {
      const protocol = known ?? (await this.#protocolOf(server));
      kind = kindOf(protocol);
      const isAnyStore = isStore(protocol) || this.#isNamedStore(server);
      serverClass = kind !== undefined ? 'private' : protocol === mail ? 'mail' : isAnyStore ? 'store' : 'other';
      return serverClass;
    };
    const decision = await decide({ ...facts, ownership, isCommand, classify });
    const mayBeAllowed = (decision === 'refused' || decision === 'private') && !facts.isDevelopmentCopy;
    const isAllowed =
      mayBeAllowed &&
      ((decision === 'refused' && this.settings.tolerated.has(keyOf(server))) ||
        (server.address !== null &&
          ownership !== 'start' &&
          (await this.settings.isTakenOver(server.address, serverClass))));
    return { decision: isAllowed ? 'direct' : decision, server, ownership, kind };
  }

  /** Names, programs and default ports come first, because a probe leaves an error in the log of most servers. */
  #protocolOf(server: OutsideServer): Promise<Protocol | undefined> {
    const { address, sockets } = server;
    const find = async (): Promise<Protocol | undefined> => {
      const named = namedProtocol(server);
      if (named !== undefined) return named;
      if (address === null) return probeProtocol({ path: sockets[0] ?? '' });
      const ofPort = protocolAtPort(address.port);
      const ofProgram = storeOfProgram(programIn(system.portHolder(address.port)?.command ?? ''));
      return ofProgram ?? (isStore(ofPort) ? ofPort : probeProtocol(address));
    };
    const protocol = this.#protocols.get(keyOf(server)) ?? find();
    this.#protocols.set(keyOf(server), protocol);
    return protocol;
  }

  /** Resolves to the TCP port of the server that has this socket, or to null. The ports of another user's process are hidden. */
  async #portBeside(
    path: string,
    protocol: Protocol | undefined,
    holder: StoreProcess | undefined,
  ): Promise<number | null> {
    const likely = kindOf(protocol)?.portOfSocket(path) ?? protocol?.port ?? 0;
    const table = await system.listeners();
    const ports = holder === undefined ? null : (table?.of(holder.pid) ?? []).map(({ port }) => port);
    if (ports !== null) return ports.includes(likely) ? likely : (ports[0] ?? null);
    return (await system.listening([likely])).includes(likely) ? likely : null;
  }

  #holderOf(path: string): StoreProcess | undefined {
    const { ino, ctimeMs } = tryOr(() => statSync(path), { ino: 0, ctimeMs: 0 });
    const key = `${ino} ${ctimeMs} ${path}`;
    if (!this.#holders.has(key))
      this.#holders.set(
        key,
        storeProcesses().find(({ pid }) => system.unixPaths([pid]).has(path)),
      );
    return this.#holders.get(key);
  }

  #isShared(server: OutsideServer): boolean {
    const { shared } = this.settings;
    const { address, sockets } = server;
    const ofMachine = address !== null && isOfThisMachine(address.host) ? `localhost:${address.port}` : '';
    return [keyOf(server), ofMachine, ...sockets.map(realPath)].some((key) => key !== '' && shared.has(key));
  }

  /** A service may be any server, whereas variables are read only if they name a store or a mail server. */
  #isNamedStore(server: OutsideServer): boolean {
    const protocol = namedProtocol(server);
    return protocol === undefined ? server.service === null && server.mentions.length > 0 : protocol !== mail;
  }
}
