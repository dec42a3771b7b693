/** What a check must have observed in order to pass, and what it has observed. Pure. */

/** Before the first fault, during a fault, after the last heal, or at any time of the run. */
export type Phase = 'before' | 'during' | 'after' | 'run';

export interface Count {
  /** A plural noun, such as `reads`. */
  readonly what: string;
  readonly phase: Phase;
  readonly seen: number;
}

export interface Requirement extends Count {
  /** The minimum of `seen`. With 0, the count is only shown. */
  readonly required: number;
  readonly node?: string;
  /** The command of the fault, if the phase is `during`. */
  readonly fault?: string;
  /** What to change in the scenario if too little was seen. */
  readonly advice: string;
}

/** Never empty, so that a check cannot pass without saying what it needs. */
export type Coverage = readonly [Requirement, ...Requirement[]];

/** Sums the counts over nodes and faults. */
export function totalCounts(counts: readonly Count[]): readonly Count[] {
  const totals = new Map<string, Count>();
  for (const { what, phase, seen } of counts) {
    const key = `${phase} ${what}`;
    totals.set(key, { what, phase, seen: seen + (totals.get(key)?.seen ?? 0) });
  }
  return [...totals.values()];
}

/** Formats totals, as in "reads: 12 before, 40 during, 31 after; keys: 5". */
export function countsText(counts: readonly Count[]): string {
  const textOf = ({ phase, seen }: Count) => (phase === 'run' ? String(seen) : `${seen} ${phase}`);
  const groups = [...Map.groupBy(counts, ({ what }) => what)];
  return groups.map(([what, phases]) => `${what}: ${phases.map(textOf).join(', ')}`).join('; ');
}

/** Describes an unmet requirement, as in "no reads on db.2 during kill db.1". */
export function shortfallText({ what, phase, node, fault = 'a fault', required, seen }: Requirement): string {
  const amount = seen === 0 ? 'no' : `only ${seen} of the required ${required}`;
  const times = {
    before: ' before the first fault',
    during: ` during ${fault}`,
    after: ' after the last heal',
    run: '',
  };
  return `${amount} ${what}${node === undefined ? '' : ` on ${node}`}${times[phase]}`;
}
