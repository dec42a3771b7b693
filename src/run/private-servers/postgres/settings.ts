/** Reads the settings of development's PostgreSQL that a copy gets. Those of single roles and databases come with their dumps. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import * as z from 'zod';
import { listed } from '../../../base/english.ts';
import { plainText } from '../../../base/plain-text.ts';
import { ok, type Result } from '../../../base/result.ts';
import { tryOr } from '../../../base/try-or.ts';
import { commandOf } from '../place.ts';
import type { PostgresAccess } from './access.ts';
import { query, textArray } from './query.ts';

export interface ServerSettings {
  readonly values: Readonly<Record<string, string>>;
  /** What the login cannot read, and could change a verdict. */
  readonly unread: readonly string[];
}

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

  // No view lists the custom settings, such as app.region, but each can be asked for by its name.
  const ofFiles = pid === null ? null : namesInFiles(pid);
  const ofView = isSuperuser
    ? await query(
        reader,
        database,
        "select coalesce(json_agg(name), '[]') from pg_file_settings where name is not null",
        z.array(z.string()),
      )
    : null;
  const names = [
    ...new Set([...(ofFiles ?? []), ...(ofView?.ok ? ofView.value : [])].map((name) => name.toLowerCase())),
  ];
  const known = new Set(rows.map(({ name }) => name.toLowerCase()));
  const custom = names.filter((name) => name.includes('.') && !known.has(name) && !omitted.test(name));
  const customQuery = `select json_strip_nulls(json_object_agg(name, current_setting(name, true))) from unnest(${textArray(custom)}) name`;
  const customValues =
    custom.length === 0 ? ok({}) : await query(reader, database, customQuery, z.record(z.string(), z.string()));

  const hidden = [
    ...names.filter((name) => startSettings.includes(name) && !known.has(name) && name !== 'reserved_connections'),
    ...copied.flatMap(({ name, source }) =>
      overridingSources.includes(source) && names.includes(name.toLowerCase()) ? name : [],
    ),
    ...(customValues.ok ? [] : custom),
    ...(ofFiles === null && !isSuperuser ? ['shared_preload_libraries', 'custom settings'] : []),
  ];
  const unread =
    hidden.length === 0 ? [] : [plainText(`${reader.user} cannot read the server's ${listed(hidden, 'and')}`)];
  return ok({ values: { ...Object.fromEntries(values), ...(customValues.ok && customValues.value) }, unread });
}

/** Returns the names of the settings in the server's command line and files. Null if its main file cannot be read. */
function namesInFiles(pid: number): readonly string[] | null {
  const command = commandOf(pid);
  const [, given = ''] = / -D ?(.+?)(?= -|$)/.exec(command) ?? [];
  const folder = tryOr(() => readlinkSync(`/proc/${pid}/cwd`), given);
  const [, file = 'postgresql.conf'] = /config[_-]file=(.+?)(?= -|$)/.exec(command) ?? [];
  const main = namesInFile(resolve('/', folder, file), 0);
  const ofCommand = [...command.matchAll(/ (?:-c ?|--)([\w.]+)=/g)].map(([, name = '']) => name);
  return main && [...main, ...(namesInFile(resolve('/', folder, 'postgresql.auto.conf'), 0) ?? []), ...ofCommand];
}

function namesInFile(path: string, depth: number): readonly string[] | null {
  const text = depth > includeDepthMax ? null : tryOr(() => readFileSync(path, 'utf8'), null);
  if (text === null) return null;
  return [...text.matchAll(/^[ \t]*([\w.]+)[ \t=]+(?:'([^']*)'|(\S+))/gm)].flatMap(([, name = '', quoted, bare]) => {
    if (!/^include(?:_dir|_if_exists)?$/.test(name)) return name;
    const included = resolve(dirname(path), quoted ?? bare ?? '');
    const files =
      name === 'include_dir' ? tryOr(() => readdirSync(included), []).filter((one) => one.endsWith('.conf')) : [''];
    return files.flatMap((one) => namesInFile(resolve(included, one), depth + 1) ?? []);
  });
}
