/** Decides what is copied of development's PostgreSQL, and refuses what a copy cannot isolate. Only reads. */
import { escapeLiteral } from 'pg';
import * as z from 'zod';
import { listed } from '../../base/english.ts';
import { humanBytes } from '../../base/human-bytes.ts';
import { plainText } from '../../base/plain-text.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { tryOr } from '../../base/try-or.ts';
import type { Logins } from './logins.ts';
import { finished } from './place.ts';
import { type AuthMethod, authMethodOf, type PostgresAccess } from './postgres-access.ts';

export interface PostgresSource {
  readonly access: PostgresAccess;
  readonly facts: ServerFacts;
  readonly databases: readonly Database[];
  /** The lines of the private server's pg_hba.conf. */
  readonly rules: readonly string[];
}

type ServerFacts = z.output<typeof factsSchema>;
type Database = ServerFacts['databases'][number];

/** Each stack of a search has a copy on disk. */
export const copiedBytesMax = 512 * 1024 * 1024;

/** Applications depend on these. Others, such as `archive_command`, would reach out of the private server. */
const keptSettings = [
  'shared_preload_libraries',
  'max_connections',
  'max_locks_per_transaction',
  'max_prepared_transactions',
  'wal_level',
  'TimeZone',
  'DateStyle',
  'default_text_search_config',
  'default_transaction_isolation',
];
/** Their copies would connect to development, as the jobs of pg_cron do, or cannot be restored from a plain dump. */
const refusedExtensions = ['dblink', 'pg_cron', 'timescaledb'];

const factsSchema = z.object({
  /** The superuser that initdb has created. */
  founder: z.string(),
  isSuperuser: z.boolean(),
  isStandby: z.boolean(),
  settings: z.record(z.string(), z.string()),
  template: z.object({ encoding: z.string(), collate: z.string(), ctype: z.string() }),
  roles: z.array(z.object({ name: z.string(), mayRunPrograms: z.boolean() })),
  databases: z.array(z.object({ name: z.string(), bytes: z.number(), isOwned: z.boolean() })),
});

/** The error is a reason with its remedy. */
export async function inspectPostgres(access: PostgresAccess, logins: Logins): Promise<Result<PostgresSource, string>> {
  const ofUrls = [...new Set(logins.ofUrls.flatMap(({ database }) => database || []))];
  const named = logins.databases ?? (ofUrls.length > 0 ? ofUrls : null);
  const facts = await query(access, access.database, factsQuery(named), factsSchema);
  if (!facts.ok) return facts;
  if (facts.value.isStandby) return err('it is a standby, and a copy would not follow its primary');
  const databases = chosenDatabases(facts.value.databases, named);
  if (!databases.ok) return databases;

  for (const { name } of databases.value) {
    const outward = await query(access, name, outwardQuery, z.array(z.string()));
    if (!outward.ok) return outward;
    if (outward.value.length > 0)
      return err(plainText(`the database ${name} uses ${listed(outward.value, 'and')}, which a copy cannot isolate`));
  }
  const rules = await rulesOf(access, facts.value, databases.value);
  return rules.ok ? ok({ access, facts: facts.value, databases: databases.value, rules: rules.value }) : rules;
}

/** `named` are those of the key `databases` or of the URLs. Without them, all that the login owns are copied. Pure. */
export function chosenDatabases(
  all: readonly Database[],
  named: readonly string[] | null,
): Result<readonly Database[], string> {
  const chosen = all.filter(({ name, isOwned }) => named?.includes(name) ?? isOwned);
  const missing = named?.find((name) => !chosen.some((database) => database.name === name));
  if (missing !== undefined)
    return err(
      `it has no database ${plainText(missing)}: create it, or list those to copy in databases of its service`,
    );
  if (named === null && chosen.length === 0)
    return err('the login owns no database: list those to copy in databases of its service');
  if (chosen.reduce((sum, { bytes }) => sum + bytes, 0) <= copiedBytesMax) return ok(chosen);
  const sizes = chosen.map(({ name, bytes }) => `${plainText(name)} (${humanBytes(bytes)})`).join(', ');
  return err(`more than 512 MiB would be copied, of ${sizes}: list fewer or smaller ones in databases of its service`);
}

