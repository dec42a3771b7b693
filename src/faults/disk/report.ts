/** Describes what a power failure has discarded, or why it is impossible. Pure. */
import { counted } from '../../base/english.ts';
import type { Blindness, KeptReason, TracerResponse } from './protocol.ts';

/** A summary names this many files of each kind. */
const filesMax = 3;

const keptBecause: Readonly<Record<KeptReason, string>> = {
  mapped: 'writes through mmap cannot be taken back, and are not tested',
  replaced: 'it replaced another file: see --strict',
  untraced: 'changed through mmap or by another process',
  linked: 'it has another hard link',
  synchronous: 'its writes are synchronous',
  limit: 'over the limit of the undo log, or unreadable',
};

export const blindBecause: Readonly<Record<Blindness, string>> = {
  hidden: 'the kernel hides one of its processes (it is not dumpable)',
  '32-bit': 'it has run a 32-bit program',
  synchronous: 'its data folder syncs without a call (a sync mount, chattr +S, FUSE or a network file system)',
};

/** Returns a one-line summary, and a line for each file. */
export function describeLoss({ lost, kept }: TracerResponse): { summary: string; lines: readonly string[] } {
  const total = lost.reduce((sum, { bytes }) => sum + bytes, 0);
  const lostFiles = lost
    .toSorted((a, b) => b.bytes - a.bytes)
    .map(({ file, bytes }) => `${fileName(file)} (${counted(bytes, 'byte')})`);
  const mapped = kept.flatMap(({ file, reason }) => (reason === 'mapped' ? file : []));
  const keptFiles = kept
    .filter(({ file, reason }) => reason === 'mapped' || !mapped.includes(file))
    .map(({ file, reason }) => `${fileName(file) || 'further files'} (${keptBecause[reason]})`);
  const where = lost.length === 0 ? '' : ` in ${counted(lost.length, 'file')}: ${firstOf(lostFiles)}`;
  return {
    summary: `took back ${counted(total, 'byte')}${where}${kept.length === 0 ? '' : `; kept ${firstOf(keptFiles)}`}`,
    lines: [
      ...lostFiles.map((text) => `lost unsynced writes to ${text}`),
      ...keptFiles.map((text) => `kept unsynced writes to ${text}`),
    ],
  };
}

export function describeFailures({ failed }: TracerResponse): string {
  return firstOf(failed.map(({ file, code }) => `${fileName(file)} (${code})`));
}

/** A file name may contain control characters. */
export function fileName(file: string): string {
  return file.replace(/\p{Cc}/gu, '?');
}

function firstOf(texts: readonly string[]): string {
  return texts.slice(0, filesMax).join(', ') + (texts.length > filesMax ? ` and ${texts.length - filesMax} more` : '');
}
