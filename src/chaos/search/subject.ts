/** What is explored: the user's file, completed by the command line. Each trial is this file with steps. */

import { basename, dirname, relative, resolve } from 'node:path';
import { type Document, isMap, type Node, parseDocument } from 'yaml';
import { invariant } from '../../base/assert.ts';
import { descriptorOf } from '../../base/files/piped-files.ts';
import { formatProblem } from '../../base/files/problem.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { formatMs } from '../../faults/model/words.ts';
import type { RunPlan } from '../../run/project/plan.ts';
import { processSettings } from '../../run/project/process-settings.ts';
import { type ClusterFlags, folderOf, runOptionsOf } from '../runner/options/run-options.ts';
import { polledProcesses } from '../runner/probes/ready-probes.ts';
import { givenAnswers, mergedAnswers } from '../scenario/answers.ts';
import { guaranteeKeys } from '../scenario/load-schema.ts';
import { parseScenario } from '../scenario/parse.ts';
import { recoveredWithinMs } from '../scenario/parse-steps.ts';
import { type AwaitedEtcd, catchUpDefaultMs, type ExplorePlan, type Scenario } from '../scenario/scenario.ts';
import type { ScenarioFile } from '../scenario-file.ts';
import { recovered, type Script, type WrittenStep } from './lab.ts';
import { isAddress } from './reach.ts';
import { holdOf, longFactor } from './timing.ts';

export interface Subject extends ScenarioFile {
  readonly flags: ClusterFlags;
  /** The subject comes from `--action`, so its file does not exist. */
  readonly isFromFlags?: boolean;
  /** Used unless the file has this key. */
  readonly awaitCalls?: Scenario['awaitCalls'];
  /** Used unless the file has this key. */
  readonly awaitEtcd?: Scenario['awaitEtcd'];
  /** Without the tap: the addresses that the run without faults has settled on. Used unless the file has this key. */
  readonly realAddresses?: boolean | undefined;
  /** Present if a Raft is under test: the limit of `expect.failover`, unless the file has that key. */
  readonly raftLimitMs?: number | undefined;
  /** A cluster is under test, so a workload gets `electionReads` unless the file has that key. */
  readonly testsCluster?: boolean;
  /** The terms of the cluster's leaders are unconfirmed, so the checks of terms are not added. */
  readonly infersTerms?: boolean;
  /** Present once the store has broken the consistency of the file: the consistency that still holds. */
  readonly consistency?: Script['consistency'];
}

/** What a scenario has beside the subject. */
export interface Additions extends Script {
  readonly seed: number;
  /** The folder of the subject's commands, as seen from the new file. */
  readonly cwd: string;
  /** `cwd` is relative to the working folder instead, because the new file is part of the evidence. */
  readonly isPortable?: boolean | undefined;
  /** Is added to the answers of atomic actions, so that a found scenario is about its own finding. */
  readonly mayRemain?: readonly string[];
  readonly comment?: readonly string[];
  readonly rounds?: number | undefined;
}

/** The limit of a probe that is made from a ready check. The limit leaves time for an election and a few retries. */
const readyOutage = '< 10s';
const layout = { lineWidth: 0 } as const;

/**
 * Adds the flags to the scenario and, if the scenario has no probes, a probe for each ready check. The error lists the
 * problems.
 */
