/**
 * The SQL for placeholders. Pure. A placeholder is a row in pg_database without a folder, and stands for a database that is not copied yet.
 * It has all that the server's shared catalogs say about that database: its owner, rights, settings and comment, and the roles that it
 * depends on. So statements about it, such as "create it unless it exists", GRANT and DROP ROLE, work as on development, and it costs no 7 MB.
 *
 * At its first use, the data is loaded into a draft, which then takes over what the placeholder has by now. So no statement is undone, in
 * whatever way the test has written it.
 */
import { escapeLiteral } from 'pg';
import * as z from 'zod';
import type { ServerFacts } from './source.ts';

/** A placeholder's id is this plus its position in `Dump.placeholders`, and so survives a rename. A new server's own ids are far below. */
export const firstPlaceholderId = 4_000_000_000;

const draft = 'clusterctl_draft';
const draftId = `(select oid from pg_database where datname = '${draft}')`;
const ofDatabases = "'pg_database'::regclass";

/** The roles must exist. The columns that development does not give come from template0. */
export function placeholdersScript(others: ServerFacts['others']): string {
  const rows = JSON.stringify(others.map((other, at) => ({ ...other, id: firstPlaceholderId + at })));
  const roleId = (name: string): string => `(select oid from pg_roles where rolname = ${name})`;
  return `create temporary table others as select * from jsonb_to_recordset(${escapeLiteral(rows)})
  as (id oid, name text, owner text, columns jsonb, comment text, settings jsonb, roles jsonb);
insert into pg_database select own.* from others, pg_database blank, jsonb_populate_record(blank,
  columns || jsonb_build_object('oid', id, 'datname', name, 'datdba', ${roleId('owner')})) own where blank.datname = 'template0';
insert into pg_shdescription select id, ${ofDatabases}, comment from others where comment is not null;
insert into pg_db_role_setting select id, coalesce(${roleId('role')}, 0), config
  from others, jsonb_to_recordset(settings) as setting (role text, config text[]);
insert into pg_shdepend select case when inside then id else 0 end, ${ofDatabases}, case when inside then 0 else id end, 0,
  'pg_authid'::regclass, ${roleId('role')}, type from others, jsonb_to_recordset(roles) as dependency (role text, inside boolean, type "char");
drop table others;
`;
}

export const databaseStateSchema = z.object({ id: z.coerce.number(), mayConnect: z.boolean() }).nullable();
export type DatabaseState = z.output<typeof databaseStateSchema>;

/** Prints a `DatabaseState` in JSON, which is null if there is no such database. */
export function databaseStateQuery(name: string, user: string): string {
  const mayConnect = `datallowconn and exists (select from pg_roles role
    where rolname = ${escapeLiteral(user)} and has_database_privilege(role.oid, own.oid, 'connect'))`;
  return `copy (select coalesce((select json_build_object('id', oid, 'mayConnect', ${mayConnect})
    from pg_database own where datname = ${escapeLiteral(name)}), 'null')) to stdout`;
}

/**
 * Connects to an empty draft with the placeholder's owner, encoding, locale and settings. template0 has no object that depends on them,
 * and the syntax for locales differs between versions.
 */
export function draftScript(id: number): string {
  return `drop database if exists ${draft};
create database ${draft} template template0;
with blank as (delete from pg_database where datname = '${draft}' returning *)
  insert into pg_database select own.* from blank, pg_database placeholder, jsonb_populate_record(placeholder, jsonb_build_object(
    'oid', blank.oid, 'datname', blank.datname, 'datfrozenxid', blank.datfrozenxid, 'datminmxid', blank.datminmxid,
    'datallowconn', true, 'datconnlimit', -1, 'datistemplate', false)) own where placeholder.oid = ${id};
insert into pg_db_role_setting select ${draftId}, setrole, setconfig from pg_db_role_setting where setdatabase = ${id} and setrole = 0;
\\connect ${draft}
`;
}

/** Replaces the placeholder by the loaded draft, in one transaction. */
export function takeOverScript(id: number): string {
  const kept = ['datname', 'datdba', 'datacl', 'datconnlimit', 'datallowconn', 'datistemplate'];
  return `begin;
delete from pg_db_role_setting where setdatabase = ${draftId};
update pg_db_role_setting set setdatabase = ${draftId} where setdatabase = ${id};
update pg_shdescription set objoid = ${draftId} where classoid = ${ofDatabases} and objoid = ${id};
delete from pg_shdepend where dbid = ${id};
update pg_shdepend set objid = ${draftId} where classid = ${ofDatabases} and objid = ${id};
with placeholder as (delete from pg_database where oid = ${id} returning *)
  update pg_database set ${kept.map((column) => `${column} = placeholder.${column}`).join(', ')}
  from placeholder where pg_database.datname = '${draft}';
commit;
`;
}
