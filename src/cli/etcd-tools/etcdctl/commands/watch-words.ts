/**
 * Finds out what a line of `etcdctl watch` means: `[key] [end] [-- command…]`. The key may come from the environment instead, and then not
 * from the line as well.
 */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import type { ParsedFlags } from '../../../../base/cobra/parse-flags.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { keyRange } from '../../../../etcd/client/key-range.ts';
import type { WatchCreateRequest } from '../../../../etcd/proto/etcdserverpb-watch.ts';
import type { watchFlags } from '../flags.ts';

export interface WatchWords {
  /** The key, and perhaps the end of a range. */
  readonly keys: readonly string[];
  readonly flags: FlagValues<typeof watchFlags>;
  /** The command to run for each event, or none. */
  readonly command: readonly string[];
}

/** The key and the end of the range that the environment names, or ''. */
export interface WatchedByEnvironment {
  readonly key: string;
  readonly end: string;
}

/** The error has etcdctl's text. */
export function watchWords(parsed: ParsedFlags, environment: WatchedByEnvironment): Result<WatchWords, string> {
  const { args, beforeDash } = parsed;
  const command = beforeDash === null ? [] : args.slice(beforeDash);
  const typed = beforeDash === null ? args : args.slice(0, beforeDash);
  if (beforeDash !== null && command.length === 0)
    return err('bad number of arguments (found separator --, but no commands)');
  if (environment.key === '' && args.length === 0) return err('bad number of arguments');
  if (environment.key !== '' && typed.length > 0)
    return err('bad number of arguments (found conflicting environment key)');
  const keys = environment.key === '' ? typed : [environment.key, environment.end].filter((word) => word !== '');
  const flags = parsed.values as WatchWords['flags']; // they were parsed by that table
  return ok({ keys, flags, command });
}

/** The error has etcdctl's text. */
export function watchRequest({ keys, flags }: WatchWords): Result<Partial<WatchCreateRequest>, string> {
  const [key] = keys;
  if (key === undefined) return err('bad number of arguments');
  const end = keys.length === 2 ? keys[1] : undefined;
  if (end !== undefined && flags.prefix) return err('`range_end` and `--prefix` are mutually exclusive');
  return ok({
    ...keyRange(key, end, flags.prefix, false),
    startRevision: flags.rev,
    prevKv: flags['prev-kv'],
    progressNotify: flags['progress-notify'],
  });
}
