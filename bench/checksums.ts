/** Measures CRC-32C with and without folding, in gigabytes for each second of CPU time: `npm run bench -- checksums`. */
import { randomBytes } from 'node:crypto';
import { crc32c, crc32cByTable } from '../src/base/algorithms/crc32c.ts';

const totalBytes = 2e8;

function rate(size: number, sum: (bytes: Uint8Array) => number): number {
  const bytes = randomBytes(size);
  const rounds = [1, 2, 3].map(() => {
    const before = process.cpuUsage();
    for (let done = 0; done < totalBytes; done += size) sum(bytes);
    return process.cpuUsage(before).user;
  });
  return Number((totalBytes / 1000 / Math.min(...rounds)).toFixed(1));
}

console.table(
  [256, 1024, 4096, 65_536].map((bytes) => ({
    bytes,
    'by table': rate(bytes, (input) => crc32cByTable(0, input, 0, input.length)),
    folded: rate(bytes, (input) => crc32c(0, input)),
  })),
);
