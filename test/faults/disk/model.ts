/** Generates file calls from a seed, as Python, and models what is durable after them. */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { Random } from '../../../src/base/ports.ts';

class FileModel {
  content = '';
  /** The content on the disk, once the journal is committed. */
  durable = '';
  /** It was emptied, and neither synced nor appended to since. */
  isRewritten = false;

  get lostBytes(): number {
    return [...this.content].filter((byte, offset) => byte !== (this.durable[offset] ?? '\0')).length;
  }

  write(offset: number, text: string): void {
    this.content = this.content.slice(0, offset).padEnd(offset, '\0') + text + this.content.slice(offset + text.length);
  }

  sync(): void {
    this.durable = this.content;
    this.isRewritten = false;
  }

  resize(length: number): void {
    this.content = this.content.slice(0, length).padEnd(length, '\0');
    this.durable = this.durable.slice(0, length).padEnd(length, '\0');
    this.isRewritten ||= length === 0;
  }
}

const helpers = `
import threading
def at(name, offset, flags=0):
    fd = opened(name, flags); os.lseek(fd, offset, 0); return fd
def source(data):
    fd = opened('../source', os.O_TRUNC); os.pwrite(fd, data, 0); return fd
def piped(data):
    out, into = os.pipe(); os.write(into, data); return out
def in_child(call):
    if os.fork() == 0: os.setsid(); attempt(call); os._exit(0)
    os.wait()
def in_thread(call):
    thread = threading.Thread(target=attempt, args=[call]); thread.start(); thread.join()
def sync_outside(name):
    os.link(name, '../link'); os.fsync(opened('../link')); os.unlink('../link')
`;

const names = ['a', 'b', 'c d'];

export class DiskModel {
  readonly files = new Map<string, FileModel>();
  /** The files on the disk before the first uncommitted rename or truncation, or null if there is none. */
  committed: ReadonlyMap<string, string> | null = null;
  readonly #emptiedSinceCommit = new Set<FileModel>();
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  /** Returns a program that prints the result of each call, and applies the calls to the model. */
  nextProgram(calls: number): string {
    const line = () => `${this.#pick(['attempt', 'attempt', 'in_thread', 'in_child'])}(lambda: ${this.#nextCall()})`;
    return helpers + Array.from({ length: calls }, line).join('\n');
  }

  cutPower(): void {
    const surviving = this.#beginChange();
    this.files.clear();
    for (const [name, content] of surviving)
      this.files.set(name, Object.assign(new FileModel(), { content, durable: content }));
    this.#commit();
  }

