/**
 * The settings of a process, one row each. The schema of `clusterctl.yaml`, the type `Settings`, defaults, merging and
 * reloads all derive from this table. Pure.
 */
import type { input, output, ZodType } from 'zod';
import { mergeTemplates } from '../env-file/template.ts';
import type { RestartPolicy } from '../process/restart-policy.ts';
import type * as schemas from './setting-schemas.ts';

export interface SettingRow {
  /** Validates and converts the value. The schemas are passed in, so that a run without a file does not load zod. */
  schema(from: typeof schemas): ZodType;
  /** The key in the file, if it differs from the name of the row. */
  readonly key?: string;
  /** The empty value of a setting that has `merge`. Other settings are null if the file does not set them. */
  readonly default?: unknown;
  /** Combines an inherited value with a more specific one. By default the more specific value wins. */
  merge?(inherited: unknown, specific: unknown): unknown;
  /**
   * What a reload does when the value changes. `restart` and `adjust` also copy the value into `ProcessSpec`.
   * `derived` means that the run computes other fields from the value, and a reload compares those.
   */
  readonly reload: 'restart' | 'adjust' | 'derived';
  /** Whether the value is a path relative to the file. `ProcessSpec` gets it expanded and absolute. */
  readonly isPath?: true;
  /** Whether `defaults` rejects the setting. */
  readonly isPerProcess?: true;
}

const settingTable = {
  ready: { schema: (from) => from.ready, reload: 'derived' },
  restart: { schema: (from) => from.restart, merge: mergeRestart, reload: 'derived' },
  stopSignal: { schema: (from) => from.stopSignal, reload: 'derived' },
  signalChildren: {
    schema: (from) =>
      from.flag("Whether the program's children get the stop signal too (default: true, except for known servers)"),
    reload: 'adjust',
  },
  keepDetached: {
    schema: (from) =>
      from.flag('Whether start spares processes that have left its process group, such as a browser (default: false)'),
    reload: 'adjust',
  },
  graceMs: {
    key: 'grace',
    schema: (from) => from.milliseconds('From the stop signal to SIGKILL (default 10s)'),
    reload: 'derived',
  },
  stop: {
    schema: (from) => from.text('command', 'Ends the process or its daemon, instead of the stop signal'),
    reload: 'adjust',
  },
  pidFile: {
    schema: (from) => from.text('file', 'Where its daemon writes its process id, relative to this file'),
    isPath: true,
    reload: 'adjust',
  },
  autostart: {
    schema: (from) => from.flag('Whether it starts with the run (default: true)'),
    reload: 'derived',
  },
  watch: { schema: (from) => from.watch, reload: 'derived' },
  env: { schema: (from) => from.env, default: {}, merge: mergeTemplates, reload: 'derived' },
  envFiles: { key: 'envFile', schema: (from) => from.envFiles, default: [], merge: union, reload: 'derived' },
  cwd: {
    schema: (from) => from.text('folder', 'The working folder, relative to this file'),
    reload: 'derived',
  },
  data: { schema: (from) => from.dataFolder, reload: 'derived' },
  notData: { schema: (from) => from.notData, reload: 'adjust' },
  shareData: {
    schema: (from) =>
      from.flag(
        "Whether tests may use and change its existing data, its running container, or that container's volumes (default: false)",
      ),
    reload: 'adjust',
  },
  observeContainers: {
    schema: (from) =>
      from.flag('Whether stops and faults reach the containers that it runs with docker (default: true)'),
    reload: 'restart',
  },
  tty: {
    schema: (from) => from.flag('Whether it runs on a pseudo-terminal and accepts input (default: false)'),
    reload: 'derived',
  },
  etcd: {
    schema: (from) => from.etcd,
    default: { endpoint: null, cacert: null, cert: null, key: null },
    merge: mergeNonNull,
    reload: 'derived',
  },
  dependsOn: { schema: (from) => from.dependsOn, default: [], merge: union, isPerProcess: true, reload: 'derived' },
  replicas: { schema: (from) => from.replicas, isPerProcess: true, reload: 'derived' },
  host: { schema: (from) => from.host, isPerProcess: true, reload: 'restart' },
  port: { schema: (from) => from.port, isPerProcess: true, reload: 'derived' },
  ports: { schema: (from) => from.namedPorts, default: {}, merge: mergeKeys, reload: 'derived' },
} as const satisfies Record<string, SettingRow>;

type Table = typeof settingTable;
export type SettingName = keyof Table;
type SchemaOf<Name extends SettingName> = ReturnType<Table[Name]['schema']>;

/** The settings of one process, or the defaults for all. */
export type Settings = {
  readonly [Name in SettingName]: output<SchemaOf<Name>> | (Table[Name] extends { default: unknown } ? never : null);
} & {
  /** The variables of `env` that come from `envFiles`, once those are read. */
  readonly fromEnvFiles?: readonly string[];
};

/** The settings as the file spells them. */
export type RawSettings = {
  -readonly [Name in SettingName as Table[Name] extends { key: infer Key extends string } ? Key : Name]?:
    | input<SchemaOf<Name>>
    | undefined;
};

/** The settings that are copied into `ProcessSpec`. Those that are not set are absent. */
export type CopiedSettings = {
  readonly [Name in SettingName as Table[Name]['reload'] extends 'derived' ? never : Name]?: output<SchemaOf<Name>>;
};

export const settingRows = Object.entries(settingTable) as readonly (readonly [SettingName, SettingRow])[];

/** Builds settings row by row. `valueFor` must return an output of the row's schema, or nothing for the default. */
export function buildSettings(valueFor: (name: SettingName, row: SettingRow) => unknown): Settings {
  const entries = settingRows.map(([name, row]) => [name, valueFor(name, row) ?? row.default ?? null]);
  return Object.fromEntries(entries) as Settings;
}

export function mergeSettings(inherited: Settings, specific: Settings): Settings {
  const merged = buildSettings((name, { merge }) =>
    merge === undefined || inherited[name] === null || specific[name] === null
      ? (specific[name] ?? inherited[name])
      : merge(inherited[name], specific[name]),
  );
  return { ...merged, fromEnvFiles: union(inherited.fromEnvFiles ?? [], specific.fromEnvFiles ?? []) };
}

function union<Item>(inherited: readonly Item[], specific: readonly Item[]): readonly Item[] {
  return [...new Set([...inherited, ...specific])];
}

function mergeKeys(inherited: object, specific: object): object {
  return { ...inherited, ...specific };
}

function mergeNonNull(inherited: object, specific: object): object {
  return mergeKeys(inherited, Object.fromEntries(Object.entries(specific).filter(([, value]) => value !== null)));
}

/** Restart options override an inherited `restart: no`. */
function mergeRestart(
  { when, ...options }: Partial<RestartPolicy>,
  specific: Partial<RestartPolicy>,
): Partial<RestartPolicy> {
  return { ...options, ...(when !== undefined && when !== 'no' && { when }), ...specific };
}
