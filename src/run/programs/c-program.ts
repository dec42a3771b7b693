/** Compiles a C program unless the installation has it compiled, keeps it in the user's cache, and tests it. */
import { createHash } from 'node:crypto';
import { chmodSync, closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { cacheFolder, readPrivateFile, writePrivateFile } from '../../base/launch/cache-folder.ts';
import { hasOwnFile, ownFilesBelow, readOwnFile } from '../../base/own-files.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import recipes from './c-programs.json' with { type: 'json' };

export interface CProgram {
  /** It stays valid until `close`, whatever happens to the cache. */
  readonly path: string;
  /** The temporary folder that `close` removes. Null if the file has no name. */
  readonly folder: string | null;
  /** What its test has printed. */
  readonly output: string;
  close(): void;
}

/** A recipe has a pattern for its source files, and compiler flags. scripts/helpers.mjs reads them too. */
type Name = keyof typeof recipes;

/** A compiler or a test that takes longer than this is killed. */
const timeoutMs = 60_000;
/** How the programs begin their own errors. */
const errorPrefix = /^clusterctl: (?:tap|disk-tracer|landlock): /;

/** `folder` has the sources. The error says why the program cannot be used. */
export async function openCProgram(folder: string, name: Name): Promise<Result<CProgram, string>> {
  if (process.platform !== 'linux') return err('it needs Linux');
  const opened = await openFirstThatRuns(folder, name).catch((error) => err(messageOf(error)));
  return opened.ok ? opened : err(opened.error.replace(errorPrefix, 'the kernel refuses it: '));
}

/** An installed or cached binary may be corrupt, or built for another C library. Throws on I/O errors. */
async function openFirstThatRuns(folder: string, name: Name): Promise<Result<CProgram, string>> {
  const files = ownFilesBelow(folder).filter((file) => new RegExp(recipes[name].sources).test(file));
  const sources = new Map(files.map((source) => [source, readOwnFile(join(folder, source))]));
  const hash = createHash('sha256').update(Buffer.concat([...sources.values()]));
  const cacheName = `${name.replace('tap-', '')}-${process.arch}-${hash.digest('hex').slice(0, 16)}`;
  const prebuilt = join(folder, `linux-${process.arch}`, name);
  const given = hasOwnFile(prebuilt) ? readOwnFile(prebuilt) : null;
  let failure: Result<CProgram, string> | null = null;
  for (const copy of [given, tryOr(() => readPrivateFile(cacheFolder(), cacheName), null)]) {
    // An empty file would run as a shell script, and succeed.
    if (copy === null || copy.toString('latin1', 1, 4) !== 'ELF') continue;
    const opened = await openChecked(name, copy);
    if (opened.ok || errorPrefix.test(opened.error)) return opened;
    failure ??= opened;
  }
  const compiled = await compile(name, sources);
  // A compiler would not help with a cause such as noexec.
  if (!compiled.ok) return given === null ? compiled : (failure ?? compiled);
  // Without a cache, each run compiles the programs again.
  tryOr(() => writePrivateFile(cacheFolder(), cacheName, () => compiled.value), null);
  return openChecked(name, compiled.value);
}

async function openChecked(name: Name, bytes: Buffer): Promise<Result<CProgram, string>> {
  const isLibrary = name.endsWith('.so');
  // Our descriptors are closed to a process under Landlock, and to the other users that root's processes can become.
  const needsName = name === 'landlock-log.so' || (isLibrary && process.geteuid?.() === 0);
  const file = needsName ? writePublic(name, bytes) : writeNameless(name, bytes);
  const ifMissing = `programs in ${tmpdir()} cannot be run: set TMPDIR to a folder that is not mounted noexec`;
  const checked = isLibrary
    ? await outputOf('/bin/sh', ['-c', 'LD_PRELOAD=$0 /bin/sh -c : 2>&1', file.path], ifMissing)
    : await outputOf(file.path, ['--check'], ifMissing);
  // The loader only warns of a library that it cannot use.
  if (checked.ok && !(isLibrary && checked.value !== '')) return ok({ ...file, output: checked.value });
  file.close();
  return checked.ok ? err(checked.value) : checked;
}

function writePublic(name: string, bytes: Buffer): Omit<CProgram, 'output'> {
  const path = join(newFolder(), name);
  const close = () => rmSync(dirname(path), { recursive: true, force: true });
  try {
    writeFileSync(path, bytes);
    for (const target of [path, dirname(path)]) chmodSync(target, 0o755);
    return { path, folder: dirname(path), close };
  } catch (error) {
    close();
    throw error;
  }
}

/** The file has only a descriptor, so nobody can delete it, and it is never left behind. */
function writeNameless(name: string, bytes: Buffer): Omit<CProgram, 'output'> {
  const file = writePublic(name, bytes);
  try {
    const descriptor = openSync(file.path, 'r');
    return { path: `/proc/${process.pid}/fd/${descriptor}`, folder: null, close: () => closeSync(descriptor) };
  } finally {
    file.close();
  }
}

async function compile(name: Name, sources: ReadonlyMap<string, Buffer>): Promise<Result<Buffer, string>> {
  const folder = newFolder();
  try {
    for (const [source, text] of sources) writeFileSync(join(folder, source), text);
    const files = [...sources.keys()].flatMap((source) => (source.endsWith('.c') ? join(folder, source) : []));
    const words = ['-O2', ...recipes[name].flags, '-o', join(folder, name), ...files];
    const compiled = await outputOf('cc', words, 'it needs a C compiler, cc, on the PATH');
    return compiled.ok ? ok(readFileSync(join(folder, name))) : compiled;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function newFolder(): string {
  return mkdtempSync(join(tmpdir(), 'clusterctl-tap-'));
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
