/** The rules by which env files can be read, and the order of files that follows from the rules. Pure. */

/** Each name is the tool whose syntax and precedence apply. */
export const envRulesNames = ['goreman', 'foreman', 'overmind', 'compose'] as const;

export type EnvRules = (typeof envRulesNames)[number];

export const defaultEnvRules: EnvRules = 'goreman';

/** The paths of env files, with a list for each `--env`. A later list wins. Within a list, the first file wins by goreman's rules, and else the last. */
export type EnvFileLists = readonly (readonly string[])[];

/** Returns the lists in which each of these files wins over those before it. */
export function laterWins(files: readonly string[]): EnvFileLists {
  return files.map((file) => [file]);
}

/**
 * Joins the lists into one that means the same. By goreman's rules the first file wins, so
 * `-e a,b -e c` becomes c, a, b. By all other rules the last file wins, and the order stays.
 */
export function asOneList(lists: EnvFileLists, rules: EnvRules): readonly string[] {
  return (rules === 'goreman' ? lists.toReversed() : lists).flat();
}

/** The files that Rails, Next.js and similar frameworks load during development. The first wins. */
export const dotenvFiles = ['.env.development.local', '.env.local', '.env.development', '.env'];
