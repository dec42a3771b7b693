/** Inspects development's PostgreSQL, and refuses what a copy cannot isolate. Only reads. */
import * as z from 'zod';
import { err, ok, type Result } from '../../../../base/result.ts';
import { listed } from '../../../../base/text/english.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import type { PostgresAccess, Reader } from './access.ts';
import { loginRemedy, query, textArray } from './query.ts';

export type ServerFacts = z.output<typeof serverSchema>;

/** A database that can be copied. */
export interface SourceDatabase
  extends Pick<z.output<typeof databaseSchema>, 'searchPath' | 'extensions' | 'hasObjects'> {
  readonly name: string;
  /** It can read every row. */
  readonly reader: Reader;
}

/** Their copies would connect to development, as the jobs of pg_cron do, or cannot be restored from a plain dump. */
const refusedExtensions = ['dblink', 'pg_cron', 'timescaledb'];
/** Smaller ids are those of the objects that initdb has created. */
const firstUserOid = 16_384;

const templates = ['template0', 'template1'];
const idColumns = ['oid', 'datdba', 'dattablespace', 'datfrozenxid', 'datminmxid', 'datlastsysoid'];

const serverSchema = z.object({
  /** The superuser that initdb has created. */
  founder: z.string(),
  isStandby: z.boolean(),
  /** The row of template1. Its columns for other providers of locales than libc depend on the version. */
  template: z.object({
    encoding: z.string(),
    datcollate: z.string(),
    datctype: z.string(),
    datlocprovider: z.string().optional(),
    daticulocale: z.string().nullish(),
    datlocale: z.string().nullish(),
  }),
  databases: z.array(z.object({ name: z.string(), owner: z.string(), bytes: z.number() })),
  /** The other databases, as placeholders.ts needs them. */
  others: z.array(
    z.object({
      name: z.string(),
      owner: z.string(),
      /** Those of pg_database that hold no id. */
      columns: z.record(z.string(), z.unknown()),
      comment: z.string().nullable(),
      /** A null role stands for all. */
      settings: z.array(z.object({ role: z.string().nullable(), config: z.array(z.string()) })),
      /** The roles that own, or have rights on, the database itself or an object `inside` it. */
      roles: z.array(z.object({ role: z.string(), inside: z.boolean(), type: z.string() })),
    }),
  ),
});

const databaseSchema = z.object({
  outward: z.array(z.string()),
  /** A table whose rows the login cannot all read. */
  unreadable: z.string().nullable(),
  searchPath: z.string(),
  extensions: z.array(z.object({ name: z.string(), owner: z.string() })),
  hasObjects: z.boolean(),
});

/** Resolves to the facts, with those of the `names` that exist as databases. The error is a reason with its remedy. */
export async function inspectServer(
  { readers: [reader] }: PostgresAccess,
  names: readonly string[],
): Promise<Result<ServerFacts, string>> {
  const sql = `select json_build_object(
    'founder', pg_get_userbyid(10),
    'isStandby', pg_is_in_recovery(),
    'template', (select to_jsonb(d) || jsonb_build_object('encoding', pg_encoding_to_char(encoding)) from pg_database d where datname = 'template1'),
    'databases', (select coalesce(json_agg(json_build_object('name', datname, 'owner', pg_get_userbyid(datdba),
        'bytes', case when has_database_privilege(oid, 'connect') then pg_database_size(oid) else 0 end)), '[]')
      from pg_database where datallowconn and datname = any (${textArray(names)})),
    'others', (select coalesce(json_agg(json_build_object('name', datname, 'owner', pg_get_userbyid(datdba),
        'columns', to_jsonb(d) - ${textArray(idColumns)}, 'comment', shobj_description(oid, 'pg_database'),
        'settings', (select coalesce(json_agg(json_build_object('role', pg_get_userbyid(nullif(setrole, 0)), 'config', setconfig)), '[]')
          from pg_db_role_setting where setdatabase = d.oid),
        'roles', (select coalesce(jsonb_agg(distinct jsonb_build_object('role', pg_get_userbyid(refobjid), 'inside', dbid <> 0, 'type', deptype)), '[]')
          from pg_shdepend where refclassid = 'pg_authid'::regclass and (dbid = d.oid or (classid = 'pg_database'::regclass and objid = d.oid))))), '[]')
      from pg_database d where datname <> all (${textArray(templates)}) and not (datallowconn and datname = any (${textArray(names)}))))`;
  const facts = await query(reader, reader.database, sql, serverSchema);
  return facts.ok && facts.value.isStandby ? err('it is a standby, and a copy would not follow its primary') : facts;
}

/** The error is a reason with its remedy. */
export async function inspectDatabase(access: PostgresAccess, name: string): Promise<Result<SourceDatabase, string>> {
  let failure: string | null = null;
  for (const readers of [async () => access.readers, access.ownReaders])
    for (const reader of await readers()) {
      const facts = await query(reader, name, databaseQuery, databaseSchema);
      if (!facts.ok) {
        failure ??= facts.error;
        continue;
      }
      const { outward, unreadable, ...rest } = facts.value;
      if (outward.length > 0)
        return err(plainText(`the database ${name} uses ${listed(outward, 'and')}, which a copy cannot isolate`));
      if (unreadable === null) return ok({ name, reader, ...rest });
      failure = `${plainText(`${reader.user} cannot read every row of ${unreadable} in the database ${name}`)}, for lack of a privilege or by row-level security: ${loginRemedy('can')}`;
    }
  return err(failure ?? '');
}

/** Resolves to the file of each table, by the table's id. A rewrite gives a table a new file. */
export function tableFiles({
  reader,
  name,
}: SourceDatabase): Promise<Result<Readonly<Record<string, string>>, string>> {
  const sql = `select coalesce(json_object_agg(oid, relfilenode::text), '{}') from pg_class
    where relkind = 'r' and relpersistence <> 't' and oid >= ${firstUserOid}`;
  return query(reader, name, sql, z.record(z.string(), z.string()));
}

const databaseQuery = `select json_build_object(
  'outward', (select coalesce(json_agg(name), '[]') from (
    select 'the extension ' || extname as name from pg_extension where extname = any (${textArray(refusedExtensions)})
    union all select 'the foreign server ' || srvname from pg_foreign_server) outward),
  'unreadable', (select relname from pg_class c
    where relkind in ('r', 'p', 'S') and relpersistence <> 't' and oid >= ${firstUserOid}
      and not (has_schema_privilege(relnamespace, 'usage') and has_table_privilege(oid, 'select') and not row_security_active(oid))
      and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
    limit 1),
  'searchPath', (select coalesce(string_agg(quote_ident(name), ', '), '') from unnest(current_schemas(false)) name),
  'extensions', (select coalesce(json_agg(json_build_object('name', extname, 'owner', pg_get_userbyid(extowner))), '[]')
    from pg_extension where extowner <> 10),
  'hasObjects', exists (${[
    'pg_class',
    'pg_proc',
    'pg_type',
    'pg_namespace',
    'pg_extension',
    'pg_collation',
    'pg_default_acl',
  ]
    .map((catalog) => `select from ${catalog} where oid >= ${firstUserOid}`)
    .join(' union all ')}))`;
