/** Loads the roles, the settings and the named databases of development's PostgreSQL into a new data folder, and keeps that as an archive. */
import { randomBytes } from 'node:crypto';
import { escapeIdentifier, escapeLiteral } from 'pg';
import { err, ok, type Result } from '../../../../base/result.ts';
import { shellWord } from '../../../../base/shell/shell-word.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { archiveOf, sizeOf, sizeRefusal } from '../archive.ts';
import type { Development, Dump, Logins } from '../kind.ts';
import { finished } from '../place.ts';
import { inPrivateFolder } from '../server-process.ts';
import { accessPostgres, type PostgresAccess } from './access.ts';
import { loadOptions, loadProblem, psql, sendDatabases } from './load.ts';
import { placeholdersScript } from './placeholders.ts';
import { loginRemedy } from './query.ts';
import { readSettings } from './settings.ts';
import { inspectDatabase, inspectServer, type ServerFacts, type SourceDatabase } from './source.ts';

/** Nobody needs the data after a crash of the machine, and a search runs several servers at once. Its log must be in English. The death of one of its processes ends it, so that the test learns of that. */
const ownSettings = {
  fsync: 'off',
  full_page_writes: 'off',
  restart_after_crash: 'off',
  shared_buffers: '32MB',
  max_wal_size: '64MB',
  min_wal_size: '2MB',
  lc_messages: 'C',
  log_min_messages: 'log',
};

export async function dump(
  development: Development,
  logins: Logins,
  onProgress: (text: string) => void,
): Promise<Result<Dump | null, string>> {
  const ofFiles = logins.databases ?? logins.ofUrls.map(({ database }) => database);
  const names = [...new Set([...ofFiles, ...logins.observed.map(({ database }) => database)])].filter(Boolean);
  if (names.length + logins.observed.length === 0 && logins.ofService === null) return ok(null);
  const access = await accessPostgres(development, logins);
  if (!access.ok || access.value === null) return access.ok ? ok(null) : access;

  const [facts, settings, roles, template1] = await Promise.all([
    inspectServer(access.value, names),
    readSettings(access.value),
    readRoles(access.value),
    inspectDatabase(access.value, 'template1'),
  ]);
  if (!facts.ok) return facts;
  if (!settings.ok) return settings;
  if (!roles.ok) return roles;
  const { founder, databases, others } = facts.value;
  // A URL may name a database that the test creates.
  const missing = logins.databases?.find((name) => !databases.some((database) => database.name === name));
  if (missing !== undefined)
    return err(`it has no database ${plainText(missing)}: create it, or remove it from databases of its service`);
  const tooLarge = sizeRefusal(databases, 0);
  if (tooLarge !== null) return err(tooLarge);
  const sources: SourceDatabase[] = template1.ok && template1.value.hasObjects ? [template1.value] : [];
  for (const { name } of databases.filter((database) => database.name !== 'template1')) {
    const source = await inspectDatabase(access.value, name);
    if (!source.ok) return source;
    sources.push(source.value);
  }

  const admin = { user: founder, password: randomBytes(24).toString('hex') };
  const { place } = access.value;
  const bytes = sizeOf(databases);
  const { values, unread } = settings.value;
  const input = await archiveOf(place, loaderScript(facts.value, values), loadProblem, async (sink) => {
    sink.write(rolesScript(roles.value, admin, values['lc_messages']));
    const sent = await sendDatabases(sources, bytes, sink, onProgress);
    // initdb has created this database, and development's takes its place.
    const dropped = sources.some(({ name }) => name === 'postgres') ? '' : 'drop database postgres;\n';
    if (sent.ok) sink.write(`\\encoding UTF8\n${dropped}${placeholdersScript(others)}`);
    return sent;
  });
  if (!input.ok) return input;
  // Without the variables, the server's own calls that name no address, as by dblink, would go to development's socket.
  const command = 'PGHOST="$folder" PGPORT=$port postgres -D data -h $host -p $port -k "$folder"';
  return ok({
    template: {
      place,
      input: input.value,
      unpack: 'tar xf -',
      command,
      readyText: 'ready to accept connections',
      stopSignal: 'QUIT',
    },
    databases: names.filter((name) => !others.some((other) => other.name === name)),
    placeholders: others.map(({ name }) => name),
    bytes,
    admin,
    unread: [
      ...unread,
      ...(template1.ok ? [] : [`new databases lack the objects of template1, since ${template1.error}`]),
    ],
  });
}

async function readRoles({ readers: [reader] }: PostgresAccess): Promise<Result<string, string>> {
  const flags = ['--roles-only', '--no-role-passwords', '--no-password', `--database=${reader.database}`];
  const roles = await finished(reader.read(['pg_dumpall', ...flags], reader.database));
  return roles.ok ? roles : err(`cannot read its roles (${roles.error}): ${loginRemedy('can')}`);
}

/** The copy has no password of development. Each role gets the one that only the frontend knows. */
function rolesScript(
  dumped: string,
  { user, password }: NonNullable<Dump['admin']>,
  language: string | undefined,
): string {
  const ofFounder = [user, escapeIdentifier(user)].map((name) => `CREATE ROLE ${name};`);
  const lines = [
    ...dumped.split('\n').filter((line) => !ofFounder.includes(line)),
    `alter role ${escapeIdentifier(user)} login;`,
    `select pg_catalog.format('alter role %I password %L', rolname, ${escapeLiteral(password)}) from pg_catalog.pg_roles where rolcanlogin \\gexec`,
    ...(language === undefined || language === ownSettings.lc_messages
      ? []
      : [`alter role all set lc_messages = ${escapeLiteral(language)};`]),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns a script that reads SQL, and prints the archive. Only a socket in a private folder needs no password. */
function loaderScript({ founder, template }: ServerFacts, settings: Readonly<Record<string, string>>): string {
  const lines = Object.entries({ ...settings, ...ownSettings }).map(
    ([name, value]) => `${name} = '${value.replace(/['\\]/g, '$&$&').replaceAll('\n', '\\n')}'`,
  );
  const provider = { i: 'icu', b: 'builtin' }[template.datlocprovider ?? ''];
  const flags = [
    `--username=${founder}`,
    `--encoding=${template.encoding}`,
    `--lc-collate=${template.datcollate}`,
    `--lc-ctype=${template.datctype}`,
    ...(provider === undefined
      ? []
      : [`--locale-provider=${provider}`, `--${provider}-locale=${template.datlocale ?? template.daticulocale}`]),
  ];
  // A server whose disk is full tells only its log.
  return `finish() { grep -i 'no space left\\|quota exceeded' log >&2; pg_ctl -s -m immediate -D data stop 2>/dev/null; }${inPrivateFolder}
set -e
: >log
initdb --no-sync --wal-segsize=1 -A trust ${flags.map(shellWord).join(' ')} data >/dev/null </dev/null
printf '%s\\n' ${lines.map(shellWord).join(' ')} >>data/postgresql.conf
pg_ctl -s -w -D data -l log -o "-h '' -p 5432 -k '$folder' -c wal_level=minimal -c max_wal_senders=0 -c max_replication_slots=0" start </dev/null >&2 4<&- ||
  { head -c 4000 log >&2; exit 1; }
PGOPTIONS=${shellWord(loadOptions)} ${psql.join(' ')} -h "$folder" -p 5432 ${shellWord(`--username=${founder}`)} template1 >/dev/null
pg_ctl -s -w -m fast -D data stop >&2
printf '%s\\n' 'local all all trust' 'host all all all password' >data/pg_hba.conf
tar cf - data`;
}
