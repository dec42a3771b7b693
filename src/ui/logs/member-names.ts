/** Shows members by their names in log lines, where etcd writes their ids. Pure. */

/** The names of processes by the ids of the members that they are. */
export type MemberNames = ReadonlyMap<string, string>;

export interface NamedProcess {
  readonly name: string;
  /** Null if it is no etcd, and missing if nobody knows. */
  readonly member?: { readonly memberId: string | null } | null;
}

/** Returns `before` itself if the names are still the same. */
export function memberNames(processes: readonly NamedProcess[], before: MemberNames): MemberNames {
  const names = new Map(processes.flatMap(({ name, member }) => (member?.memberId ? [[member.memberId, name]] : [])));
  const isSame = names.size === before.size && [...names].every(([id, name]) => before.get(id) === name);
  return isSame ? before : names;
}

/** Matches ids, which etcd writes with up to 16 digits. */
const id = /\b[\da-f]{8,16}\b/g;

/** Replaces the ids in a text by names. */
export function withNames(text: string, names: MemberNames): string {
  return names.size === 0 ? text : text.replace(id, (digits) => names.get(digits.replace(/^0+/, '')) ?? digits);
}

/** Lets a pattern with the names of members also find the lines that have their ids. */
export function patternWithIds(pattern: string, names: MemberNames): string {
  let found = pattern;
  for (const [id, name] of names) {
    const escaped = name.replace(/[\\^$.*+?()[\]{}|/-]/g, String.raw`\$&`);
    found = found.replace(new RegExp(String.raw`(?<![\\\w[])${escaped}(?!\w)`, 'g'), (typed) => `(?:${typed}|${id})`);
  }
  return found;
}
