/** `etcdctl get` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { goQuote } from '../../../../base/go/quote.ts';
import { errorText } from '../../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../../etcd/client/etcd-client.ts';
import { keyRange } from '../../../../etcd/client/key-range.ts';
import { ServerStream } from '../../../../etcd/client/server-stream.ts';
import { type RangeRequest, sortOrder, sortTarget } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import { rangeResponse } from '../../../../etcd/proto/etcdserverpb-kv-tables.ts';
import type { ResponseOf } from '../../../../etcd/proto/methods.ts';
import { badArguments, exitCode, Failure } from '../../cobra/failure.ts';
import type { getFlags, streamFlags } from '../flags.ts';
import type { Session } from '../session.ts';

type GetFlags = FlagValues<typeof getFlags> & Partial<FlagValues<typeof streamFlags>>;

export async function get(session: Session, args: readonly string[], flags: GetFlags): Promise<void> {
  const request = rangeRequest(args, flags);
  const client = await session.connect();
  const response =
    flags.stream === true
      ? await streamed(session, client, request)
      : await session.ask(client, '/etcdserverpb.KV/Range', request);
  const { format } = await session.settings();
  if (flags['count-only'] && format !== 'fields') throw badArguments('--count-only is only for `--write-out=fields`');
  if (flags['print-value-only'] && format !== 'simple')
    throw badArguments('print-value-only is only for `--write-out=simple`');
  session.isValueOnly = flags['print-value-only'];
  await session.show('/etcdserverpb.KV/Range', response);
}

/** Resolves to the chunks of a RangeStream, merged. Nothing is printed of a stream that fails. */
async function streamed(
  session: Session,
  client: EtcdClient,
  request: Partial<RangeRequest>,
): Promise<ResponseOf<'/etcdserverpb.KV/Range'>> {
  const stream = new ServerStream(client, '/etcdserverpb.KV/RangeStream', request, await session.limit());
  const chunks = [];
  for await (const chunk of stream) if (chunk.rangeResponse !== null) chunks.push(chunk.rangeResponse);
  if (stream.failure !== null) throw new Failure(exitCode.failed, errorText(stream.failure));
  return rangeResponse.create({ ...chunks.at(-1), kvs: chunks.flatMap(({ kvs }) => kvs) });
}

/** Throws a Failure if arguments or flags contradict each other. */
export function rangeRequest(args: readonly string[], flags: GetFlags): Partial<RangeRequest> {
  const { prefix, 'from-key': fromKey, 'keys-only': keysOnly, 'count-only': countOnly } = flags;
  const [key, end] = args;
  if (key === undefined)
    throw badArguments('get command needs one argument as key and an optional argument as range_end');
  if (prefix && fromKey) throw badArguments('`--prefix` and `--from-key` cannot be set at the same time, choose one');
  if (keysOnly && countOnly)
    throw badArguments('`--keys-only` and `--count-only` cannot be set at the same time, choose one');
  const serializable = isSerializable(flags.consistency);
  if (end !== undefined && (prefix || fromKey))
    throw badArguments('too many arguments, only accept one argument when `--prefix` or `--from-key` is set');
  return {
    ...keyRange(key, end, prefix, fromKey),
    ...sorting(flags),
    ...bounds('Create', flags['min-create-rev'], flags['max-create-rev']),
    ...bounds('Mod', flags['min-mod-rev'], flags['max-mod-rev']),
    serializable,
    limit: flags.limit,
    revision: Math.max(0, flags.rev),
    keysOnly,
    countOnly,
  };
}

export function isSerializable(consistency: string): boolean {
  if (consistency === 's') return true;
  if (consistency === 'l') return false;
  throw new Failure(exitCode.badFeature, `unknown consistency flag ${goQuote(consistency)}`);
}

const orders = new Map([
  ['', sortOrder.none],
  ['ASCEND', sortOrder.ascend],
  ['DESCEND', sortOrder.descend],
]);
const targets = new Map([
  ['', sortTarget.key],
  ['KEY', sortTarget.key],
  ['CREATE', sortTarget.create],
  ['MODIFY', sortTarget.mod],
  ['VALUE', sortTarget.value],
  ['VERSION', sortTarget.version],
]);

function sorting(flags: GetFlags): Partial<RangeRequest> {
  const order = orders.get(flags.order.toUpperCase());
  if (order === undefined) throw new Failure(exitCode.badFeature, `bad sort order ${flags.order}`);
  const target = targets.get(flags['sort-by'].toUpperCase());
  if (target === undefined) throw new Failure(exitCode.badFeature, `bad sort target ${flags['sort-by']}`);
  // Keys come in ascending order anyway. If that were asked for, the server would read the whole range despite a limit.
  const isUsual = target === sortTarget.key && order === sortOrder.ascend;
  return { sortOrder: isUsual ? sortOrder.none : order, sortTarget: target };
}

function bounds(kind: 'Create' | 'Mod', min: number, max: number): Partial<RangeRequest> {
  if (max > 0 && min > max)
    throw new Failure(exitCode.badFeature, `getMin${kind}Rev(=${min}) > getMax${kind}Rev(=${max})`);
  return { [`min${kind}Revision`]: Math.max(0, min), [`max${kind}Revision`]: Math.max(0, max) };
}
