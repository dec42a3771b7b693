/** Reads a user's file up to a size limit, so that a wrong file name costs neither time nor memory. */
import { closeSync, openSync, readSync } from 'node:fs';
import { type DecodedText, decodeText } from '../text/decode-text.ts';

/** The default limit, far above any Procfile or env file: Linux limits an environment to 2 MiB. */
export const textBytesMax = 4 * 1024 * 1024;
/** The limit for YAML, which takes longer to read. */
export const yamlBytesMax = 1024 * 1024;

const chunkBytes = 64 * 1024;

/** Reads a text. `file` is a path, or 0 for standard input. Throws the errors of `readBytes` and `textOf`. */
export function readTextFile(file: string | 0, bytesMax = textBytesMax): DecodedText {
  return textOf(readBytes(file, bytesMax), file);
}

/** Decodes the bytes of a file. Throws if its lines end with carriage returns alone, because they would read as one line. */
export function textOf(bytes: Uint8Array, file: string | number): DecodedText {
  const decoded = decodeText(bytes);
  if (decoded.text.includes('\n') || !decoded.text.trim().includes('\r')) return decoded;
  throw readError(file, 'its lines end with carriage returns alone: save it with line feeds');
}

/**
 * Reads the whole file. `file` is a path or an open descriptor. Throws the error of the system, or one that says that the file is too long.
 */
export function readBytes(file: string | number, bytesMax = textBytesMax): Buffer {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r');
  try {
    const chunks: Buffer[] = [];
    for (let bytes = 0; ;) {
      const chunk = Buffer.allocUnsafe(chunkBytes);
      const read = readSync(descriptor, chunk);
      if (read === 0) return Buffer.concat(chunks, bytes);
      bytes += read;
      if (bytes > bytesMax) throw tooLong(file, bytesMax);
      chunks.push(chunk.subarray(0, read));
    }
  } finally {
    if (descriptor !== file) closeSync(descriptor);
  }
}

export function tooLong(file: string | number, bytesMax: number): Error {
  return readError(file, `longer than ${bytesMax / 1024 / 1024} MiB, which is the limit: check the file name`);
}

/** Returns an error with the same fields as one of node:fs. */
function readError(file: string | number, message: string): Error {
  return Object.assign(new Error(message), { syscall: 'read', path: String(file) });
}
