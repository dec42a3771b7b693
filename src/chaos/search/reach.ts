/** Follows who calls whom in all runs of a search, and says what the search's faults do not reach. Pure. */

import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { listed } from '../../base/text/english.ts';
import type { UndeclaredAddress } from '../../supervisor/observe/model.ts';
import { commandCaller, groupOf, whyNoLinkFaults } from '../../supervisor/participant.ts';
import { isLocalhost } from '../../supervisor/services/connection-string.ts';
import { undeclaredLines } from '../../supervisor/services/undeclared.ts';
import { newUses } from '../etcd-uses.ts';
import { type ExplorePlan, type Scenario, sequencePattern } from '../scenario/scenario.ts';
import { sequenceTable } from '../scenario/sequence-table.ts';
import { termGaps, testedClusters } from '../tested-clusters.ts';
import type { ReportedTopology } from '../topology.ts';
import { containerGaps } from './containers.ts';
import { TrialSelection, triesOnlyCalls } from './selection.ts';

/** Adds the calls, addresses and uses of etcd that only a later run has shown. Returns `known` if there are none. */
export function withLaterRun(known: ReportedTopology, later: ReportedTopology): ReportedTopology {
  const groups = new Map(known.participants.map((participant) => [participant.name, groupOf(participant)]));
  const linkOf = ({ caller, server }: { caller: string; server: string }) =>
    `${groups.get(caller)}>${groups.get(server)}`;
  const links = new Set(known.calls.map(linkOf));
  const calls = later.calls.filter(
    (call) =>
      (groups.has(call.caller) || call.caller === commandCaller) && groups.has(call.server) && !links.has(linkOf(call)),
  );
  const { undeclared = [] } = known;
  const added = later.undeclared?.filter(({ address }) => !undeclared.some((old) => old.address === address)) ?? [];
  const uses = newUses(known, later);
  if (calls.length + added.length + uses.length === 0) return known;
  return {
    ...known,
    calls: [...known.calls, ...calls],
    undeclared: [...undeclared, ...added],
    ...(uses.length > 0 && { etcdUses: [...(known.etcdUses ?? []), ...uses] }),
  };
}

/** Whether an entry of `except` is an address, and not a pattern of faults. */
export function isAddress(pattern: string): boolean {
  return /^\S+:\d+$/.test(pattern);
}

function isLocal(address: string): boolean {
  return isLocalhost(hostOf(address));
}

export function hostOf(address: string): string {
  return address.replace(/^\[|\]?:\d+$/g, '');
}

function includesAddress(entries: readonly string[], address: string): boolean {
  return entries.some((entry) => (isLocal(entry) ? entry.replace(/.*:/, 'localhost:') : entry) === address);
}

function undeclaredOf({ undeclared = [] }: ReportedTopology, { except }: ExplorePlan): readonly UndeclaredAddress[] {
  return undeclared.filter(({ address }) => !includesAddress(except, address));
}

/** Returns the servers on this machine that were called, and are neither declared nor left out. */
export function missedServers(topology: ReportedTopology, explore: ExplorePlan): readonly string[] {
  return undeclaredOf(topology, explore)
    .map(({ address }) => address)
    .filter(isLocal);
}

/** Returns the declared services that were not seen to be called, and are not left out. */
function uncalledServices({ participants, calls }: ReportedTopology, { except }: ExplorePlan): readonly string[] {
  const services = participants.flatMap(({ name, isService, isImplicit }) => (isService && !isImplicit ? name : []));
  return services.filter((name) => !except.includes(name) && !calls.some(({ server }) => server === name));
}

/** Returns the clusters whose real addresses rule out an essential cut, unless the user has left that cut out. */
function uncutClusters(topology: ReportedTopology, explore: ExplorePlan): readonly string[] {
  const selection = new TrialSelection(explore);
  return testedClusters(topology).flatMap(({ name, members }) => {
    const isolation = `partition --isolate leader leader:${name} ${name}`;
    const sequences = sequenceTable
      .filter(({ isEssential }) => isEssential)
      .map((sequence) => `${isolation} ${sequencePattern} ${sequence.name}`);
    const isWanted = [isolation, ...sequences].some((terms) => selection.allows([terms]));
    return isWanted && members.length > 1 && whyNoLinkFaults(members) !== null ? name : [];
  });
}

