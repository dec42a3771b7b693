/** Works out what the options choose to run: entries of the Procfile, or members of a generated cluster. */
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { err, ok, type Result } from '../base/result.ts';
import { loadOrCreateCluster, type PortOptions, renewCluster } from '../supervisor/etcd/cluster-state.ts';
import { knownClustersFolder } from '../supervisor/etcd/known-clusters.ts';
import { type GeneratedCluster, type PeerLinks, peerScheme } from '../supervisor/etcd/members.ts';
import { countOf, type Formation } from '../supervisor/formation.ts';
import { planMembers, planProcesses, programOf, type Spec } from '../supervisor/plan.ts';
import { checkTrust } from './file-trust.ts';
import { defaultBasePort, procfileOf, type RunOptions, stateDirOf } from './options.ts';
import { readProcfile } from './read-procfile.ts';
import { type Refusal, type Say, sayAll } from './say.ts';

/** Returns the options of the same run with entries, instances or members that it had left out. `entries` are those of the Procfile. */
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

/** Everything that could run, whether it is to run now or not. */
export interface Planned {
  /** What is to run, in file order. */
  readonly specs: readonly Spec[];
  /** All specs of the same formation. */
  readonly all: readonly Spec[];
  /** The names in the Procfile. A generated cluster has none. */
  readonly entries: readonly string[];
}

/** Returns what to run. `added` are the variables that env files set. */
export function planAll(
  options: RunOptions,
  added: Readonly<Record<string, string>>,
  say: Say,
): Result<Planned, Refusal> {
  const planned = options.members === null ? planFile(options, added, say) : planCluster(options, options.members, say);
  const hasCluster = planned.ok && planned.value.specs.some((spec) => spec.cluster !== null);
  if (!hasCluster || options.stateDir !== null) return planned;
  const trust = checkTrust(stateDirOf(options), options);
  if (trust.ok) return planned;
  say(`${trust.error}, or choose a folder for the cluster with --state-dir`);
  return err('failed');
}

function planCluster(options: RunOptions, members: number, say: Say): Result<Planned, Refusal> {
  const clash = (['procfile', 'formation'] as const).find((option) => options[option] !== null);
  if (clash !== undefined) {
    say(`--members makes a cluster without a Procfile: leave out --${clash}, or use -m etcd=${members}`);
    return err('usage');
  }
  const all = planMembers(members, options.etcdFlags);
  const specs = chosenMembers(all, options.names, say);
  return specs.ok ? ok({ specs: specs.value, all, entries: ['etcd'] }) : specs;
}

function planFile(options: RunOptions, added: Readonly<Record<string, string>>, say: Say): Result<Planned, Refusal> {
  const procfile = readProcfile(procfileOf(options), say);
  if (!procfile.ok) return procfile;
  const { entries } = procfile.value;
  const { names, formation, setPorts, isIsolated } = options;
  const basePort = options.basePort ?? basePortIn(options, added) ?? defaultBasePort;
  const choice = { formation, basePort, setPorts, isIsolated };
  const planned = planProcesses(entries, { ...choice, only: names });
  if (planned.ok) {
    const all = names.length === 0 ? planned : planProcesses(entries, { ...choice, only: [] });
    return ok({
      specs: planned.value,
      all: all.ok ? all.value : planned.value,
      entries: entries.map((entry) => entry.name),
    });
  }
  sayAll(planned.error, say);
  return err('failed');
}

function chosenMembers(members: readonly Spec[], names: readonly string[], say: Say): Result<readonly Spec[], Refusal> {
  const unknown = names.find((name) => !members.some((member) => member.name === name));
  if (unknown === undefined)
    return ok(names.length === 0 ? members : members.filter((one) => names.includes(one.name)));
  say(`unknown proc: ${unknown} (members: ${members.map((member) => member.name).join(', ')})`);
  return err('failed');
}

/**
 * Returns the base port by foreman's rules: PORT in an env file, or else PORT in our own environment. Null if neither is set, if the
 * options name a port, or by goreman's rules, under which only the flag counts.
 */
export function basePortIn(
  options: Pick<RunOptions, 'envRules' | 'basePort'>,
  added: Readonly<Record<string, string>>,
  own: EnvironmentVariables = process.env,
): number | null {
  if (options.envRules !== 'foreman' || options.basePort !== null) return null;
  const text = added['PORT'] ?? own['PORT'] ?? '';
  return /^\d{1,5}$/.test(text) ? Number(text) : null;
}

/** Returns what the options say about the ports of new clusters. */
export function portOptions({ clientPort }: Pick<RunOptions, 'clientPort'>): PortOptions {
  return { first: clientPort, start: 0, known: knownClustersFolder(process.env) };
}

/**
 * Returns the generated clusters of these specs, keyed by name. They are those of the last start, or new ones with these links. The ports
 * of the specs that are `starting` are free.
 */
export async function clustersOf(
  specs: readonly Spec[],
  stateDir: string,
  starting: readonly Spec[],
  links: WantedLinks,
  ports: PortOptions,
): Promise<Result<ReadonlyMap<string, GeneratedCluster>, string>> {
  const clusters = new Map<string, GeneratedCluster>();
  for (const { cluster: name, clusterMembers, command } of specs) {
    if (name === null || clusters.has(name)) continue;
    const members = starting.filter((spec) => spec.cluster === name).map((spec) => spec.name);
    const peers = linksOf({ clusterMembers, command }, links);
    const cluster = await loadOrCreateCluster(stateDir, name, clusterMembers, members, peers, ports);
    if (!cluster.ok) return cluster;
    clusters.set(name, cluster.value);
  }
  return ok(clusters);
}

/** Deletes what the generated clusters of these specs have written, after saying so. Data of an etcd that names its own folder stays. */
export async function beginAnew(
  specs: readonly Spec[],
  stateDir: string,
  links: WantedLinks,
  ports: PortOptions,
  say: Say,
): Promise<Result<void, string>> {
  const clusters = new Map(specs.flatMap((spec) => (spec.cluster === null ? [] : [[spec.cluster, spec] as const])));
  for (const [name, spec] of clusters) {
    const renewed = await renewCluster(stateDir, name, linksOf(spec, links), ports.first, (message) =>
      say(`--fresh: ${message}`),
    );
    if (!renewed.ok) return renewed;
  }
  const own = specs.filter(({ command, cluster }) => cluster === null && programOf(command) === 'etcd');
  if (own.length > 0) {
    const names = own.map(({ name }) => name).join(', ');
    say(`warning: --fresh leaves the data of ${names} alone: only generated clusters (-m, --members) begin anew`);
  }
  return ok(undefined);
}

/** How the members of new clusters reach each other. */
export interface WantedLinks {
  readonly route: PeerLinks['route'];
  /** True if the members get certificates. Without them, their command line decides. */
  readonly tls: boolean;
}

function linksOf(
  { clusterMembers, command }: Pick<Spec, 'clusterMembers' | 'command'>,
  { route, tls }: WantedLinks,
): PeerLinks {
  // A cluster of one member has no links.
  return { route: clusterMembers.length > 1 ? route : 'direct', scheme: tls ? 'https' : peerScheme(command) };
}
