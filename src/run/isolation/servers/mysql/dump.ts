/** Loads the accounts and the databases of development's MySQL into a new data folder, and keeps that as an archive. */
import { closeSync } from 'node:fs';
import type { Writable } from 'node:stream';
import { newAuthority } from '../../../../base/certificates/authority.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { listed } from '../../../../base/text/english.ts';
import { humanBytes } from '../../../../base/text/human-bytes.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { messageOf } from '../../../../base/thrown.ts';
import { archiveOf, fullDisk, openUnnamedFile, sizeOf, withProgress } from '../archive.ts';
import type { Development, Dump, Logins } from '../kind.ts';
import { finished } from '../place.ts';
import { sendInput } from '../server-process.ts';
import { accessMysql, type MysqlAccess } from './access.ts';
import { type Accounts, readAccounts } from './accounts.ts';
import { readComponents } from './components.ts';
import { generalLog } from './left-out.ts';
import type { Table } from './rows.ts';
import { loaderScript, type ScriptFacts, serverCommand } from './scripts.ts';
import type { Session } from './session.ts';
import { flagsOf } from './settings.ts';
import { dumpDatabases, type Snapshot, type Spool } from './snapshot.ts';
import { chooseSource, type Source } from './source.ts';
import { identifier, listOf } from './sql.ts';

/** Every copy has this database, with the accounts. */
export const accountsDatabase = 'mysql';
/** A copy of this size takes seconds. */
const noticeableBytes = 20e6;
const certificateValidityMs = 365 * 24 * 60 * 60_000;
/** They have no password, and their hosts depend on the machine. */
const dropInstalledAccounts = [
  "SELECT concat('DROP USER ', group_concat(quote(user), '@', quote(host))) INTO @dropping FROM mysql.user WHERE user IN ('root', '')",
  'PREPARE dropping FROM @dropping',
  'EXECUTE dropping',
];

export async function dump(
  development: Development,
  logins: Logins,
  onProgress: (text: string) => void,
): Promise<Result<Dump | null, string>> {
  let hasUnnamed = false;
  const attempt = async (failure: string | null): Promise<Result<Dump | null, string>> => {
    const sessions: Session[] = [];
    const spool: Spool = { descriptor: openUnnamedFile(), bytes: 0 };
    try {
      const access = await accessMysql(development, logins, sessions);
      if (!access.ok || access.value === null) return access.ok ? ok(null) : access;
      const source = await chooseSource(access.value, logins, failure);
      if (!source.ok) return source;
      const { unnamed } = source.value;
      hasUnnamed = unnamed.length > 0;
      if (sizeOf(unnamed) > noticeableBytes)
        onProgress(
          `its login also sees ${plainText(
            listed(
              unnamed.map(({ name }) => name),
              'and',
            ),
          )} (${humanBytes(sizeOf(unnamed))}): to copy less, list the project's databases under databases of its service`,
        );
      return await copy(access.value, source.value, spool, onProgress);
    } catch (error) {
      return err(`cannot read it (${plainText(messageOf(error))}): check that mysqldump works on it`);
    } finally {
      for (const session of sessions) session.close();
      closeSync(spool.descriptor);
    }
  };
  const whole = await attempt(null);
  // The database of another project may be locked, or may not load.
  return whole.ok || !hasUnnamed ? whole : attempt(whole.error);
}

async function copy(
  access: MysqlAccess,
  source: Source,
  spool: Spool,
  onProgress: (text: string) => void,
): Promise<Result<Dump, string>> {
  const [accounts, help] = await Promise.all([
    readAccounts(access, source),
    finished(access.spawn(access.programs.server, ['--verbose', '--help'])),
  ]);
  if (!help.ok) return err(`cannot run ${plainText(access.programs.server)} (${help.error}): check its installation`);
  const volatile = await memoryTables(source);
  const components = await readComponents(access);
  const ofLog =
    source.leftOut.length === 0 ? [] : ['--general-log', '--log-output=FILE', `--general-log-file=../${generalLog}`];
  const facts = await scriptFacts(access, accounts, help.value, volatile, [...components.flags, ...ofLog]);
  const bytes = sizeOf(source.databases);
  const snapshots: Snapshot[] = [];
  // The data folder is initialized meanwhile.
  const send = async (sink: Writable): Promise<Result<void, string>> => {
    for (const [reader, databases] of source.readers) {
      const snapshot = await dumpDatabases(access, reader, databases, spool);
      if (!snapshot.ok) return snapshot;
      snapshots.push(snapshot.value);
    }
    // The loader reports why it has stopped reading.
    await sendAll(
      sink,
      {
        creations: [...components.beforeData, ...accounts.creations],
        grants: [...accounts.grants, ...components.afterData],
      },
      spool,
      snapshots.flatMap(({ tables }) => tables),
      volatile,
    ).catch(() => {});
    return ok(undefined);
  };
  const input = await withProgress(
    () => spool.bytes,
    bytes,
    onProgress,
    () => archiveOf(access.place, loaderScript(access, facts), loadProblem, send),
  );
  if (!input.ok) return input;
  const brokenViews = snapshots.flatMap((snapshot) => snapshot.brokenViews);
  return ok({
    template: {
      place: access.place,
      input: input.value,
      unpack: 'tar xf -',
      command: serverCommand(access, facts),
      readyText: 'ready for connections',
      stopSignal: 'KILL',
    },
    databases: [accountsDatabase, ...source.databases.map(({ name }) => name)],
    leftOut: source.leftOut,
    bytes,
    admin: null,
    ...(facts.hasOnlySocket && { hasOnlySocket: true }),
    unread: [
      ...(components.lacking.length === 0 ? [] : [`it lacks the components ${listed(components.lacking, 'and')}`]),
      ...(accounts.unread.length === 0
        ? []
        : [
            `the stored code of ${listed(accounts.unread, 'and')} may use all copied databases and no other, since no known login may read the accounts`,
          ]),
      ...(brokenViews.length === 0 ? [] : [`it lacks the invalid views ${listed(brokenViews, 'and')}`]),
    ].map(plainText),
  });
}

