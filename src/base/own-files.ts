/**
 * Reads and runs the files of this installation. Those of the npm package are on disk. The single executable carries them within itself, and
 * gives them paths below its own, such as /opt/clusterctl/dist/tap.c. Only these functions, `require` and `import` understand such paths.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { Worker, type WorkerOptions } from 'node:worker_threads';

/** The files within the single executable. */
export interface PackedFiles {
  readonly paths: ReadonlySet<string>;
  /** Throws if there is no such file. */
  read(path: string): Buffer;
}

/** Each bundle has a copy of this module, so they meet in a global variable. */
const key = Symbol.for('clusterctl.packedFiles');
const globals: typeof globalThis & { [key]?: PackedFiles } = globalThis;

export function setPackedFiles(files: PackedFiles): void {
  globals[key] = files;
}

/** Whether this is the single executable. `process.execPath` is then clusterctl itself, which runs no other scripts. */
export function isPacked(): boolean {
  return globals[key] !== undefined;
}

export function hasOwnFile(path: string): boolean {
  return globals[key]?.paths.has(path) ?? existsSync(path);
}

export function readOwnFile(path: string): Buffer {
  return globals[key]?.read(path) ?? readFileSync(path);
}

/** Returns the files at any depth below a folder, relative to it, and sorted. */
export function ownFilesBelow(folder: string): string[] {
  const onDisk = () =>
    readdirSync(folder, { withFileTypes: true, recursive: true }).flatMap((one) =>
      one.isFile() ? [join(one.parentPath, one.name)] : [],
    );
  const paths = [...(globals[key]?.paths ?? onDisk())];
  return paths.flatMap((path) => (path.startsWith(`${folder}/`) ? [relative(folder, path)] : [])).sort();
}

/** Runs one of the build's scripts in a thread. */
export function startThread(script: string, options: WorkerOptions): Worker {
  if (!isPacked()) return new Worker(script, options);
  const starter = readOwnFile(join(dirname(script), 'thread.js')).toString();
  return new Worker(starter, { ...options, eval: true, argv: [script] });
}

/** Returns the arguments with which `process.execPath` runs this program again. The single executable has its own flags for Node. */
export function argumentsOfSelf(nodeFlags: readonly string[], words: readonly string[]): readonly string[] {
  return isPacked() ? words : [...nodeFlags, ...process.argv.slice(1, 2), ...words];
}