/** Returns the servers outside the run whose data all trials would share. A store counts even if no call to it has been seen. */
export function sharedServers(
  { participants, calls, undeclared = [] }: ReportedTopology,
  { notData }: ExplorePlan,
): readonly string[] {
  return [
    ...participants.flatMap(({ name, isService, isPrivate, isTool }) => {
      const isIdle = isTool && !calls.some(({ server }) => server === name);
      return isService && !isPrivate && !isIdle && !notData.includes(name) ? name : [];
    }),
    ...undeclared.flatMap(({ address }) => (isLocal(address) && !includesAddress(notData, address) ? address : [])),
  ];
}

/** Returns a paragraph for each thing that limits what the search can find. */
export function gapsOf(topology: ReportedTopology, explore: ExplorePlan): readonly string[] {
  const { processes, calls, undeclared = [] } = topology;
  const gaps = [...containerGaps(topology), ...termGaps(topology)];
  const hasOnlyStores = topology.participants.length > 0 && topology.participants.every(({ process }) => process?.data);
  if (!hasOnlyStores && calls.length + undeclared.length === 0 && processes.some(({ type }) => type === 'service'))
    gaps.push(
      'no call was seen: the probes and actions do no real work, or their calls bypass the relay. Let one of them use a dependency',
    );
  for (const name of uncalledServices(topology, explore))
    gaps.push(
      `${name} gets no faults: no connection to it was seen. Add a probe or an action that uses it, and connect over TCP with the address in its variables`,
    );
  const lines = [...undeclaredLines(undeclaredOf(topology, explore))];
  const missed = [...missedServers(topology, explore), ...uncalledServices(topology, explore)];
  const uncut = uncutClusters(topology, explore);
  if (uncut.length > 0)
    lines.push(
      `${whyNoLinkFaults(topology.participants)}. The search leaves out its cuts, slow links and election sequences.`,
    );

  const unreached = [...missed, ...uncut.map((name) => `the links of ${name}`)];
  const except = [...explore.except, ...missed, ...uncut.map((name) => `partition ${name}`)];
  if (unreached.length > 0)
    lines.push(
      `The search cannot pass without faults on ${listed(unreached, 'and')}, unless the scenario says:`,
      `explore: { except: [${except.map((entry) => JSON.stringify(entry)).join(', ')}] }`,
    );
  return lines.length === 0 ? gaps : [...gaps, lines.join('\n')];
}

/** Returns a blocker that names the servers and links which a pass requires, but no fault reaches. */
export function reachBlockers(topology: ReportedTopology, explore: ExplorePlan): readonly Qualifier[] {
  const missed = [
    ...missedServers(topology, explore).map((address) => `${address} (undeclared)`),
    ...uncalledServices(topology, explore).map((name) => `${name} (never called)`),
    ...uncutClusters(topology, explore).map((name) => `the links of ${name} (real addresses)`),
  ];
  return missed.length === 0 ? [] : [qualifier('not-covered', `no faults on ${listed(missed, 'and')}`)];
}

/** A search of nothing but the calls of atomic actions can pass although the actions do not use every service. */
export function unusedServices(scenario: Scenario, topology: ReportedTopology): readonly string[] {
  const isAtomic = triesOnlyCalls(scenario) && scenario.actions.every(({ atomic }) => atomic !== null);
  return isAtomic && topology.calls.length > 0 ? uncalledServices(topology, scenario.explore) : [];
}

export function reachOf(scenario: Scenario, topology: ReportedTopology): Scenario['explore'] {
  return { ...scenario.explore, except: [...scenario.explore.except, ...unusedServices(scenario, topology)] };
}
