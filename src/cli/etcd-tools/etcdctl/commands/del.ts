/** `etcdctl del` */
import { setTimeout as pause } from 'node:timers/promises';
import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { goQuote } from '../../../../base/go/quote.ts';
import { keyRange } from '../../../../etcd/client/key-range.ts';
import type { DeleteRangeRequest } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import { badArguments } from '../../cobra/failure.ts';
import type { Host } from '../../cobra/host.ts';
import type { delFlags } from '../flags.ts';
import type { Session } from '../session.ts';

type DelFlags = FlagValues<typeof delFlags>;

/** How long the user has to change their mind about a range. */
const reliefMs = 2_000;

export async function del(session: Session, args: readonly string[], flags: DelFlags): Promise<void> {
  const request = await deleteRequest(args, flags, session.host);
  const client = await session.connect();
  const response = await session.ask(client, '/etcdserverpb.KV/DeleteRange', request);
  await session.show('/etcdserverpb.KV/DeleteRange', response);
}

/** Waits a moment if a range is meant and --range does not confirm that. Rejects with a Failure if arguments or flags are wrong. */
export async function deleteRequest(args: readonly string[], flags: DelFlags, host: Host): Promise<DeleteRangeRequest> {
  const { prefix, 'from-key': fromKey } = flags;
  const [key, end] = args;
  if (key === undefined || args.length > 2)
    throw badArguments('del command needs one argument as key and an optional argument as range_end');
  if (prefix && fromKey) throw badArguments('`--prefix` and `--from-key` cannot be set at the same time, choose one');
  if (end !== undefined) {
    if (prefix || fromKey)
      throw badArguments('too many arguments, only accept one argument when `--prefix` or `--from-key` is set');
    if (!flags.range) {
      host.complain(
        `Warning: Keys between ${goQuote(key)} and ${goQuote(end)} will be deleted. Please interrupt the command within next 2 seconds to cancel. You can provide \`--range\` flag to avoid the delay.\n`,
      );
      await pause(reliefMs);
    }
  }
  return { ...keyRange(key, end, prefix, fromKey), prevKv: flags['prev-kv'] };
}