/** Resolves to rules that admit nobody whom development would not. */
async function rulesOf(
  access: PostgresAccess,
  { roles }: ServerFacts,
  databases: readonly Database[],
): Promise<Result<readonly string[], string>> {
  const names = [...new Set([...databases.map(({ name }) => name), 'postgres'])];
  const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
  const rules: string[] = [];
  for (const role of roles) {
    const methods: AuthMethod[] = [];
    for (const database of names) methods.push(await authMethodOf(access, role.name, database));
    // Development offers everybody the account of its own user. The private server would offer ours.
    const needsPassword = role.mayRunPrograms && access.isOfOtherUser && methods.includes('trust');
    if (needsPassword && access.accepted.some(({ user, password }) => user === role.name && password === ''))
      return err(
        `${plainText(role.name)} may run programs, and has no password, so a copy would let other users run them as you: put any password into the application's login`,
      );
    const own = methods.map((method) => (needsPassword && method === 'trust' ? 'md5' : method));
    // The rule for the databases that a test creates itself.
    const ofOthers = own.every((method) => method === own[0]) ? own[0] : 'md5';
    rules.push(
      ...names.map((name, at) => `host ${quoted(name)} ${quoted(role.name)} all ${own[at]}`),
      `host all ${quoted(role.name)} all ${ofOthers}`,
    );
  }
  return ok([...rules, 'host all all all md5']);
}

function factsQuery(named: readonly string[] | null): string {
  const isChosen = named === null ? "pg_has_role(datdba, 'usage')" : `datname = any (${textArray(named)})`;
  return `select json_build_object(
    'founder', pg_get_userbyid(10),
    'isSuperuser', current_setting('is_superuser') = 'on',
    'isStandby', pg_is_in_recovery(),
    'settings', (select json_object_agg(name, setting) from pg_settings where name = any (${textArray(keptSettings)})),
    'template', (select json_build_object('encoding', pg_encoding_to_char(encoding), 'collate', datcollate, 'ctype', datctype)
      from pg_database where datname = 'template1'),
    'roles', (select json_agg(json_build_object('name', rolname, 'mayRunPrograms', exists (
        select from pg_roles other where pg_has_role(own.oid, other.oid, 'member')
          and (other.rolsuper or other.rolcreaterole or other.rolname ~ '^pg_(execute|read|write)_server_'))))
      from pg_roles own where rolcanlogin),
    'databases', (select coalesce(json_agg(json_build_object('name', datname, 'isOwned', pg_has_role(datdba, 'usage'),
        'bytes', case when has_database_privilege(oid, 'connect') then pg_database_size(oid) else 0 end)), '[]')
      from pg_database where datallowconn and not datistemplate and ${isChosen}))`;
}

const outwardQuery = `select coalesce(json_agg(name), '[]') from (
  select 'the extension ' || extname as name from pg_extension where extname = any (${textArray(refusedExtensions)})
  union all select 'the foreign server ' || srvname from pg_foreign_server) outward`;

function textArray(texts: readonly string[]): string {
  return `array[${texts.map(escapeLiteral).join(', ')}]::text[]`;
}

async function query<T>(
  access: PostgresAccess,
  database: string,
  sql: string,
  schema: z.ZodType<T>,
): Promise<Result<T, string>> {
  const output = await finished(access.read(['psql', '--no-password', '-XAtc', sql], database));
  const parsed = output.ok ? schema.safeParse(tryOr((): unknown => JSON.parse(output.value), null)) : null;
  if (parsed?.success) return ok(parsed.data);
  const reason = output.ok ? 'unexpected response' : output.error;
  return err(
    `cannot read the database ${plainText(database)} (${reason}): give its service a user and password that can`,
  );
}
