/** The endpoints that a command asks one by one: those that the user has named, or with --cluster those of all members. */
import { errorText } from '../../../etcd/client/call-failure.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import type { Session } from './session.ts';

export async function endpointsToAsk(session: Session): Promise<readonly string[]> {
  const { flags } = await session.settings();
  if (flags.cluster !== true) return flags.endpoints;
  const client = await session.connect();
  const members = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable: true }, await session.limit());
  if (members.ok) return members.value.members.flatMap(({ clientUrls }) => clientUrls);
  const reason = errorText(members.error);
  throw new Failure(exitCode.failed, `failed to fetch endpoints from etcd cluster member list: ${reason}`);
}
