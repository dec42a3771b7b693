/** The levels of log lines, and the words and numbers by which loggers name them. Pure. */

/**
 * `none` is a line that states no level. `unknown` states a level that is not listed here, and `note` is a line of the
 * supervisor. No filter hides those two.
 */
export type Level = 'debug' | 'info' | 'none' | 'warn' | 'error' | 'unknown' | 'note';

/** A filter shows this level and the more serious ones. */
export type LevelFilter = 'all' | 'info' | 'warn' | 'error';

export const levelFilters: readonly LevelFilter[] = ['all', 'info', 'warn', 'error'];

/** In rising order. A filter shows the lines whose grade is at least its own. */
const grades: Readonly<Record<Level, number>> = { debug: 0, info: 1, none: 1, warn: 2, error: 3, unknown: 4, note: 4 };

/** Returns how serious a level is, as a number. */
export function gradeOf(level: Level): number {
  return grades[level];
}

const levelWords = {
  debug: 'trace trac trc debug debu dbg verbose silly fine finer finest',
  info: 'info inf information notice note log http success config',
  warn: 'warn warning wrn',
  error: 'error erro err severe critical crit alert emerg emergency fatal fata ftl panic pani pnc dpanic exception',
} as const;

/** The levels by their names in lower case. */
export const levelsByWord: ReadonlyMap<string, Level> = new Map(
  (['debug', 'info', 'warn', 'error'] as const).flatMap((level) =>
    levelWords[level].split(' ').map((word) => [word, level] as const),
  ),
);

/** Returns the level that a field of a record names: by a word, or by a number as pino and Bunyan do. */
export function levelNamed(name: string | number): Level {
  if (typeof name === 'string') return levelsByWord.get(name.toLowerCase()) ?? 'unknown';
  if (name < 10 || name > 60) return 'unknown';
  return name >= 50 ? 'error' : name >= 40 ? 'warn' : name >= 30 ? 'info' : 'debug';
}
