/** Observes who listens on this machine: when a test begins, and when it makes a call. */
import { readdirSync, statSync } from 'node:fs';
import type { EnvironmentTable } from '../../../base/system/api.ts';
import { answers } from '../../../base/system/bind.ts';
import { system } from '../../../base/system/system.ts';
import { tryOr } from '../../../base/try-or.ts';
import type { Address } from '../../../supervisor/participant.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { type Protocol, storeOfProgram } from '../../../supervisor/services/protocols.ts';
import { runVariable } from '../../addresses/variables.ts';
import type { Ownership } from '../policy/policy.ts';
import { askDevelopment, askPorts } from './development.ts';
import { containerAt } from './place.ts';

/** A process that runs a store. */
export interface StoreProcess {
  readonly pid: number;
  readonly protocol: Protocol;
}

/** The kernel stamps files with a coarse clock. */
const fileClockMs = 20;
/** A test runner has about one worker for each core. */
const recentOwnersMax = 16;

export class Listeners {
  /** Returns the parts of the test's processes, which need not be descendants of this one. */
  partsOfTest: (table: EnvironmentTable) => Iterable<number> = () => [];
  /** The TCP ports that had a listener when the test began. On macOS, only those of this user. */
  readonly oldPorts: ReadonlySet<number>;
  readonly #beganMs: number;
  readonly #callerPid: number | undefined;
  /** The last processes of the test that had a called port. Their start tells them from later ones with the same pid. */
  #recentOwners: readonly { readonly pid: number; readonly startedAt: string | undefined }[] = [];

  private constructor(oldPorts: ReadonlySet<number>, beganMs: number, callerPid: number | undefined) {
    this.oldPorts = oldPorts;
    this.#beganMs = beganMs;
    this.#callerPid = callerPid;
  }

  /** `callerPid` is the process that calls the library, if any. */
  static async survey(callerPid: number | undefined): Promise<Listeners> {
    const beganMs = Date.now();
    const table = await system.listeners();
    return new Listeners(new Set(table?.all.map(({ port }) => port)), beganMs, callerPid);
  }

