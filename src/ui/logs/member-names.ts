/** Shows members by their names in log lines, where etcd writes their ids. Pure. */

/** The names of processes by the ids of the members that they are. */
export type MemberNames = ReadonlyMap<string, string>;

export interface NamedProcess {
  readonly name: string;
  /** Null if it is no etcd, and missing if nobody knows. */
  readonly member?: { readonly memberId: string | null } | null;
}

/** Returns `before` itself if there is no new name. Members that have left keep theirs, because their lines stay. */
export function memberNames(processes: readonly NamedProcess[], before: MemberNames): MemberNames {
  const names = processes.flatMap(({ name, member }) => (member?.memberId ? [[member.memberId, name] as const] : []));
  return names.every(([id, name]) => before.get(id) === name) ? before : new Map([...before, ...names]);
}

/** Matches ids, which etcd writes with up to 16 digits. */
const id = /\b[\da-f]{8,16}\b/g;

/** An id that follows a command of etcd's tools is its argument. */
const beforeArgument = /\b(?:member (?:remove|promote|update)|move-leader) $/;

/** Replaces the ids in a text by names, except in a command, which must stay one that can be pasted. */
export function withNames(text: string, names: MemberNames): string {
  const named = (digits: string, at: number) =>
    beforeArgument.test(text.slice(Math.max(0, at - 20), at))
      ? digits
      : (names.get(digits.replace(/^0+/, '')) ?? digits);
  return names.size === 0 ? text : text.replace(id, named);
}

/** Lets a pattern with the names of members also find the lines that have their ids. */
export function patternWithIds(pattern: string, names: MemberNames): string {
  let found = pattern;
  for (const [name, entries] of Map.groupBy([...names], ([, one]) => one)) {
    const id = entries.map(([one]) => one).join('|');
    const escaped = name.replace(/[\\^$.*+?()[\]{}|/-]/g, String.raw`\$&`);
    found = found.replace(new RegExp(String.raw`(?<![\\\w[])${escaped}(?!\w)`, 'g'), (typed) => `(?:${typed}|${id})`);
  }
  return found;
}
