/**
 * Puts a prefix before each line of a block. This is the one loop that sees every byte that processes print, so it is WebAssembly: that
 * takes a quarter of the CPU time of calls to Buffer for each line. `prefix-lines.wat` is its source.
 */
import { loadWasm, type Wasm } from '../../base/wasm.ts';

/** `prefix-lines.wat` in base64. It is written by `UPDATE_GOLDEN=1 npx vitest run test/base/wasm.test.ts`. */
export const prefixCode =
  'AGFzbQEAAAABCwFgBn9/f39/fwF/Ag8BA2VudgZtZW1vcnkCAAEDAgEABgYBfwFBAAsHEgIFdGFrZW4DAAZwcmVmaXgAAArLAQHIAQIBfwJ+AkADQCAAIAFPDQEgAiAFaiABIABraiADSw0BQQAhBgNAIAIgBmogBCAGaikDADcDACAGQQhqIQYgBiAFSQ0ACyACIAVqIQIDQCAAKQMAIQcgAiAHNwMAIAdCipSo0KDBgoUKhSEHIAdCgYKEiJCgwIABfSAHQn+Fg0KAgYKEiJCgwIB/gyEIIAhQBEAgAEEIaiEAIAJBCGohAgwBCwsgCHpCA4inQQFqIQYgACAGaiEAIAIgBmohAgwACwsgACQAIAIL';

interface Code {
  prefix(from: number, end: number, to: number, limit: number, prefix: number, prefixBytes: number): number;
  readonly taken: { readonly value: number };
}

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

  private constructor({ memory, exports }: Wasm<Code>) {
    this.#memory = memory;
    this.#code = exports;
  }

  /** Returns null if this process cannot run WebAssembly. */
  static create(): LinePrefixer | null {
    const wasm = loadWasm<Code>(prefixCode, resultAt + resultBytes + slackBytes);
    return wasm === null ? null : new LinePrefixer(wasm);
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
