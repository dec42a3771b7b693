/** What comes before the trials: a run without faults, and the protection of data that trials would share. */

import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { listed } from '../../base/text/english.ts';
import { hasOnlyTestData } from '../../run/isolation/files/data-records.ts';
import { databaseOf, isCreatedSince } from '../../run/isolation/files/databases.ts';
import { ciRemedy, sharesAllData } from '../../run/isolation/policy/consent.ts';
import { awaitedEtcdOf } from '../etcd-uses.ts';
import { folderOf, runOptionsOf } from '../runner/options/run-options.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { infersTerms, raftLimitMs, testedClusters } from '../tested-clusters.ts';
import { type ContainerData, groupsOf, type ReportedTopology } from '../topology.ts';
import { sharedContainerData } from './containers.ts';
import { type DataFile, dataFilesOf, dataNames } from './data-files.ts';
import { lacksEvidence, type Ran, recovered } from './lab.ts';
import type { ProcessLab } from './process-lab.ts';
import { sharedServers } from './reach.ts';
import { triesOnlyCalls } from './selection.ts';
import type { Subject } from './subject.ts';
import { idleRunMs, judgesInTheEnd } from './timing.ts';

type Note = (text: string) => void;

const namesMax = 4;

/** Runs the subject alone and without faults. Resolves to null if the user interrupts. */
export async function learn(subject: Subject, lab: ProcessLab): Promise<Ran | null> {
  lab.subject = { ...subject, awaitCalls: true, awaitEtcd: triesOnlyCalls(subject.scenario) ? undefined : true };
  const ms = idleRunMs(subject.scenario);
  const short = needsLongFirstRun(subject.scenario) ? null : await lab.run({ steps: [recovered] }, 'baseline');
  lab.subject = { ...lab.subject, realAddresses: realAddressesOf(short) };
  const isEnough = short !== null && !lacksEvidence(short);
  const first = isEnough ? short : await lab.run({ steps: [{ wait: `${ms}ms` }, recovered] }, 'baseline');
  const topology = first?.result.topology;
  lab.subject = {
    ...subject,
    awaitCalls: topology === undefined ? [] : awaitedCallers(topology),
    realAddresses: realAddressesOf(first),
    awaitEtcd: topology && awaitedEtcdOf(topology),
    raftLimitMs: topology && raftLimitMs(subject.scenario.expect, topology),
    infersTerms: infersTerms(topology?.participants ?? []),
    testsCluster: topology !== undefined && testedClusters(topology).length > 0,
  };
  return first;
}

/** Returns the processes whose start only their first call shows. */
export function awaitedCallers({ processes, calls }: ReportedTopology): readonly string[] {
  return processes
    .filter(({ type, hasReadyCheck }) => type !== 'task' && !hasReadyCheck)
    .map(({ name }) => name)
    .filter((name) => calls.some(({ caller, server }) => caller === name || server === name));
}

/**
 * Returns the value of `cluster.realAddresses` that repeats the last start of a run. Undefined if the setting has no
 * effect.
 */
function realAddressesOf(ran: Ran | null): boolean | undefined {
  const topology = ran?.result.topology;
  if (topology?.participants.some(({ hasRealAddresses }) => hasRealAddresses)) return true;
  return topology?.hasOwnAddresses ? false : undefined;
}

/** Whether the run without faults shows a bug of a store or a cluster under test, and not a mistake of the set-up. */
export function breaksGuarantee({ symptoms: [first] }: Ran, { scenario, testsCluster }: Subject): boolean {
  if (first?.kind === 'history')
    return first.code !== 'write-gap' && (scenario.load.type === 'workload' || testsCluster === true);
  return first?.kind === 'one-leader' || first?.kind === 'terms' || first?.kind === 'election';
}

/** With actions, `expect` judges the actions' executions, and the sweep runs the executions without faults first. */
function needsLongFirstRun(scenario: Scenario): boolean {
  const { actions, expect } = scenario;
  return judgesInTheEnd(actions.length === 0 ? scenario : { ...scenario, expect: { ...expect, checks: [] } });
}

/** Gives the lab one job if the trials would share data. Returns the groups that must not be killed. */
export function protectData(first: Ran, topology: ReportedTopology, lab: ProcessLab, note: Note): readonly string[] {
  const { scenario, file } = lab.subject;
  const files = sharedFiles(first, topology, lab.subject);
  const cwd = realpathSync(folderOf(scenario, file));
  const contained = sharedContainerData(topology, scenario.explore.notData, cwd);
  const inContainers = [...new Set(contained.map(({ type, name }) => `${type} ${name}`))];
  const names = [...dataNames(files, cwd), ...inContainers];
  // Without `shareData`, the second of two runs would be refused, whatever `notData` says.
  const exclusive = (topology.containerData ?? []).flatMap(({ type, name, isExclusive }) =>
    isExclusive ? `${type} ${name}` : [],
  );
  const shared = [...new Set([...sharedServers(topology, scenario.explore), ...names, ...exclusive])];
  runInTurn(shared, lab, note);
  if (shared.length > 0 && scenario.actions.some(({ atomic }) => atomic !== null))
    note(`each action runs many times, and will leave test rows, some of them half done, in ${shortList(shared)}`);
  if (names.length === 0) return [];
  for (const item of changeQualifiers(files, contained, first, topology, cwd)) lab.qualify(item);
  if (scenario.explore.only.some((pattern) => pattern.split(/\s+/).includes('kill'))) return [];
  const owners = groupsOf(
    topology.participants.filter(({ name }) => [...files, ...contained].some(({ process }) => process === name)),
  );
  if (owners.length > 0)
    note(`to protect the files, kill spares ${listed(owners, 'and')} unless explore.only names kill`);
  return owners;
}

