/** The calls with which a process changes its data folder, and how a fault is aimed at one. Pure. */
import { counted } from '../../base/text/english.ts';

/** In the order of `CallType` in disk.h. `truncate` includes O_TRUNC, and an allocation that extends a file. */
export const fileCallTypes = ['write', 'sync', 'rename', 'truncate', 'delete'] as const;
export type FileCallType = (typeof fileCallTypes)[number];

/** In the order of the bits of `Risk` in disk.h. */
export const risks = ['tearable', 'replaced', 'uncommitted'] as const;

export const keptPages = ['first', 'later'] as const;
/** Which unsynced pages of each file survive a power failure. */
export type KeptPages = (typeof keptPages)[number];

export const aimedPeriods = ['start', 'stop', 'recovery'] as const;
/** A part of the life of a process. A `recovery` is a start after a kill. */
export type Period = (typeof aimedPeriods)[number] | 'work';

export interface FileCall {
  readonly type: FileCallType;
  /** Relative to the data folder, which itself is `.`. For a rename, the new name. */
  readonly file: string;
  /** The length of a write, or of the file after a truncation. Otherwise 0. */
  readonly bytes: number;
  /**
   * The state before the call. `tearable`: it syncs several pages. `replaced`: a file was replaced without a sync.
   * `uncommitted`: no sync has followed a rename or a truncation.
   */
  readonly risks: readonly (typeof risks)[number][];
}

export interface FileAim {
  readonly call: FileCallType | 'any';
  /** A pattern for `fileMatcher`. If absent, all files count. */
  readonly file?: string | undefined;
  /** Counts the matching calls from 1. */
  readonly nth: number;
  /** If absent, the calls count from the injection on. */
  readonly during?: Exclude<Period, 'work'> | undefined;
}

/** A pattern matches the relative path or the base name. `*` stands for any text, including slashes. */
export function fileMatcher(pattern: string): (file: string) => boolean {
  const parts = pattern.split(/\*+/).map((part) => RegExp.escape(part));
  const expression = new RegExp(`^${parts.join('.*')}$`, 's');
  return (file) => expression.test(file) || expression.test(file.slice(file.lastIndexOf('/') + 1));
}

export function awaitsStart({ during }: FileAim): boolean {
  return during === 'start' || during === 'recovery';
}

/** Returns a phrase such as "before sync 2 of wal during its start". */
export function aimText({ call, file, nth, during }: FileAim): string {
  const preposition = call === 'write' || call === 'rename' ? 'to' : 'of';
  const object = file === undefined ? '' : ` ${preposition} ${file === '.' ? 'the data folder' : file}`;
  return `before ${call === 'any' ? 'file call' : call} ${nth}${object}${during === undefined ? '' : ` during its ${during}`}`;
}

export function fileCallText({ type, file, bytes }: FileCall): string {
  const name = fileName(file);
  if (type === 'write') return `write ${name} (${counted(bytes, 'byte')})`;
  if (type === 'truncate') return `truncate ${name} to ${counted(bytes, 'byte')}`;
  return type === 'rename' ? `rename to ${name}` : `${type} ${name}`;
}

/** A file name may contain control characters. */
export function fileName(file: string): string {
  return file.replace(/\p{Cc}/gu, '?');
}

/** In the lines about a power failure, these mark a cut that was aimed at no call, and one that took nothing. */
export const unaimedCutLine = '--- cut ---';
export const noLossLine = 'no file lost anything';
