/** The states of single members that a step can wait for, such as `b is leader`. Pure. */

import { listed } from '../../base/text/english.ts';
import type { RefusalReason } from '../../etcd/admin-protocol.ts';
import type { MemberReports } from '../../faults/elections/contest.ts';
import type { MemberFacts } from '../../supervisor/observe/model.ts';
import { termAt } from '../../supervisor/observe/raft-log.ts';

/** Each of `members` and `other` is a process, or a name from `names`. */
export type MemberState =
  /** It is enough that one of the `members` has the role. `up` is any role, and `not leader` any other role. */
  | { readonly type: 'role'; readonly members: readonly string[]; readonly role: (typeof roles)[number] }
  /** With `isCampaign`, a member that asks for pre-votes counts as in the term that it asks for. */
  | {
      readonly type: 'term';
      readonly members: readonly string[];
      readonly other: string;
      readonly behind: 0 | 1;
      readonly isCampaign: boolean;
    }
  /** Only bundled members report their log, and whom they have refused. */
  | { readonly type: 'log'; readonly members: readonly string[]; readonly other: string; readonly behind: 0 | 1 }
  | {
      readonly type: 'refusal';
      readonly members: readonly string[];
      readonly other: string;
      readonly reason: RefusalReason;
    }
  | { readonly type: 'hears'; readonly members: readonly string[]; readonly other: string }
  | { readonly type: 'installed'; readonly members: readonly string[] };

const roles = ['leader', 'candidate', 'follower', 'up', 'not leader'] as const;
const relations = {
  'is in the term of': { type: 'term', behind: 0, isCampaign: false },
  'campaigns in the term of': { type: 'term', behind: 0, isCampaign: true },
  'is one term behind': { type: 'term', behind: 1, isCampaign: false },
  hears: { type: 'hears' },
  'has the log of': { type: 'log', behind: 0 },
  'is one entry behind': { type: 'log', behind: 1 },
  'refuses a second vote to': { type: 'refusal', reason: 'voted' },
  'refuses the log of': { type: 'refusal', reason: 'log' },
} as const;

export const stateForms = `A is ${roles.join('|')}, ${Object.keys(relations)
  .map((words) => `A ${words} B`)
  .join(', ')}, A has installed a snapshot`;

/** Returns null if the text is not a state. */
export function parseMemberState(text: string): MemberState | null {
  const [, subject, word] = /^(\S+(?: or \S+)*) is (.+)$/.exec(text) ?? [];
  const role = roles.find((one) => one === word);
  if (subject !== undefined && role !== undefined) return { type: 'role', members: subject.split(' or '), role };
  const [, installer] = /^(\S+) has installed a snapshot$/.exec(text) ?? [];
  if (installer !== undefined) return { type: 'installed', members: [installer] };
  const [, member = '', words, other = ''] = /^(\S+) (.+) (\S+)$/.exec(text) ?? [];
  const [, relation] = Object.entries(relations).find(([one]) => one === words) ?? [];
  return relation === undefined ? null : { ...relation, members: [member], other };
}

export function namesIn(state: MemberState): readonly string[] {
  return 'other' in state ? [...state.members, state.other] : state.members;
}

/** Returns the member that claims to lead the highest term. An old leader may not know yet that it is deposed. */
export function newestLeader(standings: MemberReports): string | undefined {
  const leaders = [...standings].filter(([, { role }]) => role === 'leader');
  return leaders.sort(([, a], [, b]) => (b.term ?? 0) - (a.term ?? 0))[0]?.[0];
}

export interface Unmet {
  readonly text: string;
  /** Waiting cannot help any more. */
  readonly isFinal: boolean;
}

/** What a wait has seen of campaigns that the members do not report as such. */
export interface CampaignSigns {
  /** The term has not risen for longer than any election timer runs, which is how pre-vote looks from outside. */
  readonly isStalled?: boolean;
  /** The members whose term has risen, in a cluster whose candidates look like followers. */
  readonly unseenCandidates?: readonly string[];
}

