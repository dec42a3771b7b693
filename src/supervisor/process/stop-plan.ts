/**
 * Decides when each process of a group gets the stop signal. Pure.
 *
 * Signalling all at once harms the user's program. A wrapper, such as a shell or npm, forwards the signal a second
 * time, or exits and hangs up the terminal. The reader of a pipeline exits and breaks the program's output.
 */
import type { Signal } from './machine.ts';
import { trapKind } from './shell-traps.ts';

export interface GroupProcess {
  readonly pid: number;
  readonly parentId: number;
  readonly groupId: number;
  /** The arguments, joined by spaces. */
  readonly command: string;
  /** The command string or script of a shell. Null for other programs, and if the script cannot be read. */
  readonly script: string | null;
  /** Whether it catches, and whether it ignores, the stop signal. Null if the system does not tell. */
  readonly catches: boolean | null;
  readonly ignores: boolean | null;
  /** Its standard streams, as `System.openFiles` names them. */
  readonly stdin: string;
  readonly stdout: string;
  readonly stderr: string;
}

export interface StopStep {
  readonly pid: number;
  readonly groupId: number;
  readonly signal: Signal;
  /** The step begins when these processes have exited. */
  readonly after: readonly number[];
  /** It reads the output of `after`, so it gets time to exit at end of file. */
  readonly isReader: boolean;
  /** It is suspended until these processes have exited, and is signalled only then. Empty unless it is a wrapper. */
  readonly wraps: readonly number[];
  /** The wrapper is not suspended, because it relays the output of its children, as `pnpm --parallel` does. */
  readonly isRelay: boolean;
  /** The stop lasts until it has exited. */
  readonly isAwaited: boolean;
}

/** Matches the command of a shell. The group is present if a command string follows. */
export const shellCommand = /^(?:\S*\/)?(?:a|ba|da|k|z)?sh ((?:-\S+ (?:pipefail )?)*?-\w*c )?/;
/** Programs that only run a command, and forward signals to it. */
const runnerCommand =
  /^(?:\S*node )?(?:\S*\/)?(?:(?:p?np[mx]|yarn|corepack|cross-env|dotenv)(?:(?:-[\d.]+|-cli)?\.[cm]?js)?|g?make|g?timeout|setsid|uvx?|node(?: -\S+)*? --run)(?: |$)/;

interface TreeNode extends GroupProcess {
  /** From the top of the group down to the parent. */
  readonly ancestors: readonly TreeNode[];
  /** A `script` is a shell that handles the signal itself. */
  readonly role: 'wrapper' | 'script' | 'other';
}

/** Returns a step for each process to signal, parents first. `processes` may include children outside the group. */
export function planStop(processes: readonly GroupProcess[], groupId: number, signal: Signal): readonly StopStep[] {
  const nodes = treeOf(processes, groupId, signal);
  // Background jobs ignore SIGINT, so they get SIGTERM last. Below a script, that is left to the trap.
  const jobs = nodes.filter((node) =>
    isBackgroundJob(withAncestors(node).find(({ role }) => role !== 'wrapper') ?? node, signal),
  );
  const programs = nodes.filter((node) => node.role !== 'wrapper' && (jobs.includes(node) || isProgram(node, signal)));
  const writersOf = (node: TreeNode) =>
    programs.filter((program) => feeds(program, node, nodes) && !feeds(node, program, nodes));
  const foreground = programs.filter((node) => !jobs.includes(node) && writersOf(node).length === 0);
  const trapOf = ({ role, script }: TreeNode) => (role === 'wrapper' ? trapKind(script ?? '', signal) : 'none');
  // The trap of a wrapper may clean up, so it is awaited too.
  const awaited = nodes.filter((node) => programs.includes(node) || trapOf(node) !== 'none');
  const ids = (some: readonly TreeNode[]) => some.map(({ pid }) => pid);
  return nodes.map((node) => {
    const writers = writersOf(node);
    const isLast = programs.includes(node) && jobs.includes(node);
    return {
      pid: node.pid,
      groupId: node.groupId,
      // bash discards SIGINT if its child has exited normally.
      signal: jobs.includes(node) || (signal === 'SIGINT' && trapOf(node) === 'other') ? 'SIGTERM' : signal,
      after: ids(writers.length === 0 && isLast ? foreground : writers),
      isReader: writers.length > 0,
      wraps: node.role === 'wrapper' ? ids(awaited.filter(({ ancestors }) => ancestors.includes(node))) : [],
      isRelay:
        !shellCommand.test(node.command) &&
        nodes.some(({ parentId, stdout }) => parentId === node.pid && isRelayed(stdout, node.stdout)),
      isAwaited: awaited.includes(node),
    };
  });
}

