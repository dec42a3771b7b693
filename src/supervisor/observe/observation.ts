/** Assembles the observation of a run. Unchanged parts keep their object identity. */

import type { ProcessStatus } from '../control/protocol.ts';
import { proxyAddress } from '../etcd/endpoint.ts';
import { describeExit } from '../process/machine.ts';
import type { SupervisedProcess } from '../process/process.ts';
import { isKeptDown } from '../process/wish.ts';
import { formerAfter } from './former-members.ts';
import { linksOf } from './links.ts';
import type { MemberSource } from './member-source.ts';
import type {
  CallFacts,
  ClusterFacts,
  FaultFacts,
  LinkFacts,
  MessageFacts,
  Observation,
  ProcessFacts,
  RunEvent,
} from './model.ts';
import type { PortObserver } from './port-observer.ts';
import type { UsageMeter } from './process-usage.ts';
import type { RemoteMember } from './remote-member.ts';

/** What the observer needs of a process. */
export type ObservedProcess = Pick<SupervisedProcess, 'spec' | 'pid' | 'paused' | 'state' | 'wish' | 'status'> & {
  readonly containers?: Pick<SupervisedProcess['containers'], 'running'>;
};

export type Troubles = Pick<Observation, 'historyError' | 'warnings' | 'lostFolder'>;

export interface Observed {
  readonly processes: readonly ObservedProcess[];
  readonly remote: readonly RemoteMember[];
  /** The members among all these, and those that were, by name. */
  readonly members: ReadonlyMap<string, MemberSource>;
  readonly clusters: readonly ClusterFacts[];
  readonly usage: UsageMeter;
  readonly ports: PortObserver;
  /** Absent if the run has no relay. */
  readonly calls?: readonly CallFacts[] | undefined;
  readonly services?: Observation['services'];
  readonly troubles?: Troubles | undefined;
  readonly leaderBaselines?: Observation['leaderBaselines'];
  readonly faults: readonly FaultFacts[];
  readonly events: readonly RunEvent[];
  readonly messages: readonly MessageFacts[];
  /** Returns the colour of a process by its name. */
  colourIndexOf(name: string): number;
}

/** Maximum age of an unchanged observation, so that displayed durations advance. */
const ageMaxMs = 500;

/** Returns the observation that follows `before`, or `before` itself if that is recent and nothing has changed. */
export function observationOf(before: Observation, observed: Observed): Observation {
  const { clusters, calls, services = [], faults, events, messages } = observed;
  const processes = unchanged(before.processes, [
    ...observed.remote.map((member) => ({ ...factsOf(member.status(), observed), remote: member.facts })),
    ...observed.processes.map((process) => processFacts(process, before, observed)),
  ]);
  const formerMembers = formerAfter(before.formerMembers ?? [], before.processes, processes, Date.now());
  const fresh = {
    startedMs: before.startedMs,
    processes,
    ...(formerMembers.length > 0 && { formerMembers }),
    ...(clusters.length > 0 && { clusters: unchanged(before.clusters ?? [], clusters) }),
    links: sharing(before.links, linkFacts(before, observed)),
    ...(calls !== undefined && { calls: unchanged(before.calls ?? [], calls) }),
    ...(services.length > 0 && { services: unchanged(before.services ?? [], services) }),
    ...observed.troubles,
    faults,
    leaderBaselines: observed.leaderBaselines,
    events,
    messages,
  };
  // Events keep their times when the clock is set back.
  const atMs = Math.max(Date.now(), events.at(-1)?.atMs ?? 0);
  const isRecent = Math.abs(atMs - before.atMs) < ageMaxMs;
  return isRecent && sameFields({ ...fresh, atMs: before.atMs }, before) ? before : { ...fresh, atMs };
}

