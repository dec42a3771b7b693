/**
 * The end of a log that is opened again. After a failed sync the kernel considers pages clean that never reached the disk. Readers of the
 * file still see them, but no later sync writes them, and a power loss destroys them. So the end of the log is written once more, as it was
 * read, before anything relies on it.
 */
import { dirname, join } from 'node:path';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import type { LogEnd, LogSource } from './scan.ts';

const copyBytes = 1024 * 1024;

interface Read {
  readonly position: number;
  readonly bytes: Uint8Array;
}

export class LogTail implements LogSource {
  readonly #disk: Disk;
  readonly #bytesMax: number;
  /**
   * The parts that were read of the file opened last. They are the bytes that were found to be sound, even if the kernel has dropped them
   * since.
   */
  #reads: Read[] = [];

  /** @param bytesMax no more than this was ever written after the last successful sync */
  constructor(disk: Disk, bytesMax: number) {
    this.#disk = disk;
    this.#bytesMax = bytesMax;
  }

  async open(path: string, mode: 'read'): ReturnType<LogSource['open']> {
    const file = await this.#disk.open(path, mode);
    this.#reads = [];
    return {
      size: () => file.size(),
      close: () => file.close(),
      read: async (buffer, position) => {
        const count = await file.read(buffer, position);
        this.#reads.push({ position, bytes: buffer.subarray(0, count) });
        return count;
      },
    };
  }

  /**
   * Opens the last segment, which must have been read through this object, for appending. Whatever may follow the last record is
   * overwritten with zeros. Everything that was read is durable when the promise resolves. Rejects with the OS error.
   */
  async openForAppending(directory: string, end: LogEnd, segmentBytes: number): Promise<DiskFile> {
    const disk = this.#disk;
    const path = join(directory, end.segment.name);
    const file = await disk.open(path, 'readWrite');
    try {
      if (end.torn !== null) await keepBroken(disk, path, file);
      // Unsynced leftovers of a crash must be gone before anything is appended. Mixed with new records they would look like damage.
      await file.truncate(end.offset);
      if (end.offset < segmentBytes) await file.truncate(segmentBytes);
      await this.#writeAgain(file, end.offset);
      await file.datasync();
      // A process that was killed may have renamed or removed a file without syncing the directory.
      await disk.syncDirectory(directory);
      await disk.syncDirectory(dirname(directory));
    } catch (error) {
      await file.close();
      throw error;
    }
    return file;
  }

  async #writeAgain(file: DiskFile, end: number): Promise<void> {
    const from = Math.max(0, this.#lastWritten(end) - this.#bytesMax);
    for (const { position, bytes } of this.#reads) {
      const again = bytes.subarray(Math.max(0, from - position), Math.max(0, end - position));
      if (again.length > 0) await file.writev([again], Math.max(from, position));
    }
    this.#reads = [];
  }

  /**
   * Returns the position up to which something was certainly written: the last byte before `end` that is not zero. A record that ends with
   * zeros already looks complete before its last bytes are written.
   */
  #lastWritten(end: number): number {
    for (const { position, bytes } of this.#reads.toReversed()) {
      for (let at = Math.min(end - position, bytes.length); at > 0; at--) if (bytes[at - 1] !== 0) return position + at;
    }
    return 0;
  }
}

/** Keeps the torn segment at `path` as evidence in `path`.broken (etcd server/storage/wal/repair.go). An older copy is replaced. */
async function keepBroken(disk: Disk, path: string, file: DiskFile): Promise<void> {
  const broken = `${path}.broken`;
  if (await disk.exists(broken)) await disk.remove(broken);
  const copy = await disk.open(broken, 'create');
  try {
    await copyTo(file, copy);
    await copy.sync();
  } finally {
    await copy.close();
  }
}

/** Copies a file. Chunks of zeros become holes, because most of a segment was never written. */
async function copyTo(from: DiskFile, to: DiskFile): Promise<void> {
  const size = await from.size();
  await to.truncate(size);
  const buffer = Buffer.alloc(copyBytes);
  // A loop in JavaScript would take a second for the 64 MB of a segment.
  const zeros = Buffer.alloc(copyBytes);
  for (let at = 0; at < size; at += copyBytes) {
    const count = await from.read(buffer, at);
    const chunk = buffer.subarray(0, count);
    if (!chunk.equals(zeros.subarray(0, count))) await to.writev([chunk], at);
  }
}
