/** Finds out whether the server that an entry stands for is among its processes or in its containers. */
import { setTimeout } from 'node:timers/promises';
import { pollUntil } from '../../base/async/poll-until.ts';
import { errnoCode } from '../../base/go/errno.ts';
import type { EnvironmentTable, ListenerTable } from '../../base/system/api.ts';
import { answers } from '../../base/system/bind.ts';
import { isHidden } from '../../base/system/proc.ts';
import { system } from '../../base/system/system.ts';
import { containerAddresses } from '../containers/container-addresses.ts';
import { clientStartTimeoutMs } from '../containers/process-containers.ts';
import type { Address } from '../participant.ts';
import { sharedTable } from '../process/parts.ts';
import type { SupervisedProcess } from '../process/process.ts';
import { portsIn, serverAddresses } from '../ready/checked-addresses.ts';
import { clientActivity } from '../ready/container-command.ts';

export type ServerLocation =
  /** The server belongs to the run, or the entry has none. */
  | { readonly type: 'inside' }
  | { readonly type: 'outside'; readonly address: Address }
  /**
   * The port may belong to a forwarder, or to a process or container of the entry that cannot be inspected. Null if the
   * command of the ready check may check a container that the entry has started detached.
   */
  | { readonly type: 'unknown'; readonly address: Address | null }
  /** The entry runs a container, or has no server and follows one, through a client whose requests the run does not see. */
  | { readonly type: 'unobserved'; readonly pid: number }
  /** An observed client has not started or taken over a container yet. One that is already running may pass the ready check. */
  | { readonly type: 'starting' }
  /** The entry has no server, and shows the output or waits for the exit of a container that is not the run's. */
  | { readonly type: 'followed'; readonly container: string };

const inside = { type: 'inside' } as const;

const clientPollMs = 100;

/** What the system shows at one moment. Each table is read at its first use. */
export interface SystemView {
  readonly table: EnvironmentTable;
  listeners(): Promise<ListenerTable | null>;
}

export function systemView(): SystemView {
  let listeners: Promise<ListenerTable | null> | null = null;
  return { table: sharedTable(), listeners: () => (listeners ??= system.listeners()) };
}

/** `all` are the processes of the run. The targets of one fault share `view`, so that it does not begin later for each. */
export async function locateServer(
  process: SupervisedProcess,
  all: readonly SupervisedProcess[],
  view: SystemView,
): Promise<ServerLocation> {
  const first = await locateNow(process, all, view);
  if (first.type === 'inside') return first;
  if (first.type === 'starting') {
    const hasStarted = async () => (await locateNow(process, all)).type !== 'starting';
    await pollUntil(hasStarted, { timeoutMs: clientStartTimeoutMs, pause: () => setTimeout(clientPollMs) });
    await process.containers.untilStarted();
  }
  // The entry's own server may have begun to listen between the look at its sockets and the connection to its port.
  return locateNow(process, all);
}

async function locateNow(
  process: SupervisedProcess,
  all: readonly SupervisedProcess[],
  { table, listeners: readListeners } = systemView(),
): Promise<ServerLocation> {
  const { spec, containers } = process;
  const partsOf = ({ isDown, group }: SupervisedProcess) => (isDown ? [] : (group?.findParts(table) ?? []));
  const parts = partsOf(process);
  const expected = serverAddresses(spec);
  const mentioned = spec.ready.type === 'exec' ? portsIn(spec.ready.command, { ...spec.env, ...spec.readyEnv }) : [];
  const owned = all.flatMap((other) => other.containers.running);
  const published = owned.flatMap((container) => container.published);
  const candidates = [
    ...expected,
    ...mentioned.filter((port) => port < 65_536).map((port) => ({ host: '127.0.0.1', port })),
  ].filter(({ port }) => !published.some((address) => address.port === port));
  const allClients = parts.flatMap((pid) => {
    const { command } = system.program(pid);
    const activity = clientActivity(command);
    return activity === null ? [] : { pid, activity, isObserved: containers.observes(command) };
  });
  const clients = allClients.filter(({ activity }) => activity === 'runs');
  const unobserved = clients.find(({ isObserved }) => !isObserved);
  const unobservedFollower = allClients.find(({ isObserved }) => !isObserved);
  // Podman's client has the published ports open itself, so they say nothing about its container.
  if (unobserved !== undefined) return { type: 'unobserved', pid: unobserved.pid };
  const allFollowed = (await containers.owned?.followed()) ?? [];
  if (clients.length > 0 && containers.running.length === 0 && allFollowed.length === 0) return { type: 'starting' };
  const followed = allFollowed.find(({ id }) => !owned.some((other) => other.id === id));
  const mayCheckDetached =
    spec.ready.type === 'exec' && (containers.hasCalledClient || spec.observeContainers === false);
  if (candidates.length === 0 && (followed ?? unobservedFollower) === undefined && !mayCheckDetached) return inside;
  // Usually the entry still has the socket that an earlier listing has shown, and the fault need not wait for another.
  const known = parts.flatMap((pid) => system.knownListeners(pid));
  if (known.length > 0 && candidates.every(({ port }) => known.some((socket) => socket.port === port))) return inside;

  const listeners = await readListeners();
  const portsOf = (pids: readonly number[]) => pids.flatMap((pid) => listeners?.of(pid) ?? []).map(({ port }) => port);
  const own = portsOf(parts);
  const notOwn = candidates.filter(({ port }) => !own.includes(port));
  const hasServer = own.length > 0 || containers.running.length > 0;
  const otherwise = (): ServerLocation => {
    if (hasServer) return inside;
    if (followed !== undefined) return { type: 'followed', container: followed.name };
    if (unobservedFollower !== undefined) return { type: 'unobserved', pid: unobservedFollower.pid };
    return mayCheckDetached && system.connections(parts).length === 0 ? { type: 'unknown', address: null } : inside;
  };
  if (notOwn.length === 0) return otherwise();
  // Replicas may share a port, and a check may go through a reverse proxy of the run.
  const ofRun = portsOf(all.flatMap((other) => (other === process ? [] : partsOf(other))));
  const called = system.connections(parts).map(({ remotePort }) => remotePort);
  const checksOwnServer =
    own.length > 0 || containerAddresses(containers.running, spec).some(({ port }) => mentioned.includes(port));
  for (const address of notOwn.filter(({ port }) => !ofRun.includes(port))) {
    // The command of a check may also name a server of which the entry is a client.
    const isDependency = !expected.includes(address) && (checksOwnServer || called.includes(address.port));
    if (isDependency || !(await answers(address.host, address.port))) continue;
    return { type: hasServer || listeners === null || parts.some(isOfOtherUser) ? 'unknown' : 'outside', address };
  }
  return otherwise();
}

function isOfOtherUser(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return isHidden(pid);
  } catch (error) {
    return errnoCode(error) === 'EPERM';
  }
}
