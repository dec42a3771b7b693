/** `etcdctl compaction` */

import { type FlagValues, safeNumber } from '../../../../base/cobra/flags.ts';
import { exitCode, Failure, onlyArgument } from '../../cobra/failure.ts';
import type { compactionFlags } from '../flags.ts';
import { parseSigned } from '../numbers.ts';
import type { Session } from '../session.ts';

export async function compaction(
  session: Session,
  args: readonly string[],
  { physical }: FlagValues<typeof compactionFlags>,
): Promise<void> {
  const text = onlyArgument(args, 'compaction command needs 1 argument');
  const revision = parseSigned(text, 10);
  if (!revision.ok) throw new Failure(exitCode.failed, revision.error);
  const client = await session.connect();
  await session.ask(client, '/etcdserverpb.KV/Compact', { revision: safeNumber(revision.value), physical });
  session.host.print(`compacted revision ${revision.value}\n`);
}
