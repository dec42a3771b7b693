/** `etcdctl lock`: holds a lock until it is interrupted, or while a command runs. */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { badArguments, exitCode, Failure } from '../../cobra/failure.ts';
import type { CommandEnd } from '../../cobra/host.ts';
import { Log } from '../../cobra/log.ts';
import { checkCommandEnd } from '../command-end.ts';
import type { lockFlags } from '../flags.ts';
import { defaultTtl, HeldPlace, keptLease } from '../held-place.ts';
import type { Session } from '../session.ts';

export async function lock(
  session: Session,
  args: readonly string[],
  flags: FlagValues<typeof lockFlags>,
): Promise<void> {
  const { host } = session;
  const [name, ...command] = args;
  if (name === undefined) throw badArguments('lock takes a lock name argument and an optional command to execute');
  const client = await session.connect();
  if (flags.ttl <= 0) {
    const log = new Log(host, 'json', 'etcdctl/commands/lock.ts', 'etcd-client');
    log.warn('WithTTL(): TTL should be > 0, preserving current TTL', { 'current-session-ttl': defaultTtl });
  }
  const lease = await keptLease(client, flags.ttl > 0 ? flags.ttl : defaultTtl);
  const interruption = host.interruption();
  const place = await HeldPlace.lock(client, lease, name, interruption);
  if (command.length > 0) {
    // The names that the user has set count.
    const own = { ETCD_LOCK_KEY: Buffer.from(place.key).toString(), ETCD_LOCK_REV: String(place.revision) };
    const end = await host.runToEnd(command, { ...own, ...(host.env as Record<string, string>) });
    return place.leave().finally(() => expectSuccess(end));
  }
  const held = await place.read(interruption);
  if (held.kvs.length === 0) throw new Failure(exitCode.failed, 'lock lost on init');
  await session.report('/etcdserverpb.KV/Range', held);
  if (await place.hold(interruption)) throw new Failure(exitCode.failed, 'session expired');
  await place.leave();
}

/** Ends with the exit code of the command, which matters more than whether the lock could be given up. */
function expectSuccess(end: CommandEnd): void {
  const outcome = checkCommandEnd(end);
  if (outcome.ok) return;
  const codes = { exited: end.type === 'exited' ? end.code : 0, killed: 255, missing: exitCode.failed };
  throw new Failure(codes[end.type], outcome.error);
}
