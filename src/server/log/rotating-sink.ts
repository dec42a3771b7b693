/** A log file that is put aside when it is full, under the name that etcd gives it: etcd.log becomes etcd-2006-01-02T15-04-05.000.log. */
import { createReadStream, createWriteStream, existsSync, fstatSync, mkdirSync, openSync, renameSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join, parse } from 'node:path';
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
    this.#sink = this.#open();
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

  #open(): Sink {
    mkdirSync(parse(this.#path).dir || '.', { recursive: true });
    const descriptor = openSync(this.#path, 'a', 0o600);
    this.#bytes = fstatSync(descriptor).size;
    this.tidied = this.tidied.then(() => this.#tidy()).catch(complain);
    return new DescriptorSink(descriptor, true);
  }

  /** If that fails, lines go on to the old file, and the next attempt comes when it has grown by the same again. */
  #rotate(): void {
    const full = this.#sink;
    try {
      let atMs = this.#now();
      while (existsSync(this.#backupAt(atMs))) atMs++;
      if (existsSync(this.#path)) renameSync(this.#path, this.#backupAt(atMs));
      this.#sink = this.#open();
      full.close();
    } catch (error) {
      this.#bytes = 0;
      complain(error);
    }
  }

  #backupAt(atMs: number): string {
    const { dir, name, ext } = parse(this.#path);
    const offsetMs = this.#config.isLocalTime ? new Date(atMs).getTimezoneOffset() * 60_000 : 0;
    return join(dir, `${name}-${new Date(atMs - offsetMs).toISOString().slice(0, -1).replaceAll(':', '-')}${ext}`);
  }

  async #tidy(): Promise<void> {
    const { ageDaysMax, backupsMax, isCompressed } = this.#config;
    const { dir, name, ext } = parse(this.#path);
    const stampOf = (file: string) => file.slice(name.length + 1, name.length + 24);
    const isBackup = (file: string) =>
      /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/.test(stampOf(file)) &&
      ['', '.gz'].some((end) => file === `${name}-${stampOf(file)}${ext}${end}`);
    const files = (await readdir(dir || '.')).filter(isBackup);
    // A file and its unfinished archive count as one.
    const newestFirst = [...new Set(files.map(stampOf))].sort().reverse();
    const oldest =
      ageDaysMax === 0 ? '' : stampOf(parse(this.#backupAt(Math.max(0, this.#now() - ageDaysMax * dayMs))).base);
    for (const [place, stamp] of newestFirst.entries()) {
      const plain = `${name}-${stamp}${ext}`;
      const path = join(dir, plain);
      if (stamp < oldest || (backupsMax > 0 && place >= backupsMax))
        await Promise.all([path, `${path}.gz`].map((one) => rm(one, { force: true })));
      else if (isCompressed && files.includes(plain)) await compress(path);
    }
  }
}

async function compress(path: string): Promise<void> {
  const [{ pipeline }, { createGzip }] = await Promise.all([import('node:stream/promises'), import('node:zlib')]);
  await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`, { mode: 0o600 }));
  await rm(path);
}

/** The log cannot report its own trouble. */
function complain(error: unknown): void {
  process.stderr.write(`cannot rotate the log: ${messageOf(error)}\n`);
}
