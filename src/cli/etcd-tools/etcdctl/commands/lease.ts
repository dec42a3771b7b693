/** `etcdctl lease` */

import { type FlagValues, safeNumber } from '../../../../base/cobra/flags.ts';
import { LeaseKeeper } from '../../../../etcd/client/lease-keeper.ts';
import { renewOnce } from '../../../../etcd/client/lease-renewal.ts';
import { badArguments, exitCode, onlyArgument } from '../../cobra/failure.ts';
import type { keepAliveFlags, timeToLiveFlags } from '../flags.ts';
import { parseSigned } from '../numbers.ts';
import { hex16 } from '../printers/text.ts';
import { type Session, succeeded } from '../session.ts';

const path = {
  grant: '/etcdserverpb.Lease/LeaseGrant',
  revoke: '/etcdserverpb.Lease/LeaseRevoke',
  timeToLive: '/etcdserverpb.Lease/LeaseTimeToLive',
  list: '/etcdserverpb.Lease/LeaseLeases',
  keepAlive: '/etcdserverpb.Lease/LeaseKeepAlive',
} as const;

export async function grant(session: Session, args: readonly string[]): Promise<void> {
  const ttl = parseSigned(onlyArgument(args, 'lease grant command needs TTL argument'), 10);
  if (!ttl.ok) throw badArguments(`bad TTL (${ttl.error})`);
  const client = await session.connect();
  const answer = await client.call(path.grant, { ttl: safeNumber(ttl.value) }, await session.limit());
  await session.show(path.grant, succeeded(answer, exitCode.failed, 'failed to grant lease'));
}

export async function revoke(session: Session, args: readonly string[]): Promise<void> {
  const id = leaseOf(onlyArgument(args, 'lease revoke command needs 1 argument'));
  const client = await session.connect();
  const answer = await client.call(path.revoke, { id }, await session.limit());
  await session.show(path.revoke, succeeded(answer, exitCode.failed, 'failed to revoke lease'), { id });
}

export async function timeToLive(
  session: Session,
  args: readonly string[],
  { keys }: FlagValues<typeof timeToLiveFlags>,
): Promise<void> {
  const text = onlyArgument(args, 'lease timetolive command needs lease ID as argument');
  const client = await session.connect();
  const request = { id: leaseOf(text), keys };
  const answer = succeeded(await client.call(path.timeToLive, request), exitCode.badConnection);
  await session.show(path.timeToLive, answer, request);
}

export async function listLeases(session: Session): Promise<void> {
  const client = await session.connect();
  await session.show(path.list, succeeded(await client.call(path.list, {}), exitCode.badConnection));
}

export async function keepAlive(
  session: Session,
  args: readonly string[],
  { once }: FlagValues<typeof keepAliveFlags>,
): Promise<void> {
  const id = leaseOf(onlyArgument(args, 'lease keep-alive command needs lease ID as argument'));
  const client = await session.connect();
  if (once) return session.show(path.keepAlive, succeeded(await renewOnce(client, id), exitCode.badConnection));
  const { format } = await session.settings();
  const keeper = new LeaseKeeper(client);
  /** Ends when everything so far is printed. */
  let printed = Promise.resolve();
  await new Promise<void>((lost, fail) => {
    keeper.keep(id, {
      renewed: (response) => {
        printed = printed.then(() => session.report(path.keepAlive, response));
        printed.catch(fail);
      },
      lost,
    });
  });
  await printed;
  if (format === 'simple') session.host.print(`lease ${hex16(id)} expired or revoked.\n`);
}

function leaseOf(text: string): bigint {
  const id = parseSigned(text, 16);
  if (id.ok) return id.value;
  throw badArguments(`bad lease ID arg (${id.error}), expecting ID in Hex`);
}
