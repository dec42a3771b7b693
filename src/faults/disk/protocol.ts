/** The requests and responses of the disk tracer, which disk-main.c describes. */
import { constants } from 'node:os';
import { awaitsStart, type FileAim, type FileCall, fileCallTypes, keptPages, risks } from '../model/file-call.ts';
import type { DiskRule, PowerLoss } from '../model/tools.ts';

/** In the order of `Operation` in disk-main.c. */
const operations = ['status', 'set-rule', 'hold-syncs', 'cut-power', 'set-aim', 'list-calls'] as const;
export type TracerOperation = (typeof operations)[number];

export interface TracerArguments extends PowerLoss {
  readonly aim?: FileAim | null;
}

/** The size of `Aim.pattern` in disk.h. */
const patternBytes = 1024;

const blindnesses = ['hidden', '32-bit', 'synchronous'] as const;
/** Why the tracer cannot know of every sync. */
export type Blindness = (typeof blindnesses)[number];

const keptReasons = ['mapped', 'replaced', 'untraced', 'linked', 'synchronous', 'limit'] as const;
/** Why unsynced writes have survived a power failure. */
export type KeptReason = (typeof keptReasons)[number];

/** Files are relative to the data folder. The lists of files are empty except after a power failure. */
export interface TracerResponse {
  /** The writes in the data folder, and repeated syncs of mappings. The first writable mapping resets the count. */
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
  /** The creations, renames, truncations and attribute changes that were taken back, newest first. */
  readonly undone: readonly { readonly file: string; readonly verb: string }[];
  /** The files that have changed since they were mapped, and were never synced since. */
  readonly unsyncedMappings: readonly string[];
  /** The last calls before a power failure, a held call or a rule's first error, or all since the last `list-calls`. */
  readonly calls: readonly FileCall[];
  /** The call that the aim has stopped. */
  readonly held: FileCall | null;
}

export function encodeRequest(
  operation: TracerOperation,
  rule: DiskRule | null,
  { isStrict, keeps, aim }: TracerArguments,
): Buffer {
  const [, errno = 0] = Object.entries(constants.errno).find(([code]) => code === rule?.error) ?? [];
  const fields = [
    [operations.indexOf(operation)],
    [Math.ceil(rule?.slowMs ?? 0), errno, rule?.isFull ? 1 : 0, rule?.writesShort ? 1 : 0],
    [isStrict ? 1 : 0, keeps ? 1 + keptPages.indexOf(keeps) : 0],
    aim
      ? [aim.call === 'any' ? ~0 : 1 << fileCallTypes.indexOf(aim.call), aim.nth, Number(awaitsStart(aim))]
      : [0, 0, 0],
  ];
  const pattern = Buffer.alloc(patternBytes);
  pattern.write((aim?.file ?? '*').replace(/[?[\\]/g, '\\$&'));
  return Buffer.concat([Buffer.from(Int32Array.from(fields.flat()).buffer), pattern]);
}

export function endsResponse(record: string): boolean {
  return record.startsWith('status ');
}

export function decodeResponse(records: readonly string[]): TracerResponse {
  const [, writes, delayed, failed, refused, blindness] = records.at(-1)?.split(' ') ?? [];
  const filesOf = (type: string) =>
    records.flatMap((record) => {
      const [found, value = '', ...name] = record.split(' ');
      return found === type ? { file: name.join(' '), value } : [];
    });
  return {
    writes: Number(writes),
    delayedSyncs: Number(delayed),
    failedSyncs: Number(failed),
    refusedWrites: Number(refused),
    blindness: blindnesses.find((known) => known === blindness) ?? null,
    // A file that was replaced repeatedly has a record for each version, the newest first.
    lost: [...Map.groupBy(filesOf('lost'), ({ file }) => file)].map(([file, [newest]]) => ({
      file,
      bytes: Number(newest?.value),
    })),
    kept: filesOf('kept').flatMap(({ file, value }) =>
      keptReasons.filter((reason) => reason === value).map((reason) => ({ file, reason })),
    ),
    failed: filesOf('failed').map(({ file, value }) => ({ file, code: errorCode(Number(value)) })),
    undone: filesOf('undone').map(({ file, value }) => ({ file, verb: value })),
    unsyncedMappings: filesOf('unsynced').map(({ file }) => file),
    calls: filesOf('call').flatMap(decodeCall),
    held: filesOf('held').flatMap(decodeCall)[0] ?? null,
  };
}

function decodeCall({ file, value }: { readonly file: string; readonly value: string }): readonly FileCall[] {
  const [index = -1, bytes = 0, bits = 0] = value.split(',').map(Number);
  const type = fileCallTypes[index];
  return type === undefined ? [] : [{ type, file, bytes, risks: risks.filter((_, bit) => bits & (1 << bit)) }];
}

function errorCode(errno: number): string {
  return Object.entries(constants.errno).find(([, known]) => known === errno)?.[0] ?? `errno ${errno}`;
}
