/** Finds where a scenario refers to something that its run will not have: a process, a variable, an etcd, or a kind of load. Pure. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { allProblem, allTarget } from '../../faults/all-target.ts';
import { isOnLinks, targetsOf } from '../../faults/plan.ts';
import { roleIn, roleTargets, userIn } from '../../faults/target-resolver.ts';
import { etcdCluster } from '../../supervisor/config/clusters.ts';
import type { LoadPlan } from '../load/etcd/api.ts';
import {
  type Expectations,
  isInstanceOf,
  type Probe,
  type PromiseName,
  type Scenario,
  type Step,
  type StepExpectations,
} from './scenario.ts';
import { workloadReferences } from './workload-references.ts';

/** What the run of a scenario will have. */
export interface RunContents {
  /** The names of its processes. */
  readonly names: readonly string[];
  /** The entries that they are instances of. */
  readonly entries: readonly string[];
  /** The names that its etcds have in their clusters. Faults and probes take them too. */
  readonly etcdNames?: readonly string[];
  readonly hasEtcd: boolean;
  /** The names of the declared clusters that have members. */
  readonly declared: readonly string[];
  /** The names of the variables that have a value. */
  readonly variables: readonly string[];
  /** Returns the names of the variables that are to be replaced in a text. */
  variablesIn(text: string): readonly string[];
}

const writes = ['puts', 'deletes', 'swaps', 'txns', 'leases', 'locks'] as const;

/** A check sees nothing unless the load has one of these operations. */
const operationsOf: Readonly<Partial<Record<PromiseName | 'writeGap', readonly (keyof LoadPlan)[]>>> = {
  lostWrites: writes,
  writeGap: writes,
  watches: ['watchers'],
  leases: ['leases', 'locks'],
  locks: ['locks'],
};

/** Returns a complaint for each such place. */
export function referenceComplaints(scenario: Scenario, run: RunContents): readonly Complaint[] {
  const { app, setup, steps, expect } = scenario;
  return [
    ...Object.entries(app?.env ?? {}).flatMap(([name, value]) => unknownVariables(value, ['run', 'env', name], run)),
    ...unknownVariables(app?.ready ?? '', ['run', 'ready'], run),
    ...scenario.probes.flatMap((probe) => probeReferences(probe, run)),
    ...[...setup, ...steps].flatMap((step) => [...stepComplaints(step, run)]),
    ...needsComplaints(scenario, run),
    ...(scenario.load.type === 'workload' ? workloadReferences(scenario.load.plan, run) : []),
    ...restoreComplaints(scenario, run),
    ...rotationComplaints(scenario),
    ...fsyncComplaints(scenario),
    ...expectComplaints(expect, ['expect'], run),
    ...leaderComplaints(expect, run),
    ...(run.hasEtcd ? untestedChecks(scenario) : checksOfEtcd(scenario)),
  ];
}

function probeReferences(probe: Probe, run: RunContents): readonly Complaint[] {
  const path = ['probes', probe.name];
  if (probe.type === 'polled') {
    const { question } = probe;
    return question.type === 'command' ? [] : unknownVariables(question.address, [...path, question.type], run);
  }
  const { process } = probe;
  if (process === null || run.etcdNames?.includes(process)) return [];
  if (run.names.some((name) => isInstanceOf(name, process))) return [];
  const hint = `there are ${run.names.join(', ')}`;
  return [{ path: [...path, 'in'], target: 'value', message: `there is no process ${process}`, hint }];
}

function* needsComplaints({ probes, isFair, steps }: Scenario, run: RunContents): Generator<Complaint> {
  const known = [...new Set([...run.names, ...run.entries, ...clusterNames(run)])];
  for (const probe of probes) {
    if (probe.type !== 'polled' || probe.needs === undefined) continue;
    const at = { path: ['probes', probe.name, 'needs'], target: 'value' } as const;
    if (!isFair && steps.length > 0)
      yield { ...at, message: 'needs: no fault excuses a probe here', hint: 'add fair: true' };
    for (const name of probe.needs.filter((need) => !known.includes(need)))
      yield { ...at, message: `there is no process or cluster ${name}`, hint: `there are ${known.join(', ')}` };
  }
}

