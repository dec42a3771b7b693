/** Finds a scenario's references to a process, variable, etcd or load type that its run will not have. Pure. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { groupTargets, roleTargets } from '../../faults/model/target-resolver.ts';
import { faultProblem } from '../../faults/planning/dry-run.ts';
import { withNestedFaults } from '../../faults/planning/parse.ts';
import { type FaultCommand, faultKinds, faultVerbs, isInjection } from '../../faults/table.ts';
import {
  clusterNames,
  commandCaller,
  commandParticipant,
  isEtcd,
  type Participant,
  selectorsOf,
} from '../../supervisor/participant.ts';
import { targetOf } from '../../supervisor/ready/check.ts';
import type { LoadPlan } from '../load/etcd/api.ts';
import { mainRafts } from '../tested-clusters.ts';
import { stepReferences } from './member-references.ts';
import {
  actionVariables,
  type Expectations,
  isInstanceOf,
  type LintWarning,
  operationsPattern,
  type PolledProbe,
  type Probe,
  type PromiseName,
  replicationPattern,
  type Scenario,
  type Step,
  type StepExpectations,
  sequencePattern,
  stormPattern,
} from './scenario.ts';
import { sequenceNames } from './sequence-table.ts';
import { workloadReferences } from './workload-references.ts';

/** What a scenario can refer to. */
export interface Scope {
  readonly participants: readonly Participant[];
  /** The names of the variables that have a value. */
  readonly variables: readonly string[];
  /** The variables that only actions get: the ports that processes choose themselves. */
  readonly chosenPorts?: readonly string[];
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

/** Returns a complaint for each reference to something that the run will not have. */
export function referenceComplaints(scenario: Scenario, scope: Scope): readonly Complaint[] {
  const { app, setup, steps, expect, actions } = scenario;
  const run =
    actions.length === 0 ? scope : { ...scope, variables: [...scope.variables, ...Object.keys(actionVariables())] };
  return [
    ...Object.entries(app?.env ?? {}).flatMap(([name, value]) => unknownVariables(value, ['run', 'env', name], scope)),
    ...unknownVariables(
      app?.ready?.type === 'http' || app?.ready?.type === 'port' ? targetOf(app.ready) : '',
      ['run', 'ready'],
      scope,
    ),
    ...scenario.probes.flatMap((probe) => [...probeReferences(probe, scope), ...putReferences(probe, scope)]),
    ...[...setup, ...steps].flatMap((step) => [...stepComplaints(step, run)]),
    ...stepReferences(splitAtInventoryChange(scenario)[0], run.participants, scenario.load),
    ...checksIn(scenario).flatMap((located) => checkComplaints(located, run)),
    ...healComplaints(scenario),
    ...actionComplaints(scenario, run),
    ...needsComplaints(scenario, run),
    ...(scenario.load.type === 'workload'
      ? workloadReferences(scenario.load.plan, run.participants, scope.variables)
      : []),
    ...restoreComplaints(scenario, run),
    ...expectComplaints(expect, ['expect'], run),
    ...leaderComplaints(expect, run),
    ...raftComplaints(expect, run),
    ...progressComplaints(scenario),
    ...(run.participants.some(isEtcd) ? untestedChecks(scenario) : checksOfEtcd(scenario)),
  ];
}

interface LocatedCheck {
  readonly check: PolledProbe['check'];
  readonly path: YamlPath;
}

/** Returns the checks of all actions, probes and expectations. */
export function checksIn({ actions, probes, setup, steps, expect }: Scenario): readonly LocatedCheck[] {
  const ofStep = (step: Step): readonly LocatedCheck[] => [
    ...step.expect.checks.map((check) => ({ check, path: [...step.path, 'expect'] })),
    ...('steps' in step.action ? step.action.steps.flatMap(ofStep) : []),
  ];
  return [
    ...actions.map(({ name, check }) => ({ check, path: ['actions', name] })),
    ...probes.flatMap((probe) => (probe.type === 'polled' ? { check: probe.check, path: ['probes', probe.name] } : [])),
    ...[...setup, ...steps].flatMap(ofStep),
    ...expect.checks.map((check) => ({ check, path: ['expect'] })),
  ];
}

/**
 * Checks headers and commands. A command may get any variable from elsewhere, except the variables that describe an
 * action.
 */
function checkComplaints({ check, path }: LocatedCheck, run: Scope): readonly Complaint[] {
  if (check.type === 'http')
    return unknownVariables(
      Object.values(check.headers ?? {}).join(' '),
      path,
      path[0] === 'probes' ? withAttemptId(run) : run,
    );
  const variablesIn = (text: string) => run.variablesIn(text).filter((name) => name.startsWith('CLUSTERCTL_ACTION'));
  return check.type === 'exec' ? unknownVariables(check.command, path, { ...run, variablesIn }) : [];
}

/** Each attempt of an `http` probe has an id, also in a scenario without actions. */
function withAttemptId(run: Scope): Scope {
  return { ...run, variables: [...new Set([...run.variables, 'CLUSTERCTL_ACTION_ID'])] };
}

function probeReferences(probe: Probe, run: Scope): readonly Complaint[] {
  const path = ['probes', probe.name];
  if (probe.type === 'polled') {
    const { check } = probe;
    if (check.type === 'exec' || check.type === 'ready') return [];
    if (check.type === 'port') return unknownVariables(targetOf(check), [...path, 'tcp'], run);
    return unknownVariables(`${check.url} ${check.request?.body}`, [...path, 'http'], withAttemptId(run));
  }
  const { process } = probe;
  if (process === null) return [];
  const logged = run.participants.filter((participant) => participant.process !== undefined || isEtcd(participant));
  if (logged.some(({ name, etcd }) => isInstanceOf(name, process) || etcd?.name === process)) return [];
  const hint = `there are ${logged.map(({ name }) => name).join(', ')}`;
  return [{ path: [...path, 'in'], target: 'value', message: `there is no process ${process}`, hint }];
}

function putReferences(probe: Probe, run: Scope): readonly Complaint[] {
  if (probe.type !== 'polled' || probe.put === undefined) return [];
  const path = ['probes', probe.name];
  if (run.participants.some(isEtcd)) return unknownVariables(probe.put.value, [...path, 'value'], withAttemptId(run));
  const hint = 'add `etcd: etcd` to the Procfile, or set cluster.members';
  return [{ path: [...path, 'put'], target: 'key', message: 'put writes to etcd, but the run has no member', hint }];
}

function* actionComplaints({ actions, setup, steps }: Scenario, run: Scope): Generator<Complaint> {
  const scope = { ...run, variables: [...new Set([...run.variables, ...(run.chosenPorts ?? [])])] };
  for (const { name, check } of actions)
    if (check.type === 'http')
      yield* unknownVariables(`${check.url} ${check.request?.body}`, ['actions', name, 'http'], scope);
  const names = actions.map(({ name }) => name);
  const hint = names.length === 0 ? 'define it under actions' : `there are ${names.join(', ')}`;
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    if (action.type !== 'action') continue;
    const at = { path: [...path, 'action'], target: 'value' } as const;
    for (const name of new Set([action.name, action.overlap?.action ?? action.name]))
      if (!names.includes(name)) yield { ...at, message: `there is no action ${name}`, hint };
    if (path[0] === 'setup')
      yield { ...at, message: 'setup runs before the application starts', hint: 'move the action to steps' };
    for (const message of action.faults.flatMap(
      (fault) =>
        faultProblem(
          fault,
          fault.links.some(({ from }) => from === commandCaller)
            ? [...run.participants, commandParticipant]
            : run.participants,
        ) ?? [],
    ))
      yield { path: [...path, 'under'], target: 'value', message };
  }
}

