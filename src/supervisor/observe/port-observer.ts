/** Finds the addresses at which the processes of a run listen. */

import { isDeepStrictEqual } from 'node:util';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import type { EnvironmentTable, Listener } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import type { Address } from '../participant.ts';
import { hasDaemon, type ProcessSpec } from '../process/spec.ts';
import { assignedPorts, checkedAddresses, portsIn } from '../ready/checked-addresses.ts';
import { usesContainers } from '../ready/container-command.ts';

export interface RunningProcess {
  readonly spec: ProcessSpec;
  readonly pid: number;
  readonly ready: boolean;
  /** The addresses of its containers, which may have no socket on the host. */
  readonly published?: readonly Address[];
}

/** The share of a core that periodic scans take in an idle run. */
const cpuShare = 0.003;
const intervalMinMs = 2_000;
/** Limits the effect of a scan that took long only because the machine was busy or asleep. */
const intervalMaxMs = 60_000;

export class PortObserver {
  readonly #running: () => readonly RunningProcess[];
  readonly #onChanged: () => void;
  readonly #scans = new SerialQueue();
  #byPid: ReadonlyMap<number, readonly Address[]> = new Map();
  /** Identify the processes and the sockets of the last scan. */
  #processKey = '';
  #socketKey = '';
  /** On the clock of `performance.now`. */
  #changedMs = 0;
  #dueMs = 0;
  #pendingScans = 0;

  constructor(running: () => readonly RunningProcess[], onChanged: () => void) {
    this.#running = running;
    this.#onChanged = onChanged;
  }

  /** Returns the result of the last scan, or undefined if it has none. An unchanged result is the same array. */
  of(pid: number | null): readonly Address[] | undefined {
    return pid === null ? undefined : this.#byPid.get(pid);
  }

  /** Scans when a process has started or become ready, and from then on at growing intervals. */
  scanIfDue(): void {
    const isDue = performance.now() >= this.#dueMs || keyOf(this.#running()) !== this.#processKey;
    if (isDue && this.#pendingScans === 0) void this.scan();
  }

  /** Never rejects. */
  scan(): Promise<void> {
    this.#pendingScans++;
    return this.#scans.run(async () => {
      const startMs = performance.now();
      await this.#update(this.#running());
      const endMs = performance.now();
      const intervalMs = Math.min((endMs - startMs) / cpuShare, endMs - this.#changedMs, intervalMaxMs);
      this.#dueMs = endMs + Math.max(intervalMinMs, intervalMs);
      this.#pendingScans--;
    });
  }

  async #update(running: readonly RunningProcess[]): Promise<void> {
    const listeners = running.length === 0 ? null : await system.listeners();
    const socketKey = listeners?.all.map(({ id }) => id).join() ?? '';
    if (keyOf(running) !== this.#processKey) this.#changedMs = performance.now();
    else if (socketKey === this.#socketKey) return;
    this.#processKey = keyOf(running);
    this.#socketKey = socketKey;
    if (listeners === null) return;
    const treeOf = processTrees(await system.environments(), running);
    const owned = new Map(running.map(({ pid }) => [pid, treeOf(pid).flatMap((member) => listeners.of(member))]));
    const ownedIds = new Set([...owned.values()].flat().map(({ id }) => id));
    const entries = running.map((process) => {
      const delegated = delegatedPorts(process);
      const outside = listeners.all.filter(({ id, port }) => delegated.includes(port) && !ownedIds.has(id));
      const published = (process.published ?? []).map(({ host, port }) => ({
        id: '',
        host: host === 'localhost' ? '*' : host,
        port,
      }));
      const addresses = rankedAddresses(
        [...(owned.get(process.pid) ?? []), ...outside, ...published],
        listeners.all,
        process.spec,
      );
      const previous = this.of(process.pid) ?? addresses;
      return [process.pid, isDeepStrictEqual(previous, addresses) ? previous : addresses] as const;
    });
    this.#byPid = new Map(entries);
    this.#onChanged();
  }
}

function keyOf(running: readonly RunningProcess[]): string {
  return running.map(({ pid, ready, published = [] }) => `${pid} ${ready} ${published.map(({ port }) => port)}`).join();
}

/** Returns a function that lists a process, the members of its process group, and the descendants of all these. */
function processTrees(
  table: EnvironmentTable,
  running: readonly RunningProcess[],
): (leader: number) => readonly number[] {
  const ids = table.ids(running.map(({ pid }) => pid));
  const processes = ids.map((pid) => ({ pid, status: table.status(pid) }));
  const children = Map.groupBy(processes, ({ status }) => status?.parentId);
  const groups = Map.groupBy(processes, ({ status }) => status?.groupId);
  return (leader) => {
    const tree = new Set([leader, ...(groups.get(leader) ?? []).map(({ pid }) => pid)]);
    for (const parent of tree) for (const { pid } of children.get(parent) ?? []) tree.add(pid);
    return [...tree];
  };
}

/** Returns the ports on which a container or a daemon may listen for the process, outside its tree. */
function delegatedPorts({ spec, ready }: RunningProcess): readonly number[] {
  if (!ready) return [];
  const isLauncher = hasDaemon(spec) || usesContainers(spec.command);
  const mentioned = isLauncher ? portsIn(spec.command, spec.env) : [];
  return [
    ...checkedAddresses(spec).map(({ port }) => port),
    ...assignedPorts(spec).filter((port) => mentioned.includes(port)),
  ];
}

/** Returns one address for each port: PORT first, then the checked port, then the others in ascending order. */
function rankedAddresses(
  listeners: readonly Listener[],
  all: readonly Listener[],
  spec: ProcessSpec,
): readonly Address[] {
  const checked = checkedAddresses(spec).map(({ port }) => port);
  const rank = (port: number) => (port === spec.port ? -2 : checked.includes(port) ? -1 : port);
  const addresses = [...Map.groupBy(listeners, ({ port }) => port)].map(([port, sockets]) => {
    const isLocal = sockets.some(({ host }) => ['*', '127.0.0.1', '::1'].includes(host));
    // `localhost` could lead to another program that has the same port at another address.
    const isAmbiguous = all.some((other) => other.port === port && sockets.every(({ host }) => host !== other.host));
    const specific = sockets.find(({ host }) => host !== '*')?.host;
    const host = (isLocal && !isAmbiguous ? undefined : specific) ?? 'localhost';
    return { host: host.includes(':') ? `[${host}]` : host, port };
  });
  return addresses.sort((a, b) => rank(a.port) - rank(b.port));
}
