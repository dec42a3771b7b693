/** The requests and responses of the disk tracer, which disk-main.c describes. */
import { constants } from 'node:os';
import { getSystemErrorName } from 'node:util';
import type { DiskRule } from '../tools.ts';

/** In the order of `Operation` in disk-main.c. */
const operations = ['status', 'set-rule', 'hold-syncs', 'cut-power', 'cut-power-strictly'] as const;
export type TracerOperation = (typeof operations)[number];

const blindnesses = ['hidden', '32-bit', 'synchronous'] as const;
/** Why the tracer cannot know of every sync. */
export type Blindness = (typeof blindnesses)[number];

const keptReasons = ['mapped', 'replaced', 'untraced', 'linked', 'synchronous', 'limit'] as const;
/** Why unsynced writes have survived a power failure. */
export type KeptReason = (typeof keptReasons)[number];

/** Files are relative to the data folder. The lists are empty except after a power failure. */
export interface TracerResponse {
  /** The write calls in the data folder. The first writable mapping of a file resets the count. */
  readonly writes: number;
  readonly delayedSyncs: number;
  readonly failedSyncs: number;
  /** The calls that a full disk has refused. */
  readonly refusedWrites: number;
  readonly blindness: Blindness | null;
  readonly lost: readonly { readonly file: string; readonly bytes: number }[];
  /** An empty name stands for all files that did not fit into the undo log. */
  readonly kept: readonly { readonly file: string; readonly reason: KeptReason }[];
  /** The files that could not be restored, with an error code such as EACCES. */
  readonly failed: readonly { readonly file: string; readonly code: string }[];
}

export function encodeRequest(operation: TracerOperation, rule: DiskRule | null): Buffer {
  const [, errno = 0] = Object.entries(constants.errno).find(([code]) => code === rule?.error) ?? [];
  const fields = [operations.indexOf(operation), Math.ceil(rule?.slowMs ?? 0), errno, rule?.isFull ? 1 : 0];
  return Buffer.from(Int32Array.from(fields).buffer);
}

export function endsResponse(record: string): boolean {
  return record.startsWith('status ');
}

export function decodeResponse(records: readonly string[]): TracerResponse {
  const [, writes, delayed, failed, refused, blindness] = records.at(-1)?.split(' ') ?? [];
  const filesOf = (type: string) =>
    records.flatMap((record) => {
      const [found, value, ...name] = record.split(' ');
      return found === type ? { file: name.join(' '), value } : [];
    });
  return {
    writes: Number(writes),
    delayedSyncs: Number(delayed),
    failedSyncs: Number(failed),
    refusedWrites: Number(refused),
    blindness: blindnesses.find((known) => known === blindness) ?? null,
    lost: filesOf('lost').map(({ file, value }) => ({ file, bytes: Number(value) })),
    kept: filesOf('kept').flatMap(({ file, value }) =>
      keptReasons.filter((reason) => reason === value).map((reason) => ({ file, reason })),
    ),
    failed: filesOf('failed').map(({ file, value }) => ({ file, code: getSystemErrorName(-Number(value)) })),
  };
}
