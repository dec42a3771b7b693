/** Validates a scenario against its planned run: files, names, variables and flags. Starts nothing. */

import { existsSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';
import type { Complaint } from '../../../base/files/checked-yaml.ts';
import { formatProblem, type Problem } from '../../../base/files/problem.ts';
import type { YamlPath } from '../../../base/files/yaml.ts';
import { noticeText } from '../../../base/notices/notice.ts';
import { err, type Result } from '../../../base/result.ts';
import { shellWords } from '../../../base/shell/shell-word.ts';
import { defaultRelease, releases } from '../../../etcd/releases.ts';
import { groupIn, roleIn } from '../../../faults/model/target-resolver.ts';
import { portVariables, portVariablesOf, runVariable, variablesIn } from '../../../run/addresses/variables.ts';
import { Etcds } from '../../../run/etcd/etcds.ts';
import { plannedParticipants } from '../../../run/faults/inventory.ts';
import { headlessOptions } from '../../../run/headless.ts';
import type { RunOptions } from '../../../run/options.ts';
import { planRun, type RunPlan } from '../../../run/project/plan.ts';
import { processSettings } from '../../../run/project/process-settings.ts';
import { hasFlag, parseEtcdFlags } from '../../../server/config/flags.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { findOnPath } from '../../../supervisor/etcd/binary.ts';
import { endpointsVariable } from '../../../supervisor/etcd/endpoint.ts';
import { isEtcd, type Participant, remoteParticipant, selectorsOf } from '../../../supervisor/participant.ts';
import { isGenerable } from '../../../supervisor/plan.ts';
import { unsetServiceMessages } from '../../../supervisor/services/service.ts';
import { slashComplaints } from '../../scenario/parse-probes.ts';
import { emptinessComplaints, referenceComplaints, referenceWarnings, type Scope } from '../../scenario/references.ts';
import { remoteComplaints, targetsIn } from '../../scenario/remote.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { scriptComplaints } from '../../scenario/scripts.ts';
import { plannedEnvironment, requestVariableProblems } from '../options/request-variables.ts';
import { type ClusterFlags, folderOf, runOptionsOf } from '../options/run-options.ts';
import { readyProbeComplaints } from '../probes/ready-probes.ts';
import { flagWords } from '../request.ts';
import { awaitCallsComplaints } from '../startup/await-calls.ts';
import { atomicComplaints } from './atomic-actions.ts';

const noFlags = { etcd: null, members: null, procfile: null, formation: null };

/** Resolves to a line for each problem. */
export async function lintScenario(...args: Parameters<typeof errorsAndWarnings>): Promise<readonly string[]> {
  return (await scenarioProblems(...args)).map(formatProblem);
}

/** Resolves to the problems that keep a scenario from running. */
export async function scenarioProblems(...args: Parameters<typeof errorsAndWarnings>): Promise<readonly Problem[]> {
  return (await errorsAndWarnings(...args)).filter(({ severity }) => severity === 'error');
}

/** `members` are the names in a cluster that runs elsewhere. Without `members`, any name may be a member. */
export async function errorsAndWarnings(
  scenario: Scenario,
  file: string,
  flags: ClusterFlags,
  members?: readonly string[],
): Promise<readonly Problem[]> {
  const options = headlessOptions(runOptionsOf(scenario, file, flags));
  /** An error in a flag has no position in the file. */
  const ofFlag = (message: string): Problem => ({ file, line: 0, column: 0, severity: 'error', code: 'flag', message });
  const ofKey = (key: 'procfile' | 'etcd', message: string) =>
    flags[key] === null ? scenario.problemsOf([about(['cluster', key], message)]) : [ofFlag(`--${key}: ${message}`)];
  const misplaced = [...placeComplaints(scenario, flags, options.remote !== null)];
  if (misplaced.length > 0) return scenario.problemsOf(misplaced);
  const folder = folderOf(scenario, file);
  if (scenario.cwd !== '.' && !existsSync(`${folder}/`))
    return scenario.problemsOf([about(['cwd'], `folder ${folder} does not exist`)]);
  if (scenario.isFair && options.remote !== null)
    return scenario.problemsOf([
      about(['fair'], 'not supported with endpoints, because calls to a remote cluster cannot be observed: remove it'),
    ]);
  if (options.procfile === null && options.formation !== null)
    return [ofFlag('-m needs a Procfile: name one with -f or cluster.procfile, or use --members')];
  if (options.procfile !== null && !existsSync(options.procfile))
    return ofKey('procfile', missingProcfile(options.procfile, flags.procfile === null ? folder : null));
  const output: string[] = [];
  // The state folder of the run will be new, so the project's state folder does not have to be trusted.
  const plan = await planRun(
    { ...options, stateDir: '' },
    { report: (notice) => output.push(noticeText(notice)), checkKeys: () => [] },
  );
  // Without an address, no fault reaches a service, so a pass would say nothing about the service.
  const errors = plan.ok ? unsetServiceMessages(plan.value.services) : output;
  if (!plan.ok || errors.length > 0)
    return errors.flatMap((message) => scenario.problemsOf([{ path: ['cluster'], target: 'key', message }]));
  const etcds = openEtcds(plan.value);
  if (!etcds.ok) return ofKey('etcd', etcds.error);
  const participants = plannedParticipants(plan.value, etcds.value);
  etcds.value.close();
  const chosenPorts = plan.value.planned.specs.filter(({ cluster }) => cluster === null).flatMap(portVariablesOf);
  const contents = { participants, variables: variablesOf(plan.value, participants), chosenPorts, variablesIn };
  const { remote } = plan.value;
  const ofProbes = [...readyProbeComplaints(scenario, plan.value), ...awaitCallsComplaints(scenario, plan.value)];
  const withReferences = (complaints: readonly Complaint[], scope: Scope): readonly Problem[] => [
    ...scenario.problemsOf([
      ...ofProbes,
      ...complaints,
      ...referenceComplaints(scenario, scope),
      ...emptinessComplaints(scenario, scope),
    ]),
    ...scenario.problemsOf([...atomicComplaints(scenario, scope, plannedEnvironment(plan.value))]),
    ...scenario.problemsOf([...scriptComplaints(scenario), ...slashComplaints(scenario.probes)]),
    ...requestVariableProblems(scenario, plan.value),
    ...referenceWarnings(scenario, scope).flatMap(({ code, ...complaint }) =>
      scenario
        .problemsOf([complaint])
        .map((problem): Problem => ({ ...problem, severity: 'warning', qualifierCode: code })),
    ),
  ];
  if (remote === undefined) return withReferences([...flagComplaints(scenario, options)], contents);
  const local = participants.flatMap((participant) => (isEtcd(participant) ? [] : selectorsOf(participant)));
  const writePrefix = options.remote?.writePrefix ?? null;
  // Without the members, a role such as `follower` counts as a name, because the number of members is unknown.
  const mayBeMember = (target: string) =>
    (roleIn(target)?.cluster ?? etcdCluster) === etcdCluster && groupIn(target) === null && !local.includes(target);
  const named = [...new Set(members ?? targetsIn(scenario).filter(mayBeMember))];
  const withMembers = [...participants, ...named.map((name) => remoteParticipant({ name }))];
  const ofRemote = remoteComplaints(scenario, { commands: remote.commands, writePrefix, local });
  return withReferences([...ofRemote], { ...contents, participants: withMembers });
}

/** `folder` is what the path is relative to, if the scenario has named the file. */
function missingProcfile(path: string, folder: string | null): string {
  const problem = `file ${path} does not exist`;
  if (folder === null) return problem;
  const here = resolve(basename(path));
  const remedy = existsSync(here) ? `, so write ${relative(folder, here)}` : '';
  return `${problem}: the path is relative to the scenario's folder${remedy}`;
}

/** Finds the settings of a cluster here in a scenario whose cluster runs elsewhere, and the other way round. */
function* placeComplaints({ cluster }: Scenario, flags: ClusterFlags, isRemote: boolean): Generator<Complaint> {
  const { members, etcd, etcdVersion, tls, auth, remote } = cluster;
  const settings = isRemote
    ? { members, etcd, etcdVersion, flags: cluster.flags, fsync: !cluster.fsync, tls, auth }
    : remote;
  const why = isRemote
    ? 'does not apply to a remote cluster: remove it, or remove endpoints'
    : 'applies only to a remote cluster: add endpoints';
  for (const [key, value] of Object.entries(settings)) if (value) yield about(['cluster', key], why);
  const words = flagWords(
    isRemote ? { ...flags, procfile: null, formation: null, remote: undefined } : { ...noFlags, remote: flags.remote },
  );
  const [flag] = isRemote && flags.etcd !== null ? ['--etcd'] : words;
  if (flag !== undefined) yield { path: ['steps'], target: 'key', message: `${flag}: ${why}` };
}

function about(path: YamlPath, message: string): Complaint {
  return { path, target: 'value', message: `${path.join('.')}: ${message}` };
}

/** The error says why the chosen etcd cannot be run. */
function openEtcds(plan: RunPlan): Result<Etcds, string> {
  const { options, environment, planned } = plan;
  const isNeeded = planned.specs.some(({ cluster }) => cluster !== null);
  if (options.etcd === 'system' && isNeeded && findOnPath('etcd', environment['PATH'] ?? '') === null)
    return err('there is no etcd on the PATH: install it, or use bundled');
  return Etcds.open(plan, options.etcd !== null);
}

/** Only the flags of the bundled member are known. Other releases of etcd have other flags. */
function* flagComplaints({ cluster }: Scenario, { etcd, etcdVersion }: RunOptions): Generator<Complaint> {
  const release = releases[etcdVersion ?? defaultRelease.name];
  for (const word of shellWords(cluster.flags) ?? []) {
    const name = word.slice('--'.length, word.indexOf('='));
    const path = ['cluster', 'flags', name];
    const parsed = parseEtcdFlags(release, [word]);
    // With a config file, etcd ignores the variables that the other flags of this kind would contradict.
    if (name !== 'config-file' && !isGenerable(`etcd --${name}`))
      yield {
        path,
        target: 'key',
        message: `cluster.flags: clusterctl sets ${name} for each member`,
        hint: 'leave it out',
      };
    else if (parsed.ok || (etcd ?? 'bundled') !== 'bundled') continue;
    else if (parsed.error.type === 'usage' && hasFlag(release, name))
      yield { path, target: 'value', message: `cluster.flags: ${parsed.error.message}` };
    else
      yield {
        path,
        target: 'key',
        message: `cluster.flags: etcd ${etcdVersion === null ? '' : `${etcdVersion} `}has no flag ${name}`,
        hint: 'etcd --help lists them',
      };
  }
}

/** Returns the names of the variables that will have a value. */
function variablesOf({ planned, config, options }: RunPlan, participants: readonly Participant[]): readonly string[] {
  const others = planned.specs.filter((spec) => spec !== planned.application);
  const settled = others.map((spec) => ({ spec, ...processSettings(spec, config, options) }));
  const application = planned.application === undefined ? [] : [planned.application];
  const ports = portVariables([...settled.map(({ spec, port, ports }) => ({ ...spec, port, ports })), ...application]);
  return [
    ...(application.some(({ port }) => port !== null) ? ['PORT'] : []),
    ...Object.keys(ports),
    ...(participants.some(isEtcd) ? [endpointsVariable] : []),
    runVariable,
    'CLUSTERCTL_STATE_DIR',
  ];
}
