/**
 * The order in which a search tries its trials. Pure.
 *
 * The storm waits until the essential trials have measured the election time. If an application calls the cluster, so
 * do all trials that are not essential.
 */

const order = [
  // Essential trials
  'essential for clients of etcd',
  'essential for a cluster',
  // A member of etcd, and the holder of a lease
  'loss of a machine',
  // What operators do to etcd
  'routine operations',
  'restore',
  'rotation of certificates',
  // A Raft that no application calls
  'storm',
  'sequence for a declared feature',
  'election sequence',
  'rerun with plain kills',
  // Single faults: each kind once, which includes the loss of each dependency
  'first fault of its kind',
  // From here on, a search of such a Raft shares its time with the power failures that are not essential.
  'variation',
  // A cluster that an application calls
  'essential for a called cluster',
  'election sequence on a called cluster',
  'storm on a called cluster',
  'late rerun with plain kills',
  // The other single faults
  'fault on the path of the probes',
  'fault off that path',
  'pair',
  // Combinations, and election sequences with other timing, until the time is up
  'improvised',
  'excluded',
] as const;

export type Place = (typeof order)[number];

/** Each newly seen link begins a `round` of proposals, whose trials come first within their place. */
export function rankOf(place: Place, round = 0): number {
  return order.indexOf(place) + 1 / (round + 2);
}

/** Whether a search of a Raft runs this trial before the power failures that are not essential. */
export function comesEarly({ rank }: { readonly rank: number }): boolean {
  return rank < order.indexOf('variation');
}

/** Undefined for a trial that the engine has moved to the front. */
export function placeOf({ rank }: { readonly rank: number }): Place | undefined {
  return order[Math.floor(rank)];
}
