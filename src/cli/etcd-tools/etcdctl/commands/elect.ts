/** `etcdctl elect`: takes part in an election, or shows who wins it. */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { badArguments, exitCode, Failure } from '../../cobra/failure.ts';
import type { electFlags } from '../flags.ts';
import { defaultTtl, HeldPlace, keptLease, leadersOf } from '../held-place.ts';
import type { Session } from '../session.ts';

export async function elect(
  session: Session,
  args: readonly string[],
  { listen }: FlagValues<typeof electFlags>,
): Promise<void> {
  const [name, proposal] = args;
  if (name === undefined || args.length > 2)
    throw badArguments('elect takes one election name argument and an optional proposal argument');
  if (proposal === undefined && !listen) throw badArguments('no proposal argument but -l not set');
  if (proposal !== undefined && listen) throw badArguments('proposal given but -l is set');
  await (proposal === undefined ? observe(session, name) : campaign(session, name, proposal));
}

async function observe(session: Session, name: string): Promise<void> {
  const client = await session.connect();
  const interruption = session.host.interruption();
  for await (const leader of leadersOf(client, name, interruption))
    await session.show('/etcdserverpb.KV/Range', leader);
  if (!interruption.aborted) throw new Failure(exitCode.failed, 'elect: observer lost');
}

/** Leads until it is interrupted. */
async function campaign(session: Session, name: string, proposal: string): Promise<void> {
  const client = await session.connect();
  const lease = await keptLease(client, defaultTtl);
  const interruption = session.host.interruption();
  const place = await HeldPlace.lead(client, lease, name, proposal, interruption);
  await session.report('/etcdserverpb.KV/Range', await place.read(interruption));
  if (await place.hold(interruption)) throw new Failure(exitCode.failed, 'elect: session expired');
  await place.leave();
}