function* needsComplaints({ probes, isFair, steps }: Scenario, run: Scope): Generator<Complaint> {
  const known = [...new Set(run.participants.flatMap(selectorsOf))];
  for (const probe of probes) {
    if (probe.type !== 'polled' || probe.needs === undefined) continue;
    const at = { path: ['probes', probe.name, 'needs'], target: 'value' } as const;
    if (!isFair && steps.length > 0)
      yield { ...at, message: 'needs has no effect without fair', hint: 'add fair: true' };
    for (const name of probe.needs.filter((need) => !known.includes(need)))
      yield { ...at, message: `there is no process or cluster ${name}`, hint: `there are ${known.join(', ')}` };
  }
}

function* stepComplaints({ action, expect, path }: Step, run: Scope): Generator<Complaint> {
  if ('steps' in action) for (const step of action.steps) yield* stepComplaints(step, run);
  if ('on' in action && !run.participants.some(isEtcd)) yield needsEtcd([...path, 'on']);
  const isLeaderWait = action.type === 'wait' && (action.until === 'leader' || action.until === 'new-leader');
  if (isLeaderWait && clusterNames(run.participants).length === 0) yield needsCluster([...path, 'wait']);
  if (action.type === 'fault' && action.untilFailover && clusterNames(run.participants).length === 0)
    yield needsCluster([...path, 'until']);
  yield* expectComplaints(expect, [...path, 'expect'], run);
}

