/** Turns the text of `clusterctl.yaml` into settings, collecting every problem with its line and column. */

import { toJSONSchema } from 'zod';
import { type Complaint, readYaml } from '../../base/files/checked-yaml.ts';
import type { Problem } from '../../base/files/problem.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import type { ReadScalar } from '../../base/files/yaml-values.ts';
import { ok, type Result } from '../../base/result.ts';
import { findCycles } from '../dependency-order.ts';
import type { Spec } from '../plan.ts';
import { toChecks, toTiming } from '../ready/check-schema.ts';
import { serviceKeys, toService } from '../services/schema.ts';
import {
  type ClusterTraits,
  captures,
  clustersWith,
  type DeclaredCluster,
  isListed,
  memberKindOf,
  reportsCommit,
} from './clusters.ts';
import {
  configSchema,
  type DeclaredFiles,
  declaredFilesSchema,
  knownKeys,
  type RawCluster,
  type RawConfig,
  userSchema,
} from './schema.ts';
import { type Config, type DashboardConfig, dependenciesOf, emptyConfig, type KeyProblem } from './settings.ts';
import { durationMs } from './value-schemas.ts';

export interface ParsedConfig {
  /** Empty if there are problems. */
  readonly config: Config;
  readonly problems: readonly Problem[];
}

/** All processes that exist, whether they are to run now or not. */
export interface KnownProcesses {
  readonly entries: readonly string[];
  readonly specs: readonly Pick<Spec, 'name' | 'entry'>[];
}

/** Validates key bindings. The caller supplies this, because only the dashboard knows its actions. */
export type CheckKeys = (keys: DashboardConfig['keys']) => readonly KeyProblem[];

/** Parses the file and checks the names in the file against `known`, unless `known` is null. Never throws on user input. */
export function parseConfig(
  file: string,
  text: string,
  known: KnownProcesses | null,
  checkKeys: CheckKeys = () => [],
): ParsedConfig {
  const read = readYaml(file, text, { schema: configSchema, keysAt, nameOf, readScalar });
  if (!read.ok) return { config: emptyConfig, problems: read.error };
  const config = toConfig(read.value.data);
  const problems = read.value.problemsOf([
    ...(known === null
      ? []
      : [
          ...unknownNames(config, known),
          ...cycles(config, known),
          ...sharedMembers(config, known),
          ...wrongMemberKinds(config, known),
        ]),
    ...wrongKeys(config.dashboard, checkKeys),
  ]);
  return { config: problems.length > 0 ? emptyConfig : config, problems };
}

/** Parses only the keys that name other files, so that an error elsewhere does not change which run a command means. */
export function parseDeclaredFiles(file: string, text: string): Result<DeclaredFiles, readonly Problem[]> {
  const read = readYaml(file, text, { schema: declaredFilesSchema, keysAt, nameOf });
  return read.ok ? ok(read.value.data) : read;
}

/** Parses the user's own file, which applies to all runs. `dashboard` is empty if there are problems. */
export function parseDashboardConfig(
  file: string,
  text: string,
  checkKeys: CheckKeys,
): { readonly dashboard: DashboardConfig; readonly problems: readonly Problem[] } {
  const read = readYaml(file, text, { schema: userSchema, keysAt, nameOf, readScalar });
  if (!read.ok) return { dashboard: emptyConfig.dashboard, problems: read.error };
  const dashboard = toDashboardConfig(read.value.data);
  const problems = read.value.problemsOf([...wrongKeys(dashboard, checkKeys)]);
  return { dashboard: problems.length > 0 ? emptyConfig.dashboard : dashboard, problems };
}

/** Reads variables and patterns verbatim: `VERSION: 1.10` must not become 1.1, nor `leader: true` a boolean. */
const readScalar: ReadScalar = ({ value, source }, path) => {
  const isVariable = path.at(-2) === 'env' && path.length === (path[0] === 'defaults' ? 3 : 4);
  const isRole =
    path[0] === 'clusters' && path.length > 2 && /^(?:leader|follower|candidate)$/.test(String(path.at(-1)));
  const isContent = path.at(-2) === 'ready' && path.at(-1) === 'contains';
  return (isVariable || isRole || isContent) && value !== null ? (source ?? String(value)) : value;
};

/** Returns the JSON Schema (draft 2020-12) of the file, for editors. */
export function configJsonSchema(): object {
  return toJSONSchema(configSchema, { io: 'input' });
}

