/** Decides what runs: entries, formation and chosen names become specs, one per instance. Pure. */
import { err, ok, type Result } from '../base/result.ts';
import { countOf, type Formation } from './formation.ts';
import type { Entry } from './procfile/parse.ts';

/** One instance to run. Everything about it is decided except what only the machine knows: paths and free ports. */
export interface Spec {
  /** Unique among the specs: `web`, `web.2` in a formation, or `etcd2` in a generated cluster. */
  readonly name: string;
  readonly entry: string;
  /** The number of this instance within its entry, from 1. */
  readonly instance: number;
  readonly command: string;
  /** Selects the colour. */
  readonly colourIndex: number;
  /** The value of PORT, or null if the supervisor does not set it. */
  readonly port: number | null;
  /** Variables that are added to the supervisor's own environment. */
  readonly env: Readonly<Record<string, string>>;
  /** The generated etcd cluster that this instance belongs to, or null if it runs exactly as its command says. */
  readonly cluster: string | null;
  /** All members of that cluster, including those that are not to run now. */
  readonly clusterMembers: readonly string[];
}

export interface PlanOptions {
  readonly formation: Formation | null;
  /** The names of the entries or instances to run. Empty means all. */
  readonly only: readonly string[];
  /** PORT of the first entry. */
  readonly basePort: number;
  /** False leaves PORT alone. */
  readonly setPorts: boolean;
  /** Whether an etcd without addresses gets a generated cluster even without a formation, not the default ports. */
  readonly isIsolated?: boolean;
  /** Makes one entry a cluster of this size, without renaming the others. The entry must pass `isGenerable`. */
  readonly members?: { readonly entry: string; readonly count: number };
  readonly scaled?: Scaled;
  /** The settings, keyed by entry. Their count applies unless the formation names the entry or leaves it out. */
  readonly settings?: ReadonlyMap<string, { readonly replicas: number | null }>;
}

/** The counts set by `scale`, keyed by entry. Existing instances keep their names. */
export type Scaled = ReadonlyMap<string, number>;

/** The distance between the ports of two entries, as in goreman and foreman. Instances of one entry are 1 apart. */
export const portStep = 100;
/** The lowest base port for `auto`. It ends in 1, because the ports of generated clusters end in 9 and 0. */
export const autoBasePortMin = 13_001;
export const portMax = 65_535;

/** Returns the specs in file order, or every reason why there are none. */
export function planProcesses(entries: readonly Entry[], options: PlanOptions): Result<readonly Spec[], string[]> {
  const errors: string[] = [];
  const { formation } = options;
  if (formation !== null) {
    const unknown = [...formation.counts.keys()].filter((name) => !entries.some((entry) => entry.name === name));
    errors.push(...unknown.map((name) => `formation: no entry ${name} (entries: ${namesOf(entries)})`));
  }
  const all = entries.flatMap((entry) => instancesOf(entry, options, errors));
  const chosen = (spec: Spec) => options.only.includes(spec.name) || options.only.includes(spec.entry);
  const known = new Set([...entries.map((entry) => entry.name), ...all.map((spec) => spec.name)]);
  for (const name of options.only) {
    if (!known.has(name)) errors.push(`unknown proc: ${name} (entries: ${namesOf(entries)})`);
  }
  const specs = options.only.length === 0 ? all : all.filter(chosen);
  const names = new Set<string>();
  for (const spec of specs) {
    if (names.has(spec.name)) errors.push(`two processes would be called ${spec.name}: rename an entry`);
    names.add(spec.name);
    if (spec.port !== null && spec.port > portMax) {
      errors.push(`PORT of ${spec.name} would be ${spec.port}: choose a smaller base port, or --set-ports=false`);
    }
  }
  if (errors.length === 0 && specs.length === 0)
    errors.push('nothing to run: the formation leaves no instance: give an entry a count above 0 with -m or replicas');
  return errors.length > 0 ? err(errors) : ok(specs);
}

