/** Lists the settings that an export omits. The tables are keyed by the schema, so a new setting needs a row. Pure. */

import type { RawConfig } from '../config/schema.ts';
import type { RawSettings, Settings } from '../config/setting-table.ts';
import type { Config } from '../config/settings.ts';
import { runsEtcdMember } from '../etcd/endpoint.ts';
import { restartsWhen, type Unit } from './application.ts';
import { type ExportEngine, type ExportFormat, isEngine } from './generate.ts';

interface Target {
  readonly format: ExportFormat | ExportEngine;
  readonly unit: Unit;
  /** True for a member in a container, whose folder, ports and checks the export chooses. */
  readonly inEtcdImage: boolean;
}

type RestartKey = keyof Extract<RawSettings['restart'], object>;
type Key = Exclude<keyof RawSettings, 'restart'> | `restart.${RestartKey}`;

/** Every format either exports this setting or has its own warning. */
const kept = () => false;

/** Whether the user has made this setting, and the target does not get the setting. */
const isLost: Readonly<Record<Key, (settings: Settings, target: Target) => boolean>> = {
  watch: ({ watch }) => Boolean(watch),
  stop: ({ stop }) => stop !== null,
  pidFile: ({ pidFile }) => pidFile !== null,
  // These settings only tell faults where to hit.
  data: () => false,
  notData: () => false,
  observeContainers: () => false,
  // This concerns only tests.
  shareData: () => false,
  autostart: ({ autostart }) => autostart === false,
  ready: ({ ready }, { format, inEtcdImage }) =>
    ready !== null && (isEngine(format) ? inEtcdImage : ready.type !== 'started' && ready.type !== 'finished'),
  etcd: ({ etcd }, { format }) => (etcd.cacert ?? etcd.cert) !== null || (etcd.endpoint !== null && isEngine(format)),
  env: ({ env, fromEnvFiles = [] }, { inEtcdImage }) =>
    inEtcdImage && Object.keys(env).some((name) => !name.startsWith('ETCD_') && !fromEnvFiles.includes(name)),
  envFile: ({ fromEnvFiles = [] }, { inEtcdImage }) =>
    inEtcdImage && fromEnvFiles.some((name) => !name.startsWith('ETCD_')),
  cwd: ({ cwd }, { inEtcdImage }) => inEtcdImage && cwd !== null,
  tty: ({ tty }, { inEtcdImage }) => inEtcdImage && tty === true,
  host: ({ host }, { format }) => host !== null && isEngine(format),
  port: ({ port }, { inEtcdImage }) => inEtcdImage && port !== null,
  ports: ({ ports }, { inEtcdImage }) => inEtcdImage && Object.keys(ports).length > 0,
  stopSignal: (_, { inEtcdImage, unit }) => inEtcdImage && unit.stopSignal !== 'SIGTERM',
  keepDetached: ({ keepDetached }) => keepDetached === true,
  signalChildren: ({ signalChildren }) => signalChildren !== null,
  grace: kept,
  replicas: kept,
  dependsOn: kept,
  'restart.when': (_, { format, inEtcdImage, unit }) =>
    inEtcdImage && format === 'kubernetes' && restartsWhen(unit) !== 'always',
  'restart.initial': ({ restart }, { format }) =>
    restart?.initialMs !== undefined && format !== 'systemd' && format !== 'launchd',
  'restart.max': ({ restart }) => restart?.maxMs !== undefined,
  'restart.factor': ({ restart }) => restart?.factor !== undefined,
  'restart.maxRestarts': ({ restart }, target) => restart?.maxRestarts !== undefined && !limitsRestarts(target),
  'restart.window': ({ restart }, { format }) =>
    restart?.windowMs !== undefined && format !== 'systemd' && format !== 'upstart',
};

/** The names that each other section declares. Dashboard settings do not affect the application. */
const namesIn: Readonly<
  Record<
    Exclude<
      keyof RawConfig,
      | 'basePort'
      | 'testHosts'
      | 'recovery'
      | 'procfile'
      | 'envFiles'
      | 'envRules'
      | 'defaults'
      | 'processes'
      | keyof Config['dashboard']
    >,
    (config: Config) => string[]
  >
> = {
  groups: ({ groups }) => [...groups.keys()],
  services: ({ services }) => services.map(({ name }) => name),
  clusters: ({ clusters }) => clusters.map(({ name }) => name),
};

/** Returns a warning for each setting that is left out, with the entries that have the setting. */
export function lostSettings(
  format: Target['format'],
  config: Config,
  instances: readonly { readonly unit: Unit; readonly settings: Settings }[],
): string[] {
  const warning = (text: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`the exported files ${text} ${[...new Set(names)].join(', ')}`];
  const ofProcesses = Object.entries(isLost).flatMap(([key, applies]) => {
    const entries = instances.flatMap(({ unit, settings }) =>
      applies(settings, { format, unit, inEtcdImage: isEngine(format) && runsEtcdMember(unit.command) })
        ? unit.entry
        : [],
    );
    return warning(`leave out the setting ${key} of`, entries);
  });
  return [
    ...ofProcesses,
    ...Object.entries(namesIn).flatMap(([key, names]) => warning(`leave out the ${key}`, names(config))),
  ];
}

/** supervisord's `startretries` does not count: that option limits only the starts that fail within a second. */
function limitsRestarts({ format, unit }: Target): boolean {
  if (format === 'compose') return restartsWhen(unit) !== 'always';
  return format === 'kubernetes' ? unit.finishes : format === 'systemd' || format === 'upstart';
}
