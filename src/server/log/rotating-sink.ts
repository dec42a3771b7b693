/** A log file that is put aside when it is full, under the name that etcd gives it: etcd.log becomes etcd-2006-01-02T15-04-05.000.log. */
import {
  createReadStream,
  createWriteStream,
  existsSync,
  fchownSync,
  fstatSync,
  mkdirSync,
  openSync,
  renameSync,
  type Stats,
  statSync,
} from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { errnoCode } from '../../base/go/errno.ts';
import { messageOf } from '../../base/thrown.ts';
import type { RotationConfig } from './rotation-config.ts';
import { DescriptorSink, type Sink } from './sink.ts';

const dayMs = 24 * 60 * 60 * 1_000;

export class RotatingSink implements Sink {
  /** Resolves when old files have been deleted and compressed, as far as that was due. */
  tidied: Promise<void> = Promise.resolve();
  readonly #path: string;
  readonly #config: RotationConfig;
  readonly #now: () => number;
  #sink: Sink;
  #bytes = 0;

  /** Appends to the file, and makes its folder if necessary. `now` returns Unix milliseconds. Throws the OS error. */
  constructor(path: string, config: RotationConfig, now: () => number) {
    this.#path = path;
    this.#config = config;
    this.#now = now;
    try {
      this.#sink = this.#open(undefined);
    } catch (error) {
      // Another user has left the file, and the folder may still be ours.
      if (errnoCode(error) !== 'EACCES' || !existsSync(path)) throw error;
      this.#sink = this.#open(this.#putAside());
    }
  }

  write(line: string): void {
    const bytes = Buffer.byteLength(line);
    if (this.#bytes > 0 && this.#bytes + bytes > this.#config.bytesMax) this.#rotate();
    this.#bytes += bytes;
    this.#sink.write(line);
  }

  flush(): void {
    this.#sink.flush();
  }

  close(): void {
    this.#sink.close();
  }

  takeDropped(): number {
    return this.#sink.takeDropped();
  }

  /** `old` is the file that this one replaces. */
  #open(old: Stats | undefined): Sink {
    mkdirSync(dirname(this.#path), { recursive: true, mode: 0o755 });
    const descriptor = old === undefined ? openSync(this.#path, 'a', 0o600) : openLike(old, this.#path, 'a');
    this.#bytes = fstatSync(descriptor).size;
    this.tidied = this.tidied.then(() => this.#tidy()).catch(complain);
    return new DescriptorSink(descriptor, true);
  }

  /** If that fails, lines go on to the old file, and the next attempt comes when it has grown by the same again. */
  #rotate(): void {
    const full = this.#sink;
    try {
      this.#sink = this.#open(this.#putAside());
      full.close();
    } catch (error) {
      this.#bytes = 0;
      complain(error);
    }
  }

  /** Returns the file that was renamed, or undefined if somebody else has removed it. */
  #putAside(): Stats | undefined {
    const old = statSync(this.#path, { throwIfNoEntry: false });
    const nowMs = this.#now();
    let atMs = nowMs - (this.#config.isLocalTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0);
    while (existsSync(backupPath(this.#path, atMs))) atMs++;
    if (old !== undefined) renameSync(this.#path, backupPath(this.#path, atMs));
    return old;
  }

  /** As in etcd, the age of a file is that of its name, read as UTC. */
  async #tidy(): Promise<void> {
    const { ageDaysMax, backupsMax, isCompressed } = this.#config;
    const entries = await readdir(dirname(this.#path), { withFileTypes: true });
    const backups = entries.flatMap((entry) => (entry.isDirectory() ? [] : (backupOf(this.#path, entry.name) ?? [])));
    // A file and its unfinished archive count as one.
    const newestFirst = [...new Set(backups.map(({ atMs }) => atMs))].sort((a, b) => b - a);
    for (const { path, atMs, isArchive } of backups) {
      const isTooOld = ageDaysMax > 0 && atMs < this.#now() - ageDaysMax * dayMs;
      if (isTooOld || (backupsMax > 0 && newestFirst.indexOf(atMs) >= backupsMax))
        await rm(path, { force: true }).catch(complain);
      else if (isCompressed && !isArchive) await compress(path).catch(complain);
    }
  }
}

/** The time goes before the last dot of the file's name. */
function backupPath(logPath: string, atMs: number): string {
  const stamp = new Date(atMs).toISOString().slice(0, -1).replaceAll(':', '-');
  return join(
    dirname(logPath),
    basename(logPath).replace(/\.[^.]*$|$/, (extension) => `-${stamp}${extension}`),
  );
}

/** Returns null unless the log could have given a file this name. */
function backupOf(logPath: string, name: string): { path: string; atMs: number; isArchive: boolean } | null {
  const [, day, hour, minute, second] = /.*(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d\.\d{3})/.exec(name) ?? [];
  const atMs = Date.parse(`${day}T${hour}:${minute}:${second}Z`);
  if (Number.isNaN(atMs)) return null;
  const [path, plain] = [join(dirname(logPath), name), backupPath(logPath, atMs)];
  return path === plain || path === `${plain}.gz` ? { path, atMs, isArchive: path !== plain } : null;
}

/** Opens a file with the owner of `model`. A new one also gets its mode, less the umask. */
function openLike(model: Stats, path: string, flags: 'a' | 'w'): number {
  const descriptor = openSync(path, flags, model.mode & 0o7777);
  try {
    fchownSync(descriptor, model.uid, model.gid);
  } catch (error) {
    process.stderr.write(`cannot give ${path} the owner of the old log: ${messageOf(error)}\n`);
  }
  return descriptor;
}

async function compress(path: string): Promise<void> {
  const [{ pipeline }, { createGzip }] = await Promise.all([import('node:stream/promises'), import('node:zlib')]);
  const archive = `${path}.gz`;
  const fd = openLike(await stat(path), archive, 'w');
  try {
    await pipeline(createReadStream(path), createGzip(), createWriteStream(archive, { fd }));
  } catch (error) {
    await rm(archive);
    throw error;
  }
  await rm(path);
}

/** The log cannot report its own trouble. */
function complain(error: unknown): void {
  process.stderr.write(`cannot rotate the log: ${messageOf(error)}\n`);
}