function* stepComplaints({ action, expect, path }: Step, run: RunContents): Generator<Complaint> {
  if ('steps' in action) for (const step of action.steps) yield* stepComplaints(step, run);
  if (action.type === 'fault') {
    const known = [...new Set([...run.names, ...(run.etcdNames ?? []), ...roleTargetsOf(run)])];
    const groups = isOnLinks(action.command) ? [...run.entries, ...(run.hasEtcd ? ['etcd'] : [])] : [];
    const hasAll = targetsOf(action.command).includes(allTarget) && ![...known, ...groups].includes(allTarget);
    const refusal = hasAll ? allProblem(action.command) : null;
    if (refusal !== null) yield { path: [...path, 'fault'], target: 'value', message: refusal };
    const unknown = targetsOf(action.command).flatMap((target) => {
      if (target === allTarget) return [];
      const user = userIn(target);
      const isKnown =
        user === null ? [...known, ...groups].includes(target) || isOfCluster(target, run) : run.names.includes(user);
      return isKnown ? [] : [user ?? target];
    });
    for (const target of new Set(unknown)) {
      const hint = `there are ${known.join(', ')}`;
      yield { path: [...path, 'fault'], target: 'value', message: `there is no process ${target}`, hint };
    }
  }
  if ('on' in action && !run.hasEtcd) yield needsEtcd([...path, 'on']);
  const isLeaderWait = action.type === 'wait' && (action.until === 'leader' || action.until === 'new-leader');
  if (isLeaderWait && clusterNames(run).length === 0) yield needsCluster([...path, 'wait']);
  yield* expectComplaints(expect, [...path, 'expect'], run);
}

function* restoreComplaints({ setup, steps, load }: Scenario, { hasEtcd }: RunContents): Generator<Complaint> {
  let hasSnapshot = false;
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    // A command may save the snapshot with `clusterctl fault`.
    hasSnapshot ||= action.type === 'run' && /\bfault\s+snapshot\b/.test(action.command);
    if (action.type !== 'fault' || !['snapshot', 'restore'].includes(action.command.type)) continue;
    const at = { path: [...path, 'fault'], target: 'value' } as const;
    if (!hasEtcd) yield needsEtcd(at.path);
    else if (action.command.type === 'snapshot') hasSnapshot = true;
    else if (!hasSnapshot)
      yield { ...at, message: 'there is no snapshot to restore', hint: 'add the step fault: snapshot before' };
    else if ((load.type === 'command' || load.type === 'workload') && path[0] === 'steps') {
      const message = `the history of load.${load.type} cannot be checked across a restore`;
      yield { ...at, message, hint: 'use the built-in load, or start your program with run' };
    }
  }
}

function* rotationComplaints({ setup, steps, cluster }: Scenario): Generator<Complaint> {
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    if (cluster.tls || action.type !== 'fault' || action.command.type !== 'rotate-certificates') continue;
    const message = 'the cluster has no certificates to rotate';
    yield { path: [...path, 'fault'], target: 'value', message, hint: 'add tls: true to cluster' };
  }
}

/** Returns the steps that have no others within them, in the order of the file. */
function leavesOf(steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => ('steps' in step.action ? leavesOf(step.action.steps) : [step]));
}

function* fsyncComplaints({ setup, steps, cluster }: Scenario): Generator<Complaint> {
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    if (cluster.fsync || action.type !== 'fault' || action.command.type !== 'kill' || !action.command.losesUnsynced)
      continue;
    const message = 'the members make no syncs, so a power failure could take everything';
    yield { path: [...path, 'fault'], target: 'value', message, hint: 'leave out --lose-unsynced, or fsync: false' };
  }
}