function processFacts(process: ObservedProcess, before: Observation, observed: Observed): ProcessFacts {
  const proxy = proxyAddress(process.spec.command, process.spec.env);
  const facts = factsOf(process.status(new Date()), observed, process.pid);
  const { entry, generated } = process.spec;
  const commands = process.spec.membership?.commands;
  const known = () => before.processes.find(({ name }) => name === facts.name)?.generated;
  return {
    ...facts,
    ...(generated && { generated: known() ?? { entry, dataDir: generated.dataDir } }),
    ...(isStoppedByUser(process, facts, observed.faults) && { idle: 'stopped' }),
    // What was measured is Docker's client.
    ...(process.containers?.running.length ? { cpu: null, rssBytes: null } : {}),
    ...(proxy !== null && { proxy }),
    ...(process.spec.data && { hasData: true }),
    ...(commands?.remove !== undefined && commands.add !== undefined && { changesMembers: true }),
    ...(commands?.moveLeader !== undefined && { movesLeader: true }),
  };
}

/** A process that a fault keeps down is meant to look crashed. */
function isStoppedByUser(process: ObservedProcess, facts: ProcessFacts, faults: readonly FaultFacts[]): boolean {
  if (facts.state !== 'stopped' || facts.exit === null || facts.idle !== null || !isKeptDown(process)) return false;
  return !faults.some(({ targets, links }) => links.length === 0 && targets.includes(facts.name));
}

/** `measuredPid` is the root of the process tree. */
function factsOf(status: ProcessStatus, observed: Observed, measuredPid = status.pid): ProcessFacts {
  const { name, state, ready, paused, tty, pid, port, startedAt, restarts, exit } = status;
  const usage = observed.usage.of(name, pid === null ? null : measuredPid);
  const lastExit = state === 'stopped' || state === 'waiting' ? exit : null;
  return {
    name,
    colourIndex: observed.colourIndexOf(name),
    state: state === 'running' && (paused || usage?.paused === true) ? 'paused' : state,
    exit: lastExit,
    ended: lastExit === null ? null : describeExit(lastExit),
    idle: status.outcome === 'done' ? 'done' : status.dormant ? 'dormant' : null,
    ready,
    tty,
    pid,
    port,
    listening: observed.ports.of(pid),
    startedMs: startedAt === null ? null : Date.parse(startedAt),
    restarts,
    cpu: usage?.cpu ?? null,
    rssBytes: usage?.rssBytes ?? null,
    member: observed.members.get(name)?.facts ?? null,
  };
}

/** Returns `now` with the objects of `before` for everything that has not changed. */
function unchanged<T extends object>(before: readonly T[], now: readonly T[]): readonly T[] {
  return sharing(
    before,
    // An optional field may have come or gone.
    now.map((item) => before.find((known) => sameFields(item, known) && sameFields(known, item)) ?? item),
  );
}

function linkFacts(before: Observation, { processes, remote, members, faults }: Observed): readonly LinkFacts[] {
  const names = new Set([...remote, ...processes].map(({ spec }) => spec.name));
  const views = [...members]
    .filter(([name]) => names.has(name))
    .map(([name, { facts, links }]) => ({ name, memberId: facts.memberId, clusterId: facts.clusterId, links }));
  return linksOf(views, faults).map((link) => {
    const known = before.links.find((candidate) => candidate.from === link.from && candidate.to === link.to);
    const shared = { ...link, faults: sharing(known?.faults ?? [], link.faults) };
    return known !== undefined && sameFields(shared, known) ? known : shared;
  });
}

/** Whether all fields of the two have the same values. Both must have the same fields. */
export function sameFields<T extends object>(a: T, b: T): boolean {
  for (const key in a) if (!Object.is(a[key], b[key])) return false;
  return true;
}

/** Returns `before` if `after` holds the very same elements, else `after`. */
export function sharing<T>(before: readonly T[], after: readonly T[]): readonly T[] {
  const isSame = before.length === after.length && before.every((item, at) => Object.is(item, after[at]));
  return isSame ? before : after;
}
