/**
 * Runs a bundle with the code that V8 has compiled in an earlier run, which starts much sooner than from source.
 *
 * V8 hardly checks such code, and crashes on that of another build of Node or on a damaged file. So a cache file is the code, one byte that
 * says whether the program had warmed up, and a CRC-32. That sum also covers the Node that wrote the file and the source, so it fits only
 * them. The build leaves a cache for its own Node beside the bundle. Any other Node writes one to the user's cache folder.
 */
import { isAscii } from 'node:buffer';
import { renameSync, statSync, writeFileSync } from 'node:fs';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { hasOwnFile, isPacked, readOwnFile } from '../own-files.ts';
import { cacheFolder, readPrivateFile, writePrivateFile } from './cache-folder.ts';
import { withDefaultHeapFlags } from './heap-limit.ts';
import { nodeFlags } from './node.ts';

/** The function that Node puts around a CommonJS module. */
type ModuleFunction = (exports: unknown, require: unknown, module: unknown, file: string, folder: string) => void;

interface Cache {
  readonly code: Buffer;
  /** V8 compiles a function when it is first called, so the cache of a run such as `etcd --version` lacks most of them. */
  readonly isWarm: boolean;
}

const sumBytes = 4;

export class CachedScript {
  readonly #script: Script;
  /** The sum of this Node and the source. */
  readonly #key: number;
  /** The file in the user's cache folder. */
  readonly #name: string;
  readonly #builtFile: string;
  #kept: 'nothing' | 'cold' | 'warm';

  constructor(bundle: string, program: string) {
    const source = readOwnFile(bundle);
    this.#key = crc32(source, crc32(nodeIdentity()));
    // V8 rejects code that was compiled under other flags, so each set of them has its own file.
    const flags = nodeFlags.filter((flag) => !flag.startsWith('--inspect'));
    this.#name = `${program}-${process.version}-${crc32(JSON.stringify(flags), this.#key).toString(16)}`;
    this.#builtFile = bundle.replace(/(?:bundle\.)?js$/, 'cache');
    const cache =
      this.#read(() => readPrivateFile(cacheFolder(), this.#name)) ??
      this.#packed() ??
      this.#read(() => readOwnFile(this.#builtFile));
    // ASCII is decoded faster as Latin-1. esbuild escapes other characters everywhere but in regular expressions.
    const text = source.toString(isAscii(source) ? 'latin1' : 'utf8');
    // The wrapper adds no line, so that stack traces stay right.
    const wrapped = `(function (exports, require, module, __filename, __dirname) {${text}\n})`;
    this.#script = withDefaultHeapFlags(() => new Script(wrapped, { filename: bundle, cachedData: cache?.code }));
    if (cache === null || this.#script.cachedDataRejected === true) this.#kept = 'nothing';
    else this.#kept = cache.isWarm ? 'warm' : 'cold';
  }

  /** Returns the module's function. If there was no cache, the process writes one when it exits. */
  run(): ModuleFunction {
    if (process.env['CLUSTERCTL_WRITE_CODE_CACHE'] !== undefined) this.#writeForBuild();
    else if (this.#kept === 'nothing') process.once('exit', () => this.#kept === 'nothing' && this.#write('cold'));
    return this.#script.runInThisContext();
  }

  /** Writes the cache now, unless there is one of a warm program already. */
  warmedUp(): void {
    if (this.#kept !== 'warm') this.#write('warm');
  }

  /** The single executable holds its Node, the source and their code, so they fit although the sum names the path of another Node. */
  #packed(): Cache | null {
    if (!isPacked() || !hasOwnFile(this.#builtFile)) return null;
    return { code: readOwnFile(this.#builtFile).subarray(0, -sumBytes - 1), isWarm: true };
  }

  /** Returns null if the file cannot be read, is damaged, or is meant for another Node or source. */
  #read(read: () => Buffer | null): Cache | null {
    try {
      const file = read();
      if (file === null) return null;
      const summed = file.subarray(0, -sumBytes);
      if (file.readUInt32LE(summed.length) !== crc32(summed, this.#key)) return null;
      return { code: summed.subarray(0, -1), isWarm: summed.at(-1) === 1 };
    } catch {
      return null;
    }
  }

  #write(kept: 'cold' | 'warm'): void {
    this.#kept = kept;
    try {
      writePrivateFile(cacheFolder(), this.#name, () => this.#encode());
    } catch {
      // The program works without a cache, and its output must be that of the original.
    }
  }

  /** The build runs each program once. It keeps what has been compiled by the very end. */
  #writeForBuild(): void {
    this.#kept = 'warm';
    const write = () => {
      const fresh = `${this.#builtFile}.${process.pid}`;
      writeFileSync(fresh, this.#encode());
      renameSync(fresh, this.#builtFile); // several members do this at once
    };
    process.once('exit', write);
    process.once('SIGTERM', write); // a member that was told to end ends by the signal
  }

  #encode(): Buffer {
    const code = withDefaultHeapFlags(() => this.#script.createCachedData());
    const file = Buffer.concat([code, Buffer.of(Number(this.#kept === 'warm'), 0, 0, 0, 0)]);
    file.writeUInt32LE(crc32(file.subarray(0, -sumBytes), this.#key), file.length - sumBytes);
    return file;
  }
}

/** One version can be built in many ways, so the executable itself is part of this. */
function nodeIdentity(): string {
  const { size, mtimeMs } = statSync(process.execPath, { throwIfNoEntry: false }) ?? {};
  return JSON.stringify([process.versions, process.platform, process.arch, process.execPath, size, mtimeMs]);
}
