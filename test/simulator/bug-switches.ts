/** The switches that `scripts/small-changes.mjs` puts into the member's code. At most one is on. */

/** A bug that takes effect more often than this in one run has put the member into an endless loop. */
const effectsMax = 20_000_000;

let on: number | undefined;
let effects = 0;
let reached = new Set<number>();

export const randomBugs = {
  /** Begins a run with a bug, or with none. Returns a set that collects the bugs which would make a difference in it. */
  begin(bug: number | undefined): ReadonlySet<number> {
    on = bug;
    effects = 0;
    reached = new Set();
    return reached;
  },

  isOn(bug: number): boolean {
    if (on === undefined) reached.add(bug);
    if (bug !== on) return false;
    if (++effects > effectsMax) throw new Error('the member is in an endless loop');
    return true;
  },

  /** Compares two values. The bug changes the result only if they are equal. */
  compare(bug: number, operator: '<' | '<=' | '>' | '>=', left: number, right: number): boolean {
    if (left <= right && left >= right) return operator.endsWith('=') !== randomBugs.isOn(bug);
    return operator.startsWith('<') ? left < right : left > right;
  },
};
