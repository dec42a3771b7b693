/** Reads the settings of development's PostgreSQL that a copy gets. Those of single roles and databases come with their dumps. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import * as z from 'zod';
import { ok, type Result } from '../../../../base/result.ts';
import { listed } from '../../../../base/text/english.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { tryOr } from '../../../../base/try-or.ts';
import { commandOf } from '../place.ts';
import type { PostgresAccess } from './access.ts';
import { loginRemedy, query, textArray } from './query.ts';

export interface ServerSettings {
  readonly values: Readonly<Record<string, string>>;
  /** What the login cannot read, and could change a verdict. */
  readonly unread: readonly string[];
}

type Setting = readonly [name: string, value: string];

/** No session can set these, but applications depend on them, or they on each other. */
const startSettings = [
  'shared_preload_libraries',
  'max_connections',
  'reserved_connections',
  'superuser_reserved_connections',
  'max_locks_per_transaction',
  'max_pred_locks_per_transaction',
  'max_prepared_transactions',
  'max_worker_processes',
  'wal_level',
  'max_wal_senders',
  'max_replication_slots',
  'track_commit_timestamp',
];
/** A session can set these, but they would run a command, lead out of the private server, or concern only its log or its machine. */
const omitted =
  /command|script|program|conninfo|\.on_\w*init$|tablespaces?$|^log_|^max_stack_depth$|^transaction_(?!timeout)/;
const serverSources = ['configuration file', 'command line', 'global'];
const overridingSources = ['user', 'database', 'database user'];
const includeDepthMax = 10;

const settingsSchema = z.object({
  isSuperuser: z.boolean(),
  rows: z.array(z.object({ name: z.string(), setting: z.string(), source: z.string(), isCopied: z.boolean() })),
});
const fileSettingsQuery = `select coalesce(json_agg(lower(name)), '[]') from pg_file_settings where name is not null`;
const settingsQuery = `select json_build_object('isSuperuser', current_setting('is_superuser') = 'on', 'rows', (
  select json_agg(json_build_object('name', name, 'setting', coalesce(setting, ''),
    'source', source, 'isCopied', context in ('user', 'superuser') or name = any (${textArray(startSettings)}))) from pg_settings))`;

/** The error is a reason with its remedy. */
export async function readSettings({
  readers: [reader],
  pid,
}: PostgresAccess): Promise<Result<ServerSettings, string>> {
  // The settings of a database hide those of the server, and template1 rarely has any.
  let database = 'template1';
  let read = await query(reader, database, settingsQuery, settingsSchema);
  if (!read.ok) database = reader.database;
  if (!read.ok) read = await query(reader, database, settingsQuery, settingsSchema);
  if (!read.ok) return read;
  const { isSuperuser, rows } = read.value;
  const copied = rows.filter(({ name, isCopied }) => isCopied && !omitted.test(name));
  const values = copied
    .filter(({ source }) => serverSources.includes(source))
    .map(({ name, setting }) => [name, setting] as const);

  const ofFiles = pid === null ? null : settingsInFiles(pid);
  const known = new Set(rows.map(({ name }) => name.toLowerCase()));
  // The login may not see a setting, or may see only the value of its role or its database.
  const hidden = [
    ...startSettings.filter((name) => !known.has(name)),
    ...copied.flatMap(({ name, source }) => (overridingSources.includes(source) ? name.toLowerCase() : [])),
  ].flatMap((name) => (ofFiles?.has(name) ? [[name, ofFiles.get(name) ?? ''] as const] : []));

  // No view lists the custom settings, such as app.region, but each can be asked for by its name.
  const ofView = isSuperuser ? await query(reader, database, fileSettingsQuery, z.array(z.string())) : null;
  const names = new Set([...(ofFiles?.keys() ?? []), ...(ofView?.ok ? ofView.value : [])]);
  const custom = [...names].filter((name) => name.includes('.') && !known.has(name) && !omitted.test(name));
  const customQuery = `select json_strip_nulls(json_object_agg(name, current_setting(name, true))) from unnest(${textArray(custom)}) name`;
  const customValues =
    custom.length === 0 ? ok({}) : await query(reader, database, customQuery, z.record(z.string(), z.string()));

  const missing = [
    ...(customValues.ok ? [] : custom),
    ...(ofFiles === null && !isSuperuser ? ['shared_preload_libraries', 'custom settings'] : []),
  ];
  const unread = `${plainText(`${reader.user} cannot read the server's ${listed(missing, 'and')}`)}: ${loginRemedy('is a superuser')}`;
  return ok({
    values: {
      ...Object.fromEntries([...values, ...hidden].map(withoutLoginLibrary)),
      ...(customValues.ok && customValues.value),
    },
    unread: missing.length === 0 ? [] : [unread],
  });
}

/** Postgres.app asks its user about each new program that logs in without a password. Development's server does that for a test too, and the copy's cannot. */
function withoutLoginLibrary([name, value]: Setting): Setting {
  const kept = value.split(',').filter((library) => !/\bauth_permission_dialog\b/.test(library));
  return [name, name === 'shared_preload_libraries' ? kept.join(',').trim() : value];
}

/** Returns the settings in the server's files and command line, by their names in lower case. Null if its main file cannot be read. */
function settingsInFiles(pid: number): ReadonlyMap<string, string> | null {
  const command = commandOf(pid);
  const [, given = ''] = / -D ?(.+?)(?= -|$)/.exec(command) ?? [];
  const folder = tryOr(() => readlinkSync(`/proc/${pid}/cwd`), given);
  const [, file = 'postgresql.conf'] = /config[_-]file=(.+?)(?= -|$)/.exec(command) ?? [];
  const main = settingsInFile(resolve('/', folder, file), 0);
  const altered = settingsInFile(resolve('/', folder, 'postgresql.auto.conf'), 0) ?? [];
  const ofCommand = [...command.matchAll(/ (?:-c ?|--)([\w.]+)=(\S*)/g)].map(
    ([, name = '', value = '']): Setting => [name, value],
  );
  return main && new Map([...main, ...altered, ...ofCommand].map(([name, value]) => [name.toLowerCase(), value]));
}

function settingsInFile(path: string, depth: number): readonly Setting[] | null {
  const text = depth > includeDepthMax ? null : tryOr(() => readFileSync(path, 'utf8'), null);
  if (text === null) return null;
  return [...text.matchAll(/^[ \t]*([\w.]+)[ \t=]+(?:'((?:''|[^'\n])*)'|([^\s#]+))/gm)].flatMap(
    ([, name = '', quoted, bare = '']): readonly Setting[] => {
      const value = quoted?.replaceAll("''", "'") ?? bare;
      if (!/^include(?:_dir|_if_exists)?$/.test(name)) return [[name, value]];
      const included = resolve(dirname(path), value);
      const files =
        name === 'include_dir' ? tryOr(() => readdirSync(included), []).filter((one) => one.endsWith('.conf')) : [''];
      return files.toSorted().flatMap((one) => settingsInFile(resolve(included, one), depth + 1) ?? []);
    },
  );
}
