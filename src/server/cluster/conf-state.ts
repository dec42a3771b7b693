/** Prints and parses raftpb.ConfState as Go's encoding/json does, for a member's database. Pure. */
import { type ConfState, emptyConfState } from '../../etcd/proto/raftpb.ts';
import { JsonError, type JsonValue, parseJson } from './json.ts';
import { type LoggedMembers, loggedMembers } from './logged-members.ts';
import type { Membership } from './membership.ts';

/** Returns the JSON. Ids are numbers, and empty lists are omitted. */
export function confStateJson({ voters, learners, votersOutgoing, learnersNext, autoLeave }: ConfState): string {
  const list = (name: string, ids: readonly bigint[]): string =>
    ids.length === 0 ? '' : `"${name}":[${ids.join(',')}],`;
  const lists =
    list('voters', voters) +
    list('learners', learners) +
    list('voters_outgoing', votersOutgoing) +
    list('learners_next', learnersNext);
  return `{${lists}"auto_leave":${autoLeave}}`;
}

/** Throws JsonError. */
function parseConfState(text: string): ConfState {
  const value = parseJson(text);
  if (value === null || typeof value !== 'object' || Array.isArray(value)) throw new JsonError('not a ConfState');
  const fields = new Map(Object.entries(value as Record<string, JsonValue>));
  const ids = (name: string): bigint[] => {
    const list = fields.get(name) ?? [];
    if (!Array.isArray(list)) throw new JsonError(`field ${name} is not a list of ids`);
    return (list as readonly JsonValue[]).map((id) => {
      if (typeof id !== 'number' && typeof id !== 'bigint') throw new JsonError(`field ${name} is not a list of ids`);
      return BigInt(id);
    });
  };
  return {
    voters: ids('voters'),
    learners: ids('learners'),
    votersOutgoing: ids('voters_outgoing'),
    learnersNext: ids('learners_next'),
    autoLeave: fields.get('auto_leave') === true,
  };
}

/**
 * Returns who may be a member after a database that is ahead of the log. `logged` are the members at the end of the log, and `stored` is the
 * configuration in the database as JSON, or null. A later addition is in the stored one. That alone is not enough: after a restore it may
 * still be that of the original cluster. Throws JsonError.
 */
export function membersAhead(logged: LoggedMembers, stored: string | null): LoggedMembers {
  return stored === null ? logged : new Map([...logged, ...loggedMembers(parseConfState(stored), [])]);
}

/**
 * Returns the configuration of a database. `stored` is its JSON, or null. Databases of etcd 3.4 contain only the members. In a database to
 * which `etcdutl snapshot restore` gave new members, the stored configuration is still that of the original cluster. In both cases the
 * configuration is derived from the members. Throws JsonError.
 */
export function confStateFrom(stored: string | null, membership: Membership): ConfState {
  const members = membership.members();
  if (stored !== null) {
    const confState = parseConfState(stored);
    const ids = new Set([...confState.voters, ...confState.learners]);
    if (ids.size === members.length && members.every(({ id }) => ids.has(id))) return confState;
  }
  return {
    ...emptyConfState,
    voters: members.filter(({ isLearner }) => !isLearner).map(({ id }) => id),
    learners: members.filter(({ isLearner }) => isLearner).map(({ id }) => id),
  };
}