type Report = Pick<MemberFacts, 'role' | 'term'> & Partial<Pick<MemberFacts, 'memberId' | 'log' | 'refusal' | 'vote'>>;

/** Returns why a state is not reached, or null. `membersOf` resolves a name. A `paused` member has its term, but no role. */
export function unmetState(
  state: Exclude<MemberState, { type: 'hears' | 'installed' }>,
  standings: ReadonlyMap<string, Report>,
  membersOf: (name: string) => readonly string[],
  { isStalled = false, unseenCandidates = [] }: CampaignSigns = {},
  paused: readonly string[] = [],
): Unmet | null {
  const all = state.members.flatMap(membersOf);
  if (state.type === 'role') {
    const hasRole = (name: string) => {
      if (paused.includes(name)) return false;
      const role = standings.get(name)?.role ?? null;
      if (state.role === 'up') return role !== null;
      if (state.role === 'not leader') return role !== null && role !== 'leader';
      return role === state.role || (role === 'pre-candidate' && state.role === 'candidate');
    };
    const newestTerm = standings.get(newestLeader(standings) ?? '')?.term;
    const isMet =
      state.role === 'leader'
        ? all.some((name) => hasRole(name) && standings.get(name)?.term === newestTerm)
        : state.members.some((name) => membersOf(name).every(hasRole));
    return isMet ? null : { text: standingsText(all, standings, paused), isFinal: false };
  }
  const [other = ''] = membersOf(state.other);
  if (state.type !== 'term') {
    const hidden = [...all, other].find((name) => standings.get(name)?.vote === undefined);
    if (hidden !== undefined)
      return { text: `${hidden} reports neither its log nor its votes, as only a bundled member does`, isFinal: false };
    const unmet = all.find((name) => !isRelated(state, standings.get(name), standings.get(other)));
    const what =
      state.type === 'log' ? `the log of ${unmet} is not as expected beside that of` : `${unmet} has not refused`;
    return unmet === undefined ? null : { text: `${what} ${other}`, isFinal: false };
  }
  const wanted = (standings.get(other)?.term ?? Number.NaN) - state.behind;
  const termOf = (name: string) => {
    const { role, term } = standings.get(name) ?? {};
    const asks = state.isCampaign && (role === 'pre-candidate' || (role === 'candidate' && isStalled));
    return asks && term === wanted - 1 ? wanted : (term ?? Number.NaN);
  };
  const hasCampaigned = (name: string) => {
    const { role, term } = standings.get(name) ?? {};
    return role === 'candidate' || role === 'leader' || term !== wanted || unseenCandidates.includes(name);
  };
  if (all.every((name) => termOf(name) === wanted && (!state.isCampaign || hasCampaigned(name)))) return null;
  return { text: standingsText([...all, other], standings), isFinal: all.some((name) => termOf(name) > wanted) };
}

function isRelated(state: Extract<MemberState, { type: 'log' | 'refusal' }>, own?: Report, other?: Report): boolean {
  if (state.type === 'refusal')
    return own?.refusal?.reason === state.reason && own.refusal.candidate === other?.memberId;
  if (own?.log === undefined || other?.log === undefined) return false;
  const { lastIndex } = own.log;
  return (
    lastIndex + state.behind === other.log.lastIndex && termAt(own.log, lastIndex) === termAt(other.log, lastIndex)
  );
}

export function standingsText(
  names: readonly string[],
  standings: MemberReports,
  paused: readonly string[] = [],
): string {
  const clauses = names.map((name) => {
    if (paused.includes(name)) return `${name} is paused`;
    const { role = null, term = null } = standings.get(name) ?? {};
    return role === null ? `${name} reports no role` : `${name} is ${role}${term === null ? '' : ` in term ${term}`}`;
  });
  return listed(clauses, 'and');
}
