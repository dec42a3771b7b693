/**
 * Decides when each process of a group gets the stop signal. Pure.
 *
 * Signalling all at once harms the user's program. A wrapper, such as a shell or npm, forwards the signal a second
 * time, or exits and hangs up the terminal. The reader of a pipeline exits and breaks the program's output.
 */
import type { Signal } from './machine.ts';
import { type Fallback, fallbackOf, type StopSettings, servers, stopMethod } from './servers.ts';
import type { Traps } from './shell-traps.ts';
import {
  type GroupProcess,
  hasJobInput,
  inputsFrom,
  isBackgroundJob,
  isRelayed,
  readersOf,
  shellCommand,
  type TreeNode,
  treeOf,
  withAncestors,
} from './stop-tree.ts';

/** How long a reader may take to finish its input: any reader, and a shell that only collects a `$(…)` or has no input. */
const drainMs = { reader: 2_000, brief: 100 };
/** How long a trap may take to forward the signal. */
const forwardMs = 200;

export interface StopStep extends Pick<TreeNode, 'pid' | 'groupId' | 'role' | 'name'> {
  readonly ancestors: readonly number[];
  readonly trap: Traps['condition'];
  readonly signal: Signal;
  /** Null for a wrapper, which gets SIGTERM by rules of its own. */
  readonly fallback: Fallback | null;
  readonly signalChildren: boolean;
  /** The step begins when these processes have exited. */
  readonly after: readonly number[];
  /** How long it then gets to read their output. 0 unless it is a reader. */
  readonly drainMs: number;
  /**
   * How long it is suspended before it is signalled. If a trap forwards the same signal meanwhile, the kernel merges the
   * two. 0 unless it is a background job of a script.
   */
  readonly holdMs: number;
  /** It is suspended until these processes have exited, and is signalled only then. Empty unless it is a wrapper. */
  readonly wraps: readonly number[];
  /** The wrapper is not suspended, because it relays the output of its children, as `pnpm --parallel` does. */
  readonly isRelay: boolean;
  /** The pipes of a shell that must not reach end of file before the signal, or its script would continue. */
  readonly heldDescriptors: readonly number[];
  /** Its main process stops it, so it is signalled only if it outlives that process. */
  readonly isWorker: boolean;
  /** The stop lasts until it has exited. */
  readonly isAwaited: boolean;
}