function instancesOf(entry: Entry, options: PlanOptions, errors: string[]): Spec[] {
  const { formation } = options;
  const size = options.members?.entry === entry.name ? options.members.count : null;
  const replicas = options.settings?.get(entry.name)?.replicas ?? null;
  const count = options.scaled?.get(entry.name) ?? size ?? countOf(formation, entry.name, replicas);
  const conflict = conflictingEtcdFlag(entry.command);
  const isNumbered = formation !== null || size !== null || replicas !== null;
  const generated = (isNumbered || options.isIsolated === true) && isGenerable(entry.command);
  if (conflict !== null && count > 1) {
    errors.push(
      `formation: ${entry.name} sets ${conflict} itself, so its instances would be one member: remove the flag`,
    );
  }
  if (!generated && count > 1 && isGenerable(entry.command))
    errors.push(
      `${entry.name} runs on etcd's default ports, so it cannot grow: start it with -m all=1,${entry.name}=1`,
    );
  const members = !generated
    ? []
    : memberNames(entry.name, count).map((name, at) => (at > 0 || isNumbered ? name : entry.name));
  return Array.from({ length: count }, (_, at) => {
    const instance = at + 1;
    const port = options.setPorts ? options.basePort + portStep * entry.index + at : null;
    return {
      name: members[at] ?? (!isNumbered && at === 0 ? entry.name : `${entry.name}.${instance}`),
      entry: entry.name,
      instance,
      command: entry.command,
      colourIndex: entry.index + (generated ? at : 0),
      port,
      env: { ...(port !== null && { PORT: String(port) }), PS: `${entry.name}.${instance}` },
      cluster: generated ? entry.name : null,
      clusterMembers: members,
    };
  });
}

/** Whether the command runs an etcd that leaves its name, data and addresses to the supervisor. */
export function isGenerable(command: string): boolean {
  return programOf(command) === 'etcd' && conflictingEtcdFlag(command) === null;
}

function namesOf(entries: readonly Entry[]): string {
  return entries.map((entry) => entry.name).join(', ');
}

/** Returns the specs of a cluster without a Procfile. Its members are etcd1 … etcdN. */
export function planMembers(count: number, flags = ''): readonly Spec[] {
  const members = memberNames('etcd', count);
  return members.map((name, at) => ({
    name,
    entry: 'etcd',
    instance: at + 1,
    command: `exec etcd ${flags}`.trimEnd(),
    colourIndex: at,
    port: null,
    env: { PS: `etcd.${at + 1}` },
    cluster: 'etcd',
    clusterMembers: members,
  }));
}

function memberNames(cluster: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${cluster}${at + 1}`);
}

/** Returns the base name of a command's program, skipping assignments and `exec`. Empty if there is none. */
export function programOf(command: string): string {
  return programWord(command).split('/').at(-1) ?? '';
}

/** Returns the same word as it is written: with its folder, if the command names one instead of relying on PATH. */
export function programWord(command: string): string {
  const words = command.split(/\s+/).filter((word) => word !== '');
  return words.find((word) => word !== 'exec' && !/^\w+=/.test(word)) ?? '';
}

/** Flags that would contradict the variables of a generated member; etcd refuses to start with both. */
const memberFlags = [
  'name',
  'data-dir',
  'config-file',
  'listen-peer-urls',
  'listen-client-urls',
  'initial-advertise-peer-urls',
  'advertise-client-urls',
  'initial-cluster',
  'initial-cluster-token',
  'initial-cluster-state',
  'discovery',
  'discovery-srv',
  'discovery-token',
];

function conflictingEtcdFlag(command: string): string | null {
  if (programOf(command) !== 'etcd') return null;
  const flags = command.split(/\s+/).map((word) => /^--?([a-z-]+)(?:=|$)/.exec(word)?.[1] ?? '');
  const found = flags.find((flag) => memberFlags.includes(flag));
  return found === undefined ? null : `--${found}`;
}
