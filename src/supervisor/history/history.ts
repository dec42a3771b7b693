/** Writes the log history of a process. */

import {
  closeSync,
  existsSync,
  fstatSync,
  ftruncateSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  unlink,
  writeFileSync,
} from 'node:fs';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import { makeFolder } from '../make-folder.ts';
import { fileOutput } from '../output/open-output.ts';
import type { Output } from '../output/output.ts';
import { BlockPool } from '../output/text-blocks.ts';
import { agesOf, defaultHistoryLimits, type HistoryLimits, historyFile, olderFile } from './files.ts';
import { type HistoryRecord, type HistoryStream, headerText } from './format.ts';
import { endOfRecords } from './tail.ts';
import { type ProcessStream, readUnfinished, removeUnfinished, writeUnfinished } from './unfinished.ts';

const flushTimeoutMs = 1_000;
/** How long output is gathered before it is written. Readers look less often than this, and a flood is cheaper in larger pieces. */
const gatherMs = 10;
/** The interval between two attempts to write again after a failure. */
const retryMs = 1_000;
/** How much of the newest output waits in memory during a failure. */
const backlogBytesMax = 256 * 1024;
/** The free space that ends a failure, besides that for the backlog. A full disk still takes the rest of a file's last block. */
const spareBytes = 16 * 1024;

interface Failure {
  readonly error: Error;
  readonly sinceMs: number;
  readonly backlog: HistoryRecord[];
  backlogBytes: number;
}

export class HistoryWriter {
  readonly #folder: string;
  readonly #name: string;
  readonly #limits: HistoryLimits;
  readonly #file: string;
  readonly #pool: BlockPool;
  #descriptor: number;
  #output: Output;
  #bytes: number;
  /** Resolves to true when all earlier files are closed, or to false if `close` has given up on one. */
  #retired = Promise.resolve(true);
  readonly #congested = new Set<Output>();
  #ending = false;
  /** Called when the disk does not keep up (true), and when it has caught up (false). */
  onCongestion: (congested: boolean) => void = () => {};
  /** Called when the files cannot be written (the disk is full, the folder is gone). The writer resumes as soon as they can. */
  onFailed: (error: Error) => void = () => {};
  /** Called before the writer resumes, because the lock may have been deleted with the files. Throws if another run has it. */
  relock: () => void = () => {};
  #failure: Failure | null = null;
  #retry: NodeJS.Timeout | undefined;

  /** Opens the files and appends to what is there. Throws if that fails. Several writers may share a `pool`. */
  constructor(folder: string, name: string, limits = defaultHistoryLimits, pool = new BlockPool()) {
    makeFolder(folder, 0o700);
    this.#folder = folder;
    this.#name = name;
    this.#limits = limits;
    this.#pool = pool;
    this.#file = historyFile(folder, name);
    this.#descriptor = openAfterRecords(this.#file);
    this.#bytes = fstatSync(this.#descriptor).size;
    this.#output = this.#open(null);
    // A supervisor that was killed has left these.
    for (const { timeMs, stream, block } of this.#bytes === 0 ? [] : readUnfinished(folder, name)) {
      this.append(timeMs, stream, block);
      if (stream !== 'n') this.dropUnfinished(stream);
    }
  }

  /** Why the files cannot be written at the moment, if so. */
  get error(): Error | undefined {
    return this.#failure?.error;
  }

