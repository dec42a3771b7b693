/** `etcdutl defrag`: rewrites the database of a member that does not run, without its free pages. */

import { databasePath } from '../../../server/member/paths.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import type { Call } from '../cobra/program.ts';
import { lockLimitMs, lockWhenFree, openDatabase } from './files.ts';

export async function defrag({ parsed, host }: Call): Promise<void> {
  const dataDir = String(parsed.values['data-dir']);
  const path = databasePath({ dataDir });
  try {
    const unlock = await lockWhenFree(path, {
      host,
      limitMs: lockLimitMs(parsed),
      hint: 'To defrag a running etcd instance, use `etcdctl defrag` instead.',
    });
    await unlock();
    const database = await openDatabase(path);
    try {
      await database.defragment();
    } finally {
      await database.close();
    }
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new Failure(
      error instanceof Failure ? error.code : exitCode.failed,
      `Failed to defragment etcd data[${dataDir}] (${reason})`,
    );
  }
}
