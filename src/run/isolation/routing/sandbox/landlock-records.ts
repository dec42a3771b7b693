/** Parses the log of landlock-log.h. Pure. */
import type { Denial } from './mechanism.ts';

export interface ParsedLog {
  /** The first denied call to each port. */
  readonly calls: readonly Omit<Denial, 'role'>[];
  /** The names of the programs whose calls the library does not see, by pid. */
  readonly unobserved: ReadonlyMap<number, string>;
  /** The names of more such programs, whose pids are unknown. */
  readonly lost: ReadonlySet<string>;
}

export const recordKinds = { executing: 1, spawned: 2, observed: 3, denied: 4, lost: 5 } as const;
export const recordBytes = 64;

export function parseLog(log: Buffer): ParsedLog {
  const calls = new Map<number, Omit<Denial, 'role'>>();
  const unobserved = new Map<number, string>();
  const observed = new Set<number>();
  const lost = new Set<string>();
  for (let at = 0; at + recordBytes <= log.length; at += recordBytes) {
    const [kind, number] = [log.readInt32LE(at), log.readInt32LE(at + 4)];
    const [name = ''] = log.toString('utf8', at + 8, at + recordBytes).split('\0', 1);
    if (kind === recordKinds.denied) calls.getOrInsert(number, { program: name, target: { port: number } });
    if (kind === recordKinds.lost) lost.add(name);
    if (kind === recordKinds.executing) unobserved.set(number, name);
    if (kind === recordKinds.spawned && !observed.has(number)) unobserved.getOrInsert(number, name);
    if (kind === recordKinds.observed) {
      observed.add(number);
      unobserved.delete(number);
    }
  }
  return { calls: [...calls.values()], unobserved, lost };
}
