/** Copies the data directories of stopped processes. */
import { closeSync, cpSync, ftruncateSync, lstatSync, openSync, readSync, type Stats, writeSync } from 'node:fs';

/** The unit of `Stats.blocks`. */
const blockBytes = 512;
const chunkBytes = 64 * 1024;

/**
 * Copies a folder recursively. Sparse files stay sparse, because stores such as Badger reserve gigabytes. Sockets and named pipes hold no
 * data, and are left out. Throws the error of the system, and may leave a partial copy.
 */
export function copyData(from: string, to: string): void {
  const filter = (source: string, target: string): boolean => {
    const stats = lstatSync(source);
    if (!stats.isFile()) return stats.isDirectory() || stats.isSymbolicLink();
    const isSparse = stats.size - stats.blocks * blockBytes >= chunkBytes;
    if (isSparse) copySparseFile(source, target, stats);
    return !isSparse;
  };
  cpSync(from, to, { recursive: true, verbatimSymlinks: true, filter });
}

function copySparseFile(source: string, target: string, { size, mode }: Stats): void {
  const input = openSync(source, 'r');
  try {
    const output = openSync(target, 'w', mode);
    try {
      ftruncateSync(output, size);
      copyNonZeroChunks(input, output);
    } finally {
      closeSync(output);
    }
  } finally {
    closeSync(input);
  }
}

function copyNonZeroChunks(input: number, output: number): void {
  const [chunk, zeros] = [Buffer.alloc(chunkBytes), Buffer.alloc(chunkBytes)];
  for (let position = 0; ;) {
    const length = readSync(input, chunk, 0, chunkBytes, position);
    if (length === 0) return;
    const isHole = chunk.compare(zeros, 0, length, 0, length) === 0;
    position += isHole ? length : writeSync(output, chunk, 0, length, position);
  }
}