function treeOf(processes: readonly GroupProcess[], groupId: number, signal: Signal): readonly TreeNode[] {
  const visit = (one: GroupProcess, ancestors: readonly TreeNode[]): readonly TreeNode[] => {
    const children = processes.filter(({ parentId }) => parentId === one.pid);
    const node: TreeNode = { ...one, ancestors, role: roleOf({ ...one, ancestors }, children, signal) };
    return [node, ...signalledChildren(node, children).flatMap((child) => visit(child, [...ancestors, node]))];
  };
  const pids = new Set(processes.map(({ pid }) => pid));
  return processes
    .filter((one) => one.groupId === groupId && !pids.has(one.parentId))
    .flatMap((root) => visit(root, []));
}

/** Children outside the group are left alone, unless a wrapper's command has made a group of its own, as `timeout` does. */
function signalledChildren(node: TreeNode, children: readonly GroupProcess[]): readonly GroupProcess[] {
  const inGroup = children.filter(({ groupId }) => groupId === node.groupId);
  if (withAncestors(node).some(({ role }) => role !== 'wrapper')) return inGroup;
  // An interactive shell ignores the signal, and exits when its terminal hangs up.
  const isCommand = ({ command }: GroupProcess) =>
    inGroup.length === 0 ? !/^\S*sh(?: -\S+)* ?$/.test(command) : runnerCommand.test(command);
  return children.filter((child) => inGroup.includes(child) || isCommand(child));
}

function roleOf(one: Omit<TreeNode, 'role'>, children: readonly GroupProcess[], signal: Signal): TreeNode['role'] {
  // A program manages its own children, whatever they run.
  if (children.length === 0 || one.ancestors.at(-1)?.role === 'other') return 'other';
  if (shellCommand.test(one.command))
    return hasTrap(one, isBackgroundJob(one, signal) ? 'SIGTERM' : signal) ? 'script' : 'wrapper';
  return runnerCommand.test(one.command) ? 'wrapper' : 'other';
}

/** A handler alone does not prove a trap: shells always catch SIGINT, and bash catches all signals for an EXIT trap. */
function hasTrap({ command, script, catches, ignores }: GroupProcess, signal: Signal): boolean {
  if (catches === false && ignores === false) return false;
  if (script === null) return true;
  const kind = trapKind(script, signal);
  const isInteractive = /^\S+(?: -\S+)* -[a-z]*i/.test(command);
  // A sourced file may have set the trap.
  return kind === 'none' ? catches === true && signal !== 'SIGINT' && !isInteractive : kind === 'own';
}

/** A shell starts a background job with SIGINT and SIGQUIT ignored, and with /dev/null as its input. */
function isBackgroundJob({ ancestors, ignores, stdin }: Omit<TreeNode, 'role'>, signal: Signal): boolean {
  if (ancestors.length === 0 || (signal !== 'SIGINT' && signal !== 'SIGQUIT')) return false;
  return (
    ignores ?? (stdin === '/dev/null' && ancestors.some(({ script }) => /(?<![&<>|])&(?![&>])/.test(script ?? '')))
  );
}

/** A program's child counts too, because its parent may be an unknown wrapper, unless the child ignores the signal. */
function isProgram(node: TreeNode, signal: Signal): boolean {
  const parent = node.ancestors.at(-1);
  if (parent !== undefined && parent.role !== 'other') return !isBackgroundJob(node, signal);
  return node.pid === node.groupId || !(node.ignores ?? signal !== 'SIGTERM');
}

/** Whether the output of `writer` is piped into `reader`, or into the command that `reader` is a part of. */
function feeds(writer: TreeNode, reader: TreeNode, nodes: readonly TreeNode[]): boolean {
  if (isRelayedPipeline(writer, reader)) return true;
  const pipes = new Set([writer.stdout, writer.stderr]);
  for (const pipe of pipes) {
    if (!pipe.startsWith('pipe:')) continue;
    if (withAncestors(reader).some(({ stdin }) => stdin === pipe)) return true;
    for (const { stdin, stdout } of nodes) if (stdin === pipe) pipes.add(stdout);
  }
  return false;
}

/** The shell of Yarn 4 copies between the commands of a pipeline, so they share no pipe. */
function isRelayedPipeline(writer: TreeNode, reader: TreeNode): boolean {
  const runner = reader.ancestors.findLast((ancestor) => writer.ancestors.includes(ancestor));
  if (runner?.role !== 'wrapper' || shellCommand.test(runner.command)) return false;
  const [source, target] = [writer, reader].map((node) => withAncestors(node)[runner.ancestors.length + 1]);
  if (source === undefined || target === undefined || source === target) return false;
  return isRelayed(source.stdout, runner.stdout) && isRelayed(target.stdin, runner.stdin);
}

/** Whether a child's stream leads to its parent: it is not inherited, and is not a file. */
function isRelayed(stream: string, parentStream: string): boolean {
  return stream !== parentStream && !stream.startsWith('/');
}

function withAncestors(node: TreeNode): readonly TreeNode[] {
  return [...node.ancestors, node];
}
