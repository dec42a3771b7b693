/** `etcdctl endpoint`: asks each endpoint by itself. */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { Duration } from '../../../../base/text/duration.ts';
import { alarmNames } from '../../../../etcd/alarms.ts';
import { errorText } from '../../../../etcd/client/call-failure.ts';
import { alarmAction } from '../../../../etcd/proto/etcdserverpb-maintenance.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import { endpointsToAsk } from '../cluster-endpoints.ts';
import type { hashKvFlags } from '../flags.ts';
import {
  type EndpointHash,
  type EndpointHealth,
  type EndpointStatus,
  hashText,
  healthOutput,
  statusText,
} from '../printers/endpoints.ts';
import type { Session } from '../session.ts';

export async function health(session: Session): Promise<void> {
  const endpoints = await endpointsToAsk(session);
  const { format } = await session.settings();
  const answered: EndpointHealth[] = [];
  // The first to answer is printed first.
  await Promise.all(endpoints.map(async (endpoint) => answered.push(await healthOf(session, endpoint))));
  const { printed, complaints } = healthOutput(format, answered, await session.style());
  session.host.complain(complaints);
  session.host.print(printed);
  if (answered.some(({ error }) => error !== '')) throw new Failure(exitCode.failed, 'unhealthy cluster');
}

/** An endpoint is healthy if it answers a read, which takes a leader and a quorum, and if there are no alarms. */
async function healthOf(session: Session, endpoint: string): Promise<EndpointHealth> {
  const sick = { endpoint, isHealthy: false };
  const client = await session.connect({ endpoints: [endpoint] }, 'client').catch((error: unknown) => {
    if (error instanceof Failure) return error;
    throw error;
  });
  if (client instanceof Failure) return { ...sick, took: '', error: client.message };
  const startMs = performance.now();
  const limit = await session.limit();
  const read = await client.call('/etcdserverpb.KV/Range', { key: Buffer.from('health') }, limit);
  const took = String(Duration.fromMs(performance.now() - startMs));
  // A read that is refused for lack of permission has still come that far.
  if (!read.ok && read.error.message !== 'etcdserver: permission denied')
    return { ...sick, took, error: errorText(read.error) };
  const alarms = await client.call('/etcdserverpb.Maintenance/Alarm', { action: alarmAction.get }, limit);
  if (!alarms.ok) return { ...sick, took, error: 'Unable to fetch the alarm list' };
  const active = alarms.value.alarms.map(
    ({ alarm }) => `${alarm === 0 ? 'UNKNOWN' : (alarmNames[alarm] ?? 'UNKNOWN')} `,
  );
  if (active.length > 0) return { ...sick, took, error: `Active Alarm(s): ${active.join('')}` };
  return { endpoint, isHealthy: true, took, error: '' };
}

export async function status(session: Session): Promise<void> {
  const answered: EndpointStatus[] = [];
  let hasFailed = false;
  for (const endpoint of await endpointsToAsk(session)) {
    const client = await session.connect({ endpoints: [endpoint] });
    const answer = await client.call('/etcdserverpb.Maintenance/Status', {}, await session.limit());
    if (answer.ok) answered.push({ endpoint, status: answer.value });
    else {
      session.host.complain(`Failed to get the status of endpoint ${endpoint} (${errorText(answer.error)})\n`);
      hasFailed = true;
    }
  }
  const { format } = await session.settings();
  session.host.print(statusText(format, answered, await session.style()));
  if (hasFailed) throw new Failure(exitCode.failed, '');
}

export async function hashKv(
  session: Session,
  _args: readonly string[],
  { rev }: FlagValues<typeof hashKvFlags>,
): Promise<void> {
  const answered: EndpointHash[] = [];
  let lastError: string | null = null;
  for (const endpoint of await endpointsToAsk(session)) {
    const client = await session.connect({ endpoints: [endpoint] });
    const answer = await client.call('/etcdserverpb.Maintenance/HashKV', { revision: rev }, await session.limit());
    if (answer.ok) answered.push({ endpoint, hash: answer.value });
    else {
      lastError = errorText(answer.error);
      session.host.complain(`Failed to get the hash of endpoint ${endpoint} (${lastError})\n`);
    }
  }
  const { format } = await session.settings();
  session.host.print(hashText(format, answered, await session.style()));
  if (lastError !== null) throw new Failure(exitCode.failed, lastError);
}