function keysAt(path: YamlPath): readonly string[] {
  if (path.length === 0) return knownKeys.file;
  if (path.length === 2 && path[0] === 'services') return serviceKeys;
  if (path.length > 1 && path[0] === 'clusters') return path.length === 2 ? knownKeys.cluster : knownKeys.roleLog;
  if (path.length === 1 && path[0] === 'defaults') return knownKeys.defaults;
  if (path.length === 2 && path[0] === 'defaults' && path[1] === 'etcd') return knownKeys.etcd;
  if (path.length === 3 && path[0] === 'processes' && path[2] === 'etcd') return knownKeys.etcdOfProcess;
  return path.length === 2 && path[0] === 'processes' ? knownKeys.process : [];
}

/** Returns a name such as `web.grace`. */
function nameOf(path: YamlPath): string {
  return (path[0] === 'processes' && path.length > 1 ? path.slice(1) : path).map(String).join('.');
}

function* unknownNames(config: Config, { entries, specs }: KnownProcesses): Generator<Complaint> {
  const names = new Set([...entries, ...specs.map((spec) => spec.name)]);
  // Another formation may have more instances of an entry.
  const isKnown = (name: string) => names.has(name) || entries.includes(name.replace(/\.[1-9]\d{0,2}$/, ''));
  const hint = `there are ${[...names].join(', ')}`;
  const services = config.services.map(({ name }) => name);
  const taken = [
    ...specs.flatMap(({ name, entry }) => [name, entry]),
    ...config.groups.keys(),
    ...config.clusters.map(({ name }) => name),
  ];
  for (const name of services.filter((service) => taken.includes(service))) {
    const message = `services: ${name} is already the name of a process, group or cluster`;
    yield { path: ['services', name], target: 'key', message, hint: 'choose another name' };
  }
  for (const [name, members] of config.groups) {
    const path = ['groups', name];
    if (isKnown(name))
      yield { path, target: 'key', message: `groups: ${name} is a process`, hint: 'choose another name' };
    for (const [index, member] of members.entries()) {
      const message = `groups.${name}: there is no process ${member}`;
      if (!isKnown(member)) yield { path: [...path, index], target: 'value', message, hint };
    }
  }
  for (const [name, { dependsOn, replicas }] of config.processes) {
    if (!isKnown(name)) {
      yield { path: ['processes', name], target: 'key', message: `there is no process ${name}`, hint };
    } else if (replicas !== null && !entries.includes(name)) {
      const message = `${name}.replicas: ${name} is a single instance`;
      yield {
        path: ['processes', name, 'replicas'],
        target: 'key',
        message,
        hint: 'set replicas under the name of its Procfile entry',
      };
    }
    for (const [index, other] of dependsOn.entries()) {
      if (isKnown(other) || config.groups.has(other) || services.includes(other)) continue;
      const path = ['processes', name, 'dependsOn', index];
      yield {
        path,
        target: 'value',
        message: `${name}.dependsOn: there is no process ${other}`,
        hint: [hint, ...services].join(', '),
      };
    }
  }
  for (const cluster of config.clusters) {
    for (const key of ['members', 'learners', 'witnesses'] as const) {
      for (const [index, member] of cluster[key].entries()) {
        const message = `clusters.${cluster.name}.${key}: there is no process ${member}`;
        if (!isKnown(member)) yield { path: ['clusters', cluster.name, key, index], target: 'value', message, hint };
      }
    }
  }
}

function* wrongMemberKinds({ clusters }: Config, { specs }: KnownProcesses): Generator<Complaint> {
  for (const cluster of clusters) {
    const { name, learners, witnesses } = cluster;
    const about = (key: string, problem: string, hint: string): Complaint => ({
      path: ['clusters', name, key],
      target: 'value',
      message: `clusters.${name}.${key}: ${problem}`,
      hint,
    });
    const members = specs.filter((spec) => isListed(spec, cluster.members));
    for (const key of ['learners', 'witnesses'] as const) {
      const stranger = specs.find((spec) => isListed(spec, cluster[key]) && !members.includes(spec));
      if (stranger !== undefined) yield about(key, `${stranger.name} is not a member`, 'add it to members too');
    }
    const both = members.find((spec) => isListed(spec, learners) && isListed(spec, witnesses));
    if (both !== undefined)
      yield about('witnesses', `${both.name} is a learner already`, 'a witness votes, and a learner does not');
    else if (members.length > 0 && members.every((spec) => memberKindOf(cluster, spec) !== undefined))
      yield about(
        witnesses.length > 0 ? 'witnesses' : 'learners',
        'no member is left that can lead',
        'name single instances, as in [kv.3]',
      );
  }
}

