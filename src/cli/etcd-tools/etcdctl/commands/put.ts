/** `etcdctl put` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { bytesOfText } from '../../../../base/text/byte-text.ts';
import type { PutRequest } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import { badArguments } from '../../cobra/failure.ts';
import type { putFlags } from '../flags.ts';
import { parseSigned } from '../numbers.ts';
import type { Session } from '../session.ts';

type PutFlags = FlagValues<typeof putFlags>;

export async function put(session: Session, args: readonly string[], flags: PutFlags): Promise<void> {
  const request = await putRequest(args, flags, () => session.host.readRest());
  const client = await session.connect();
  await session.show('/etcdserverpb.KV/Put', await session.ask(client, '/etcdserverpb.KV/Put', request));
}

/** `readValue` returns the value if it is not among the arguments. Rejects with a Failure if arguments or flags are wrong. */
export async function putRequest(
  args: readonly string[],
  flags: PutFlags,
  readValue: () => Promise<string>,
): Promise<PutRequest> {
  const [key, given] = args;
  const { 'ignore-value': ignoreValue, 'ignore-lease': ignoreLease } = flags;
  if (key === undefined) throw badArguments('put command needs 1 argument and input from stdin or 2 arguments');
  if (ignoreValue && given !== undefined)
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
  const value = ignoreValue ? '' : (given ?? (await readValue()));
  if (!ignoreValue && given === undefined && value === '')
    throw badArguments('put command needs 1 argument and input from stdin or 2 arguments');
  const lease = parseSigned(flags.lease, 16);
  if (!lease.ok) throw badArguments(`bad lease ID (${lease.error}), expecting ID in Hex`);
  return {
    key: bytesOfText(key),
    value: bytesOfText(value),
    lease: lease.value,
    prevKv: flags['prev-kv'],
    ignoreValue,
    ignoreLease,
  };
}
