/**
 * Returns the SQL for placeholders. Pure. A placeholder is a row in pg_database without a folder, and stands for a database that is not
 * copied yet. So "create it unless it exists" decides as on development, and costs no 7 MB for each database there.
 */
import { escapeLiteral } from 'pg';
import type { ServerFacts } from './source.ts';

/** The roles must exist. The columns that development does not give come from template0. */
export function placeholdersScript(others: ServerFacts['others']): string {
  return `insert into pg_catalog.pg_database select own.*
  from pg_catalog.jsonb_array_elements(${escapeLiteral(JSON.stringify(others))}) other
  join pg_catalog.pg_roles on rolname = other->>'owner'
  join pg_catalog.pg_database blank on blank.datname = 'template0'
  cross join pg_catalog.jsonb_populate_record(blank, other->'columns' || pg_catalog.jsonb_build_object(
    'oid', pg_catalog.pg_nextoid('pg_catalog.pg_database', 'oid', 'pg_catalog.pg_database_oid_index'),
    'datname', other->>'name', 'datdba', pg_roles.oid, 'datacl', null)) own;\n`;
}

/** Prints the name if it is a placeholder's. */
export function findPlaceholder(name: string): string {
  return `copy (select datname ${fromPlaceholder(name)}) to stdout`;
}

export function deletePlaceholder(name: string): string {
  return `delete ${fromPlaceholder(name)}`;
}

function fromPlaceholder(name: string): string {
  return `from pg_catalog.pg_database where datname = ${escapeLiteral(name)} and pg_catalog.pg_stat_file('base/' || oid, true) is null`;
}
