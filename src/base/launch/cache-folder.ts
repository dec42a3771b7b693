/** The user's folder for compiled code. Whoever can write there can run code as the user, so it must be private. All functions may throw. */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';

/** When the folder has more files, the oldest ones are removed. One Node needs up to ten, which take 12 MB together. */
export const cacheFilesMax = 40;

export function cacheFolder(): string {
  const { XDG_CACHE_HOME: chosen = '', HOME: home = '' } = process.env;
  if (isAbsolute(chosen)) return join(chosen, 'clusterctl/code');
  if (!isAbsolute(home)) throw new Error('the user has no home folder');
  return join(home, process.platform === 'darwin' ? 'Library/Caches' : '.cache', 'clusterctl/code');
}

/** Returns null if there is no such file, which is the usual case and must be quick. */
export function readPrivateFile(folder: string, name: string): Buffer | null {
  const file = join(folder, name);
  if (!existsSync(file)) return null;
  expectPrivate(lstatSync(folder));
  // Opening a named pipe would wait for a writer.
  const fd = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    expectPrivate(fstatSync(fd));
    return readFileSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** Replaces the file in one step, so any number of processes may do this at once. Calls `content` only if the folder can be written. */
export function writePrivateFile(folder: string, name: string, content: () => Buffer): void {
  makeFolder(folder);
  expectPrivate(lstatSync(folder));
  // Containers may share the folder, so a process id is not unique.
  const fresh = join(folder, `${name}.${Math.random().toString(36).slice(2)}`);
  writeFileSync(fresh, '', { flag: 'wx', mode: 0o600 });
  try {
    writeFileSync(fresh, content(), { flag: 'r+' });
    renameSync(fresh, join(folder, name));
  } finally {
    rmSync(fresh, { force: true });
  }
  removeOldest(folder);
}

function expectPrivate({ uid, mode }: Stats): void {
  if (uid !== process.geteuid?.() || (mode & 0o022) !== 0) throw new Error('others can write to the cache');
}

/** Creates nothing in the folder of another user: under `sudo`, HOME may still be theirs, and they could not use what root has made. */
function makeFolder(folder: string): void {
  const found = statSync(folder, { throwIfNoEntry: false });
  if (found !== undefined) {
    if (found.uid !== 0 && found.uid !== process.geteuid?.()) throw new Error(`${folder} belongs to another user`);
    return;
  }
  makeFolder(dirname(folder));
  try {
    mkdirSync(folder, 0o700);
  } catch {
    // Another process was faster. If not, the next step fails.
  }
}

/** This also removes what killed writers have left. */
function removeOldest(folder: string): void {
  const files = readdirSync(folder).map((name) => {
    const path = join(folder, name);
    return { path, writtenMs: lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 };
  });
  files.sort((a, b) => b.writtenMs - a.writtenMs);
  for (const { path } of files.slice(cacheFilesMax)) rmSync(path, { force: true });
}