export function completed(
  given: Subject,
  plan: RunPlan | null,
  patterns: Partial<Pick<ExplorePlan, 'only' | 'except'>> = {},
): Result<Subject, readonly string[]> {
  const { file, scenario, flags } = given;
  const document = documentOf(given.text);
  const procfile = flags.procfile && relative(folderOf(scenario, file), resolve(flags.procfile));
  const ofFlags = {
    procfile,
    members: flags.members,
    etcd: flags.etcd,
    etcdVersion: flags['etcd-version'],
    recovery: flags.recovery,
  };
  if ((flags.etcd ?? 'bundled') !== 'bundled' && document.has('cluster')) document.deleteIn(['cluster', 'etcdVersion']);
  for (const [key, value] of Object.entries(ofFlags))
    if (value != null) document.setIn(['cluster', key], String(value));
  for (const [key, words] of Object.entries(patterns))
    if (words.length > 0) document.setIn(['explore', key], document.createNode(words, { flow: true }));
  const { load, probes } = scenario;
  if (
    plan !== null &&
    !given.isFromFlags &&
    probes.length === 0 &&
    (load.type === 'none' || (load.type === 'plan' && load.isDefault))
  )
    for (const [name, probe] of readyProbes(scenario, plan))
      document.setIn(['probes', name], document.createNode(probe, { flow: true }));
  const text = document.toString(layout);
  const parsed = parseScenario(file, text);
  return parsed.ok ? ok({ ...given, text, scenario: parsed.value }) : err(parsed.error.map(formatProblem));
}

/** These probes only refer to the ready checks, so that no value of a process's environment gets into a scenario. */
function readyProbes(scenario: Scenario, plan: RunPlan): ReadonlyMap<string, object> {
  const probes = new Map<string, object>();
  const { planned, config, options } = plan;
  for (const spec of polledProcesses(scenario, plan)) {
    const isStarted = spec === planned.application || processSettings(spec, config, options).all.autostart !== false;
    if (isStarted && spec.cluster === null)
      probes.set(spec.name.replace(/^[\W_]+|[^\w.-]/g, ''), { ready: spec.name, outage: readyOutage });
  }
  return probes;
}

