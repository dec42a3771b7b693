/**
 * Puts a prefix before each line of a block. This is the one loop that sees every byte that processes print, so it is WebAssembly: that
 * takes a quarter of the CPU time of calls to Buffer for each line. `prefix-lines.wat` is its source.
 */
import { prefixCode } from './prefix-code.ts';

/** What is needed here of the standard namespace, which the types of Node leave out. */
declare namespace WebAssembly {
  class Memory {
    constructor(size: { readonly initial: number; readonly maximum: number });
    readonly buffer: ArrayBuffer;
  }
  class Module {
    constructor(code: Uint8Array);
  }
  class Instance {
    constructor(module: Module, imports: { readonly lines: { readonly memory: Memory } });
    readonly exports: unknown;
  }
}

interface Code {
  prefix(from: number, end: number, to: number, limit: number, prefix: number, prefixBytes: number): number;
  readonly taken: { readonly value: number };
}

const pageBytes = 64 * 1024;
/** How far beyond its areas the code may read and write. */
const slackBytes = 8;
const prefixBytesMax = 1024;
const linesBytesMax = 192 * 1024;
const linesAt = prefixBytesMax + slackBytes;
const resultAt = linesAt + linesBytesMax + slackBytes;
/** There is room for all lines after one prefix, so that each call of the code takes at least one line. */
const resultBytes = 256 * 1024;

export class LinePrefixer {
  readonly #memory: Buffer;
  readonly #code: Code;

  private constructor(memory: WebAssembly.Memory) {
    const module = new WebAssembly.Module(Buffer.from(prefixCode, 'base64'));
    this.#memory = Buffer.from(memory.buffer);
    // A cast, because `prefix-lines.wat` says what it exports.
    this.#code = new WebAssembly.Instance(module, { lines: { memory } }).exports as Code;
  }

  /**
   * Returns null if the system does not grant the addresses. V8 reserves several gigabytes of them for any WebAssembly, which `ulimit -v`
   * may forbid.
   */
  static create(): LinePrefixer | null {
    const pages = Math.ceil((resultAt + resultBytes + slackBytes) / pageBytes);
    try {
      return new LinePrefixer(new WebAssembly.Memory({ initial: pages, maximum: pages }));
    } catch (error) {
      if (error instanceof RangeError) return null;
      throw error;
    }
  }

  /**
   * Passes whole lines to `onData`, each after the prefix, whose characters are bytes. They come in pieces that change after the call. Does
   * nothing and returns false if the lines or the prefix are too long.
   */
  prefix(lines: Buffer, prefix: string, onData: (piece: Buffer) => void): boolean {
    if (lines.length > linesBytesMax || prefix.length > prefixBytesMax) return false;
    const prefixBytes = this.#memory.write(prefix, 0, 'latin1');
    lines.copy(this.#memory, linesAt);
    const end = linesAt + lines.length;
    for (let from = linesAt; from < end; from = this.#code.taken.value) {
      const to = this.#code.prefix(from, end, resultAt, resultAt + resultBytes, 0, prefixBytes);
      onData(this.#memory.subarray(resultAt, to));
    }
    return true;
  }
}