/** Refuses the search for the user's databases and volumes. All else that trials change without `shareData` gets a hint. */
function changeQualifiers(
  files: readonly DataFile[],
  contained: readonly ContainerData[],
  { result }: Ran,
  { sharingData = [] }: ReportedTopology,
  cwd: string,
): readonly Qualifier[] {
  if (sharesAllData()) return [];
  // Nothing tells which process has written a file that is closed again.
  const lacksConsent = ({ process }: Pick<DataFile, 'process'>) =>
    process === undefined ? sharingData.length === 0 : !sharingData.includes(process);
  const isOfUser = (path: string) => !isCreatedSince(path, Date.parse(result.startedAt)) && !hasOnlyTestData(path);
  const changed = files.filter(lacksConsent);
  const kept = contained.filter(lacksConsent);
  const databases = changed.flatMap(({ path }) => databaseOf(path) ?? []).filter(isOfUser);
  const volumes = kept.filter(({ isExclusive, hasVolumes }) => isExclusive || hasVolumes);
  const namesOf = (some: readonly DataFile[], ofContainers: readonly ContainerData[]) =>
    shortList([...dataNames(some, cwd), ...new Set(ofContainers.map(({ type, name }) => `${type} ${name}`))]);

  const remedy = 'keep data in $CLUSTERCTL_STATE_DIR, or list what is not data in explore.notData';
  if (databases.length + volumes.length === 0)
    return changed.length + kept.length === 0
      ? []
      : [qualifier('changed-files', `trials change ${namesOf(changed, kept)}: ${remedy}`)];
  const lines = [
    `trials would change ${namesOf(
      databases.map((path) => ({ path })),
      volumes,
    )}: ${remedy}`,
    ...(volumes.length > 0
      ? ['  For a container, use docker run --rm with folders below $CLUSTERCTL_STATE_DIR, or list its entry there.']
      : []),
    `  To test on this data, set shareData: true for its entry in clusterctl.yaml, or ${ciRemedy}.`,
  ];
  return [qualifier('trials-change-data', lines.join('\n'))];
}

/** Returns the groups that a kill at a call must spare. Any caller may open a data file just for the action. */
export function sparedAtCalls(first: Ran, topology: ReportedTopology, subject: Subject, note: Note): readonly string[] {
  const { actions, explore } = subject.scenario;
  if (actions.length === 0 || explore.only.some((pattern) => /\bkill\b/.test(pattern))) return [];
  const files = sharedFiles(first, topology, subject);
  const owned = new Set(files.flatMap(({ process, path }) => (process ? path : [])));
  if (files.every(({ path }) => owned.has(path))) return [];
  note('to protect the files, nothing is killed at a call unless explore.only names kill or call --kill-caller');
  return groupsOf(topology.participants);
}

/** Gives the lab one job if `shared` is not empty, and says why. */
export function runInTurn(shared: readonly string[], lab: ProcessLab, note: Note): void {
  if (shared.length === 0) return;
  lab.slots.jobs = 1;
  note(`one trial runs at a time, because they share ${shortList(shared)}`);
}

function shortList(names: readonly string[]): string {
  const more = names.length > namesMax ? [`${names.length - namesMax} more`] : [];
  return listed([...names.slice(0, namesMax), ...more], 'and');
}

export function sharedFiles(
  { result }: Ran,
  topology: ReportedTopology,
  { scenario, file, flags }: Subject,
): readonly DataFile[] {
  const cwd = folderOf(scenario, file);
  const { procfile } = runOptionsOf(scenario, file, flags);
  const declared = topology.participants.flatMap(({ name, process }) =>
    process?.data?.isInStateDir === false ? { process: name, path: process.data.realPath } : [],
  );
  const written = dataFilesOf({
    roots: [
      cwd,
      ...(procfile == null ? [] : [dirname(procfile)]),
      ...topology.processes.flatMap((process) => (process.type === 'etcd' ? [] : process.cwd)),
    ],
    excluded: [dirname(result.file), ...scenario.explore.notData.map((path) => resolve(cwd, path))],
    copied: topology.copiedPaths ?? [],
    sinceMs: Date.parse(result.startedAt),
    stepsMs: Date.parse(result.startedAt) + (result.steps[0]?.startMs ?? result.startMs) - result.startMs,
    openFiles: topology.openFiles ?? [],
  });
  return [...declared, ...written];
}