/** Refuses the checks that can find nothing, and the patterns of `explore.only` that can select nothing. */
export function emptinessComplaints(scenario: Scenario, scope: Scope): readonly Complaint[] {
  return [...emptyChecks(scenario), ...patternComplaints(scenario, scope, 'only')];
}

/** Returns the faults that work only if a command or a process does something that the scenario does not show. */
export function referenceWarnings(scenario: Scenario, scope: Scope): readonly LintWarning[] {
  const [earlier, later] = splitAtInventoryChange(scenario);
  const named = [...earlier.filter(({ action }) => action.type === 'names'), ...later];
  const hint = `ignore this if the command in line ${later[0]?.line} changes that`;
  return [
    ...coded('doubtful-step', stepReferences(named, scope.participants, scenario.load)).map((one) => ({
      ...one,
      hint,
    })),
    ...coded('doubtful-step', resumeWarnings(scenario)),
    ...coded('ignored-setting', patternComplaints(scenario, scope, 'except')),
  ];
}

function coded(code: LintWarning['code'], complaints: Iterable<Complaint>): readonly LintWarning[] {
  return [...complaints].map((complaint) => ({ ...complaint, code }));
}

function* emptyChecks(scenario: Scenario): Generator<Complaint> {
  const owners = [...allSteps([...scenario.setup, ...scenario.steps]), { path: [], expect: scenario.expect }];
  for (const { path, expect } of owners) {
    if (expect.emptyKey === undefined) continue;
    const message = `expect.${expect.emptyKey} is empty, so it checks nothing`;
    yield {
      path: [...path, 'expect', expect.emptyKey],
      target: 'key',
      message,
      hint: 'add a check, or remove the key',
    };
  }
}

/** Finds misspelled words in `only` and `except`. The search checks whole patterns once it has seen the links. */
function* patternComplaints(
  { explore }: Scenario,
  { participants }: Scope,
  key: 'only' | 'except',
): Generator<Complaint> {
  const names = [...new Set(participants.flatMap(selectorsOf))];
  const samples = faultKinds.flatMap((kind) => [...(kind.samples ?? []), ...(kind.dataSamples ?? [])]);
  const known = [
    ...names,
    ...faultVerbs,
    ...roleTargets,
    ...groupTargets,
    operationsPattern,
    stormPattern,
    replicationPattern,
    sequencePattern,
    ...sequenceNames,
    ...samples.flatMap(([, text]) => text.split(' ')),
  ];
  for (const [index, pattern] of explore[key].entries()) {
    const words = pattern.split(/\s+/);
    const unknown = words.find((word) => /^[a-z][\w-]*$/i.test(word) && !known.includes(word));
    // The label of a call and the name of a file can have any word.
    if (unknown === undefined || words.some((word) => /^(?:call|race|--(?:before|file|during|keep))$/.test(word)))
      continue;
    const message = `explore.${key}: ${unknown} is not a fault or a process`;
    yield { path: ['explore', key, index], target: 'value', message, hint: `there are ${names.join(', ')}` };
  }
}

/** Splits the steps before the first `scale` or `reload`, after which the run may have other processes. */
function splitAtInventoryChange({ setup, steps }: Scenario): readonly [readonly Step[], readonly Step[]] {
  const leaves = allSteps([...setup, ...steps]);
  const index = leaves.findIndex(
    ({ action }) => action.type === 'run' && /\bclusterctl\b.*\b(?:scale|reload)\b/i.test(action.command),
  );
  return index < 0 ? [leaves, []] : [leaves.slice(0, index), leaves.slice(index)];
}

/** These complaints are not errors, because `resume` also continues a process to which a script has sent SIGSTOP. */
function* resumeWarnings({ setup, steps }: Scenario): Generator<Complaint> {
  const pauses = (command: FaultCommand) =>
    isInjection(command) && withNestedFaults(command).some(({ type }) => type === 'pause');
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    if (action.type === 'run' && /pause|STOP/.test(action.command)) return;
    if (action.type !== 'fault') continue;
    if (pauses(action.command)) return;
    if (action.command.type !== 'resume') continue;
    const message = 'nothing to resume: no earlier step pauses a process';
    yield { path: [...path, 'fault'], target: 'value', message, hint: `add fault: pause ${action.command.target}` };
  }
}