/** Returns a step for each process to signal, parents first. `processes` may include children outside the group. */
export function planStop(
  processes: readonly GroupProcess[],
  groupId: number,
  signal: Signal,
  settings: StopSettings = {},
): readonly StopStep[] {
  const nodes = treeOf(processes, groupId, signal, settings);
  const mainOf = (node: TreeNode) => {
    // A script cannot stop its foreground command, because the trap runs only after that command.
    const skipsScripts = settings.signalForeground === true && !hasJobInput(node);
    const program = withAncestors(node).find(({ role }) => role === 'other');
    const mains = node.ancestors.filter(
      ({ role, name }) => role !== 'wrapper' && !stopMethod(name, settings).signalChildren,
    );
    return skipsScripts && program?.catches !== false ? mains.find(({ role }) => role === 'other') : mains[0];
  };
  // Background jobs ignore SIGINT, so they get SIGTERM last. Below a script, that is left to the trap.
  const jobs = nodes.filter((node) =>
    isBackgroundJob(withAncestors(node).find(({ role }) => role !== 'wrapper') ?? node, signal),
  );
  // A trap runs only after the foreground command, which shares the script's input.
  const forwardsAtOnce = ({ pid, stdin, traps }: TreeNode) =>
    traps.forwards && !nodes.some((child) => child.parentId === pid && child.stdin === stdin);
  const getsSigterm = (node: TreeNode) =>
    jobs.includes(node) ||
    mainOf(node) !== undefined ||
    // SIGINT would not merge with the SIGTERM that the trap forwards.
    (signal === 'SIGINT' && !settings.stopSignal && !node.ignores && scriptsAbove(node).some(forwardsAtOnce)) ||
    // bash discards SIGINT if its child has exited normally.
    (node.role === 'wrapper' && node.traps.condition === 'other');
  const awaited = nodes.filter((node) => getsSigterm(node) || servers.has(node.name) || respondsTo(node, signal));
  const readers = new Map(nodes.map((node) => [node, readersOf(node, nodes)]));
  const feeds = (writer: TreeNode, reader: TreeNode) =>
    readers.get(writer)?.has(reader) === true && readers.get(reader)?.has(writer) === false;
  const writersOf = (node: TreeNode) => awaited.filter((writer) => feeds(writer, node) && mainOf(writer) !== node);
  const foreground = awaited.filter(
    (node) => node.role !== 'wrapper' && !jobs.includes(node) && writersOf(node).every(({ isSilent }) => isSilent),
  );

  return nodes.map((node) => {
    const { pid, role, traps } = node;
    const main = mainOf(node);
    const method = stopMethod(node.name, settings);
    const sources = writersOf(node);
    const heldDescriptors = heldInputs(node, sources);
    // A silent writer only keeps the input of a server open, so there is no output to wait for.
    const writers = sources.filter(({ isSilent }) => !isSilent || heldDescriptors.length > 0);
    const isLast = role !== 'wrapper' && jobs.includes(node) && writers.length === 0;
    const below = awaited.filter(({ ancestors }) => ancestors.includes(node));
    const isSubstitution = heldDescriptors.length > 0 && !heldDescriptors.includes(0);
    const isBrief = isSubstitution || writers.every(({ isSilent }) => isSilent);
    const sent = method.signal ?? (getsSigterm(node) ? 'SIGTERM' : signal);
    return {
      pid,
      groupId: node.groupId,
      role,
      name: node.name,
      ancestors: ids(node.ancestors),
      trap: traps.condition,
      signal: sent,
      fallback: role === 'wrapper' ? null : fallbackOf(node.name, sent, signal, settings),
      signalChildren: method.signalChildren,
      after: ids([...(isLast ? foreground : writers), ...(main === undefined ? [] : [main])]),
      drainMs: writers.length === 0 ? 0 : drainMs[isBrief ? 'brief' : 'reader'],
      holdMs: writers.length === 0 && main === undefined ? forwardMs * scriptsAbove(node).length : 0,
      wraps: role === 'wrapper' ? ids(below.filter((other) => !feeds(node, other))) : [],
      isRelay: role === 'wrapper' && relays(node, below, sources),
      heldDescriptors,
      isWorker: main?.role === 'other',
      isAwaited: awaited.includes(node),
    };
  });
}

/** A program's child counts too, because its parent may be an unknown wrapper, unless the child ignores the signal. */
function respondsTo(node: TreeNode, signal: Signal): boolean {
  const parent = node.ancestors.at(-1);
  if (parent !== undefined && parent.role !== 'other') return !isBackgroundJob(node, signal);
  return node.pid === node.groupId || !(node.ignores ?? signal !== 'SIGTERM');
}

/** Returns the scripts that run the process in the background, where it does not share their input. */
function scriptsAbove(node: TreeNode): readonly TreeNode[] {
  const path = withAncestors(node);
  return node.ancestors.filter(({ role }, at) => role === 'script' && path[at + 1]?.stdin === '/dev/null');
}

function heldInputs(node: TreeNode, writers: readonly TreeNode[]): readonly number[] {
  if (!shellCommand.test(node.command)) return [];
  const sources = writers.filter(({ ancestors }) => ancestors.includes(node) || node.traps.condition === 'signal');
  return [...new Set(sources.flatMap((writer) => inputsFrom(writer, node)))];
}

/** A shell is suspended only after its `writers` have exited, so it relays only for a coprocess, which it also feeds. */
function relays(wrapper: TreeNode, below: readonly TreeNode[], writers: readonly TreeNode[]): boolean {
  if (shellCommand.test(wrapper.command))
    return below.some((node) => !writers.includes(node) && inputsFrom(node, wrapper).includes(0));
  return below.some(
    ({ parentId, stdout, stderr }) =>
      parentId === wrapper.pid &&
      [stdout, stderr].some((stream) => isRelayed(stream, wrapper.stdout) && isRelayed(stream, wrapper.stderr)),
  );
}

function ids(nodes: readonly TreeNode[]): readonly number[] {
  return nodes.map(({ pid }) => pid);
}
