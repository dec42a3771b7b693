/**
 * What a fault or `scale` does to a generated member, noted beside its data until it is finished or undone. If a run ends in the middle
 * of that, the next one finds the note and puts everything in order.
 */
import { closeSync, existsSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { replaceFile } from '../../base/files/replace-file.ts';
import { tryOr } from '../../base/try-or.ts';
import { namesIn, readIfThere, removeIfThere } from '../small-files.ts';
import { type Addition, joiningEnv, type ListedMember } from './members.ts';

export type FaultNote =
  /** These changes have to be undone before the member runs without the fault. */
  | { readonly type: 'damaged'; readonly changes: readonly Change[] }
  /** The member has been removed from its cluster, or soon will be. A new one has to take its place. */
  | {
      readonly type: 'removed';
      /** It was removed from outside, so nobody has agreed to lose its data. */
      readonly keepsData?: true;
    }
  /** The member is new in a running cluster, and has not started yet, or does not vote yet. */
  | {
      readonly type: 'joining';
      /** The hexadecimal id of the learner that is to be promoted. */
      readonly learnerId?: string;
      /** The members when it was added, in the format of `--initial-cluster`. A new member exits unless it is told exactly those. */
      readonly initialCluster?: string;
    };

export type Change =
  /** The bytes at this position of a file were others, which are given in base64. */
  | { readonly type: 'overwritten'; readonly file: string; readonly position: number; readonly before: string }
  /** The file or folder has been taken away. A copy with another byte at `damagedAt` may be in its place. */
  | { readonly type: 'moved'; readonly from: string; readonly to: string; readonly damagedAt?: number };

function noteOf(dataDir: string): string {
  return `${dataDir}.fault`;
}

/** Returns the folder for files that a fault has taken away. */
export function takenAway(dataDir: string): string {
  return `${dataDir}.taken`;
}

/** Returns the folder for the snapshot of a cluster. `dataDir` is that of its first member. */
export function snapshotFolder(dataDir: string): string {
  return `${dataDir}.snapshot`;
}

export function readFaultNote(dataDir: string): FaultNote | null {
  const text = readIfThere(noteOf(dataDir));
  // This program has written the file, perhaps in an earlier run.
  return tryOr(() => JSON.parse(text) as FaultNote, null);
}

/** Writes the note, whole or not at all. Throws if it cannot. Must be called before what it describes is done. */
export function writeFaultNote(dataDir: string, note: FaultNote): void {
  replaceFile(noteOf(dataDir), JSON.stringify(note));
}

/** Forgets the note, and deletes what the fault had taken away. */
export function dropFaultNote(dataDir: string): void {
  removeIfThere(noteOf(dataDir));
  rmSync(takenAway(dataDir), { recursive: true, force: true });
}

/** Whether the member has been removed from its cluster, and nobody has taken its place. */
export function hasToBeReplaced(dataDir: string): boolean {
  return readFaultNote(dataDir)?.type === 'removed';
}

/** Moves the data of a member aside if its note says to keep it. The member must be down. Returns the new folder, or null. */
export function keepOldData(dataDir: string): string | null {
  const note = readFaultNote(dataDir);
  if (note?.type !== 'removed' || note.keepsData !== true || !existsSync(join(dataDir, 'member'))) return null;
  let count = 1;
  while (existsSync(join(`${dataDir}.removed-${count}`, 'member'))) count++;
  const folder = `${dataDir}.removed-${count}`;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  renameSync(join(dataDir, 'member'), join(folder, 'member'));
  return folder;
}

/** Deletes the data of a removed member, and notes that a new one joins in its place. `listed` includes `added`. */
export async function replaceData(dataDir: string, { added, listed }: Addition): Promise<void> {
  const nameOf = ({ id, name }: ListedMember) => (id === added.id ? basename(dataDir) : name || id.toString(16));
  const initialCluster = listed.flatMap((member) => member.peerUrls.map((url) => `${nameOf(member)}=${url}`)).join(',');
  await rm(join(dataDir, 'member'), { recursive: true, force: true });
  writeFaultNote(dataDir, {
    type: 'joining',
    initialCluster,
    ...(added.isLearner && { learnerId: added.id.toString(16) }),
  });
}

/** Returns the variables that make this member join its cluster. */
export function joiningEnvOf(dataDir: string): Readonly<Record<string, string>> {
  const note = readFaultNote(dataDir);
  const initialCluster = note?.type === 'joining' ? note.initialCluster : undefined;
  return { ...joiningEnv, ...(initialCluster !== undefined && { ETCD_INITIAL_CLUSTER: initialCluster }) };
}

/** An alarm is noted in a file of its own, because the data of the member may be damaged at the same time. */
function alarmNoteOf(dataDir: string): string {
  return `${dataDir}.alarm`;
}

/** Notes that a member raises an alarm, which outlasts the run unless it is disarmed. */
export function writeAlarmNote(dataDir: string, memberId: bigint): void {
  writeFileSync(alarmNoteOf(dataDir), String(memberId));
}

/** Returns the id of the member that has raised an alarm, or null. */
export function readAlarmNote(dataDir: string): bigint | null {
  const text = readIfThere(alarmNoteOf(dataDir));
  return /^\d+$/.test(text) ? BigInt(text) : null;
}

/** Whether a fault has raised an alarm on a member whose data directory is in this folder. */
export function hasAlarmNotes(stateDir: string): boolean {
  return namesIn(stateDir).some((name) => name.endsWith(alarmNoteOf('')));
}

export function removeAlarmNote(dataDir: string): void {
  removeIfThere(alarmNoteOf(dataDir));
}

/** Whether the member has to join the others instead of founding the cluster with them, because it has been replaced. */
export function hasToJoin(dataDir: string): boolean {
  const note = readFaultNote(dataDir);
  return note !== null && note.type !== 'damaged';
}

/** Puts the data back as they were, if a fault has damaged them. The member must be down. Safe to repeat. Throws the OS error. */
export function undoDamage(dataDir: string): void {
  const note = readFaultNote(dataDir);
  if (note?.type !== 'damaged') return;
  for (const change of note.changes) undo(change);
  dropFaultNote(dataDir);
}

function undo(change: Change): void {
  if (change.type === 'overwritten') {
    const descriptor = openSync(change.file, 'r+');
    try {
      writeSync(descriptor, Buffer.from(change.before, 'base64'), 0, null, change.position);
    } finally {
      closeSync(descriptor);
    }
    return;
  }
  const { from, to } = change;
  if (!existsSync(to)) return; // it has been put back already
  // Whatever the member has written there since is worth nothing.
  rmSync(from, { recursive: true, force: true });
  renameSync(to, from);
}
