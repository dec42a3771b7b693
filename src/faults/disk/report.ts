/** Describes what a power failure has discarded, or why it is impossible. Pure. */

import { counted } from '../../base/text/english.ts';
import { fileCallText, fileName, noLossLine, unaimedCutLine } from '../model/file-call.ts';
import type { Blindness, KeptReason, TracerResponse } from './protocol.ts';

/** A summary names this many files of each kind. */
const filesMax = 3;
/** The picture of a disk has this many lines about files. */
const linesMax = 8;

const keptBecause: Readonly<Record<KeptReason, string>> = {
  mapped: 'writes through mmap cannot be taken back, and are not tested',
  replaced: 'it replaced another file: see --strict',
  untraced: 'changed through mmap or by another process',
  linked: 'it has a hard link outside the folder',
  synchronous: 'its writes are synchronous',
  limit: 'over the limit of the undo log, or unreadable',
};

const changeNames: Readonly<Record<string, string>> = { rename: 'rename to', setattr: 'attribute change of' };

export const blindBecause: Readonly<Record<Blindness, string>> = {
  hidden:
    'the kernel hides one of its processes (it is not dumpable, or has changed its user: run clusterctl as that user, or add CAP_SYS_PTRACE)',
  '32-bit': 'it has run a 32-bit program',
  synchronous: 'its data folder syncs without a call (a sync mount, chattr +S, FUSE or a network file system)',
};

export function needsTracer(flag: string, name: string): string {
  return `${flag} works only on traced processes, and ${name} has no data folder: run it from a Procfile, and set \`data\` in clusterctl.yaml`;
}

/** Returns a one-line summary, and a line for each file. */
export function describeLoss({ lost, kept, undone }: TracerResponse): { summary: string; lines: readonly string[] } {
  const total = lost.reduce((sum, { bytes }) => sum + bytes, 0);
  const lostFiles = lost
    .toSorted((a, b) => b.bytes - a.bytes)
    .map(({ file, bytes }) => `${fileName(file)} (${counted(bytes, 'byte')})`);
  const mapped = kept.flatMap(({ file, reason }) => (reason === 'mapped' ? file : []));
  const changes = [...Map.groupBy(undone, ({ verb, file }) => `${changeNames[verb] ?? verb} ${fileName(file)}`)].map(
    ([text, { length }]) => (length === 1 ? text : `${text} (${length} times)`),
  );
  const keptFiles = kept
    .filter(({ file, reason }) => reason !== 'replaced' || !undone.some((change) => change.file === file))
    .filter(({ file, reason }) => reason === 'mapped' || !mapped.includes(file))
    .map(({ file, reason }) => `${fileName(file) || 'further files'} (${keptBecause[reason]})`);
  const where = lost.length === 0 ? '' : ` in ${counted(lost.length, 'file')}: ${firstOf(lostFiles)}`;
  return {
    summary: `took back ${counted(total, 'byte')}${where}${undone.length === 0 ? '' : `; undid ${firstOf(changes)}`}${keptFiles.length === 0 ? '' : `; kept ${firstOf(keptFiles)}`}`,
    lines: [
      ...lostFiles.map((text) => `lost unsynced writes to ${text}`),
      ...changes.map((text) => `undid ${text}`),
      ...keptFiles.map((text) => `kept unsynced writes to ${text}`),
    ],
  };
}

export function describeFailures({ failed }: TracerResponse): string {
  return firstOf(failed.map(({ file, code }) => `${fileName(file)} (${code})`));
}

/** Returns lines with the last file calls, the place of the cut, and what each file has lost. */
export function describeCut(response: TracerResponse): readonly string[] {
  const { calls, held } = response;
  const { lines } = describeLoss({ ...response, kept: [] });
  return [
    ...calls.map(fileCallText),
    held === null ? unaimedCutLine : `--- cut before ${fileCallText(held)} ---`,
    ...(lines.length === 0 ? [noLossLine] : lines.slice(0, linesMax)),
    ...(lines.length > linesMax ? [`and ${lines.length - linesMax} more in the log`] : []),
  ];
}

export function describeFirstError({ calls }: TracerResponse): readonly string[] {
  return [...calls.map(fileCallText), '--- the first disk error ---'];
}

export function firstOf(texts: readonly string[]): string {
  return texts.slice(0, filesMax).join(', ') + (texts.length > filesMax ? ` and ${texts.length - filesMax} more` : '');
}
