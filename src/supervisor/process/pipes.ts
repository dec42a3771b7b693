/**
 * Makes the pipes that are standard input, output and error of a process. For a child, Node makes sockets, and Linux refuses to open a
 * socket by a path: `echo hi > /dev/stderr` would fail, and nginx or php-fpm could not log to /dev/stdout. Node can open named pipes but
 * not make them, so this runs `mkfifo`, once for all processes that start together.
 *
 * Other systems open sockets by such a path too. They get none of these pipes, because Node does not see the end of a named one on macOS.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, constants, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { system } from '../../base/system/system.ts';
import { runsNode } from './interpreter.ts';
import type { ProcessSpec } from './spec.ts';

/** The pipes of one process, as descriptors. Whoever takes them closes them. */
export interface Pipes {
  /** Part of the names of the pipes, which nothing else has. It shows in /proc/PID/fd, although the pipes are in no folder any more. */
  readonly id: string;
  /** The ends for the process: its standard input, output and error. */
  readonly theirs: readonly [number, number, number];
  /** The ends for the supervisor. The first one takes what a user types. */
  readonly ours: readonly [number, number, number];
}

/** What shows whether a process gets pipes. */
type Program = Pick<ProcessSpec, 'tty' | 'generated' | 'command' | 'cwd' | 'env'>;

/**
 * A process has its standard input a second time under this number. A daemon such as Redis overwrites its environment and reopens its
 * standard streams, but keeps this one, and is found by it. Shell scripts use the numbers up to 9, and shells the next few.
 */
export const markDescriptor = 19;

/** Returns the id of the pipes that a link in /proc/PID/fd shows, or null if it shows something else. */
export function pipesIdIn(link: string): string | null {
  return /clusterctl-pipes-[0-9a-f]{16}/.exec(link)?.[0] ?? null;
}

/**
 * Whether a process gets pipes. Members of generated clusters open no path of their output, and start sooner with what Node makes. Programs
 * on Node never wait for a full pipe, and lose what it has not taken when they call process.exit(). A socket takes twice as much.
 * Other programs wait, and lose nothing.
 */
export function needsPipes(spec: Program): boolean {
  return !spec.tty && spec.generated === null && !runsNode(spec);
}

/** Pipes are made for this many processes at a time. They take 6 descriptors each until their process has started, and 3 afterwards. */
const madeMax = 16;

/** Keeps pipes for processes that are about to start. */
export class PipePool {
  readonly #isNeeded: boolean;
  #made: Pipes[] = [];
  #isMaking = false;
  /** Resolves when the last mkfifo has ended, and its folder is removed. */
  #making: Promise<void> = Promise.resolve();
  /** Called when it is worth another try to take pipes. */
  readonly #waiting: (() => void)[] = [];
  /** Those that are being called get no pipes, because none could be made. */
  #hasFailed = false;
  #isClosed = false;

  constructor(isNeeded = system.name === 'Linux') {
    this.#isNeeded = isNeeded;
  }

  /** Makes pipes in advance for the first of these processes. */
  prepare(specs: readonly Program[]): void {
    if (this.#isNeeded) this.#make(specs.slice(0, madeMax).filter(needsPipes).length);
  }

  /**
   * Returns the pipes for one process, or null if it has to do with sockets. Returns 'later' if there are none at the moment, and calls
   * `again` when it is worth another try, which has to follow at once.
   */
  take(again: () => void): Pipes | null | 'later' {
    const pipes = this.#made.shift();
    if (pipes !== undefined) return pipes;
    if (!this.#isNeeded || this.#hasFailed || this.#isClosed) return null;
    this.#waiting.push(again);
    queueMicrotask(() => this.#makeMissing()); // when all have asked that start in this turn
    return 'later';
  }

  /** Closes the pipes that nobody has taken. Resolves when those that are being made are gone too. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#closeMade();
    return this.#making;
  }

  #closeMade(): void {
    for (const { ours, theirs } of this.#made) closeEnds([...ours, ...theirs]);
    this.#made = [];
  }

  #makeMissing(): void {
    if (!this.#hasFailed && !this.#isClosed) this.#make(this.#waiting.length - this.#made.length);
  }

  #make(count: number): void {
    if (this.#isMaking || count <= 0) return;
    this.#isMaking = true;
    this.#making = this.#makeUpTo(count);
  }

  async #makeUpTo(count: number): Promise<void> {
    try {
      const made = await makePipes(Math.min(madeMax, count));
      this.#made.push(...made); // not in one line with the above: close() may have replaced the array meanwhile
    } catch {
      this.#hasFailed = true; // without mkfifo or space, those that wait get sockets, which most programs do not mind
    }
    this.#isMaking = false;
    if (this.#isClosed) this.#closeMade();
    this.#wake();
  }

  /** Calls as many of those that wait as there are pipes for, or all if there are to be none. */
  #wake(): void {
    this.#makeMissing(); // mkfifo runs while the processes start
    for (let left = this.#waiting.length; left > 0; left--) {
      if (this.#made.length === 0 && !this.#hasFailed && !this.#isClosed) break;
      this.#waiting.shift()?.();
    }
    this.#hasFailed = false;
    this.#makeMissing();
  }
}

export function closeEnds(ends: readonly number[]): void {
  for (const descriptor of ends) closeSync(descriptor);
}

/** Makes pipes for this many processes. Rejects if that is not possible. */
async function makePipes(count: number): Promise<readonly Pipes[]> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-'));
  const remove = () => removeFolder(folder);
  process.once('exit', remove); // the run may end before it has begun
  const opened: number[] = [];
  const open = (name: string, flags: number) => {
    const descriptor = openSync(join(folder, name), flags);
    opened.push(descriptor);
    return descriptor;
  };
  try {
    const ids = Array.from({ length: count }, () => `clusterctl-pipes-${randomBytes(8).toString('hex')}`);
    const names = ids.flatMap((id) => [0, 1, 2].map((stream) => `${id}.${stream}`));
    // Processes that have changed to another user may open them too. Nobody else gets into the folder.
    await ended(spawn('mkfifo', ['-m', '666', ...names], { cwd: folder, stdio: 'ignore' }));
    return ids.map((id) => openPipes(id, open));
  } catch (error) {
    closeEnds(opened);
    throw error;
  } finally {
    process.off('exit', remove);
    remove();
  }
}

function removeFolder(folder: string): void {
  try {
    rmSync(folder, { recursive: true });
  } catch {
    // mkfifo is still at work, or somebody else has removed it.
  }
}

/** Opening one end waits for the other, unless it is for both directions or does not block. The ends of the process must block. */
function openPipes(id: string, open: (name: string, flags: number) => number): Pipes {
  const { O_RDONLY, O_WRONLY, O_RDWR, O_NONBLOCK } = constants;
  const [stdin, stdout, stderr] = [`${id}.0`, `${id}.1`, `${id}.2`] as const;
  const ours = [open(stdin, O_RDWR), open(stdout, O_RDONLY | O_NONBLOCK), open(stderr, O_RDONLY | O_NONBLOCK)] as const;
  return { id, ours, theirs: [open(stdin, O_RDONLY), open(stdout, O_WRONLY), open(stderr, O_WRONLY)] };
}

function ended(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => (code === 0 ? resolve() : reject(new Error(`mkfifo has exited with code ${code}`))));
  });
}
