/** Labels SQL statements by their start, which is cheap enough for every call. Pure. */

import type { Operation } from '../../model/call.ts';
import type { Command } from '../decoder.ts';
import { labelledBytesMax } from '../operation.ts';

const sqlVerbs = new Set(
  `abort alter analyze begin call close commit copy create deallocate declare delete discard do drop end execute explain
  fetch grant insert listen lock merge notify prepare refresh release replace reset rollback savepoint select set show
  start truncate unlisten update use vacuum with`.split(/\s+/),
);
const sqlComment = /\/\*.*?(?:\*\/|$)|--[^\n]*/gs;
/** Dialects escape strings differently, so nothing is read from the first one on. In MySQL, "a b" is a string. */
const sqlString = /'|\$[a-z_]*\$|#|"/;
const sqlTable =
  /^(?:update|(?:insert|replace|merge)\b.*?\b(into)|(?:select|delete)\b.*?\b(from))\s+([a-z_][\w.]{0,63})/s;

const readVerbs = ['show', 'explain', 'begin', 'start', 'savepoint', 'release', 'use', 'deallocate'];
/** A `select` without a table calls a function, which may write. */
const undecidedVerbs = ['select', 'execute', 'set', 'reset', 'discard', 'rollback', 'commit'];

/** The execution of a prepared statement whose text is unknown. */
export const execute: Operation = { label: 'execute', access: 'unknown' };

export function preparationOf({ label }: Operation): Operation {
  return { label: `prepare ${label}`, access: 'read' };
}

/** The label has the verb of the statement and its table, as in `insert into orders`. */
export function sqlOperation(statement: string): Operation {
  const [verb, ...table] = leadingWords(statement);
  if (verb === undefined) return { label: 'query', access: 'unknown' };
  const label = [verb, ...table].join(' ');
  if (readVerbs.includes(verb) || (verb === 'select' && table.length > 0)) return { label, access: 'read' };
  return { label, access: undecidedVerbs.includes(verb) ? 'unknown' : 'write' };
}

function leadingWords(statement: string): readonly string[] {
  const text = statement
    .toLowerCase()
    .replace(sqlComment, ' ')
    .replace(/(["`])(\w+)\1/g, '$2');
  const [start = ''] = text.replace(/^[\s(]+/, '').split(sqlString, 1);
  const [verb = ''] = start.split(/\W/, 1);
  if (!sqlVerbs.has(verb)) return [];
  const [, ...words] = sqlTable.exec(start) ?? [];
  return [verb, ...words.filter((word) => word !== undefined)];
}

/** Strings, quoted names, dollar-quoted bodies and comments, also unterminated ones. */
const sqlQuoted = /\be'(?:[^'\\]|\\.)*'?|'[^']*'?|"[^"]*"?|(\$[a-z_]*\$).*?(?:\1|$)|\/\*.*?(?:\*\/|$)|--[^\n]*/gis;

/** Whether any of these statements, which semicolons separate, is a `commit`. */
function hasCommit(batch: string): boolean {
  return /commit/i.test(batch) && /(?:^|;)\s*commit\b/i.test(batch.replace(sqlQuoted, ' '));
}

/** Keywords, types and built-in functions that may precede a parenthesis in a statement that only reads. */
export const readOnlyNames = new Set(
  `abs all and any array array_agg as avg between by case cast char coalesce concat count date date_trunc decimal distinct
  else except exists extract filter from greatest group_concat having if ifnull ilike in intersect join json_agg
  json_build_array json_build_object jsonb_agg jsonb_build_object lateral least length like limit lower max min not now
  nullif numeric offset on or over rank round row row_number select string_agg substring sum then trim union unnest
  upper using values varchar when where`.split(/\s+/),
);

/** Whether these statements may write although the first one looks like a read: in a function, or in a later statement. */
function mayHideWrite(batch: string): boolean {
  const [verb = ''] = leadingWords(batch.slice(0, labelledBytesMax));
  if (verb !== 'select' && !readVerbs.includes(verb)) return false;
  const text = batch.replace(sqlQuoted, (quoted) => (quoted.startsWith('"') ? 'quoted' : ' ')).toLowerCase();
  if (/;\s*(?!select\b)[^\s;]|\b(?:into|analyze)\b/.test(text)) return true;
  for (const [, name = ''] of text.matchAll(/\b(\w+)`?\s*\(/g)) if (!readOnlyNames.has(name)) return true;
  return false;
}

export function statementCommands(statement: string): readonly Command[] {
  return [{ name: sqlOperation(statement).label }, ...hiddenWriteIn(statement)];
}

export function batchCommands(batch: string): readonly Command[] {
  return [...(hasCommit(batch) ? [{ name: 'commit' }] : []), ...hiddenWriteIn(batch)];
}

function hiddenWriteIn(batch: string): readonly Command[] {
  return mayHideWrite(batch) ? [{ hidesWrite: true }] : [];
}
