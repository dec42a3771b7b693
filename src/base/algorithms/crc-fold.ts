/**
 * Speeds up CRC-32C for long inputs. Hot path: the WAL, snapshots and HashKV (`npm run bench -- checksums`).
 *
 * A CRC is the remainder of a division by a polynomial, so adding a multiple of that polynomial does not change it. Some multiples have very
 * few terms, and their eighth powers have the same terms in bytes instead of bits. Adding one takes a byte out of the message, and XORs it
 * into a few later bytes. `crc-fold.wat` does that to 16 bytes at a time, until only a short rest is left for the ordinary way.
 *
 * The method is published as Sam Russell, "Chorba: A novel CRC32 implementation" (2024), arXiv:2412.16398.
 */
import { loadWasm, type Wasm } from '../wasm.ts';

/** Returns the checksum of everything that `previous` covers, followed by `bytes[start, end)`. */
export type Crc = (previous: number, bytes: Uint8Array, start: number, end: number) => number;

interface Code {
  fold(start: number, end: number, register: number): void;
}

/** `crc-fold.wat` in base64. It is written by `UPDATE_GOLDEN=1 npx vitest run test/base/wasm.test.ts`. */
export const foldCode =
  'AGFzbQEAAAABBwFgA39/fwACDwEDZW52Bm1lbW9yeQIAAQMDAgAABwgBBGZvbGQAAQqvAQJZAQF/A0AgAEHRAWshAyACIAL9AAQAIAP9AAQA/VEgA/0ABA79USAD/QAEJ/1RIAP9AAQ2/VEgA/0ABJAB/VH9CwQAIAJBEGohAiAAQRBqIQAgACABSQ0ACwtTAQJ/IABBcHEhAyABQeABayEEIAAgACgCACACczYCACAAQeABa0EAQeAB/AsAIAEgBEHgAfwKAAAgBEEAQeAB/AsAIAMgBCADEAAgBCABIAEQAAs=';

/** The degree of the multiple, rounded up to 16. */
const restBytes = 224;
/** Folding gains nothing on shorter inputs. */
const foldBytesMin = 1024;
/** A piece of this size stays in the processor's first cache. */
const pieceBytesMax = 16 * 1024;
/** Loading the code takes as long as it saves on so many bytes, which most members of tests never see. */
export const bytesBeforeFolding = 1024 * 1024;
/** The memory has zeros, the piece, and a copy of its rest. Every piece ends here, however long it is. */
const pieceEnd = restBytes + pieceBytesMax;
/** A checksum is its register inverted, so this one continues with an empty register. */
const emptyRegister = 0xffffffff;

/** Returns a function with the same results as `plain`, which must compute CRC-32C. */
export function withFolding(plain: Crc): Crc {
  let wasm: Wasm<Code> | null | undefined;
  let longBytes = 0;

  return (previous, bytes, start, end) => {
    if (wasm === undefined && end - start >= foldBytesMin) {
      longBytes += end - start;
      if (longBytes >= bytesBeforeFolding) wasm = loadWasm(foldCode, pieceEnd + restBytes);
    }
    let crc = previous;
    let at = start;
    while (wasm && end - at >= foldBytesMin) {
      const piece = new Uint8Array(bytes.buffer, bytes.byteOffset + at, Math.min(end - at, pieceBytesMax));
      wasm.memory.set(piece, pieceEnd - piece.length);
      wasm.exports.fold(pieceEnd - piece.length, pieceEnd, ~crc);
      crc = plain(emptyRegister, wasm.memory, pieceEnd, pieceEnd + restBytes);
      at += piece.length;
    }
    return plain(crc, bytes, at, end);
  };
}
