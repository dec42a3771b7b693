/** Plans what an export runs: first the portable part, then what a local init system also needs. */

import { delimiter, dirname, isAbsolute, join } from 'node:path';
import { isPacked } from '../../base/own-files.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { referencedVariables } from '../../base/shell/expand.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { portVariables } from '../../run/addresses/variables.ts';
import { endpointOf } from '../../run/etcd/process-endpoint.ts';
import type { RunOptions } from '../../run/options.ts';
import { installedFolders } from '../../run/programs/bundled-folders.ts';
import { etcdFolder } from '../../run/programs/etcd-choice.ts';
import { clustersOf, portOptions } from '../../run/project/planned-specs.ts';
import { processSettings, settingsEnv } from '../../run/project/process-settings.ts';
import { generatedEnv } from '../../run/state/certificates.ts';
import { StateFolder } from '../../run/state/state-folder.ts';
import { portsOf } from '../../supervisor/config/ports.ts';
import { type Config, dependenciesOf, restartPolicy } from '../../supervisor/config/settings.ts';
import { filledIn, isOurs, mentionedIn, withValues } from '../../supervisor/env-file/template.ts';
import { neighbourEnv } from '../../supervisor/etcd/endpoint.ts';
import type { GeneratedCluster } from '../../supervisor/etcd/members.ts';
import { systemPath, type Unit } from '../../supervisor/export/application.ts';
import { withAddresses } from '../../supervisor/export/engine.ts';
import type { ExportEngine, ExportFormat } from '../../supervisor/export/generate.ts';
import { lostSettings } from '../../supervisor/export/lost-settings.ts';
import type { Spec } from '../../supervisor/plan.ts';
import { isProgram } from '../../supervisor/process/direct-command.ts';

/** What the user's files and flags say. */
export interface Exported {
  readonly specs: readonly Spec[];
  readonly config: Config;
  /** The variables of env files. */
  readonly added: Readonly<Record<string, string>>;
  readonly options: RunOptions;
}

/** Returns all instances for an engine for containers, where every replica listens on the ports of the first. */
export function containerUnits(exported: Exported): readonly Unit[] {
  const { specs, config } = exported;
  const firsts = new Map(specs.toReversed().map((spec) => [spec.entry, portsOf(config, spec)]));
  const ports = portVariables(specs.map((spec) => ({ ...spec, ...firsts.get(spec.entry) })));
  return specs.map((spec) => portableUnit(spec, exported, ports));
}

/**
 * Returns an instance without the paths and addresses of this machine. `ports` has the variables for the ports of all
 * instances, and `path` is what a PATH in the instance's settings extends.
 */
function portableUnit(
  spec: Spec,
  { specs, config, added, options }: Exported,
  ports: Readonly<Record<string, string>>,
  path = added['PATH'] ?? systemPath,
): Unit {
  const { all, cwd, ports: named, graceMs, stopSignal } = processSettings(spec, config, options);
  const finishes = (other: Spec) => processSettings(other, config, options).all.ready?.type === 'finished';
  const needed = dependenciesOf(config, spec, specs);
  // The instance gets only the ports that its command mentions. Otherwise every new entry would change the files of all other entries.
  const used = Object.entries(ports).filter(([name]) => referencedVariables(spec.command).includes(name));
  const templates = withValues(settingsEnv(all, { ...added, PATH: path, ...spec.env }), ports);
  const own = { ...Object.fromEntries(used), ...spec.env, ...filledIn(templates, {}) };
  const keepsValue = (key: string) => !Object.hasOwn(own, key) || mentionedIn(all.env[key] ?? '').includes(key);
  return {
    entry: spec.entry,
    instance: spec.instance,
    command: spec.command,
    env: { ...added, ...own },
    templates: Object.fromEntries(
      Object.entries(templates).filter(([, template]) => mentionedIn(template).some(isOurs)),
    ),
    ports: named,
    fromEnvFiles: [...Object.keys(added).filter(keepsValue), ...(all.fromEnvFiles ?? [])],
    cwd,
    // An init system has no signal of its own that could be passed on.
    stopSignal: stopSignal ?? 'SIGTERM',
    graceMs,
    restart: restartPolicy(all),
    maxRestarts: all.restart?.maxRestarts,
    tty: all.tty ?? false,
    ready: all.ready,
    finishes: finishes(spec),
    dependsOn: specs
      .filter((other) => needed.includes(other.name))
      .map((other) => ({ entry: other.entry, instance: other.instance, finishes: finishes(other) })),
  };
}

