/** Asks the system about the processes that are to be stopped. */
import { statSync } from 'node:fs';
import { constants } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { ProcessStatus, ProgramTable } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import { startOf } from './direct-command.ts';
import type { Signal } from './machine.ts';
import { programName } from './servers.ts';
import { sourcedPaths } from './shell-traps.ts';
import { type GroupProcess, shellCommand } from './stop-tree.ts';

/** Where bash, dash and zsh keep their script open. */
const scriptDescriptors = [255, 10, 11];
/** Where a program has the first files that it has opened itself. */
const firstDescriptors = [3, 4, 5, 6, 7, 8, 9];
const scriptBytesMax = 256 * 1024;

let snapshot: ProgramTable | null = null;

/** Groups that stop together share this listing, which runs `ps` on macOS. */
export function sharedPrograms(): ProgramTable {
  if (snapshot === null) queueMicrotask(() => (snapshot = null));
  snapshot ??= system.programs();
  return snapshot;
}

/** Returns the processes of a group, and of the groups that its descendants lead. */
export function groupMembers(groupId: number): readonly number[] {
  const { all } = sharedPrograms();
  const groups = new Set([groupId]);
  for (const id of groups)
    for (const [pid, status] of all)
      if (status.groupId === pid && all.get(status.parentId)?.groupId === id) groups.add(pid);
  return [...all].flatMap(([pid, status]) => (groups.has(status.groupId) ? pid : []));
}

/** Returns `root` and its descendants among these processes, parents first. */
export function treeMembers(root: number, among: ReadonlyMap<number, ProcessStatus>): readonly number[] {
  const tree = new Set([root]);
  for (const parent of tree) for (const [pid, { parentId }] of among) if (parentId === parent) tree.add(pid);
  return [...tree];
}

/** Returns the program name of a process, without its arguments, which may hold secrets. Empty if it has exited. */
export function nameOf(pid: number): string {
  return programName(sharedPrograms().program(pid).command, isFile);
}

export function inspect(pids: readonly number[], signal: Signal): readonly GroupProcess[] {
  const { all, program } = sharedPrograms();
  // A single process needs no order, which saves `lsof` on macOS.
  const files = pids.length < 2 ? null : system.openFiles(pids);
  return pids.flatMap((pid) => {
    const status = all.get(pid);
    if (status === undefined) return [];
    const { command, catches, ignores } = program(pid);
    const pipes = files?.pipes(pid) ?? [];
    const fileOf = (descriptor: number) =>
      pipes.find((end) => end.descriptor === descriptor)?.pipe ?? files?.target(pid, descriptor) ?? '';
    const handlers = {
      catches: catches(constants.signals[signal]),
      ignores: ignores(constants.signals[signal]),
      catchesSigterm: catches(constants.signals.SIGTERM),
    };
    // A background job ignores SIGINT, and gets SIGTERM instead.
    const outlivesSignal = handlers.catches || handlers.catchesSigterm || (handlers.ignores && signal !== 'SIGINT');
    return {
      pid,
      parentId: status.parentId,
      groupId: status.groupId,
      command,
      name: programName(command, isFile),
      script: scriptOf(command, fileOf),
      ...handlers,
      isSilent: outlivesSignal !== true && fileOf(1).startsWith('pipe:') && hasNoOutput(pid, fileOf),
      stdin: fileOf(0),
      stdout: fileOf(1),
      stderr: fileOf(2),
      pipes,
    };
  });
}

/** macOS does not count what a process writes. There, a process has no output if its only input is /dev/null. */
function hasNoOutput(pid: number, fileOf: (descriptor: number) => string): boolean {
  const hasWritten = system.hasWritten(pid);
  if (hasWritten !== null) return !hasWritten;
  const [first, ...others] = firstDescriptors.map(fileOf);
  return first === '/dev/null' && !others.some((file) => file.startsWith('/') || file.startsWith('pipe:'));
}

/** Returns the command string of a shell, or its script with the sourced files that are found from the script's folder. */
function scriptOf(command: string, fileOf: (descriptor: number) => string): string | null {
  const [shell, withString] = shellCommand.exec(command) ?? [];
  if (shell === undefined) return null;
  // On macOS, ps escapes line feeds.
  if (withString !== undefined) return command.replaceAll('\\012', '\n');
  const file = scriptDescriptors.map(fileOf).find(isFile);
  const read = (path: string) => startOf(path, scriptBytesMax)?.toString();
  const script = file === undefined ? undefined : read(file);
  if (file === undefined || script === undefined) return null;
  const sourced = sourcedPaths(script).map((path) => resolve(dirname(file), path));
  return [script, ...sourced.filter(isFile).map(read)].join('\n');
}

function isFile(path: string): boolean {
  return tryOr(() => statSync(path, { throwIfNoEntry: false })?.isFile() === true, false);
}
