/**
 * Reads the files of a project, which may be pipes, as password managers provide them. A pipe has its text only once,
 * but a run reads its files many times. So the text stays in this process, and reaches no file and no argument.
 *
 * - A descriptor, such as `-`, `/dev/stdin` or the `/dev/fd/63` of `<(…)`, is read once.
 * - A named pipe is read once, and again when `withPipes` renews the pipe. The pipe keeps its text if a renewal fails or is empty,
 *   as with a locked password manager, or if the pipe is gone, as after `sops exec-file`.
 */
import { spawn } from 'node:child_process';
import { existsSync, fstatSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { isatty } from 'node:tty';
import { SerialQueue } from '../async/serial-queue.ts';
import { parseObject } from '../json/json-check.ts';
import { type Hint, qualifier } from '../notices/qualifier.ts';
import type { Result } from '../result.ts';
import type { DecodedText } from '../text/decode-text.ts';
import { tryOr } from '../try-or.ts';
import { readPipe } from './read-pipe.ts';
import { readBytes, textBytesMax, textOf, tooLong } from './text-file.ts';

/** The bytes of pipes in base64. A key is an absolute path, and `/dev/fd/N` for a descriptor. */
export type PipedFiles = Readonly<Record<string, string>>;

export interface PipeWait {
  /** Gets a sentence if a writer takes long. */
  say(text: string): void;
  /** How long all writers together may take. By default there is no limit. */
  readonly timeoutMs?: number;
  /** If present, named pipes are read again. The callback is called for each pipe whose old text stays. */
  onUnrenewed?(pipe: UnrenewedPipe): void;
}

export interface UnrenewedPipe {
  /** The path and the reason. */
  readonly problem: string;
  /** True if the read has failed or timed out, so a writer may still have a newer text. False if the pipe was empty or gone. */
  readonly hasFailed: boolean;
}

/** Set for a child process whose standard input has the `PipedFiles` of its parent, as JSON. */
export const pipedFilesVariable = 'CLUSTERCTL_PIPED_FILES';
const sayAfterMs = 1_000;
/** A writer that is already waiting needs this long, even if another writer has used up the timeout. */
const timeoutMinMs = 500;

/** A program has several bundles, and each has its own copy of this module. */
const contentsKey: unique symbol = Symbol.for('clusterctl.piped-files');
const shared: typeof globalThis & { [contentsKey]?: Map<string, Buffer> } = globalThis;
shared[contentsKey] ??= new Map();
const contents = shared[contentsKey];
const readers = new SerialQueue();
/** Null outside `withPipes`, where a read may block. */
let pending: {
  /** The pipes that were asked for, and have to be read. */
  readonly wanted: Map<string, string>;
  readonly outdated: Set<string>;
  readonly failures: Map<string, Error>;
} | null = null;

/** Returns the descriptor that a path stands for, or null. */
export function descriptorOf(file: string): number | null {
  const [, number] = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(file) ?? [];
  return file === '-' || file === '/dev/stdin' ? 0 : number === undefined ? null : Number(number);
}

/** Whether the file is a descriptor or a named pipe. A pipe that has been read still counts after its removal. */
export function isPiped(file: string): boolean {
  return descriptorOf(file) !== null || tryOr(() => statSync(file).isFIFO(), contents.has(keyOf(file)));
}

/** Whether the file exists, or is a pipe whose text is in memory. */
export function hasProjectFile(file: string): boolean {
  return existsSync(file) || contents.has(keyOf(file));
}

/** Reads a file as `readTextFile` does, but a pipe only once. Throws the same errors. */
export function readProjectFile(file: string, bytesMax = textBytesMax): DecodedText {
  const isPipe = isPiped(file);
  // The old text of a pipe must not come back when the regular file in its place is deleted.
  if (!isPipe) contents.delete(keyOf(file));
  const bytes = isPipe ? pipedBytes(file) : readBytes(file, bytesMax);
  if (bytes.length > bytesMax) throw tooLong(file, bytesMax);
  return textOf(bytes, file);
}

/** Returns the text of a file without waiting for a writer, and without using up a pipe. Empty if no text can be read in this way. */
export function peekProjectFile(file: string, bytesMax = textBytesMax): string {
  return isPiped(file) && !contents.has(keyOf(file)) ? '' : tryOr(() => readProjectFile(file, bytesMax).text, '');
}

/**
 * Runs `read`, which calls `readProjectFile`, without blocking. One file may name the next, so `read` is repeated after
 * each pipe that `read` has asked for. `read` must have no other effects, and must not call this function.
 */
export function withPipes<T>(read: () => Promise<T>, wait: PipeWait): Promise<T> {
  return readers.run(async () => {
    const named = wait.onUnrenewed === undefined ? [] : namedKeys();
    const state = { wanted: new Map<string, string>(), outdated: new Set(named), failures: new Map<string, Error>() };
    const endMs = performance.now() + (wait.timeoutMs ?? Number.POSITIVE_INFINITY);
    pending = state;
    try {
      for (;;) {
        state.wanted.clear();
        const result = await read();
        const [first] = state.wanted;
        if (first === undefined) return result;

        const [key, file] = first;
        const saying = setTimeout(() => wait.say(waitText(file)), sayAfterMs);
        const bytes = await readPipe(descriptorOf(file) ?? file, Math.max(timeoutMinMs, endMs - performance.now()));
        clearTimeout(saying);
        const unrenewed = state.outdated.delete(key) ? unrenewedPipe(file, bytes) : null;
        if (unrenewed !== null) wait.onUnrenewed?.(unrenewed);
        else if (bytes.ok) contents.set(key, bytes.value);
        else state.failures.set(key, bytes.error);
      }
    } finally {
      pending = null;
    }
  });
}

/** Returns a hint if the file is a pipe that has been read, and has had no text. */
export function emptyPipeHints(file: string): readonly Hint[] {
  const bytes = contents.get(keyOf(file));
  const text = 'this pipe was empty: check its writer, such as a password manager that is locked';
  return bytes !== undefined && isBlank(bytes) ? [qualifier('empty-pipe', text, file)] : [];
}

export function hasNamedPipes(): boolean {
  return namedKeys().length > 0;
}

/** Call this before another start in the same process. */
export function forgetNamedPipes(): void {
  for (const key of namedKeys()) contents.delete(key);
}

/** Returns what this process has read from pipes. The result holds secrets. */
export function pipedFiles(): PipedFiles {
  return Object.fromEntries([...contents].map(([key, bytes]) => [key, bytes.toString('base64')]));
}

/** Takes what another process has read. `own` are paths that this process has been given: its /dev/fd/63 is another pipe. */
export function adoptPipedFiles(files: Readonly<Record<string, unknown>>, own: readonly string[] = []): void {
  const kept = own.filter((file) => descriptorOf(file) !== null).map(keyOf);
  for (const [key, text] of Object.entries(files))
    if (typeof text === 'string' && !kept.includes(key)) contents.set(key, Buffer.from(text, 'base64'));
}

/** Call this first in a program that may have been started with `pipedFilesVariable`. The program's children do not inherit the variable. */
export function adoptPipedFilesOfParent(): void {
  if (process.env[pipedFilesVariable] === undefined) return;
  delete process.env[pipedFilesVariable];
  adoptPipedFiles(parseObject(readBytes(0, Number.POSITIVE_INFINITY).toString()) ?? {});
}

/** Returns why a named pipe keeps its old text after this read, or null if the read replaces the text. */
function unrenewedPipe(file: string, read: Result<Buffer, Error>): UnrenewedPipe | null {
  if (read.ok) {
    const isLoss = isBlank(read.value) && !isBlank(contents.get(keyOf(file)));
    return isLoss ? { problem: `${file}: the pipe was empty`, hasFailed: false } : null;
  }
  return existsSync(file)
    ? { problem: `${file}: ${read.error.message}`, hasFailed: true }
    : { problem: `${file}: the pipe is gone`, hasFailed: false };
}

/** `echo "$(decrypt)"` writes a line feed even if the command fails. */
function isBlank(bytes: Buffer | undefined): boolean {
  return (bytes?.toString().trim() ?? '') === '';
}

function pipedBytes(file: string): Buffer {
  const key = keyOf(file);
  const known = contents.get(key);
  if (pending?.outdated.has(key)) pending.wanted.set(key, file);
  if (known !== undefined) return known;
  const failure = pending?.failures.get(key);
  if (failure !== undefined) throw failure;

  const descriptor = descriptorOf(file);
  if (descriptor !== null && !isReadable(descriptor))
    throw new Error('this descriptor is not open: pass the pipe or the file on the command line');
  if (pending !== null && (descriptor === null || !isatty(descriptor))) {
    pending.wanted.set(key, file);
    throw new Error('this pipe has not been read yet');
  }
  const bytes = readBlocking(file, descriptor);
  contents.set(key, bytes);
  return bytes;
}

/** No timer fires during the read, so a shell says what the read waits for. */
function readBlocking(file: string, descriptor: number | null): Buffer {
  if (descriptor !== null && isatty(descriptor)) return readBytes(descriptor);
  const script = `sleep ${sayAfterMs / 1000} 2>/dev/null && printf 'clusterctl: %s\\n' "$0" >&2`;
  const notice = spawn('/bin/sh', ['-c', script, waitText(file)], { stdio: ['ignore', 'ignore', 'inherit'] });
  notice.on('error', () => {}).unref();
  try {
    return readBytes(descriptor ?? file);
  } finally {
    notice.kill('SIGKILL');
  }
}

/** Node has descriptors of its own, which are of none of these types. */
function isReadable(descriptor: number): boolean {
  const stat = tryOr(() => fstatSync(descriptor), null);
  return stat !== null && (stat.isFIFO() || stat.isFile() || stat.isSocket() || stat.isCharacterDevice());
}

function waitText(file: string): string {
  if (descriptorOf(file) === null) return `waiting for a program to write the named pipe ${file}`;
  return `waiting for the end of ${descriptorOf(file) === 0 ? 'standard input' : file}`;
}

function keyOf(file: string): string {
  const descriptor = descriptorOf(file);
  return descriptor === null ? resolve(file) : `/dev/fd/${descriptor}`;
}

function namedKeys(): readonly string[] {
  return [...contents.keys()].filter((key) => descriptorOf(key) === null);
}
