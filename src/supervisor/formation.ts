/** Parses how many instances of each entry run, as in foreman's `-m all=1,web=2`. Pure. */
import { err, ok, type Result } from '../base/result.ts';

/** One entry can have no more instances than this, because the ports of the next entry are 100 higher. */
export const instancesMax = 100;
/** The maximum size of a generated cluster. More members make writes slower, and the certificates cover only these. */
export const membersMax = 9;

export interface Formation {
  /** The count for entries that are not named: foreman's `all`, or 0 without it. */
  readonly others: number;
  readonly counts: ReadonlyMap<string, number>;
}

/** Parses `name=count,…`. The error says which part is wrong. */
export function parseFormation(text: string): Result<Formation, string> {
  const counts = new Map<string, number>();
  for (const part of text.split(',')) {
    const equals = part.lastIndexOf('=');
    const name = part.slice(0, equals).trim();
    const digits = part.slice(equals + 1).trim();
    if (equals < 0 || name === '') return err(`${JSON.stringify(part.trim())} is not name=count`);
    if (!/^\d{1,3}$/.test(digits) || Number(digits) > instancesMax) {
      return err(`the count of ${name} must be between 0 and ${instancesMax}`);
    }
    if (counts.has(name)) return err(`${name} is given twice`);
    counts.set(name, Number(digits));
  }
  const others = counts.get('all') ?? 0;
  counts.delete('all');
  return ok({ others, counts });
}

/** Returns the instance count of an entry. `replicas` comes from its settings. The default is 1. */
export function countOf(formation: Formation | null, entry: string, replicas: number | null = null): number {
  const others = formation?.others ?? 1;
  return formation?.counts.get(entry) ?? (others === 0 ? 0 : (replicas ?? others));
}
