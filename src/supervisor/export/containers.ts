/** Converts the instances of an application to container workloads: clusters of real etcd, and services. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import { shellWord, shellWords } from '../../base/shell/shell-word.ts';
import { commandOption, runsEtcdMember } from '../etcd/endpoint.ts';
import { programWord } from '../plan.ts';
import { firstCommand } from '../procfile/first-command.ts';
import type { ReadyCheck } from '../ready/check.ts';
import { requestVariables } from '../ready/request.ts';
import { resolveReady } from '../ready/setting.ts';
import type { Unit } from './application.ts';

type Variables = Readonly<Record<string, string>>;

/** What clusters and services have in common. Their replicas are alike, so the first instance stands for all. */
export interface Workload {
  /** A DNS label. */
  readonly name: string;
  readonly unit: Unit;
  readonly replicas: number;
  readonly env: Variables;
  /** The variables that come from env files. */
  readonly secrets: Variables;
  /** The names of the workloads that start first. */
  readonly dependsOn: readonly string[];
}

export interface Cluster extends Workload {
  /** The user's flags, without those that name places on this machine. */
  readonly flags: readonly string[];
}

export interface Service extends Workload {
  /** For `/bin/sh -c`, in the working folder of the image. */
  readonly script: string;
  readonly ready: ReadyCheck;
  /** The port of its ready check, or else its PORT. */
  readonly port: number | null;
}

export interface Containers {
  readonly clusters: readonly Cluster[];
  readonly services: readonly Service[];
  /** What will differ from a run on this machine, whichever engine it is. */
  readonly warnings: readonly string[];
}

/** CLUSTERCTL_STATE_DIR in a container. No other folder exists in most images and can be written by every user. */
export const stateDir = '/tmp';
/** These flags of etcd name places on this machine. The export chooses its own. */
const placeFlag =
  /^(?:name|(?:data|wal)-dir|(?:listen|(?:initial-)?advertise)-.*urls|initial-cluster(?:-token|-state)?|discovery.*)$/;
