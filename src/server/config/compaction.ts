/** Parses --auto-compaction-mode and --auto-compaction-retention. */

import { err, ok, type Result } from '../../base/result.ts';
import { parseDuration } from '../../base/text/duration.ts';

export type CompactionPolicy =
  | { readonly mode: 'off' }
  /** Keep the history of the last `retentionMs`. */
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** Keep the last `retentionRevisions` revisions. */
  | { readonly mode: 'revision'; readonly retentionRevisions: number };

const hourMs = 3_600_000;
const int64Max = 2n ** 63n - 1n;

/**
 * Parses the retention. A plain number means hours in periodic mode and revisions in revision mode. Any other text is a duration. In
 * revision mode its nanoseconds are the number of revisions, as in etcd.
 */
export function parseCompaction(mode: string, retention: string): Result<CompactionPolicy, string> {
  let count: number;
  if (retention === '') return ok({ mode: 'off' });
  if (/^\+?[0-9]+$/.test(retention) && BigInt(retention) <= int64Max) {
    count = Number(retention);
    if (mode === 'periodic') count *= hourMs;
  } else {
    const nanoseconds = parseDuration(retention);
    if (!nanoseconds.ok) return err(`error parsing CompactionRetention: ${nanoseconds.error}`);
    count = Number(mode === 'periodic' ? nanoseconds.value / 1_000_000n : nanoseconds.value);
  }
  if (count <= 0) return ok({ mode: 'off' });
  return ok(mode === 'periodic' ? { mode, retentionMs: count } : { mode: 'revision', retentionRevisions: count });
}
