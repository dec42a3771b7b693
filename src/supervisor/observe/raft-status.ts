/** Reads the role and the term of a real etcd from its page /debug/vars. Unlike Status, that has the current term. Pure. */
import { parseJson } from '../../base/json/json-value.ts';
import type { MemberFacts, Role } from './model.ts';

export const raftStatusPath = '/debug/vars';

export type RaftStatus = Pick<MemberFacts, 'role' | 'term'>;

const roles: ReadonlyMap<unknown, Role> = new Map([
  ['StateFollower', 'follower'],
  ['StatePreCandidate', 'pre-candidate'],
  ['StateCandidate', 'candidate'],
  ['StateLeader', 'leader'],
]);

/** Returns null if the page has no status. */
export function raftStatusIn(page: string): RaftStatus | null {
  const status = fieldOf(parseJson(page), 'raft.status');
  const [role, term] = [roles.get(fieldOf(status, 'raftState')), fieldOf(status, 'term')];
  return role !== undefined && typeof term === 'number' && Number.isSafeInteger(term) ? { role, term } : null;
}

function fieldOf(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;
}
