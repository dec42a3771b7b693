/** The writes and reads that a step sends to one member, through clients of their own. */
import type { Result } from '../../base/result.ts';

/** How the writes of a workload differ from its default: new keys, and padding only in a burst. */
export interface WrittenValues {
  /** They go to half of the keys of the last step with writes. */
  readonly overwrite: boolean;
  /** They are padded with text that does not compress, also if they are awaited. */
  readonly hasRandomPadding: boolean;
}

export interface WriteOptions {
  /** No response is expected soon, so as many writes as the load allows are sent at once. */
  readonly isBurst: boolean;
  /** The other clients of the load begin no operation until `signal` aborts. */
  readonly isAlone: boolean;
  readonly values?: WrittenValues | undefined;
  /** Abandons the writes that have no response yet. */
  readonly signal: AbortSignal;
  /** No write begins after this has aborted. */
  readonly enough?: AbortSignal;
  /** Is called when a write is handed to its client. */
  onSend?(): void;
  /** Is called when a write has failed. */
  onFailure?(): void;
}

export const readKeys = ['last', 'all'] as const;
export type ReadKeys = (typeof readKeys)[number];

export interface Written {
  readonly acknowledged: number;
  /** The error of the last write that has failed. */
  readonly error: string | null;
}

/** Sends a write, and resolves when it is acknowledged or has failed. */
type Write = () => Promise<Result<unknown, string>>;

/** A write may be acknowledged several elections later, and that is when a Raft tends to be wrong. */
export const chosenWriteTimeoutMs = 120_000;
export const sequentialClients = 8;

/** Shares `count` writes among clients. `withClient` opens one for a function, and closes it. A client stops at its first failure. */
export async function shareWrites(
  count: number,
  clients: number,
  { signal, enough, onSend, onFailure }: Pick<WriteOptions, 'signal' | 'enough' | 'onSend' | 'onFailure'>,
  withClient: (use: (write: Write) => Promise<void>) => Promise<unknown>,
): Promise<Written> {
  let left = count;
  let acknowledged = 0;
  let error: string | null = null;
  const use = async (write: Write) => {
    while (left > 0 && !signal.aborted && !enough?.aborted) {
      left--;
      onSend?.();
      const written = await write();
      if (!written.ok) {
        error = written.error;
        onFailure?.();
        return;
      }
      acknowledged++;
    }
  };
  await Promise.all(Array.from({ length: Math.min(count, clients) }, () => withClient(use)));
  return { acknowledged, error };
}