/** Ids are known only at run time, so this finds only words that are not ids, and scenarios without any fault. */
function* healComplaints({ setup, steps }: Scenario): Generator<Complaint> {
  const leaves = leavesOf([...setup, ...steps]);
  const mayInject = leaves.some(
    ({ action }) => action.type === 'run' || (action.type === 'fault' && isInjection(action.command)),
  );
  for (const { action, path } of leaves) {
    if (action.type !== 'fault' || action.command.type !== 'heal' || action.command.ids === 'all') continue;
    const place = { path: [...path, 'fault'], target: 'value' } as const;
    const name = action.command.ids.find((id) => !/^f\d+$/.test(id));
    if (name !== undefined)
      yield {
        ...place,
        message: `heal takes ids of faults such as f1, and ${name} is none`,
        hint: 'write fault: heal --all to end all faults, or give the fault a time, as in for: 5s',
      };
    else if (!mayInject) yield { ...place, message: 'nothing to heal: no step injects a fault' };
  }
}

function* restoreComplaints({ setup, steps, load }: Scenario, { participants }: Scope): Generator<Complaint> {
  if (!participants.some(isEtcd)) return;
  let hasSnapshot = false;
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    // A command may save the snapshot with `clusterctl fault`.
    hasSnapshot ||= action.type === 'run' && /\bfault\s+snapshot\b/.test(action.command);
    if (action.type !== 'fault' || !['snapshot', 'restore'].includes(action.command.type)) continue;
    const at = { path: [...path, 'fault'], target: 'value' } as const;
    if (action.command.type === 'snapshot') hasSnapshot = true;
    else if (!hasSnapshot)
      yield { ...at, message: 'there is no snapshot to restore', hint: 'add the step fault: snapshot before' };
    else if ((load.type === 'command' || load.type === 'workload') && path[0] === 'steps') {
      const message = `the history of load.${load.type} cannot be checked across a restore`;
      yield { ...at, message, hint: 'use the built-in load, or start your program with run' };
    }
  }
}

/** Returns the steps in the order of the file, each group before the steps within it. */
export function allSteps(steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => [step, ...('steps' in step.action ? allSteps(step.action.steps) : [])]);
}

/** Returns the steps that have no other steps within them, in the order of the file. */
export function leavesOf(steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => ('steps' in step.action ? leavesOf(step.action.steps) : [step]));
}

function* expectComplaints(expect: StepExpectations, path: YamlPath, run: Scope): Generator<Complaint> {
  for (const check of expect.checks)
    if (check.type !== 'exec') yield* unknownVariables(targetOf(check), [...path, check.type, targetOf(check)], run);
  for (const side of ['majority', 'minority'] as const)
    if (expect[side] !== null && !run.participants.some(isEtcd)) yield needsEtcd([...path, side]);
}

function unknownVariables(text: string, path: YamlPath, { variables, variablesIn }: Scope): Complaint[] {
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

function* leaderComplaints({ leaderless, oneLeader }: Expectations, run: Scope): Generator<Complaint> {
  const clusters = clusterNames(run.participants);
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

function* raftComplaints(
  { failoverMs, hasMonotonicTerms }: Expectations,
  { participants }: Scope,
): Generator<Complaint> {
  if (mainRafts(participants).length > 0) return;
  const hint = 'a Raft is etcd or a declared cluster with three or more members that report terms';
  for (const [key, value] of Object.entries({ failover: failoverMs, monotonicTerms: hasMonotonicTerms }))
    if (value !== undefined)
      yield { path: ['expect', key], target: 'key', message: `${key}: this run has no Raft`, hint };
}

function* progressComplaints({ steps, expect }: Scenario): Generator<Complaint> {
  if (expect.progress === undefined || steps.length === 0) return;
  if (allSteps(steps).some(({ action }) => action.type === 'sequence')) return;
  const message = 'progress: this is checked only in a sequence';
  yield { path: ['expect', 'progress'], target: 'key', message, hint: 'remove it, or use wait: caught-up with within' };
}

function needsCluster(path: YamlPath): Complaint {
  return { ...needsEtcd(path), hint: 'leave this out, add cluster.members, or declare `clusters` in clusterctl.yaml' };
}

function needsEtcd(path: YamlPath): Complaint {
  const message = `${String(path.at(-1))}: this run has no etcd cluster`;
  return { path, target: 'key', message, hint: 'leave this out, or add cluster.members' };
}