/** These need files that no image has, change how members are reached, or are harmful at every restart. */
const refusedFlag = /-file$|auto-tls$|cert-auth$|^auth-token$|^force-new-cluster$/;
const thisMachine = /\blocalhost\b|\b127\.0\.0\.1\b|\[::1\]/;
/** Words that only a shell understands, so that `exec` cannot run them. */
const shellSyntax = /^(?:[({}!.:]|fi|done|esac|exec|exit|wait|cd|eval|export|set|trap|read|true|false)?$/;

/** Returns the workloads in file order, or all errors. `root` is the build context of the image. */
export function containersOf(units: readonly Unit[], root: string): Result<Containers, string[]> {
  const groups = new Map<string, Unit[]>();
  for (const unit of units) groups.set(groupOf(unit), [...(groups.get(groupOf(unit)) ?? []), unit]);
  const names = new Map([...groups.values()].flatMap((group) => group.map(({ entry }) => [entry, nameOf(group)])));
  const clusters: Cluster[] = [];
  const services: Service[] = [];
  const errors: string[] = [];
  const warnings: string[] = [];
  for (const group of groups.values()) {
    const [unit] = group;
    if (unit === undefined) continue;
    const workload = workloadOf(unit, group, names);
    const made = runsEtcdMember(unit.command) ? clusterOf(workload) : serviceOf(workload, root);
    if (!made.ok) {
      errors.push(`${unit.entry}: ${made.error}`);
      continue;
    }
    if ('flags' in made.value) clusters.push(made.value);
    else services.push(made.value);
    warnings.push(...differences(made.value, group).map((text) => `${unit.entry}: ${text}`));
  }
  return errors.length > 0 ? err(errors) : ok({ clusters, services, warnings });
}

/** Members whose command lines name the same peers are one cluster, although each has an entry of its own. */
function groupOf({ entry, command, env }: Unit): string {
  const peers = runsEtcdMember(command) ? commandOption(command, env)('initial-cluster') : null;
  return peers === null ? `entry ${entry}` : `peers ${peers.split(',').sort()}`;
}

function nameOf(group: readonly Unit[]): string {
  const [entry = '', ...others] = new Set(group.map((unit) => unit.entry));
  return dnsLabel(others.length === 0 ? entry : entry.replace(/\d+$/, ''));
}

/** Returns a name that every engine accepts as a host name. Different texts may get the same one. */
export function dnsLabel(text: string): string {
  const words = text.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return (/^[a-z]/.test(words[0] ?? '') ? words : ['x', ...words]).join('-');
}

export function hasSecrets({ secrets }: Workload): boolean {
  return Object.keys(secrets).length > 0;
}

/** Whether the service mentions CLUSTERCTL_STATE_DIR, and leaves its value to the export. */
function usesStateDir({ script, ready, unit: { env, templates = {} } }: Service): boolean {
  const texts = [script, ready.type === 'exec' ? ready.command : '', ...Object.values(templates)];
  return !('CLUSTERCTL_STATE_DIR' in env) && texts.some((text) => /\$\{?CLUSTERCTL_STATE_DIR\b/.test(text));
}

function workloadOf(unit: Unit, group: readonly Unit[], names: ReadonlyMap<string, string>): Workload {
  const name = nameOf(group);
  const variables = Object.entries(unit.env).filter(([key]) => key !== 'PS' || group.length === 1);
  const needed = group.flatMap(({ dependsOn }) => dependsOn.flatMap(({ entry }) => names.get(entry) ?? []));
  return {
    name,
    unit,
    replicas: group.length,
    env: Object.fromEntries(variables.filter(([key]) => !unit.fromEnvFiles.includes(key))),
    secrets: Object.fromEntries(variables.filter(([key]) => unit.fromEnvFiles.includes(key))),
    dependsOn: [...new Set(needed)].filter((other) => other !== name),
  };
}

/** etcd's image has no shell, so the command must consist of plain words. A member gets only etcd's own variables. */
function clusterOf(workload: Workload): Result<Cluster, string> {
  const { command } = workload.unit;
  const [program, ...words] = shellWords(command.replace(/^exec\s+/, '')) ?? [];
  if (program !== programWord(command) || /[$`<>|&;]/.test(command.replace(/'[^']*'/g, '')))
    return err("etcd's image has no shell: write the command as etcd and plain flags, and variables under env");
  const flags: string[] = [];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!placeFlag.test(flagIn(word))) flags.push(word);
    else if (!word.includes('=')) words.shift();
  }
  const forEtcd = (variables: Variables) =>
    Object.fromEntries(Object.entries(variables).filter(([key]) => /^ETCD_/.test(key) && !placeFlag.test(flagIn(key))));
  const [env, secrets] = [forEtcd(workload.env), forEtcd(workload.secrets)];
  const refused = [...flags, ...Object.keys({ ...env, ...secrets })].find((word) => refusedFlag.test(flagIn(word)));
  if (refused === undefined) return ok({ ...workload, flags, env, secrets });
  return err(`${refused.split('=')[0]} cannot be exported: leave it out, and add it to the exported files by hand`);
}

/** Returns the name of the flag that a word or a variable sets, or '' if it sets none. */
function flagIn(word: string): string {
  const [, flag, variable = ''] = /^(?:--?([a-z-]+)|ETCD_(\w+))/.exec(word) ?? [];
  return flag ?? variable.toLowerCase().replaceAll('_', '-');
}

function serviceOf(workload: Workload, root: string): Result<Service, string> {
  const { command, cwd, env } = workload.unit;
  const prefix = root.replace(/\/?$/, '/');
  if (!`${cwd}/`.startsWith(prefix))
    return err(`its cwd ${cwd} is not below ${root}, so the image would not have it: move the folder there`);
  const folder = cwd.slice(prefix.length);
  const own = Number(env['PORT']) || null;
  const resolved = resolveReady(workload.unit.ready ?? { type: 'started' }, own, env);
  if (!resolved.ok) return resolved;
  const check = resolved.value;
  const asked = check.type === 'port' ? check.port : check.type === 'http' ? localPort(check.url) : null;
  const ready = check.type === 'exec' ? { ...check, command: inFolder(folder, check.command) } : check;
  return ok({ ...workload, script: inFolder(folder, withExec(command) ?? command), ready, port: asked ?? own });
}

function inFolder(folder: string, command: string): string {
  return folder === '' ? command : `cd ${shellWord(`./${folder}`)} || exit; ${command}`;
}

/** Returns the port of an address on this machine, or null if it is elsewhere. */
export function localPort(url: string): number | null {
  const { hostname, port, protocol } = new URL(url);
  return thisMachine.test(hostname) ? Number(port || (protocol === 'https:' ? 443 : 80)) : null;
}

/**
 * Returns the line with `exec` before its last program, or null if that is impossible. Container engines send the stop
 * signal to one process, and a shell does not forward it.
 */
function withExec(line: string): string | null {
  let start = 0;
  for (let first = firstCommand(line); first.operator !== null; first = firstCommand(line.slice(start))) {
    if (first.operator === '|' || first.operator === '&') return null;
    start += first.end + first.operator.length;
  }
  const at = start + (/^\s*(?:\w+=[^\s'"`(\\]*\s+)*/.exec(line.slice(start))?.[0].length ?? 0);
  const { word } = firstCommand(line.slice(at));
  if (word === 'exec') return line;
  return shellSyntax.test(word) || word.includes('=') ? null : `${line.slice(0, at)}exec ${line.slice(at)}`;
}

function differences(workload: Cluster | Service, group: readonly Unit[]): string[] {
  const { unit, env, secrets, replicas } = workload;
  const shapes = new Set(group.map(shapeOf));
  const unlike =
    shapes.size > 1
      ? ['its instances have different settings, and all get those of the first: give each an entry of its own']
      : [];
  if ('flags' in workload) return unlike;
  const local = Object.entries({ 'its command': unit.command, ...env, ...secrets }).filter(([, text]) =>
    thisMachine.test(text),
  );
  const found = [
    local.length > 0 &&
      `localhost (in ${local.map(([key]) => key).join(', ')}) will be its own container: ` +
        'listen on 0.0.0.0, and reach others at $CLUSTERCTL_HOST_NAME',
    replicas > 1 && /\$\{?PS\b/.test(unit.command) && 'replicas are identical, so they get no PS: use $HOSTNAME',
    /\$\{?CLUSTERCTL_PORT_\w+_\d+(?:_|\b)/.test(unit.command) &&
      'replicas are identical, so it cannot reach a single one by its port: give each an entry of its own',
    usesStateDir(workload) &&
      `CLUSTERCTL_STATE_DIR will be ${stateDir} of its own container, and be lost with it: mount a volume there`,
    'PATH' in unit.env && 'its PATH replaces that of the image: remove PATH from its env',
    workload.ready.type === 'http' &&
      (workload.ready.contains ?? workload.ready.json) !== undefined &&
      'the engine checks only the status of its ready check, not the body: use exec',
    workload.ready.type === 'http' &&
      (workload.ready.headers !== undefined || requestVariables(workload.ready).length > 0) &&
      'the headers and variables of its ready check are not exported: use exec',
    workload.ready.type === 'log' &&
      'containers have no log check, so it counts as ready at once: check a port or a URL',
    !unit.finishes &&
      withExec(unit.command) === null &&
      'only its shell will get the stop signal: use a script that starts the program with exec',
  ];
  return [...unlike, ...found.filter((text) => text !== false)];
}

/** Returns what replicas must have in common, as a text. */
function shapeOf(unit: Unit): string {
  const { command, cwd, graceMs, stopSignal, restart, tty, ready } = unit;
  const env = Object.fromEntries(Object.entries(unit.env).filter(([key]) => !/^(?:PS$|PORT$|PORT_)/.test(key)));
  if (!runsEtcdMember(command)) return JSON.stringify([env, cwd, graceMs, stopSignal, restart, tty, ready]);
  const made = clusterOf({ name: '', unit, replicas: 1, env, secrets: {}, dependsOn: [] });
  return JSON.stringify(made.ok ? [made.value.flags, made.value.env] : made.error);
}