function* sharedMembers({ clusters }: Config, { specs }: KnownProcesses): Generator<Complaint> {
  for (const spec of specs) {
    const [first, second] = clustersWith(clusters, spec);
    if (first === undefined || second === undefined) continue;
    const message = `clusters.${second.name}.members: ${spec.name} is a member of ${first.name} already`;
    yield {
      path: ['clusters', second.name, 'members'],
      target: 'value',
      message,
      hint: 'a process can belong to only one cluster',
    };
  }
}

function* cycles(config: Config, { specs }: KnownProcesses): Generator<Complaint> {
  const all = new Map(specs.map((spec) => [spec.name, dependenciesOf(config, spec, specs)]));
  for (const cycle of findCycles(all)) {
    const [first = ''] = cycle;
    const entry = specs.find((spec) => spec.name === first)?.entry ?? first;
    const owner = (config.processes.get(first)?.dependsOn.length ?? 0) > 0 ? first : entry;
    const path = ['processes', owner, 'dependsOn'];
    const chain = [...cycle, first].join(' waits for ');
    const message = `${owner}.dependsOn: dependency cycle: ${chain}`;
    yield { path, target: 'value', message, hint: 'remove one of these dependencies' };
  }
}

function* wrongKeys({ keys }: DashboardConfig, checkKeys: CheckKeys): Generator<Complaint> {
  for (const { name, index, target, message, hint } of checkKeys(keys)) {
    const path = index === null ? ['keys', name] : ['keys', name, index];
    yield { path, target, message: `keys: ${message}`, ...(hint !== undefined && { hint }) };
  }
}

function toConfig(raw: RawConfig): Config {
  return {
    ...(raw.basePort !== undefined && { basePort: raw.basePort }),
    ...(raw.envRules !== undefined && { envRules: raw.envRules }),
    ...(raw.recovery !== undefined && { recovery: raw.recovery }),
    defaults: raw.defaults ?? emptyConfig.defaults,
    processes: new Map(Object.entries(raw.processes ?? {})),
    groups: new Map(Object.entries(raw.groups ?? {})),
    ...(raw.testHosts && { testHosts: raw.testHosts }),
    services: Object.entries(raw.services ?? {}).map(([name, service]) => toService(name, service)),
    clusters: Object.entries(raw.clusters ?? {}).map(([name, cluster]) => toCluster(name, cluster)),
    dashboard: toDashboardConfig(raw),
  };
}

function toCluster(name: string, raw: RawCluster): DeclaredCluster {
  const { members, learners = [], witnesses = [], log, path = null, term: termPath = null, commit: commitPath } = raw;
  const { leader = '', follower = null, candidate = null } = log ?? raw;
  const patterns = { leader, follower, candidate };
  const [check] = toChecks(raw);
  const hasTerms = termPath !== null || captures(leader, 'term');
  const infersTerms = !hasTerms && log !== undefined && captures(candidate, 'term');
  const { remove, add, moveLeader, commandTimeout = '15s' } = raw;
  const commands = { remove, add, moveLeader, timeoutMs: durationMs(commandTimeout) };
  const traits: ClusterTraits = {
    mayBeRaft: (hasTerms || infersTerms) && raw.raft !== false,
    hasCommit: reportsCommit(commitPath, patterns),
    ...(infersTerms && { infersTerms }),
    ...(log !== undefined && follower === null && { infersStepDowns: true }),
    isPersistent: raw.persistent ?? true,
    ...(raw.needsMajority === true && { needsMajority: true }),
    ...(raw.snapshotEvery !== undefined && { snapshotEvery: raw.snapshotEvery }),
    ...(raw.installed !== undefined && { installedPattern: raw.installed }),
    ...(remove !== undefined && add !== undefined && { changesMembers: true }),
    ...(moveLeader !== undefined && { movesLeader: true }),
  };
  const cluster = {
    name,
    members,
    learners,
    witnesses,
    patterns,
    traits,
    ...((remove ?? add ?? moveLeader) !== undefined && { commands }),
  };
  if (check === undefined || check.type === 'port') return { ...cluster, question: null };
  // Commands are run less often, because each command is a new process.
  const timing = { intervalMs: check.type === 'exec' ? 500 : 250, timeoutMs: 2_000, ...toTiming(raw) };
  return { ...cluster, question: { ...check, path, termPath, commitPath, ...timing } };
}

function toDashboardConfig({ tui, theme, keys }: Pick<RawConfig, 'tui' | 'theme' | 'keys'>): DashboardConfig {
  return { tui: tui ?? null, theme: theme ?? null, keys: keys ?? {} };
}