  /** Begins a new file if the current one has been deleted or moved. Writing to it would not fail. */
  checkFile(): void {
    if (this.#failure !== null || this.#ending) return;
    const inode = tryOr(() => statSync(this.#file, { throwIfNoEntry: false })?.ino, null);
    if (inode !== null && inode !== fstatSync(this.#descriptor).ino) this.#fail(new Error(`${this.#file} was deleted`));
  }

  /** Lets readers see a line that is not complete yet, until `dropUnfinished` is called. `block` is that line with a newline. */
  keepUnfinished(timeMs: number, stream: ProcessStream, block: Buffer): void {
    writeUnfinished(this.#folder, this.#name, { timeMs, stream, block });
  }

  dropUnfinished(stream: ProcessStream): void {
    removeUnfinished(this.#folder, this.#name, stream);
  }

  /** Appends a block of whole lines. The caller may change the block afterwards. */
  append(timeMs: number, stream: HistoryStream, block: Buffer): void {
    let rest = block;
    for (let cut = this.#cutOf(rest); cut > 0; cut = this.#cutOf(rest)) {
      this.#add(timeMs, stream, rest.subarray(0, cut));
      rest = rest.subarray(cut);
    }
    this.#add(timeMs, stream, rest);
  }

  /** Returns where to cut a block that is larger than a file, which is after a line. 0 means that it is not cut. */
  #cutOf(block: Buffer): number {
    const { fileBytes } = this.#limits;
    if (block.length <= fileBytes) return 0;
    const within = block.lastIndexOf(0x0a, fileBytes - 1) + 1;
    const cut = within > 0 ? within : block.indexOf(0x0a, fileBytes) + 1;
    return cut === block.length ? 0 : cut;
  }

  #add(timeMs: number, stream: HistoryStream, block: Buffer): void {
    if (this.#failure !== null) {
      addToBacklog(this.#failure, { timeMs, stream, block: Buffer.from(block) });
      return;
    }
    const header = headerText(timeMs, stream, block.length);
    this.#output.writeLatin1(header);
    this.#output.writeCopy(block);
    this.#bytes += header.length + block.length;
    if (this.#bytes > this.#limits.fileBytes) this.#tryRotate();
  }

  /** Resolves when everything is written, or when the disk has taken nothing for a second. */
  async close(): Promise<void> {
    this.#ending = true;
    clearInterval(this.#retry);
    if (this.#failure !== null && (await this.#retired) && existsSync(this.#folder)) this.#resume();
    if (this.#failure === null) await this.#retire();
  }

  /** Starts a new file. If that fails, because the folder is gone, for example, the run continues. */
  #tryRotate(): void {
    try {
      this.#rotate();
    } catch (error) {
      this.#fail(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #fail(error: Error): void {
    if (this.#failure !== null) return;
    this.#failure = { error, sinceMs: Date.now(), backlog: [], backlogBytes: 0 };
    this.onCongestion(false);
    this.onFailed(error);
    if (this.#ending) return;
    void this.#retire().then(() => {
      if (!this.#ending) this.#retry = setInterval(() => this.#resume(), retryMs).unref();
    });
  }

  /** Ends a failure if the disk has room again. All earlier files must be closed. */
  #resume(): void {
    if (this.#failure === null) return;
    const { error, sinceMs, backlog, backlogBytes } = this.#failure;
    const note = Buffer.from(
      `lines may be missing here, because the log history could not be written: ${messageOf(error)}\n`,
    );
    try {
      makeFolder(this.#folder, 0o700);
      this.relock();
      requireSpace(`${this.#file}.probe`, backlogBytes + spareBytes);
      this.#descriptor = openAfterRecords(this.#file, `${headerText(sinceMs, 'n', note.length)}${note}`);
    } catch {
      return; // the failure has been reported, and lasts
    }
    clearInterval(this.#retry);
    this.#failure = null;
    this.#bytes = fstatSync(this.#descriptor).size;
    this.#output = this.#open(null);
    for (const { timeMs, stream, block } of backlog) this.#add(timeMs, stream, block);
  }

  #rotate(): void {
    for (const age of agesOf(this.#folder, this.#name)) {
      if (age >= this.#limits.files - 1) this.#discard(olderFile(this.#file, age));
      else renameSync(olderFile(this.#file, age), olderFile(this.#file, age + 1));
    }
    if (this.#limits.files > 1) renameSync(this.#file, olderFile(this.#file, 1));
    else this.#discard(this.#file);
    const next = openSync(this.#file, 'a', 0o600);
    const retired = this.#retire();
    this.#descriptor = next;
    this.#bytes = 0;
    this.#output = this.#open(retired);
  }

  /** Renames a file at once and deletes it later. Freeing its pages takes the kernel milliseconds that the event loop does not have. */
  #discard(file: string): void {
    const doomed = `${this.#file}.gone`;
    renameSync(file, doomed);
    unlink(doomed, () => {}); // if this fails, the next one replaces it
  }

  /** Opens the output of a new file. It stays empty until the file before it is complete: so readers know when they may go on to it. */
  #open(predecessor: Promise<void> | null): Output {
    const output = fileOutput(this.#descriptor, gatherMs, predecessor, this.#pool);
    output.onCongestion = (congested) => this.#setCongested(output, congested);
    output.onClosed = (error) => this.#fail(error);
    return output;
  }

  /** Reports congestion as long as any file has it. A file that has been left may be slower than the one after it. */
  #setCongested(output: Output, congested: boolean): void {
    const before = this.#congested.size > 0;
    if (congested) this.#congested.add(output);
    else this.#congested.delete(output);
    const now = this.#congested.size > 0;
    if (now !== before && this.#failure === null) this.onCongestion(now);
  }

  /** The timeout of a file begins after its predecessor is complete, because nothing is written to it before. */
  async #retire(): Promise<void> {
    const [output, descriptor] = [this.#output, this.#descriptor];
    this.#retired = this.#retired.then((isClosed) => isClosed && this.#finish(output, descriptor));
    await this.#retired;
  }

  /** Writes the rest and closes the file. It waits for a disk that stalls, but not at the end of the run. */
  async #finish(output: Output, descriptor: number): Promise<boolean> {
    while (!(await output.flush(flushTimeoutMs))) if (this.#ending) return false; // a write is still under way: it stays open
    closeSync(descriptor);
    return true;
  }
}

/** Opens a file to append after its last whole record, and writes `record` there. Throws the OS error. */
function openAfterRecords(file: string, record?: string): number {
  const descriptor = openSync(file, 'a+', 0o600);
  try {
    const end = endOfRecords(descriptor);
    // Readers would take what comes next for the rest of a record that was cut short.
    if (end < fstatSync(descriptor).size) ftruncateSync(descriptor, end);
    if (record !== undefined) writeFileSync(descriptor, record);
    return descriptor;
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
}

/** Throws unless a file of this size can be written. Unlike statfs, that also respects quotas. */
function requireSpace(file: string, bytes: number): void {
  try {
    writeFileSync(file, Buffer.alloc(bytes), { mode: 0o600 });
  } finally {
    rmSync(file, { force: true });
  }
}

function addToBacklog(failure: Failure, record: HistoryRecord): void {
  failure.backlog.push(record);
  failure.backlogBytes += record.block.length;
  while (failure.backlogBytes > backlogBytesMax) failure.backlogBytes -= failure.backlog.shift()?.block.length ?? 0;
}
