/** Describes the processes of a command for stop-plan.ts: their roles, and the pipes between them. Pure. */
import type { PipeEnd } from '../../base/system/api.ts';
import type { Signal } from './machine.ts';
import { isAbortedBySigterm, type StopSettings, servers } from './servers.ts';
import { readTraps, type Traps } from './shell-traps.ts';

export interface GroupProcess {
  readonly pid: number;
  readonly parentId: number;
  readonly groupId: number;
  /** The arguments, joined by spaces. */
  readonly command: string;
  /** As `programName` returns it. */
  readonly name: string;
  /** The command string or script of a shell. Null for other programs, and if the script cannot be read. */
  readonly script: string | null;
  /** Whether it catches, and whether it ignores, the stop signal. Null if the system does not tell. */
  readonly catches: boolean | null;
  readonly ignores: boolean | null;
  readonly catchesSigterm: boolean | null;
  /** It has no output, and the stop signal ends it before it could have any: `tail -f /dev/null`, for example. */
  readonly isSilent: boolean;
  /** Its standard streams, as `System.openFiles` names them. */
  readonly stdin: string;
  readonly stdout: string;
  readonly stderr: string;
  readonly pipes: readonly PipeEnd[];
}

/** Matches the command of a shell. The group is present if a command string follows. */
export const shellCommand = /^(?:\S*\/)?(?:a|ba|da|k|z)?sh ((?:-\S+ (?:pipefail )?)*?-\w*c )?/;
/** Programs that only run a command, and forward signals to it. Compose kills its containers at a second signal. */
const runnerCommand =
  /^(?:\S*node )?(?:\S*\/)?(?:(?:p?np[mx]|yarn|corepack|cross-env|dotenv)(?:(?:-[\d.]+|-cli)?\.[cm]?js)?|g?make|g?timeout|setsid|uvx?|docker(?: -.*?)? compose|node(?: -\S+)*? --run)(?: |$)/;

export interface TreeNode extends GroupProcess {
  /** From the top of the group down to the parent. */
  readonly ancestors: readonly TreeNode[];
  /** A `script` is a shell that handles the signal itself. */
  readonly role: 'wrapper' | 'script' | 'other';
  readonly traps: Traps;
}

type Descendant = GroupProcess & { readonly ancestors: readonly GroupProcess[] };

/** Returns the processes to signal, parents first. */
export function treeOf(
  processes: readonly GroupProcess[],
  groupId: number,
  signal: Signal,
  settings: StopSettings,
): readonly TreeNode[] {
  const visit = (one: GroupProcess, ancestors: readonly TreeNode[]): readonly TreeNode[] => {
    const children = childrenOf(one, processes);
    const descendants = descendantsOf(one, processes);
    const described = { ...one, ancestors, traps: trapsOf({ ...one, ancestors }, descendants, signal) };
    const node: TreeNode = { ...described, role: roleOf(described, descendants, settings) };
    return [node, ...signalledChildren(node, children).flatMap((child) => visit(child, [...ancestors, node]))];
  };
  const pids = new Set(processes.map(({ pid }) => pid));
  return processes
    .filter((one) => one.groupId === groupId && !pids.has(one.parentId))
    .flatMap((root) => visit(root, []));
}

/**
 * Background jobs are recognised by /dev/null as their input, but in `a & b &` bash redirects only that of `a`. This
 * describes `b` like `a`, unless it reads from a pipeline. A foreground command is newer than the jobs.
 */
function childrenOf({ pid, script, stdin }: GroupProcess, processes: readonly GroupProcess[]): readonly GroupProcess[] {
  const children = processes.filter(({ parentId }) => parentId === pid);
  const redirected = children.filter((child) => child.stdin === '/dev/null').length;
  const isReader = stdin.startsWith('pipe:') && processes.some(({ stdout }) => stdout === stdin);
  if (script === null || redirected === 0 || isReader) return children;
  const counts = script
    .split('\n')
    .map(jobCount)
    .filter((count) => count > 0);
  const missing = counts.reduce((sum, count) => sum + count, 0) - Math.max(redirected, counts.length);
  const jobs = children
    .filter((child) => child.stdin === stdin)
    .sort((a, b) => a.pid - b.pid)
    .slice(0, Math.max(0, missing));
  return children.map((child) => (jobs.includes(child) ? { ...child, stdin: '/dev/null' } : child));
}

/** Counts the `&` operators. */
function jobCount(script: string): number {
  return script.match(/(?<![&<>|])&(?![&>])/g)?.length ?? 0;
}

