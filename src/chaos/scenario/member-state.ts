/** The states of single members that a step can wait for, such as `b is leader`. Pure. */
import { listed } from '../../base/english.ts';
import type { MemberReports } from '../../faults/elections/election.ts';

/** Each of `members` and `other` is a process, or a name from `names`. */
export type MemberState =
  /** It is enough that one of the `members` has the role. `up` is any role. */
  | { readonly type: 'role'; readonly members: readonly string[]; readonly role: (typeof roles)[number] }
  /** With `isCampaign`, a member that asks for pre-votes counts as in the term that it asks for. */
  | {
      readonly type: 'term';
      readonly members: readonly string[];
      readonly other: string;
      readonly behind: 0 | 1;
      readonly isCampaign: boolean;
    }
  | { readonly type: 'hears'; readonly members: readonly string[]; readonly other: string };

const roles = ['leader', 'candidate', 'follower', 'up'] as const;
const relations = {
  'is in the term of': { type: 'term', behind: 0, isCampaign: false },
  'campaigns in the term of': { type: 'term', behind: 0, isCampaign: true },
  'is one term behind': { type: 'term', behind: 1, isCampaign: false },
  hears: { type: 'hears' },
} as const;

export const stateForms = `A is ${roles.join('|')}, ${Object.keys(relations)
  .map((words) => `A ${words} B`)
  .join(', ')}`;

/** Returns null if the text is not a state. */
export function parseMemberState(text: string): MemberState | null {
  const [, subject, word] = /^(\S+(?: or \S+)*) is (\S+)$/.exec(text) ?? [];
  const role = roles.find((one) => one === word);
  if (subject !== undefined && role !== undefined) return { type: 'role', members: subject.split(' or '), role };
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

/** Returns why a state is not reached, or null. `membersOf` resolves a name. */
export function unmetState(
  state: Exclude<MemberState, { type: 'hears' }>,
  standings: MemberReports,
  membersOf: (name: string) => readonly string[],
  { isStalled = false, unseenCandidates = [] }: CampaignSigns = {},
): Unmet | null {
  const all = state.members.flatMap(membersOf);
  if (state.type === 'role') {
    const hasRole = (name: string) => {
      const role = standings.get(name)?.role ?? null;
      if (state.role === 'up') return role !== null;
      return role === state.role || (role === 'pre-candidate' && state.role === 'candidate');
    };
    const newestTerm = standings.get(newestLeader(standings) ?? '')?.term;
    const isMet =
      state.role === 'leader'
        ? all.some((name) => hasRole(name) && standings.get(name)?.term === newestTerm)
        : state.members.some((name) => membersOf(name).every(hasRole));
    return isMet ? null : { text: standingsText(all, standings), isFinal: false };
  }
  const [other = ''] = membersOf(state.other);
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

export function standingsText(names: readonly string[], standings: MemberReports): string {
  const clauses = names.map((name) => {
    const { role = null, term = null } = standings.get(name) ?? {};
    return role === null ? `${name} reports no role` : `${name} is ${role}${term === null ? '' : ` in term ${term}`}`;
  });
  return listed(clauses, 'and');
}
