/** Checks that members hold the same keys: those with the same revision and the same compact revision must have the same hash. */
import { counted } from '../../../base/text/english.ts';
import type { Verdict, WitnessEntry } from '../verdict.ts';
import type { History, MemberHash } from './history.ts';

/** Passes only if the hashes link every member to all others. Returns null if the history has no hashes of two members. */
export function checkHashes({ hashes }: History): Verdict | null {
  const first = new Map<string, MemberHash>();
  /** For each member: those that it is known to agree with, directly or through others. Members that agree share one set. */
  const groups = new Map(hashes.map(({ member }) => [member, new Set([member])]));
  let compared = 0;
  for (const hash of hashes) {
    const name = `${hash.revision} ${hash.compactRevision}`;
    const other = first.get(name);
    if (other === undefined) first.set(name, hash);
    else if (other.hash !== hash.hash) {
      const text = `${other.member} and ${hash.member} hold different keys at revision ${hash.revision}`;
      return { type: 'failed', code: 'hash-differs', text, witness: [entryOf(other), entryOf(hash)] };
    } else if (other.member !== hash.member) {
      compared++;
      join(groups, other.member, hash.member);
    }
  }
  if (groups.size < 2) return null;
  const [left, right] = [...new Set(groups.values())].map(([member]) => member);
  if (right === undefined) return { type: 'passed', text: `${counted(compared, 'pair')} of hashes` };
  const text = `could not compare ${left} and ${right}: they have no hashes with the same revision and compact revision`;
  return { type: 'undecided', text, isIncomplete: true };
}

/** Merges the groups of two members, the smaller into the larger. */
function join(groups: Map<string, Set<string>>, left: string, right: string): void {
  const [smaller, larger] = [left, right].flatMap((member) => groups.get(member) ?? []).sort((a, b) => a.size - b.size);
  if (smaller === undefined || larger === undefined || smaller === larger) return;
  for (const member of smaller) groups.set(member, larger.add(member));
}

function entryOf({ line, member, atMs, hash, revision, compactRevision }: MemberHash): WitnessEntry {
  const compacted = compactRevision === 0 ? '' : `, compacted up to ${compactRevision}`;
  const answer = `${hash} at revision ${revision}${compacted}`;
  return { line, who: member, callMs: atMs, returnMs: atMs, request: 'hash', answer };
}
