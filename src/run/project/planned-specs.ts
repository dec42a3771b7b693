/** Works out what the options choose to run: entries of the Procfile, or members of a generated cluster. */

import { randomInt } from 'node:crypto';
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { type Config, dependenciesOf, emptyConfig } from '../../supervisor/config/settings.ts';
import { withDependencies } from '../../supervisor/dependency-order.ts';
import type { Variable } from '../../supervisor/env-file/merge.ts';
import { loadOrCreateCluster, type PortOptions, renewCluster } from '../../supervisor/etcd/cluster-state.ts';
import type { ClusterStore } from '../../supervisor/etcd/clusters-file.ts';
import { commandOption, runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import { knownClustersFolder } from '../../supervisor/etcd/known-clusters.ts';
import { type GeneratedCluster, type PeerLinks, peerScheme, portOffsetMax } from '../../supervisor/etcd/members.ts';
import { countOf, type Formation } from '../../supervisor/formation.ts';
import {
  autoBasePortMin,
  isGenerable,
  type PlanOptions,
  planMembers,
  planProcesses,
  portStep,
  programOf,
  programWord,
  type Scaled,
  type Spec,
} from '../../supervisor/plan.ts';
import type { Entry } from '../../supervisor/procfile/parse.ts';
import { defaultBasePort, procfileOf, type RunOptions, stateDirOf } from '../options.ts';
import { type Refusal, type Report, reportAll } from '../report.ts';
import { planApplication } from './application.ts';
import { checkTrust } from './file-trust.ts';
import { withEnvRules } from './read-config.ts';
import { readProcfile } from './read-procfile.ts';

/** Returns options that also run the given entries, instances or members. `entries` are the entries of the Procfile. */
export function alsoRunning(options: RunOptions, more: readonly string[], entries: readonly string[]): RunOptions {
  const { names, formation } = options;
  const counted = formation === null ? options : alsoCounted(options, formation, more, entries);
  return names.length === 0 ? counted : { ...counted, names: [...names, ...more] };
}

function alsoCounted(
  options: RunOptions,
  formation: Formation,
  more: readonly string[],
  entries: readonly string[],
): RunOptions {
  const without = more.filter((name) => entries.includes(name) && countOf(formation, name) === 0);
  const counts = new Map([...formation.counts, ...without.map((name) => [name, 1] as const)]);
  return { ...options, formation: { ...formation, counts } };
}

/** Returns the options of a run that leaves out no entry. */
export function withAll(options: RunOptions): RunOptions {
  const { formation } = options;
  if (formation === null) return { ...options, names: [] };
  const counts = new Map([...formation.counts].map(([name, count]) => [name, Math.max(1, count)] as const));
  return { ...options, names: [], formation: { counts, others: Math.max(1, formation.others) } };
}

/** Returns the names to add to a run so that the run has all direct and indirect dependencies of `names`. */
export function neededBy(
  names: readonly string[],
  all: readonly Spec[],
  config: Config,
  { formation }: RunOptions,
): readonly string[] {
  const dependencies = new Map(all.map((spec) => [spec.name, dependenciesOf(config, spec, all)]));
  const chosen = all.filter(({ name, entry }) => names.includes(name) || names.includes(entry)).map(({ name }) => name);
  const needed = withDependencies(dependencies, chosen);
  const added = all.filter(({ name }) => needed.has(name) && !chosen.includes(name));
  // An entry without instances has none that could be named.
  return added.map(({ name, entry }) => (countOf(formation, entry) === 0 ? entry : name));
}

/** Everything that could run, whether it is to run now or not. */
export interface Planned {
  /** What is to run, in file order. */
  readonly specs: readonly Spec[];
  /** All specs of the same formation. */
  readonly all: readonly Spec[];
  /** The names in the Procfile. A generated cluster has none. */
  readonly entries: readonly string[];
  /** The application of the options, which is also the last of `specs` and `all`. */
  readonly application?: Spec;
}

const nothing: Planned = { specs: [], all: [], entries: [] };

/** Returns what to run. `added` are the variables that env files set. */
export function planAll(
  options: RunOptions,
  added: Readonly<Record<string, string>>,
  report: Report,
  { processes: settings }: Config = emptyConfig,
  scaled: Scaled = new Map(),
): Result<Planned, Refusal> {
  if (options.remote !== null && options.procfile === null) return ok(withApplication(nothing, options));
  const others =
    options.members === null
      ? planFile(options, added, { scaled, settings }, report)
      : planCluster(options, scaled.get('etcd') ?? options.members, report);
  const planned = others.ok ? ok(withApplication(others.value, options)) : others;
  const hasCluster = planned.ok && planned.value.specs.some((spec) => spec.cluster !== null);
  if (!hasCluster || options.stateDir !== null) return planned;
  const trust = checkTrust(stateDirOf(options), options);
  if (trust.ok) return planned;
  report(`${trust.error}, or choose a folder for the cluster with --state-dir`);
  return err('failed');
}

function withApplication(planned: Planned, options: RunOptions): Planned {
  const { application } = options;
  if (application === null) return planned;
  const { specs, all } = planned;
  const ports = all.flatMap(({ port }) => port ?? []);
  const spec = planApplication(application, all, Math.max(firstPortOf(options, {}), ...ports) + portStep);
  return { ...planned, specs: [...specs, spec], all: [...all, spec], application: spec };
}

function planCluster(options: RunOptions, members: number, report: Report): Result<Planned, Refusal> {
  if (options.formation !== null) {
    report('--members alone reads no Procfile: add -f Procfile, or leave out --formation');
    return err('usage');
  }
  const all = planMembers(members, options.etcdFlags);
  const specs = chosenMembers(all, options.names, report);
  return specs.ok ? ok({ specs: specs.value, all, entries: ['etcd'] }) : specs;
}

function planFile(
  options: RunOptions,
  added: Readonly<Record<string, string>>,
  counts: Pick<PlanOptions, 'scaled' | 'settings'>,
  report: Report,
): Result<Planned, Refusal> {
  const procfile = readProcfile(procfileOf(options), report, options.isIsolated);
  if (!procfile.ok) return procfile;
  const combined = withCluster(procfile.value.entries, options);
  if (!combined.ok) {
    report(`${procfile.value.file}: ${combined.error}`);
    return err('usage');
  }
  const { entries, ...cluster } = combined.value;
  const { names, formation, setPorts } = options;
  // Only generated clusters get certificates or the data of a snapshot.
  const isIsolated = options.isIsolated || options.tls || options.snapshot !== null;
  const basePort = firstPortOf(options, added);
  const choice = { formation, basePort, setPorts, isIsolated, ...counts, ...cluster };
  const planned = planProcesses(entries, { ...choice, only: names.map((name) => entryCalled(name, entries)) });
  if (planned.ok) {
    const all = names.length === 0 ? planned : planProcesses(entries, { ...choice, only: [] });
    return ok({
      specs: planned.value,
      all: all.ok ? all.value : planned.value,
      entries: entries.map((entry) => entry.name),
    });
  }
  reportAll(planned.error, report);
  return err('failed');
}

/** Returns the name that a command gives its etcd, or null. */
function etcdNameOf(command: string): string | null {
  return runsEtcdMember(command) ? commandOption(command, {})('name') : null;
}

/** Returns the entry whose etcd has this name, such as `etcd1` for `infra1`. Any other name stays as it is. */
export function entryCalled(name: string, entries: readonly Entry[]): string {
  if (entries.some((entry) => entry.name === name)) return name;
  const members = entries.filter(({ command }) => etcdNameOf(command) === name);
  return (members.length === 1 ? members[0]?.name : undefined) ?? name;
}

/** Adds the generated cluster that the options request to the entries, and returns its entry and size too. */
function withCluster(
  written: readonly Entry[],
  { procfileCluster, formation }: RunOptions,
): Result<{ readonly entries: readonly Entry[] } & Pick<PlanOptions, 'members'>, string> {
  if (procfileCluster === null) return ok({ entries: written });
  const { members: count, flags } = procfileCluster;
  const etcd = written.find(({ name, command }) => programOf(command) === 'etcd' || name === 'etcd');
  const added = { name: 'etcd', command: 'exec etcd', index: (written.at(-1)?.index ?? 0) + 1, line: 0 };
  const all = etcd === undefined && count !== null ? [...written, added] : written;
  const first = all.find(({ command }) => isGenerable(command));
  if (first === undefined) {
    return err(
      etcd === undefined
        ? 'tls and flags need an etcd, and there is none: add members'
        : `members, tls and flags need an etcd without addresses of its own: write \`${etcd.name}: etcd\``,
    );
  }
  const entries = all.map((entry) => (isGenerable(entry.command) ? withFlags(entry, flags) : entry));
  if (count === null) return ok({ entries });
  const formed = formation?.counts.get(first.name) ?? count;
  if (formed !== count) return err(`-m ${first.name}=${formed} contradicts ${count} members: use --members ${formed}`);
  return ok({ entries, members: { entry: first.name, count } });
}

/** Puts the flags right after the program, because the line may go on with a pipe or a redirection. */
function withFlags(entry: Entry, flags: string): Entry {
  const words = entry.command.split(/(\s+)/);
  const at = words.indexOf(programWord(entry.command));
  return flags === '' ? entry : { ...entry, command: words.toSpliced(at + 1, 0, ` ${flags}`).join('') };
}

function chosenMembers(
  members: readonly Spec[],
  names: readonly string[],
  report: Report,
): Result<readonly Spec[], Refusal> {
  const unknown = names.find((name) => !members.some((member) => member.name === name || member.entry === name));
  if (unknown === undefined)
    return ok(
      names.length === 0 || names.includes('etcd') ? members : members.filter((member) => names.includes(member.name)),
    );
  report(`unknown proc: ${unknown} (members: ${members.map((member) => member.name).join(', ')})`);
  return err('failed');
}

/** Returns options with a base port: the options' own base port, or else the base port of the files. `added` are the variables of env files. */
export function withBasePort(options: RunOptions, config: Config, added: Readonly<Record<string, string>>): RunOptions {
  const { basePort } = config;
  if (options.basePort !== null) return options;
  if (basePort === 'none')
    return { ...options, basePort: defaultBasePort, setPorts: options.setPorts && options.isIsolated };
  // `auto` overrides PORT in an env file, which tends to be the same in every checkout.
  if (basePort === 'auto') return { ...options, basePort };
  return { ...options, basePort: basePortIn(withEnvRules(options, config), added) ?? basePort ?? defaultBasePort };
}

function firstPortOf(options: RunOptions, added: Readonly<Record<string, string>>): number {
  if (options.basePort === 'auto') return autoBasePortMin;
  return options.basePort ?? basePortIn(options, added) ?? defaultBasePort;
}

/**
 * Returns the base port by foreman's and overmind's rules: PORT in an env file, or else PORT in the inherited
 * environment. Null if neither is set, if the options specify a port, or by other rules, under which only the flag
 * counts.
 */
export function basePortIn(
  options: Pick<RunOptions, 'envRules' | 'basePort'>,
  added: Readonly<Record<string, string>>,
  own: EnvironmentVariables = process.env,
): number | null {
  const readsPort = options.envRules === 'foreman' || options.envRules === 'overmind';
  if (!readsPort || options.basePort !== null) return null;
  // foreman keeps a comment in the value, and then takes the number at the value's beginning.
  const [, port] = /^\s*(\d{1,5})\s*(?:#.*)?$/.exec(added['PORT'] ?? own['PORT'] ?? '') ?? [];
  return port === undefined ? null : Number(port);
}

/** Returns a warning if the PORT of an env file would be the base port, but is not a number. */
export function unusedPortWarnings(options: RunOptions, variables: readonly Variable[]): readonly Qualifier[] {
  const port = variables.findLast(({ key, shadowedBy }) => key === 'PORT' && shadowedBy === null);
  const counts = options.setPorts && basePortIn(options, { PORT: '1' }) !== null;
  if (!counts || !port?.value || basePortIn(options, { PORT: port.value }) !== null) return [];
  return [
    qualifier(
      'env-line',
      'PORT is not a number, so it does not set the base port: write it as in PORT=3000',
      `${port.file}:${port.line}`,
    ),
  ];
}

/** Returns what the options say about the ports of new clusters and members. A test stays away from the ports of development. */
export function portOptions({ clientPort, isIsolated }: Pick<RunOptions, 'clientPort' | 'isIsolated'>): PortOptions {
  if (isIsolated)
    return { first: clientPort, start: 10 * randomInt(portOffsetMax / 100, portOffsetMax / 20), known: null };
  return { first: clientPort, start: 0, known: knownClustersFolder(process.env) };
}

/**
 * Loads the generated clusters of these specs, or creates the clusters with these links. Returns the clusters by name. The ports of the
 * `starting` specs are free.
 */
export async function clustersOf(
  specs: readonly Spec[],
  store: ClusterStore,
  starting: readonly Spec[],
  links: WantedLinks,
  ports: PortOptions,
): Promise<Result<ReadonlyMap<string, GeneratedCluster>, string>> {
  const clusters = new Map<string, GeneratedCluster>();
  for (const { cluster: name, clusterMembers, command } of specs) {
    if (name === null || clusters.has(name)) continue;
    const members = starting.filter((spec) => spec.cluster === name).map((spec) => spec.name);
    const peers = linksOf({ clusterMembers, command }, links);
    const cluster = await loadOrCreateCluster(store, name, clusterMembers, members, peers, ports);
    if (!cluster.ok) return cluster;
    clusters.set(name, cluster.value);
  }
  return ok(clusters);
}

/** Reports and deletes the data of generated clusters. An etcd with its own data folder keeps its data. */
export async function deleteClusterData(
  specs: readonly Spec[],
  store: ClusterStore,
  links: WantedLinks,
  ports: PortOptions,
  report: Report,
): Promise<Result<void, string>> {
  const clusters = new Map(specs.flatMap((spec) => (spec.cluster === null ? [] : [[spec.cluster, spec] as const])));
  for (const [name, spec] of clusters) {
    const renewed = await renewCluster(store, name, linksOf(spec, links), ports.first, (message) =>
      report(`--fresh: ${message}`),
    );
    if (!renewed.ok) return renewed;
  }
  const own = specs.filter(({ command, cluster }) => cluster === null && programOf(command) === 'etcd');
  if (own.length > 0) {
    const names = own.map(({ name }) => name).join(', ');
    report(
      qualifier(
        'ignored-setting',
        `--fresh keeps the data of ${names}: it resets only generated clusters (-m, --members), so delete other data folders by hand`,
      ),
    );
  }
  return ok(undefined);
}

/** How the members of new clusters reach each other. */
export interface WantedLinks {
  readonly route: PeerLinks['route'];
  /** True if the members get certificates. Without certificates, the members' command line decides. */
  readonly tls: boolean;
}

function linksOf(
  { clusterMembers, command }: Pick<Spec, 'clusterMembers' | 'command'>,
  { route, tls }: WantedLinks,
): PeerLinks {
  // A cluster of one member has no links.
  return { route: clusterMembers.length > 1 ? route : 'direct', scheme: tls ? 'https' : peerScheme(command) };
}