/** A MEMORY table is empty after each start. Resolves to each of them, with the table that keeps its rows until then. */
async function memoryTables({ readers }: Source): Promise<ReadonlyMap<string, string>> {
  const names: string[] = [];
  for (const [reader, databases] of readers)
    for (const row of await reader.rows(
      `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema IN ${listOf(databases)} AND engine = 'MEMORY'`,
    ))
      names.push(identifier(...row));
  return new Map(names.map((name, at) => [name, identifier(accountsDatabase, `clusterctl_rows_${at}`)]));
}

async function scriptFacts(
  access: MysqlAccess,
  accounts: Accounts,
  help: string,
  volatile: ReadonlyMap<string, string>,
  addedFlags: readonly string[],
): Promise<ScriptFacts> {
  const {
    ofProject: [session],
    settings,
    isMariadb,
  } = access;
  const plugins = await session.rows(
    "SELECT plugin_name, plugin_type, plugin_library FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'",
  );
  const flags = flagsOf(
    settings,
    help,
    plugins.map(([name = '', type = '', library = '']) => ({ name, type, library })),
  );
  const [[hasZones, offset] = []] = await session.rows(
    "SELECT coalesce(convert_tz(now(), '+00:00', 'UTC'), convert_tz(now(), '+00:00', 'Europe/Berlin')) IS NOT NULL OR @@global.time_zone LIKE '%/%', timestampdiff(MINUTE, now(), convert_tz(now(), '+00:00', 'SYSTEM'))",
  );
  const refill = [...volatile].flatMap(([table, kept]) => [
    `INSERT INTO ${table} SELECT * FROM ${kept}`,
    `DROP TABLE ${kept}`,
  ]);
  const files: Record<string, string> = {
    'start.sql': statements(['SET sql_log_bin = 0', ...refill, ...flags.statements]),
  };
  // MySQL makes its own certificate.
  if (isMariadb && settings.get('have_ssl') === 'YES' && settings.get('ssl_cert')) {
    const { cert, key } = newAuthority('clusterctl', Date.now(), Date.now() + certificateValidityMs).issue(
      'localhost',
      ['localhost'],
    );
    Object.assign(files, { 'cert.pem': cert, 'key.pem': key });
  }
  // The copy must not offer this user's account to everybody whom the server of another user trusts.
  const hasOnlySocket = access.changesUser && accounts.hasOpenSuperuser;
  return {
    flags: { ...flags, ofServer: [...flags.ofServer, ...addedFlags] },
    hasZones: hasZones === '1',
    timeZone: timeZoneOf(access, Number(offset)),
    files,
    hasOnlySocket,
  };
}

/** `offsetMinutes` is that of the server's system, which may have got another TZ than this process. */
function timeZoneOf({ place, timeZone, settings }: MysqlAccess, offsetMinutes: number): string | undefined {
  const isKnown =
    place.type === 'image'
      ? timeZone !== undefined || offsetMinutes === 0
      : offsetMinutes === -new Date().getTimezoneOffset();
  const minutes = Math.abs(offsetMinutes);
  return isKnown
    ? timeZone
    : `<${settings.get('system_time_zone')}>${offsetMinutes > 0 ? '-' : '+'}${Math.floor(minutes / 60)}:${minutes % 60}`;
}

async function sendAll(
  sink: Writable,
  { creations, grants }: Pick<Accounts, 'creations' | 'grants'>,
  spool: Spool,
  tables: readonly Table[],
  volatile: ReadonlyMap<string, string>,
): Promise<void> {
  await sendInput(statements(["SET sql_mode = ''", ...dropInstalledAccounts, ...creations]), sink);
  await sendInput(spool, sink);
  const kept = [...volatile].map(([table, own]) => `CREATE TABLE ${own} ENGINE=InnoDB SELECT * FROM ${table}`);
  await sendInput(statements([...kept, ...tables.map(({ name }) => `ANALYZE TABLE ${name}`), ...grants]), sink);
}

function statements(all: readonly string[]): string {
  return all.map((statement) => `${statement};\n`).join('');
}

/** Returns a reason with its remedy. A value that the error quotes may be that of a row or a password, and is left out. */
export function loadProblem(error: string): string {
  const shown = error.replace(/(?<=near|entry|value:?) ['"].*$/, '').trim();
  return fullDisk(shown) ?? `cannot load its dump (${shown}): check that mysqldump and mysql can restore its databases`;
}
