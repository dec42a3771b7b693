/**
 * The messages between the member's thread and the engine. Requests are carried out in order, except that `pin`, `unpin`, `hash`, `seen`,
 * `locked` and `switched` do not wait for commits. All messages can be cloned between threads.
 */
import type { Meta } from '../bolt/meta.ts';
import type { Span } from '../bolt/node.ts';
import type { SumsEnd } from '../bolt/sums-log.ts';

export interface EngineOptions {
  readonly path: string;
  /** bbolt's InitialMmapSize; see BoltOptions. */
  readonly initialMapBytes: number;
  /** Null means that pages are not checked. */
  readonly sums: EngineSums | null;
  /** Whether the member locks the file. It then locks the copy of a defragmentation as well, before that gets the file's name. */
  readonly isLocked: boolean;
}

/** The checksums of pages that the member knows, in memory that both threads share. */
export interface EngineSums {
  /** The path of the log of checksums. */
  readonly path: string;
  readonly buffers: readonly SharedArrayBuffer[];
  /** Where the log continues, or null if it must be started again. */
  readonly end: SumsEnd | null;
}

/** The state of the file after a commit. */
export interface FileState {
  readonly meta: Meta;
  /** The size of the file up to the last page in use, and the size of the pages in use, in bytes. */
  readonly size: number;
  readonly inUse: number;
}

/** Puts and deletes up to a mark. */
export interface Batch {
  readonly number: number;
  /** The encoded operations; see ops.ts. */
  readonly parts: readonly Uint8Array[];
  /** The index and term of the mark. Index 0 leaves consistent_index and term unchanged. */
  readonly index: number;
  readonly term: number;
}

export type EngineRequest =
  /** The first request. The file must exist, and the member already reads its last commit. Answered by `opened` or `failed`. */
  | { readonly type: 'open'; readonly options: EngineOptions }
  /** Answered by `committed`, possibly together with later batches, or by `failed`. */
  | { readonly type: 'commit'; readonly batch: Batch }
  /** The member now reads the state of this commit, and nothing older. */
  | { readonly type: 'seen'; readonly txid: number }
  /**
   * Keeps the pages of the last commit until `unpin`. Answered by `pinned` or `refused`. The answer is about the file that the member reads
   * when it arrives, so after `defragmented` it waits for `switched`.
   */
  | { readonly type: 'pin'; readonly id: number }
  | { readonly type: 'unpin'; readonly id: number }
  /** Answered by `hashed` or `refused`. */
  | { readonly type: 'hash'; readonly id: number }
  /** Answered by `defragmented`, after which nothing is committed until `switched` or `abandoned`, or by `refused`. */
  | { readonly type: 'defragment'; readonly id: number }
  /** The member has locked the copy, or could not, which refuses the defragmentation. */
  | { readonly type: 'locked'; readonly error: Error | null }
  /** The member now reads the new file. */
  | { readonly type: 'switched' }
  /** The member has failed and will never read the new file. Nothing may be committed to it: another process may have locked it. */
  | { readonly type: 'abandoned' }
  /** Removes the log of checksums, because another file is about to take this one's name. Answered by `left` or `refused`. */
  | { readonly type: 'leave'; readonly id: number }
  /** The last request. Answered by `closed` once everything before it is done. */
  | { readonly type: 'close' };

export type EngineReply =
  | {
      readonly type: 'opened';
      readonly state: FileState;
      readonly written: readonly Span[];
      readonly sums: readonly SharedArrayBuffer[];
    }
  /** The request with this id cannot be carried out. Nothing has changed. */
  | { readonly type: 'refused'; readonly id: number; readonly error: Error }
  /**
   * All batches up to `number` are in the file and synced. `written` lists the pages that may have changed. `sums` holds the checksum
   * segments for pages that were added to the file.
   */
  | {
      readonly type: 'committed';
      readonly number: number;
      readonly index: number;
      readonly state: FileState;
      readonly written: readonly Span[];
      readonly sums: readonly SharedArrayBuffer[];
      /** The duration of the transaction, including its syncs. */
      readonly tookMs: number;
    }
  /** Nothing will be committed any more. `isCorrupt` says that the file is damaged; the error's text has the details. */
  | { readonly type: 'failed'; readonly error: Error; readonly isCorrupt: boolean }
  /** `used` has a bit for each page that belongs to that state (PageSet). */
  | { readonly type: 'pinned'; readonly id: number; readonly state: FileState; readonly used: Uint32Array }
  | { readonly type: 'hashed'; readonly id: number; readonly hash: number }
  /** The copy of a defragmentation is complete. It replaces the file after `locked`. */
  | { readonly type: 'copied'; readonly path: string }
  /** Another file now has the name. */
  | {
      readonly type: 'defragmented';
      readonly id: number;
      readonly state: FileState;
      readonly sums: readonly SharedArrayBuffer[] | null;
    }
  /** The log of checksums cannot be written any more. */
  | { readonly type: 'sumsLost'; readonly reason: string }
  /** Nothing is written any more to the files beside this one. */
  | { readonly type: 'left'; readonly id: number }
  | { readonly type: 'closed' };

/** The connection to an engine, in this thread or another. */
export interface EngineLink {
  /** False while the engine has not been started. */
  readonly isRunning: boolean;
  /** Makes sure that the engine runs. Every request but `open` does the same. */
  start(): void;
  send(request: EngineRequest): void;
  /** Called for the replies in order, each in its own turn. */
  onReply: (reply: EngineReply) => void;
  /** Ends the engine's thread, if it has one. To be called after `closed`, or if the engine cannot be reached. */
  end(): Promise<void>;
}
