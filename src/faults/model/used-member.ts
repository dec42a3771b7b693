/** Which etcd member a client depends on: for the target `used-by:`, and for the cause of a failure. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { type EtcdHolding, etcdHoldings, type Holder } from '../../supervisor/observe/model.ts';
import { isEtcd } from '../../supervisor/participant.ts';
import type { Link } from './link-backend.ts';
import type { LiveParticipant } from './live-state.ts';

/** The target `used-by:web`, or with a holding `used-by:web:watch`. */
export interface Use {
  readonly target: string;
  readonly user: string;
  /** As the user has written it, so it may be invalid. */
  readonly holding: string | null;
}

export interface UsedMember {
  readonly member: LiveParticipant;
  /** Null unless other members fit as well. */
  readonly doubt: string | null;
}

export function parseUse(target: string): Use | null {
  const [, user, holding = null] = /^used-by:([^:]+)(?::(.*))?$/.exec(target) ?? [];
  return user === undefined ? null : { target, user, holding };
}

/**
 * Returns the member that has the user's lock, lease or watch. If it has none, returns the busiest of the members that
 * it is connected to.
 */
export function usedMember(
  { target, user, holding }: Use,
  participants: readonly LiveParticipant[],
): Result<UsedMember, string> {
  const wanted = etcdHoldings.find((candidate) => candidate === holding);
  if (holding !== null && wanted === undefined)
    return err(`${target}: expected ${listed(etcdHoldings, 'or')} after used-by:${user}:`);
  const found = participants.find(({ name }) => name === user);
  if (found === undefined) return err(`${target}: there is no process ${user}`);
  const { used = [], called = [], holders } = found.relay ?? {};
  const membersOf = (names: readonly string[]) =>
    names.flatMap((name) => participants.filter((member) => member.name === name && isEtcd(member)));

  const fitting = (holders ?? []).filter(({ holds }) => wanted === undefined || has(holds, wanted));
  const [holder] = membersOf(fitting.map(({ server }) => server));
  if (holder !== undefined) return ok({ member: holder, doubt: doubtAbout(fitting, target, wanted) });
  if (wanted !== undefined && holders !== undefined)
    return err(`${target}: ${user} has no ${wanted} on any member now, or TLS hides it: wait for it, or name a member`);

  const connected = membersOf(used);
  // A process with short connections may be between two of them.
  const [member] = [...connected, ...(membersOf(called).length === 1 ? membersOf(called) : [])];
  if (member === undefined)
    return err(`${user} has no open connection to a member at the addresses in its CLUSTERCTL_ENDPOINTS`);
  const names = connected.map(({ name }) => name).join(', ');
  const doubt = `${user} uses several members (${names}), and ${target} is only the busiest: name each member in a fault of its own`;
  return ok({ member, doubt: connected.length > 1 ? doubt : null });
}

/** A lock is a lease, too. */
function has(holds: readonly EtcdHolding[], wanted: EtcdHolding): boolean {
  return holds.includes(wanted) || (wanted === 'lease' && holds.includes('lock'));
}

function doubtAbout(holders: readonly Holder[], target: string, wanted: EtcdHolding | undefined): string | null {
  const [first, second] = holders;
  if (first === undefined || second === undefined) return null;
  const isOnOne = (holding: EtcdHolding) => holders.filter(({ holds }) => has(holds, holding)).length === 1;
  const choices = etcdHoldings
    .filter(
      (holding) => wanted === undefined && isOnOne(holding) && holders.some(({ holds }) => holds.includes(holding)),
    )
    .map((holding) => `${target}:${holding}`);
  const advice = choices.length === 0 ? 'name each member in a fault of its own' : `write ${listed(choices, 'or')}`;
  return `${first.caller} uses several members (${placesOf(holders)}), and ${target} is only ${first.server}: ${advice}`;
}

/** Returns the holders on the members among `targets`, and those at the ends of one of the links. */
export function holdersHitBy(
  targets: readonly string[],
  links: readonly Link[],
  participants: readonly LiveParticipant[],
): readonly Holder[] {
  const isHit = ({ caller, server }: Holder) =>
    targets.includes(server) ||
    links.some(({ from, to }) => (from === caller && to === server) || (from === server && to === caller));
  return participants.flatMap(({ relay }) => relay?.holders ?? []).filter(isHit);
}

/** Returns a clause for each client, such as "web had its lease and watch on etcd1". */
export function holderClauses(holders: readonly Holder[]): readonly string[] {
  return [...Map.groupBy(holders, ({ caller }) => caller)].map(([caller, own]) => `${caller} had ${placesOf(own)}`);
}

function placesOf(holders: readonly Holder[]): string {
  return holders.map(({ server, holds }) => `its ${listed(holds, 'and')} on ${server}`).join(', ');
}
