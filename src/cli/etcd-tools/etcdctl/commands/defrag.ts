/** `etcdctl defrag` */
import { Duration } from '../../../../base/text/duration.ts';
import { errorText } from '../../../../etcd/client/call-failure.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import { endpointsToAsk } from '../cluster-endpoints.ts';
import type { Session } from '../session.ts';

export async function defrag(session: Session): Promise<void> {
  let failures = 0;
  for (const endpoint of await endpointsToAsk(session)) {
    const client = await session.connect({ endpoints: [endpoint] });
    const startMs = performance.now();
    const answer = await client.call('/etcdserverpb.Maintenance/Defragment', {}, await session.limit());
    const took = Duration.fromMs(performance.now() - startMs);
    if (answer.ok) session.host.print(`Finished defragmenting etcd member[${endpoint}]. took ${took}\n`);
    else {
      const reason = errorText(answer.error);
      session.host.complain(`Failed to defragment etcd member[${endpoint}]. took ${took}. (${reason})\n`);
      failures++;
    }
  }
  if (failures > 0) throw new Failure(exitCode.failed, '');
}