function* expectComplaints(expect: StepExpectations, path: YamlPath, run: RunContents): Generator<Complaint> {
  for (const url of expect.http.keys()) yield* unknownVariables(url, [...path, 'http', url], run);
  for (const side of ['majority', 'minority'] as const)
    if (expect[side] !== null && !run.hasEtcd) yield needsEtcd([...path, side]);
}

function unknownVariables(text: string, path: YamlPath, { variables, variablesIn }: RunContents): Complaint[] {
  const hint = `there are ${variables.map((name) => `$${name}`).join(', ')}`;
  return variablesIn(text)
    .filter((name) => !variables.includes(name))
    .map((name) => ({ path, target: 'key', message: `$${name} has no value in this scenario`, hint }));
}

/** Returns the names of the checks that the scenario expects of its load. */
function loadChecks({ expect }: Scenario): readonly (PromiseName | 'writeGap')[] {
  const promised = [...expect.promises].flatMap(([name, isWanted]) => (isWanted ? [name] : []));
  return expect.writeGapMs === null ? promised : [...promised, 'writeGap'];
}

function* untestedChecks(scenario: Scenario): Generator<Complaint> {
  const { load } = scenario;
  if (load.type !== 'plan') return;
  for (const name of loadChecks(scenario)) {
    const operations = operationsOf[name];
    if (operations === undefined || operations.some((operation) => load.plan[operation] > 0)) continue;
    const message = `expect.${name}: the load does nothing that tests this`;
    yield { path: ['expect', name], target: 'key', message, hint: `add ${operations[0]} to load` };
  }
}

function* checksOfEtcd(scenario: Scenario): Generator<Complaint> {
  const { load, cluster } = scenario;
  if (cluster.auth !== null) yield needsEtcd(['cluster', 'auth']);
  if (load.type === 'plan' && !load.isDefault) yield needsEtcd(['load']);
  if (load.type === 'plan') for (const name of loadChecks(scenario)) yield needsEtcd(['expect', name]);
}

function clusterNames({ declared, hasEtcd }: RunContents): readonly string[] {
  return hasEtcd ? [...declared, etcdCluster] : declared;
}

/** With several declared clusters, a target has to say which one it means. */
function roleTargetsOf(run: RunContents): readonly string[] {
  const clusters = clusterNames(run);
  const named = clusters.length > 1 ? clusters.flatMap((name) => [`leader:${name}`, `follower:${name}`]) : [];
  return [...(clusters.length === 0 || run.declared.length > 1 ? ['random'] : roleTargets), ...named];
}

function isOfCluster(target: string, run: RunContents): boolean {
  return clusterNames(run).includes(roleIn(target)?.cluster ?? '');
}

function* leaderComplaints({ leaderless, oneLeader }: Expectations, run: RunContents): Generator<Complaint> {
  const clusters = clusterNames(run);
  if (clusters.length === 0) {
    if (leaderless.length > 0) yield needsCluster(['expect', 'leaderless']);
    if (oneLeader !== null) yield needsCluster(['expect', 'oneLeader']);
    return;
  }
  for (const { cluster } of leaderless) {
    if (cluster === null || clusters.includes(cluster)) continue;
    const [message, hint] = [`leaderless: there is no cluster ${cluster}`, `there are ${clusters.join(', ')}`];
    yield { path: ['expect', 'leaderless', cluster], target: 'key', message, hint };
  }
}

function needsCluster(path: YamlPath): Complaint {
  return { ...needsEtcd(path), hint: 'leave this out, add cluster.members, or declare `clusters` in clusterctl.yaml' };
}

function needsEtcd(path: YamlPath): Complaint {
  const message = `${String(path.at(-1))}: no process is an etcd`;
  return { path, target: 'key', message, hint: 'leave this out, or add cluster.members' };
}