function descendantsOf(parent: GroupProcess, processes: readonly GroupProcess[]): readonly GroupProcess[] {
  return childrenOf(parent, processes).flatMap((child) => [child, ...descendantsOf(child, processes)]);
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

function roleOf(
  one: Omit<TreeNode, 'role'>,
  descendants: readonly GroupProcess[],
  settings: StopSettings,
): TreeNode['role'] {
  // A program manages its own children, whatever they run.
  if (descendants.length === 0 || one.ancestors.at(-1)?.role === 'other') return 'other';
  const { needsChildren, condition, forwards } = one.traps;
  if (condition === 'signal' && settings.signalChildren === false) return 'script';
  // The program's work outranks a trap that may fail after the program's exit.
  const isHarmful = forwards && descendants.some((job) => needsOtherSignal({ ...job, ancestors: [one] }, settings));
  if (needsChildren && !isHarmful) return 'script';
  return shellCommand.test(one.command) || runnerCommand.test(one.command) ? 'wrapper' : 'other';
}

/** Whether a job is stopped by a signal that SIGTERM must not accompany. */
function needsOtherSignal(job: Descendant, { stopSignal }: StopSettings): boolean {
  if (!stopSignal) return isAbortedBySigterm(job.name);
  const getsSignal = servers.has(job.name) || (job.stdin === '/dev/null' && !isBackgroundJob(job, stopSignal));
  return stopSignal !== 'SIGTERM' && getsSignal;
}

/** A handler alone does not prove a trap: shells always catch SIGINT, and bash catches all signals for an EXIT trap. */
function trapsOf(one: Descendant, descendants: readonly GroupProcess[], stopSignal: Signal): Traps {
  const { command, script, catches, ignores } = one;
  const signal = isBackgroundJob(one, stopSignal) ? 'SIGTERM' : stopSignal;
  const none: Traps = { condition: 'none', needsChildren: false, forwards: false };
  if (!shellCommand.test(command) || (catches === false && ignores === false)) return none;
  const isInteractive = /^\S+(?: -\S+)* -[a-z]*i/.test(command);
  // A subshell has no script to read, but a trap for SIGINT usually names SIGTERM too.
  const isTelling = signal !== 'SIGINT' || (script === null && one.catchesSigterm === true);
  const hasHandler = catches === true && isTelling && !isInteractive;
  const hidden: Traps = { condition: hasHandler ? 'signal' : 'unknown', needsChildren: true, forwards: false };
  if (script === null) return hidden;
  const traps = readTraps(
    command,
    script,
    signal,
    descendants.map(({ name }) => name),
  );
  return hasHandler && (traps.condition === 'none' || traps.condition === 'unknown') ? hidden : traps;
}

/** A shell starts a background job with SIGINT and SIGQUIT ignored, and with /dev/null as its input. */
export function isBackgroundJob(one: Descendant, signal: Signal): boolean {
  if (one.ancestors.length === 0 || (signal !== 'SIGINT' && signal !== 'SIGQUIT')) return false;
  return one.ignores ?? hasJobInput(one);
}

/** Whether its input is /dev/null, and a script above it uses `&`. */
export function hasJobInput({ ancestors, stdin }: Descendant): boolean {
  return stdin === '/dev/null' && ancestors.some(({ script }) => jobCount(script ?? '') > 0);
}

/** Returns the processes that the output of `writer` reaches through pipes, with the commands that they run. */
export function readersOf(writer: TreeNode, nodes: readonly TreeNode[]): ReadonlySet<TreeNode> {
  const reached = new Set([writer]);
  for (const source of reached) for (const node of nodes) if (inputsFrom(source, node).length > 0) reached.add(node);
  const isReadingCommand = (node: TreeNode) => reached.has(node) && !withAncestors(writer).includes(node);
  return new Set(
    nodes.filter(
      (node) => reached.has(node) || node.ancestors.some(isReadingCommand) || isRelayedPipeline(writer, node),
    ),
  );
}

/** Returns the descriptors through which `reader` reads from `writer`. */
export function inputsFrom(writer: TreeNode, reader: TreeNode): readonly number[] {
  // Between a program and its children, other pipes than the standard streams are the program's own business.
  const areCommands = [writer, reader].every(({ ancestors }) => ancestors.at(-1)?.role !== 'other');
  const ends = ({ pipes }: TreeNode, wanted: PipeEnd['access']) =>
    areCommands ? pipes.filter(({ descriptor, access }) => descriptor > 2 && access === wanted) : [];
  const outputs = [writer.stdout, writer.stderr, ...ends(writer, 'write').map(({ pipe }) => pipe)];
  return [{ descriptor: 0, pipe: reader.stdin }, ...ends(reader, 'read')].flatMap(({ descriptor, pipe }) =>
    pipe.startsWith('pipe:') && outputs.includes(pipe) ? descriptor : [],
  );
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
export function isRelayed(stream: string, parentStream: string): boolean {
  return stream !== parentStream && !stream.startsWith('/');
}

export function withAncestors(node: TreeNode): readonly TreeNode[] {
  return [...node.ancestors, node];
}
