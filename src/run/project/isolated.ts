/**
 * Prepares a run that can run beside others in the same folder. It gets free ports, and a folder for its data that is deleted when it ends.
 */

import { randomInt } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { system } from '../../base/system/system.ts';
import { declaredPorts, portsOf } from '../../supervisor/config/ports.ts';
import { type Config, emptyConfig } from '../../supervisor/config/settings.ts';
import { controlFolder } from '../../supervisor/control/path.ts';
import { commandOption, runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import { historyFolder } from '../../supervisor/history/files.ts';
import type { Spec } from '../../supervisor/plan.ts';
import { claimPort, releasePort } from '../../supervisor/ports/claims.ts';
import { holderText } from '../../supervisor/ports/holder.ts';
import type { RunOptions } from '../options.ts';
import { planAll } from './planned-specs.ts';
import { readConfig } from './read-config.ts';

/** The base port is chosen from this range, which is above the default ports and below those of clusters. */
const basePortMin = 6_000;
const basePortMax = 11_000;
const attemptsMax = 100;
/** Ports above the lowest base port that browsers and `fetch` block: https://fetch.spec.whatwg.org/#port-blocking */
const blockedPorts: ReadonlySet<number> = new Set([6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10080]);

export interface IsolatedRun {
  readonly options: RunOptions;
  /** The state folder of its clusters. It also names the run, because others may run the same Procfile. */
  readonly stateDir: string;
  /** Everything that the run leaves behind. Empty if the user has named a place for its data. */
  readonly folders: readonly string[];
  removeFolders(): void;
}

/** Returns the options of the run, changed so that it does not get in the way of others. `draw` proposes base ports. */
export async function isolatedRun(
  wanted: RunOptions,
  draw = () => randomInt(basePortMin, basePortMax),
): Promise<IsolatedRun> {
  const isNamed = wanted.stateDir !== null;
  const stateDir = wanted.stateDir === null ? newStateDir() : resolve(wanted.stateDir);
  const options: RunOptions = { ...wanted, names: [], stateDir, number: null, exitOnStop: false, isIsolated: true };
  const basePort = typeof wanted.basePort === 'number' ? wanted.basePort : await freeBasePort(options, draw);
  const history = historyFolder({ type: 'cluster', stateDir }, process.env, controlFolder);
  const folders = isNamed ? [] : [stateDir, ...(history.ok ? [history.value] : [])];
  return {
    options: { ...options, basePort },
    stateDir,
    folders,
    removeFolders() {
      // A history that could not be created may have a file among its parents, which `force` does not excuse.
      for (const folder of folders.filter(existsSync)) rmSync(folder, { recursive: true, force: true });
    },
  };
}

function newStateDir(): string {
  return mkdtempSync(join(tmpdir(), 'clusterctl-run-'));
}

/**
 * Returns the variables that give an etcd a data folder of its own, unless it names one. By default etcd would use one beside the Procfile,
 * with whatever the last run has left there. Its log is in that folder too, unless `meant`, the variables of this very run, say where.
 */
export function isolatedData(
  command: string,
  env: EnvironmentVariables,
  dataDir: string,
  meant: EnvironmentVariables,
): EnvironmentVariables {
  if (!runsEtcdMember(command) || commandOption(command, env)('data-dir') !== null) return {};
  return { ETCD_DATA_DIR: dataDir, ETCD_WAL_DIR: meant['ETCD_WAL_DIR'] };
}

/** Returns a base port that gives every entry a PORT that is free, unclaimed, and not blocked by browsers. */
async function freeBasePort(options: RunOptions, draw: () => number): Promise<number> {
  // Mistakes in the files are reported when they are read for the run itself.
  const read = await readConfig(options, { report: () => {}, checkKeys: () => [] });
  const config = read.ok ? read.value.config : emptyConfig;
  for (let attempt = 0; ; attempt++) {
    const basePort = draw();
    const planned = planAll({ ...options, basePort }, {}, () => {}, config);
    const specs = planned.ok ? planned.value.specs : [];
    const fixed = specs.flatMap((spec) => fixedPorts(config, spec));
    const ports = specs.flatMap((spec) => [
      ...(spec.port === null ? [] : [spec.port]),
      ...Object.values(portsOf(config, spec).ports).filter((port) => !fixed.includes(port)),
    ]);
    if (ports.length === 0 || attempt === attemptsMax) return basePort;
    const isUsable =
      !ports.some((port) => blockedPorts.has(port) || fixed.includes(port)) &&
      (await system.listening(ports)).length === 0;
    if (isUsable && (await claimAll(ports))) return basePort;
  }
}

/** Returns the ports of `port` and `ports` that do not depend on the base port. */
function fixedPorts(config: Config, spec: Spec): readonly number[] {
  return Object.values(declaredPorts(config, { ...spec, port: null })).map(Number);
}

/** Resolves to an error for each fixed port in use. Checks and tests would reach the wrong server, and might pass. */
export async function takenFixedPorts(config: Config, specs: readonly Spec[]): Promise<readonly string[]> {
  const owners = new Map(specs.flatMap((spec) => fixedPorts(config, spec).map((port) => [port, spec.name])));
  const taken = owners.size === 0 ? [] : await system.listening([...owners.keys()]);
  return taken.map(
    (port) =>
      `${owners.get(port)}: its fixed port ${port} is in use${holderText(port)}: stop that server first, as with clusterctl stop if it is that of development`,
  );
}

async function claimAll(ports: readonly number[]): Promise<boolean> {
  const claimed = await Promise.all(ports.map(claimPort));
  if (!claimed.includes(false)) return true;
  await Promise.all(ports.map((port, at) => (claimed[at] === true ? releasePort(port) : null)));
  return false;
}
