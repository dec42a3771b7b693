/** What a search concludes from how the processes use etcd. Pure. */
import { listed } from '../base/text/english.ts';
import type { EtcdFeature, EtcdUse } from '../faults/model/etcd-use.ts';
import { groupOf, isEtcd } from '../supervisor/participant.ts';
import type { AwaitedEtcd } from './scenario/scenario.ts';
import { groupsOf, peersIn, type Topology } from './topology.ts';

/** The use of all instances of an entry. Which of them holds a lock, and which waits, differs from run to run. */
export interface GroupUse extends Pick<EtcdUse, 'features' | 'ttls' | 'unreadable' | 'readAfterEvent'> {
  readonly group: string;
}

/** The name of a count in the coverage of the check `etcd-use`. */
export const watchEventsCount = 'watch events';

export function groupUses(topology: Topology): readonly GroupUse[] {
  return groupsOf(topology.participants).flatMap((group) => {
    const uses = runningUses(topology).filter(({ process }) =>
      peersIn(topology, group).some(({ name }) => name === process),
    );
    if (uses.length === 0) return [];
    return {
      group,
      features: [...new Set(uses.flatMap(({ features }) => features))],
      ttls: [...new Set(uses.flatMap(({ ttls }) => ttls))].sort((a, b) => a - b),
      readAfterEvent: uses.find(({ readAfterEvent }) => readAfterEvent)?.readAfterEvent,
      unreadable: uses.find(({ unreadable }) => unreadable)?.unreadable,
    };
  });
}

/** A process whose connections are unreadable is assumed to use everything. */
export function mayUse({ features, unreadable }: GroupUse, feature: EtcdFeature): boolean {
  return unreadable !== undefined || features.includes(feature);
}

/** The first renewal of a long lease may come after the run without faults, so a grant is enough. */
export function mayHoldLease(use: GroupUse): boolean {
  return use.ttls.length > 0 || mayUse(use, 'lock') || mayUse(use, 'election');
}

/**
 * Returns what the trials wait for, or undefined if the run has no application beside etcd. `first` is the run without
 * faults, and `topology` also has what later runs have shown.
 */
export function awaitedEtcdOf(first: Topology, topology = first): AwaitedEtcd | undefined {
  const uses = runningUses(first);
  const calling = uses.length > 0 ? uses : runningUses(topology);
  if (topology.etcdUses === undefined || topology.participants.every(isEtcd)) return undefined;
  const hasCalled = (name: string) => calling.some(({ process, hasResponse }) => process === name && hasResponse);
  // A load balancer may choose another instance in the next run.
  const callers = topology.participants
    .filter(({ name }) => hasCalled(name))
    .map((caller) =>
      peersIn(topology, groupOf(caller)).every(({ name }) => hasCalled(name)) ? caller.name : caller.entry,
    );
  const lateWatchers = lateUses(first, topology, ({ features }) => features.includes('watch'));
  const lateHolders = lateUses(first, topology, ({ ttls }) => ttls.length > 0).filter(
    ({ features, leases }) => features.includes('renewal') || leases.open > 0,
  );
  const holders = uses.filter(({ leases }) => leases.renewed > 0).length + independentCount(lateHolders);
  return {
    callers: [...new Set(callers)],
    watchers: uses.filter(({ watches }) => watches.lasting > 0).length + independentCount(lateWatchers),
    leaseHolders: Math.max(holders, Math.min(1, lateHolders.length)),
  };
}

/** Returns the uses that have something which their whole group lacked in the first run, as after a warm-up. */
function lateUses(
  first: Topology,
  topology: Topology,
  has: (use: Omit<GroupUse, 'group'>) => boolean,
): readonly EtcdUse[] {
  const early = groupUses(first)
    .filter(has)
    .flatMap(({ group }) => peersIn(first, group));
  return runningUses(topology).filter((use) => has(use) && !early.some(({ name }) => name === use.process));
}

/** Counts the processes that do not compete for a lock. The others may get a watch or a lease only through a fault. */
function independentCount(uses: readonly EtcdUse[]): number {
  const independent = uses.filter(({ features }) => !features.includes('lock') && !features.includes('election'));
  return new Set(independent.map(({ process }) => process)).size;
}

/** Returns the uses of a later run that have a new group or feature. TTLs count only if none was known. */
export function newUses(known: Topology, later: Topology): readonly EtcdUse[] {
  const groups = groupUses(known);
  return runningUses({ ...known, etcdUses: later.etcdUses ?? [] }).filter(({ process, features, ttls }) => {
    const old = groups.find(({ group }) => peersIn(known, group).some(({ name }) => name === process));
    return (
      old === undefined ||
      features.some((feature) => !mayUse(old, feature)) ||
      (ttls.length > 0 && old.ttls.length === 0)
    );
  });
}

/** Returns a clause for each entry that does more than plain requests. */
export function etcdUseClauses(topology: Topology): readonly string[] {
  return groupUses(topology).flatMap(({ group, features, ttls, unreadable }) => {
    if (unreadable !== undefined)
      return `${group}'s use of etcd cannot be read (${unreadable}), so leases, watches, locks, elections and logins are assumed`;
    const having = (feature: EtcdFeature, text: string) => (features.includes(feature) ? [text] : []);
    const leases = `${features.includes('renewal') ? 'renews' : 'takes'} ${ttls.length > 1 ? 'leases' : 'a lease'}`;
    const verbs = [
      ...(ttls.length === 0 ? [] : [`${leases} (TTL ${ttls.join(', ')} s)`]),
      ...having('watch', 'watches keys'),
      ...having('lock', 'takes part in a lock or an election'),
      ...having('election', 'campaigns in an election'),
      ...having('login', 'logs in'),
    ];
    return verbs.length === 0 ? [] : `${group} ${listed(verbs, 'and')}`;
  });
}

function runningUses({ etcdUses = [], participants, tasks }: Topology): readonly EtcdUse[] {
  return etcdUses.filter(
    ({ process }) => !tasks.includes(process) && participants.some(({ name }) => name === process),
  );
}