/** Returns an ordinary scenario. */
export function scenarioText(
  {
    text,
    scenario,
    awaitCalls = [],
    awaitEtcd,
    realAddresses,
    raftLimitMs,
    testsCluster,
    infersTerms,
    consistency: current,
  }: Subject,
  {
    steps,
    setup = [],
    listsFileCalls,
    asksDeposed,
    electionTimeoutMs,
    perSecond,
    hasRaces,
    seed,
    cwd,
    isPortable,
    settleMs,
    isQuiet = false,
    demandsNoProgress = false,
    comment = [],
    mayRemain = [],
    expect = {},
    consistency = current,
    rounds,
  }: Additions,
): string {
  const document = documentOf(text);
  const { contents } = document;
  invariant(isMap(contents), 'a scenario is a map');
  contents.flow = false;
  // Recovery must not time out before a probe does, which is allowed TCP's back-off after the longest cut.
  const withinMs = (longFactor + 2) * holdOf(scenario);
  const withTimeout = (step: WrittenStep | string): WrittenStep | string => {
    if (typeof step === 'string') return step;
    if (Array.isArray(step['do'])) return { ...step, do: step['do'].map(withTimeout) };
    return step === recovered && withinMs > recoveredWithinMs ? { ...step, within: formatMs(withinMs) } : { ...step };
  };
  // An action that has run opens its connections, and must work again in the end.
  const actions = isQuiet && steps.length > 0 ? [] : scenario.actions.map(({ name }) => ({ action: name }));
  const nodes = [...actions, ...steps].map((step) => stepNode(document, withTimeout(step), !isQuiet));
  if (setup.length > 0 && !document.has('setup')) document.set('setup', document.createNode([]));
  for (const step of setup) document.addIn(['setup'], document.createNode(step, { flow: true }));
  if (realAddresses !== undefined && scenario.cluster.realAddresses === null)
    document.setIn(['cluster', 'realAddresses'], String(realAddresses));
  if (listsFileCalls) document.set('fileCalls', 'true');
  if (asksDeposed === false) document.set('askDeposed', 'false');
  if (electionTimeoutMs !== undefined && !document.has('electionTimeout'))
    document.set('electionTimeout', formatMs(electionTimeoutMs));
  if (perSecond !== undefined && scenario.load.type === 'workload' && !document.hasIn(['load', 'rate']))
    document.setIn(['load', 'rate'], `${perSecond}/s`);
  if (consistency !== undefined && consistency !== consistencyOf(scenario)) {
    document.setIn(['expect', 'consistency'], consistency);
    document.deleteIn(['expect', 'linearizable']);
  }
  if (isQuiet) removeTraffic(document, scenario);
  for (const key of infersTerms && !isQuiet ? ['oneLeader', 'monotonicTerms'] : [])
    if (!document.hasIn(['expect', key])) document.setIn(['expect', key], 'false');
  addRaftChecks(document, scenario, isQuiet ? undefined : raftLimitMs);
  const hasReads = scenario.load.type === 'workload' && scenario.load.plan.operations.includes('read');
  if (testsCluster && hasReads && !isQuiet && !document.hasIn(['load', 'electionReads']))
    document.setIn(['load', 'electionReads'], 'true');
  for (const [key, value] of Object.entries(expect))
    if (!document.hasIn(['expect', key])) document.setIn(['expect', key], value);
  addProgressCheck(document, scenario, steps.some((step) => 'sequence' in step) ? raftLimitMs : null);
  if (demandsNoProgress) removeLimits(document, scenario);
  for (const { name, atomic } of scenario.actions) {
    if (atomic === null) continue;
    const answers = givenAnswers(mergedAnswers(atomic, { mayRemain }));
    const node = document.createNode(answers.length === 0 ? 'true' : Object.fromEntries(answers), { flow: true });
    // The actions of other trials run before and after the faults, so there is nothing to compare.
    if (isQuiet || steps.some((step) => 'recovers' in step)) document.setIn(['actions', name, 'atomic'], node);
    else document.deleteIn(['actions', name, 'atomic']);
  }
  if (settleMs !== undefined && !document.has('settle')) document.set('settle', `${settleMs}ms`);
  if (!isQuiet && (awaitCalls === true || awaitCalls.length > 0) && !document.has('awaitCalls'))
    document.set('awaitCalls', document.createNode(awaitCalls === true ? 'true' : awaitCalls, { flow: true }));
  if (!isQuiet && awaitEtcd !== undefined && !document.has('awaitEtcd'))
    document.set('awaitEtcd', document.createNode(writtenAwaitEtcd(awaitEtcd), { flow: true }));
  for (const key of ['name', 'explore', 'steps', 'passwordsFrom', 'relativeTo', 'rounds']) document.delete(key);
  // These keep the user's consent.
  const { notData, except } = scenario.explore;
  for (const [key, entries] of Object.entries({ notData, except: except.filter(isAddress) }))
    if (entries.length > 0) document.setIn(['explore', key], document.createNode(entries, { flow: true }));
  if (hasRaces) document.setIn(['explore', 'races'], 'true');
  const added = {
    cwd,
    ...(isPortable && { relativeTo: 'command' }),
    seed: String(seed),
    ...(rounds !== undefined && { rounds: String(rounds) }),
    fair: 'true',
    fromSearch: 'true',
    steps: nodes,
  };
  for (const [key, value] of Object.entries(added)) document.set(key, document.createNode(value));
  const heading = comment.flatMap((line) => plainText(line).split('\n')).map((line) => `# ${line}\n`);
  // The first comment is about the user's file.
  return heading.join('') + document.toString(layout).replace(/^(?:#.*\n|\n)+/, '');
}

export function consistencyOf({ load }: Scenario): Script['consistency'] {
  return load.type === 'workload' ? load.plan.guarantees.consistency : undefined;
}

/**
 * Most trials cause no failover, so no trial requires a failover. The search as a whole does, through its essential
 * trials.
 */
function addRaftChecks(document: Document, { expect }: Scenario, raftLimitMs: number | undefined): void {
  const limitMs = document.hasIn(['expect', 'failover']) ? expect.failoverMs : raftLimitMs;
  if (limitMs !== undefined) {
    const failover = { limit: `< ${formatMs(limitMs)}`, required: 'false' };
    document.setIn(['expect', 'failover'], document.createNode(failover, { flow: true }));
  }
  if (raftLimitMs !== undefined && !document.hasIn(['expect', 'monotonicTerms']))
    document.setIn(['expect', 'monotonicTerms'], 'true');
}

/**
 * `raftLimitMs` is null for a trial without a sequence, and undefined if an application's etcd is not under test. The limit of an
 * election is written down, because a sequence has no `expect.failover`.
 */
function addProgressCheck(document: Document, { expect }: Scenario, raftLimitMs: number | null | undefined): void {
  const has = (key: string) => document.hasIn(['expect', key]);
  if (raftLimitMs === null && has('progress')) document.deleteIn(['expect', 'progress']);
  if (raftLimitMs == null || (has('progress') && expect.progress === undefined)) return;
  const isOff = document.getIn(['expect', 'failover']) === 'false';
  const electionMs = expect.progress?.electionMs ?? expect.failoverMs ?? (isOff ? null : raftLimitMs);
  const progress = {
    catchUp: `< ${formatMs(expect.progress?.catchUpMs ?? catchUpDefaultMs)}`,
    ...(electionMs !== null && { election: `< ${formatMs(electionMs)}` }),
  };
  document.setIn(['expect', 'progress'], document.createNode(progress, { flow: true }));
}

/** A sequence gets a line for each of its steps, also for the steps in a group. */
function stepNode(document: Document, step: WrittenStep | string, isOneLine: boolean, isInSequence = false): Node {
  const entries = typeof step === 'string' ? [] : Object.entries(step);
  const isSequence = (inner: WrittenStep | string) => typeof inner !== 'string' && 'sequence' in inner;
  const [key, steps] =
    entries.find(
      ([key, value]) => Array.isArray(value) && (isInSequence || key === 'sequence' || value.some(isSequence)),
    ) ?? [];
  if (typeof step === 'string' || key === undefined || !Array.isArray(steps))
    return document.createNode(step, { flow: isOneLine });
  return document.createNode({ ...step, [key]: steps.map((inner) => stepNode(document, inner, true, true)) });
}

function writtenAwaitEtcd(awaited: true | AwaitedEtcd): string | object {
  if (awaited === true) return 'true';
  return { ...awaited, watchers: String(awaited.watchers), leaseHolders: String(awaited.leaseHolders) };
}

function removeLimits(document: Document, scenario: Scenario): void {
  removeOutageProbes(document, scenario);
  // With `outage`, an invariant would still have to respond in time.
  for (const { name } of scenario.probes)
    for (const key of ['outage', 'good', 'latency'])
      if (document.hasIn(['probes', name, key])) document.deleteIn(['probes', name, key]);
  if (document.has('expect'))
    for (const key of ['leaderless', 'writeGap', 'failover']) document.deleteIn(['expect', key]);
}

function removeOutageProbes(document: Document, { probes }: Scenario): void {
  const dropped = probes.filter((probe) => probe.type === 'polled' && !probe.isInvariant);
  for (const { name } of dropped) document.deleteIn(['probes', name]);
  if (dropped.length === probes.length) document.delete('probes');
}

function removeTraffic(document: Document, scenario: Scenario): void {
  const { expect } = scenario;
  removeOutageProbes(document, scenario);
  document.set('load', 'false');
  if (document.has('expect'))
    for (const key of [...expect.promises.keys(), 'writeGap', ...Object.keys(guaranteeKeys)])
      document.deleteIn(['expect', key]);
}

/** Returns the `name` in the file, or else the name of the folder with the Procfile or the commands. */
export function projectOf({ text, scenario, file, flags }: Subject): string {
  if (documentOf(text).has('name')) return scenario.name;
  const { procfile } = runOptionsOf(scenario, file, flags);
  return (
    basename(procfile == null || descriptorOf(procfile) !== null ? folderOf(scenario, file) : dirname(procfile)) ||
    scenario.name
  );
}

/** Reads all values as strings: VERSION: 1.10 must not become 1.1. */
function documentOf(text: string): Document {
  return parseDocument(text, { schema: 'failsafe' });
}