  /** Makes a connection only if the system lists no listener there. */
  async ownershipOf(address: Address): Promise<Ownership> {
    const { host, port } = address;
    const isThere = (listener: Address): boolean =>
      listener.port === port &&
      (listener.host === '*' || listener.host === host || (host === 'localhost' && isLocalhost(listener.host)));
    if (await this.#hasRecentOwner(isThere)) return 'own';
    let table = await system.listeners();
    if (table?.all.some(isThere) !== true) {
      if (!(await answers(host, port))) return 'absent';
      table = await system.listeners();
    }
    const { own, related } = await this.#family();
    const holds = (pid: number): boolean => table?.of(pid).some(isThere) === true;
    const owner = own.find(holds);
    if (owner !== undefined) {
      const recent = this.#recentOwners.filter(({ pid }) => pid !== owner).slice(0, recentOwnersMax - 1);
      this.#recentOwners = [{ pid: owner, startedAt: system.status(owner)?.startedAt }, ...recent];
      return 'own';
    }
    const ofStart = await Promise.all((await askDevelopment(null)).map(askPorts));
    if (ofStart.flat().some(({ ports }) => ports.includes(port))) return 'start';
    if (related.some(holds)) return 'related';
    if (this.oldPorts.has(port)) return 'outside';
    // Nothing tells the age of an unlisted server: it is another user's on macOS, or Docker has published it by firewall rules.
    const isListed = table?.all.some(isThere) === true;
    return isListed || (await this.hasNewContainerAt(address)) ? 'new' : 'outside';
  }

  /** Resolves to a cheap `ownershipOf` for `oldPorts`. It counts the servers of `start` as `outside`. */
  async ownershipOfOldPorts(): Promise<(port: number) => Ownership> {
    const [table, { own, related }] = await Promise.all([system.listeners(), this.#family()]);
    const portsOf = (pids: readonly number[]) =>
      new Set(pids.flatMap((pid) => table?.of(pid) ?? []).map(({ port }) => port));
    const [ownPorts, relatedPorts] = [portsOf(own), portsOf(related)];
    return (port) => (ownPorts.has(port) ? 'own' : relatedPorts.has(port) ? 'related' : 'outside');
  }

  /** Resolves to whether a container that has started after the test publishes this address. Its processes are nobody's descendants. */
  async hasNewContainerAt(address: Address): Promise<boolean> {
    return ((await containerAt(address))?.startedMs ?? 0) >= this.#beganMs;
  }

  /** `holder` is the process that listens there, if it is visible. */
  async ownershipOfSocket(path: string, holder: number | undefined): Promise<Ownership> {
    const file = tryOr(() => statSync(path), null);
    if (file === null) return 'absent';
    const { own, related, descendantsOf } = await this.#family();
    if (holder !== undefined) {
      if (own.includes(holder)) return 'own';
      if (descendantsOf((await askDevelopment(null)).map(({ pid }) => pid)).includes(holder)) return 'start';
      if (related.includes(holder)) return 'related';
    }
    // PostgreSQL touches its socket every hour.
    return (file.birthtimeMs || file.mtimeMs) + fileClockMs < this.#beganMs ? 'outside' : 'new';
  }

  /** Resolves to the process of the test, or of the library's caller, that has a connection from this port and runs as this user. */
  async callerAt(localPort: number, remotePort: number | null): Promise<number | null> {
    const { own, related } = await this.#family();
    const connections = (await system.connectionsAndAttempts([...own, ...related])) ?? [];
    const isThisUser = (pid: number): boolean =>
      tryOr(() => statSync(`/proc/${pid}`).uid, process.geteuid?.()) === process.geteuid?.();
    const found = connections.filter(
      (one) => one.localPort === localPort && (remotePort ?? one.remotePort) === one.remotePort,
    );
    return found.find(({ pid }) => isThisUser(pid))?.pid ?? null;
  }

  /** Spares a suite that opens a port for each request, as supertest and httptest do, a scan of all processes for each. */
  async #hasRecentOwner(isThere: (listener: Address) => boolean): Promise<boolean> {
    const recent = this.#recentOwners;
    const table = recent.length === 0 ? null : await system.listeners(recent.map(({ pid }) => pid));
    const owner = recent.find(({ pid }) => table?.of(pid).some(isThere));
    return owner?.startedAt !== undefined && system.status(owner.pid)?.startedAt === owner.startedAt;
  }

  async #family(): Promise<{
    readonly own: readonly number[];
    readonly related: readonly number[];
    descendantsOf(roots: readonly number[]): readonly number[];
  }> {
    const table = await system.environments();
    const children = new Map<number, number[]>();
    for (const pid of table.ids()) {
      const parentId = table.status(pid)?.parentId ?? 0;
      children.set(parentId, [...(children.get(parentId) ?? []), pid]);
    }
    const descendantsOf = (roots: Iterable<number>): readonly number[] => {
      const found = new Set(roots);
      // The loop also visits the processes that it adds.
      for (const pid of found) for (const child of children.get(pid) ?? []) found.add(child);
      return [...found];
    };
    const caller = this.#callerPid === undefined ? [] : [this.#callerPid];
    const outerRun = process.env[runVariable];
    const isOfOuterTest = (pid: number): boolean =>
      `\0${table.environment(pid)}\0`.includes(`\0${runVariable}=${outerRun}\0`);
    return {
      own: [...caller, ...descendantsOf([process.pid, ...this.partsOfTest(table)])],
      related: [...descendantsOf(caller), ...(outerRun ? table.ids().filter(isOfOuterTest) : [])],
      descendantsOf,
    };
  }
}

/** Returns the stores that run in our network namespace, by their programs. On macOS this blocks while `ps` runs. */
export function storeProcesses(): readonly StoreProcess[] {
  const table = system.programs();
  // Each network namespace has its own inode for this table, which even another user's process shows.
  const networkOf = (pid: number): number | null => tryOr(() => statSync(`/proc/${pid}/net/tcp`).ino, null);
  const ownNetwork = networkOf(process.pid);
  return [...table.all.keys()].flatMap((pid) => {
    const protocol = storeOfProgram(programIn(table.program(pid).command));
    return protocol !== undefined && networkOf(pid) === ownNetwork ? { pid, protocol } : [];
  });
}

/** Returns the stores that run as the owner of this file, and whose descriptors Linux hides from us. */
export function hiddenStoresOfOwner(path: string): readonly StoreProcess[] {
  const ownerOf = (file: string): number | null => tryOr(() => statSync(file).uid, null);
  const owner = ownerOf(path);
  const isHidden = (pid: number): boolean => tryOr(() => readdirSync(`/proc/${pid}/fd`), null) === null;
  return owner === null ? [] : storeProcesses().filter(({ pid }) => ownerOf(`/proc/${pid}`) === owner && isHidden(pid));
}

/** Leaves out the arguments, as of `psql postgres`, unless they may name the main class or a subcommand. */
export function programIn(command: string): string {
  const [program = '', ...args] = command.split(/[\0 ]/);
  return /(?:java|minio)$/.test(program) || (program.startsWith('/') && !/\/s?bin\//.test(program))
    ? [program, ...args].join(' ')
    : program;
}