/** Resolves to all instances, with the PATH, the data folders and the addresses that the instances need on this machine. */
export async function localUnits(exported: Exported): Promise<Result<readonly Unit[], string>> {
  const { specs, config, added, options } = exported;
  const mentionsEtcd = (spec: Spec) => /\betcd(?:ctl|utl)?\b/.test(spec.command);
  const etcd = specs.some(mentionsEtcd) ? etcdFolder(options) : ok(null);
  if (!etcd.ok) return etcd;
  const { path: stateDir, clusters: store } = new StateFolder(options);
  // This starts nothing, so the cluster may be running.
  const clusters = await clustersOf(specs, store, [], { route: 'direct', tls: false }, portOptions(options));
  if (!clusters.ok) return clusters;
  for (const [name, { peers }] of clusters.value) {
    if (peers.route === 'fabric') {
      return err(
        `the members of ${name} in ${stateDir} connect through the fault proxy, which runs only under clusterctl start: ` +
          'pass a new --state-dir to export a cluster without it',
      );
    }
  }
  const installed = installedFolders();
  const tools = installed.ok ? [installed.value.last] : [];
  // The etcd of the npm package is a script, and needs the node that runs this process.
  const node = isPacked() ? [] : [dirname(process.execPath)];
  const pathFor = (spec: Spec): string | null => {
    const found = added['PATH'] ?? servicePath(spec.command, process.env['PATH'] ?? '');
    if (!mentionsEtcd(spec) || etcd.value === null) return found;
    return [etcd.value, ...node, found ?? systemPath, ...tools].join(delimiter);
  };
  const ports = portVariables(specs.map((spec) => ({ ...spec, ...portsOf(config, spec) })));
  const units: Unit[] = [];
  const endpoints: (MemberEndpoint | null)[] = [];
  for (const spec of specs) {
    const { all, port } = processSettings(spec, config, options);
    const path = pathFor(spec);
    const unit = portableUnit(spec, exported, ports, path ?? systemPath);
    const env = {
      ...(referencedVariables(spec.command).includes('CLUSTERCTL_STATE_DIR') && { CLUSTERCTL_STATE_DIR: stateDir }),
      ...unit.env,
      ...(path !== null && all.env['PATH'] === undefined && { PATH: path }),
      ...(spec.cluster !== null && memberOf(clusters.value, spec.name, stateDir)),
    };
    const source = { command: spec.command, env, cwd: unit.cwd, port, settings: all.etcd };
    const endpoint = await endpointOf(source, options);
    if (!endpoint.ok) return err(`${spec.name}.${endpoint.error}`);
    endpoints.push(endpoint.value);
    units.push({ ...unit, env });
  }
  const told = neighbourEnv(
    endpoints.map((endpoint) => ({ endpoint })),
    undefined,
  );
  return ok(
    units.map((unit, at) => {
      const addresses = told({ endpoint: endpoints[at] ?? null, env: unit.env });
      const env = withAddresses(unit.env, unit, { CLUSTERCTL_STATE_DIR: stateDir, ...addresses });
      return { ...unit, env: { ...env, ...addresses } };
    }),
  );
}

/** Returns a warning for each setting that the files of this format leave out. */
export function settingsLeftOut(format: ExportFormat | ExportEngine, exported: Exported): readonly string[] {
  const { specs, config, options } = exported;
  const instances = specs.map((spec) => ({
    unit: portableUnit(spec, exported, {}),
    settings: processSettings(spec, config, options).all,
  }));
  return lostSettings(format, config, instances);
}

/**
 * Returns `ours` if the command mentions a program that is only there, such as a program of nvm, rbenv or node_modules/.bin.
 * Such a program may need others from there. Returns null if the PATH of the system is enough.
 */
function servicePath(command: string, ours: string): string | null {
  const words = new Set(command.split(/[\s;&|()]+/).filter((word) => /^[\w.+-]+$/.test(word)));
  return [...words].some((word) => isOn(ours, word) && !isOn(systemPath, word)) ? ours : null;
}

function isOn(path: string, program: string): boolean {
  return path.split(delimiter).some((folder) => isAbsolute(folder) && isProgram(join(folder, program)));
}

function memberOf(
  clusters: ReadonlyMap<string, GeneratedCluster>,
  name: string,
  stateDir: string,
): Record<string, string> {
  for (const cluster of clusters.values()) {
    const member = cluster.members.find((candidate) => candidate.name === name);
    if (member !== undefined) return generatedEnv(cluster, member, stateDir);
  }
  return {};
}