  #beginChange(): ReadonlyMap<string, string> {
    this.committed ??= new Map([...this.files].map(([name, { durable }]) => [name, durable]));
    return this.committed;
  }

  #commit(synced?: FileModel): void {
    synced?.sync();
    this.committed = null;
    this.#emptiedSinceCommit.clear();
    for (const file of this.files.values()) if (file.isRewritten) file.durable = file.content;
  }

  #nextCall(): string {
    const name = this.#pick(names);
    const file = this.files.get(name);
    if (file === undefined) {
      this.files.set(name, new FileModel());
      return `opened('${name}', os.O_TRUNC)`;
    }
    const kind = this.#random.below(20);
    if (kind < 10) return this.#write(`'${name}'`, file);
    if (kind < 12) return this.#sync(`'${name}'`, file);
    if (kind < 14) return this.#withoutEffect(`'${name}'`);
    return kind < 17 ? this.#resize(`'${name}'`, file) : this.#move(name, file);
  }

  #write(name: string, file: FileModel): string {
    const [letter, length, offset] = [this.#pick([...'klmnopqrstuvwxyz']), this.#size() || 1, this.#size()];
    const data = `b'${letter}' * ${length}`;
    const kind = this.#random.below(10);
    if (kind < 3) {
      if (file.isRewritten && !this.#emptiedSinceCommit.has(file) && file.content !== file.durable) this.#commit();
      if (file.isRewritten) file.sync();
      file.write(file.content.length, letter.repeat(length));
      return this.#pick([
        `os.write(opened(${name}, os.O_APPEND), ${data})`,
        `os.pwrite(opened(${name}, os.O_APPEND), ${data}, ${offset})`,
        `os.pwritev(opened(${name}), [${data}], ${offset}, os.RWF_APPEND)`,
      ]);
    }
    file.write(offset, letter.repeat(length));
    if (kind === 3) {
      this.#commit(file);
      return this.#pick([
        `os.write(os.dup(at(${name}, ${offset}, os.O_DSYNC)), ${data})`,
        `os.pwrite(opened(${name}, os.O_SYNC), ${data}, ${offset})`,
        `os.pwritev(opened(${name}), [${data}], ${offset}, os.RWF_DSYNC)`,
      ]);
    }
    return this.#pick([
      `os.write(at(${name}, ${offset}), ${data})`,
      `os.writev(at(${name}, ${offset}), [(${data})[:7], (${data})[7:]])`,
      `os.pwrite(opened(${name}), ${data}, ${offset})`,
      `os.pwritev(opened(${name}), [${data}], ${offset})`,
      `os.sendfile(at(${name}, ${offset}), source(${data}), 0, 1 << 30)`,
      `os.copy_file_range(source(${data}), opened(${name}), ${length}, 0, ${offset})`,
      `os.splice(piped(${data}), at(${name}, ${offset}), ${length})`,
    ]);
  }

  #sync(name: string, file: FileModel): string {
    if (this.#random.below(3) === 0) {
      this.#commit();
      return this.#pick([`os.fsync(os.open('.', os.O_RDONLY))`, `os.fsync(opened('../outside'))`]);
    }
    this.#commit(file);
    return this.#pick([
      `os.fsync(os.open(${name}, os.O_RDONLY))`,
      `os.fdatasync(opened(${name}))`,
      `sync_outside(${name})`,
      ...(file.content === '' ? [] : [`mmap.mmap(opened(${name}), 0).flush()`]),
    ]);
  }

  #withoutEffect(name: string): string {
    return this.#pick([
      `libc.sync_file_range(opened(${name}), ctypes.c_long(0), ctypes.c_long(0), 2)`,
      `os.unlink('missing')`,
      `os.rename(${name}, 'missing/name')`,
      `os.ftruncate(os.open(${name}, os.O_RDONLY), 1)`,
      `os.write(os.open(${name}, os.O_RDONLY), b'refused')`,
      `os.pwrite(opened(${name}), b'refused', 2 ** 63 - 2)`,
      `libc.writev(opened(${name}), None, 3)`,
      `os.pread(opened(${name}), 20, ${this.#size()})`,
      `os.chmod(${name}, 0o766)`,
      'os.fsync(999)',
    ]);
  }

  #resize(name: string, file: FileModel): string {
    const length = this.#size();
    const grows = length > file.content.length;
    if (length === file.content.length) return `os.ftruncate(opened(${name}), ${length})`;
    this.#beginChange();
    if (length === 0) this.#emptiedSinceCommit.add(file);
    file.resize(length);
    return this.#pick([
      `os.truncate(os.path.abspath(${name}), ${length})`,
      `os.ftruncate(opened(${name}), ${length})`,
      ...(length === 0 ? [`opened(${name}, os.O_TRUNC)`] : []),
      ...(grows ? [`os.posix_fallocate(opened(${name}), 0, ${length})`] : []),
    ]);
  }

  #move(name: string, file: FileModel): string {
    const target = this.#pick(names);
    if (target === name) this.#commit();
    else this.#beginChange();
    this.files.delete(name);
    if (target === name) return `os.unlink('${name}')`;
    if (this.files.has(target)) file.durable = file.content;
    this.files.set(target, file);
    return `os.rename('${name}', '${target}'${this.#pick(['', ", dst_dir_fd=os.open('.', os.O_RDONLY)"])})`;
  }

  /** Prefers the borders of pages. */
  #size(): number {
    return this.#pick([0, 4095 + this.#random.below(3), this.#random.below(50), this.#random.below(14_000)]);
  }

  #pick(choices: readonly string[]): string;
  #pick(choices: readonly number[]): number;
  #pick(choices: readonly unknown[]): unknown {
    return choices[this.#random.below(choices.length)];
  }
}
