/** Locates the calls of an action relative to its writes. Pure. */
import { type CallSite, isCommit } from '../../call-sites.ts';

export interface Place {
  /**
   * A `sample` stands for the `rest`. It is the first call of a stretch, or the first with an uncommitted change: a client
   * that times out there may return the open transaction to its pool.
   */
  readonly role: 'write' | 'sample' | 'rest';
  /** How many writes precede it. */
  readonly stretch: number;
}

/** Returns the place of each call by its id. Unless `areWritesKnown`, all but the known reads count as writes. */
export function placesOf(sites: readonly CallSite[], areWritesKnown: boolean): ReadonlyMap<string, Place> {
  const committed = new Set(sites.flatMap(({ call }) => call.committed ?? []).map(({ target }) => target));
  const isWrite = (site: CallSite): boolean => {
    const { unchecked = [], executed = [] } = site.call;
    if (!areWritesKnown || unchecked.length > 0) return isCommit(site) || site.call.access !== 'read';
    // A statement stands in for a commit that looks like one of the background.
    return isCommit(site) || executed.some(({ target }) => !committed.has(target));
  };
  const places = new Map<string, Place>();
  let [stretch, isSampled, hasChanged] = [0, false, false];
  for (const site of sites) {
    const isFirstChange: boolean = !hasChanged && (site.call.executed ?? []).length > 0;
    const role: Place['role'] = isWrite(site) ? 'write' : isSampled && !isFirstChange ? 'rest' : 'sample';
    places.set(site.id, { role, stretch });
    isSampled = role !== 'write';
    hasChanged = isSampled && (hasChanged || isFirstChange);
    if (role === 'write') stretch++;
  }
  return places;
}
