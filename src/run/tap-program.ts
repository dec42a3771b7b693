/** Compiles the tap's launcher unless the installation has it compiled, keeps it in the user's cache, and tests whether it works here. */
import { createHash } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder, readPrivateFile, writePrivateFile } from '../base/launch/cache-folder.ts';
import { hasOwnFile, readOwnFile } from '../base/own-files.ts';
import { err, ok, type Result } from '../base/result.ts';
import { messageOf } from '../base/thrown.ts';

export interface TapProgram {
  /** It stays valid until `close`, whatever happens to the cache and to temporary files. */
  readonly path: string;
  /** The kernel refuses pidfd_getfd, so callers get new sockets in place of their own. */
  readonly replacesSockets: boolean;
  close(): void;
}

/** A compiler or a test that takes longer than this is killed. */
const timeoutMs = 60_000;

/** `source` is the path of tap.c. The error says why the tap cannot be used. */
export async function openTapProgram(source: string): Promise<Result<TapProgram, string>> {
  if (process.platform !== 'linux') return err('it needs Linux');
  const built = source.replace(/\.c$/, '');
  // The one in the single executable may need a newer C library than this machine has.
  const given = hasOwnFile(built) ? await openChecked(async (file) => writeProgram(file, readOwnFile(built))) : null;
  return given?.ok === true ? given : openChecked((file) => compile(readOwnFile(source), file));
}

/** Puts the launcher into the file of this path. */
type Writer = (file: string) => Promise<Result<unknown, string>>;

async function openChecked(write: Writer): Promise<Result<TapProgram, string>> {
  const file = await openNameless(write).catch((error) => err(messageOf(error)));
  if (!file.ok) return file;
  const path = `/proc/${process.pid}/fd/${file.value}`;
  const close = () => closeSync(file.value);
  const checked = await outputOf(path, ['--check'], `programs in ${tmpdir()} cannot be run: set TMPDIR`);
  if (checked.ok) return ok({ path, replacesSockets: checked.value === 'replaces', close });
  close();
  return err(checked.error.replace('clusterctl: tap: ', 'the kernel refuses it: '));
}

/** Returns the descriptor of an executable file that has no name any more. Throws if temporary files cannot be written. */
async function openNameless(write: Writer): Promise<Result<number, string>> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-tap-'));
  const file = join(folder, 'tap');
  try {
    const written = await write(file);
    return written.ok ? ok(openSync(file, 'r')) : written;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function compile(source: Buffer, file: string): Promise<Result<unknown, string>> {
  const name = `tap-${process.arch}-${createHash('sha256').update(source).digest('hex').slice(0, 16)}`;
  const cached = ifCacheWorks(() => readPrivateFile(cacheFolder(), name));
  if (cached !== null) return writeProgram(file, cached);
  writeFileSync(`${file}.c`, source);
  const compiled = await outputOf('cc', ['-O2', '-o', file, `${file}.c`], 'it needs a C compiler, cc, on the PATH');
  if (compiled.ok) ifCacheWorks(() => writePrivateFile(cacheFolder(), name, () => readFileSync(file)));
  return compiled;
}

function writeProgram(file: string, program: Buffer): Result<unknown, string> {
  return ok(writeFileSync(file, program, { mode: 0o700 }));
}

/** Without a cache, each run compiles the launcher again. */
function ifCacheWorks<T>(use: () => T): T | null {
  try {
    return use();
  } catch {
    return null;
  }
}

/** Runs a program. The error is `ifMissing` if it cannot be started, or else the line in which it names its failure. */
async function outputOf(program: string, words: readonly string[], ifMissing: string): Promise<Result<string, string>> {
  const { execa } = await import('execa');
  const ran = await execa(program, words, {
    reject: false,
    stdin: 'ignore',
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  if (!ran.failed) return ok(ran.stdout);
  if (ran.code !== undefined) return err(ifMissing);
  const lines = ran.stderr.split('\n');
  return err(lines.find((line) => line.includes('error')) || lines[0] || (ran.shortMessage ?? ''));
}
