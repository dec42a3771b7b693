/** Decides what happens to each process when a running supervisor reads its files again. Pure. */

import { referencedVariables } from '../base/shell/expand.ts';
import { testEndpointsVariable } from '../etcd/member-endpoint.ts';
import { settingRows } from './config/setting-table.ts';
import { endpointsVariable } from './etcd/endpoint.ts';
import { joiningEnv } from './etcd/members.ts';
import type { Spec } from './plan.ts';
import { portMax, portStep } from './plan.ts';
import type { ProcessSpec } from './process/spec.ts';

/** Names of processes. Each process is in exactly one of the lists. */
export interface ReloadPlan {
  readonly start: readonly string[];
  readonly stop: readonly string[];
  /** Processes whose command, folder, environment or terminal has changed. */
  readonly restart: readonly string[];
  /** Processes that keep running, because only the way the supervisor treats them has changed. */
  readonly adjust: readonly string[];
  readonly keep: readonly string[];
}

export function planReload(before: readonly ProcessSpec[], after: readonly ProcessSpec[]): ReloadPlan {
  const old = new Map(before.map((spec) => [spec.name, spec]));
  const fresh = new Set(after.map((spec) => spec.name));
  const plan = { start: [], restart: [], adjust: [], keep: [] } as Record<keyof Omit<ReloadPlan, 'stop'>, string[]>;
  for (const spec of after) {
    const known = old.get(spec.name);
    if (known === undefined) plan.start.push(spec.name);
    else if (!isSameProgram(known, spec)) plan.restart.push(spec.name);
    else if (treatmentText(known) !== treatmentText(spec)) plan.adjust.push(spec.name);
    else plan.keep.push(spec.name);
  }
  return { ...plan, stop: before.filter((spec) => !fresh.has(spec.name)).map((spec) => spec.name) };
}

/** Whether a process can keep running. The process cannot if its command references another process's port that has moved. */
export function isSameProgram(before: ProcessSpec, after: ProcessSpec): boolean {
  const hasMoved = (name: string) => {
    const [old, now] = [before.env[name], after.env[name]];
    return name.startsWith('CLUSTERCTL_PORT_') && old !== undefined && now !== undefined && old !== now;
  };
  return programText(before) === programText(after) && !referencedVariables(after.command).some(hasMoved);
}

/** Returns a comparison key for a program. */
function programText(spec: ProcessSpec): string {
  const { command, cwd, tty, wrapper } = spec;
  const variables = [...ownVariablesOf(spec)].sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([command, cwd, tty, wrapper, restartingSettings(spec), variables]);
}

/**
 * Returns the variables whose change restarts a process. The result omits the address variables, so that adding or removing a
 * process restarts no other process: the other processes get the new addresses at their next start. A generated member's bootstrap
 * settings matter only until the member has data.
 */
export function ownVariablesOf({ env, generated }: ProcessSpec): ReadonlyMap<string, string | undefined> {
  const isLeftOut = (name: string) =>
    name === endpointsVariable ||
    name === testEndpointsVariable ||
    (name === 'ETCDCTL_ENDPOINTS' && env[name] === env[testEndpointsVariable]) ||
    name.startsWith('CLUSTERCTL_PORT_') ||
    (generated !== null && (name === 'ETCD_INITIAL_CLUSTER' || Object.hasOwn(joiningEnv, name)));
  return new Map(Object.entries(env).filter(([name, value]) => value !== undefined && !isLeftOut(name)));
}

function restartingSettings(spec: ProcessSpec): readonly unknown[] {
  const fields = new Map<string, unknown>(Object.entries(spec));
  return settingRows.filter(([, { reload }]) => reload === 'restart').map(([name]) => fields.get(name));
}

/** Covers every field that is not listed here, so that a reload cannot overlook a new field. */
function treatmentText(spec: ProcessSpec): string {
  const { env, readyEnv, greeting, isManual, generated, participant, ...compared } = spec;
  return JSON.stringify(Object.entries(compared).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Returns the specs of `after` with their ports from `before`, so that an entry that only moved in the file is not
 * restarted. New specs avoid those ports and the ports of processes that are about to stop.
 */
export function keepPorts(before: readonly Spec[], after: readonly Spec[]): Spec[] {
  // `web` becomes `web.1` when it gets replicas.
  const keyOf = ({ entry, instance }: Spec) => `${entry} ${instance}`;
  const known = new Map(before.map((spec) => [keyOf(spec), spec.port]));
  const taken = new Set([...known.values()].filter((port) => port !== null));
  return after.map((spec) => {
    if (spec.port === null) return spec;
    const kept = known.get(keyOf(spec)) ?? null;
    const port = kept ?? freePort(spec.port, taken);
    taken.add(port);
    return port === spec.port ? spec : { ...spec, port, env: { ...spec.env, PORT: String(port) } };
  });
}

function freePort(wanted: number, taken: ReadonlySet<number>): number {
  for (let port = wanted; port <= portMax; port += portStep) if (!taken.has(port)) return port;
  for (let port = portMax; port > 0; port--) if (!taken.has(port)) return port;
  return wanted;
}
