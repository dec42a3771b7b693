/**
 * The list of the runs of `start` that are alive, in the user's state folder, where no cleaner looks. A run needs up to
 * a second to replace a deleted socket, or to follow its renamed folder. Meanwhile a test would miss the run, and a
 * command in a new checkout at the old path would reach the run. The list tells commands to wait.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pollUntil } from '../../base/async/poll-until.ts';
import { parseObject } from '../../base/json/json-check.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import { knownClustersFolder } from '../etcd/known-clusters.ts';
import { makeFolder } from '../make-folder.ts';
import { isAlive } from '../process/alive.ts';
import { keepFile, namesIn, readIfThere, removeIfThere } from '../small-files.ts';
import { noteBeside, type Origin, parseOrigin } from './origin.ts';
import { searchedFolders } from './path.ts';

/** A run looks at its files once a second, and a busy machine may delay the check. */
const renewalTimeoutMs = 5_000;

/** Tells this process from a later process with the same id. Looked up once, because macOS runs `ps` for the start time. */
let ownStart: string | undefined;

/** Lists this process, whose working folder is `cwd`. Call this regularly, after `noteOrigin`. Never throws. */
export function listRun(
  { source, folders, socket }: Omit<Origin, 'pid'>,
  cwd: string,
  formerStateFolder: string | null,
): void {
  const list = listFolder();
  if (list === null) return;
  if (ownStart === undefined) removeEnded(list);
  ownStart ??= system.status(process.pid)?.startedAt ?? '';
  const entry = {
    ...source,
    pid: process.pid,
    folders,
    socket,
    startedAt: ownStart,
    cwd,
    inode: inodeOf(cwd),
    formerStateFolder,
  };
  // A home that is full or read-only must not disturb a run.
  tryOr(() => {
    makeFolder(list, 0o700);
    return keepFile(join(list, `${process.pid}.json`), JSON.stringify(entry), 0o600);
  }, false);
}

/** Call this when nobody should wait for this process: its run ends, or cannot have its socket. */
export function unlistRun(): void {
  const list = listFolder();
  if (list !== null) removeIfThere(join(list, `${process.pid}.json`));
}

/** Waits until all runs have their socket and note in the right place. Resolves to the runs that have not, as when suspended. */
export async function awaitRenewals(): Promise<readonly Origin[]> {
  const poll = () => {
    const runs = outdatedRuns();
    return { ok: runs.every(({ isSuspended }) => isSuspended), runs };
  };
  return (await pollUntil(poll, { timeoutMs: renewalTimeoutMs })).runs;
}

/** Resolves to why a run must not use this state folder: a run that has moved away still writes there. Otherwise to null. */
export async function movedRunProblem(stateFolder: string): Promise<string | null> {
  await awaitRenewals();
  const list = listFolder();
  for (const file of list === null ? [] : entriesIn(list)) {
    const { formerStateFolder, pid, cwd, startedAt } = parseObject(readIfThere(file)) ?? {};
    if (formerStateFolder !== stateFolder || typeof pid !== 'number' || typeof cwd !== 'string') continue;
    if (isAlive(pid) && system.status(pid)?.startedAt === startedAt)
      return `a run that has moved to ${cwd} (process ${pid}) still writes to ${stateFolder}: end that run with clusterctl stop in its new folder`;
  }
  return null;
}

function outdatedRuns(): readonly (Origin & { readonly isSuspended: boolean })[] {
  const list = listFolder();
  return (list === null ? [] : entriesIn(list)).flatMap((file) => {
    const entry = parseObject(readIfThere(file)) ?? {};
    const { cwd, inode, startedAt } = entry;
    const origin = parseOrigin(entry);
    if (origin === null || typeof cwd !== 'string') return [];
    const { socket, pid } = origin;
    if (existsSync(socket) && existsSync(noteBeside(socket)) && inodeOf(cwd) === inode) return [];
    const status = isAlive(pid) && searchedFolders().includes(dirname(socket)) ? system.status(pid) : null;
    return status !== null && status.startedAt === startedAt ? { ...origin, isSuspended: status.isSuspended } : [];
  });
}

/** A supervisor that was killed has left its entry. */
function removeEnded(list: string): void {
  for (const file of entriesIn(list)) {
    const pid = parseObject(readIfThere(file))?.['pid'];
    if (typeof pid !== 'number' || !isAlive(pid)) removeIfThere(file);
  }
}

function entriesIn(list: string): readonly string[] {
  return namesIn(list).flatMap((name) => (name.endsWith('.json') ? join(list, name) : []));
}

function inodeOf(folder: string): string | null {
  return tryOr(() => String(statSync(folder, { bigint: true }).ino), null);
}

function listFolder(): string | null {
  const clusters = knownClustersFolder(process.env);
  return clusters === null ? null : join(dirname(clusters), 'runs');
}
