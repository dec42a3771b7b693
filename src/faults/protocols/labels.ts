/** Labels for HTTP requests, keys and SQL statements. They end up in shared files, so they leave out values. Pure. */

/** Words in lower case or camel case, or a version such as `v2`. Anything else may be an id or a token. */
const plainSegment = /^(?:v\d{1,2}|[A-Z]?[a-z_.-]{0,24}(?:[A-Z][a-z]{2,12}){0,3})$/;
const segmentsMax = 6;

/** Returns a label such as `POST /orders/:id/pay`, without the query. */
export function httpLabel(method: string, target: string): string {
  const path = target.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#;].*/s, '');
  const segments = path.split('/', segmentsMax + 1).map((segment) => (plainSegment.test(segment) ? segment : ':id'));
  return `${method} ${segments.join('/') || '/'}`;
}

/** A word before a number or a UUID, as in `order-17`. The word must not be hexadecimal itself. */
const idPrefix = /^(?=[a-z]*[g-z])[a-z_.-]{2,24}[_.-](?=\d+$|[\da-f]{8}[\da-f-]*$)/;

/** Returns a pattern such as `/orders/:id` or `cart:id:items` for a key of etcd or Redis. */
export function keyPattern(key: string): string {
  // Behind the prefix, a capital letter suggests the name of a person or a place.
  const isPlain = (segment: string, offset: number) =>
    plainSegment.test(segment) && (offset <= 1 || !/^[A-Z]/.test(segment));
  return key
    .replace(/[^/:{}|]+/g, (segment, offset: number) =>
      isPlain(segment, offset) ? segment : `${idPrefix.exec(segment) ?? ''}:id`,
    )
    .replaceAll('::id', ':id');
}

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

/** Returns the verb of a statement and its table, as in `insert into orders`. */
export function sqlLabel(statement: string): string {
  const text = statement
    .toLowerCase()
    .replace(sqlComment, ' ')
    .replace(/(["`])(\w+)\1/g, '$2');
  const [start = ''] = text.replace(/^[\s(]+/, '').split(sqlString, 1);
  const [verb = ''] = start.split(/\W/, 1);
  if (!sqlVerbs.has(verb)) return 'query';
  const [, ...words] = sqlTable.exec(start) ?? [];
  return [verb, ...words.filter((word) => word !== undefined)].join(' ');
}

/** Strings, quoted names, dollar-quoted bodies and comments, also unterminated ones. */
const sqlQuoted = /\be'(?:[^'\\]|\\.)*'?|'[^']*'?|"[^"]*"?|(\$[a-z_]*\$).*?(?:\1|$)|\/\*.*?(?:\*\/|$)|--[^\n]*/gis;

/** Whether any of these statements, which semicolons separate, is a `commit`. */
export function hasCommit(batch: string): boolean {
  return /commit/i.test(batch) && /(?:^|;)\s*commit\b/i.test(batch.replace(sqlQuoted, ' '));
}

/** How far the verb is sought behind leading comments. */
const verbCharsMax = 8_192;
/** Keywords, types and built-in functions that may precede a parenthesis in a statement that only reads. */
export const readOnlyNames = new Set(
  `abs all and any array array_agg as avg between by case cast char coalesce concat count date date_trunc decimal distinct
  else except exists extract filter from greatest group_concat having if ifnull ilike in intersect join json_agg
  json_build_array json_build_object jsonb_agg jsonb_build_object lateral least length like limit lower max min not now
  nullif numeric offset on or over rank round row row_number select string_agg substring sum then trim union unnest
  upper using values varchar when where`.split(/\s+/),
);

/** Whether these statements may write although the first one looks like a read: in a function, or in a later statement. */
export function mayHideWrite(batch: string): boolean {
  if (!/^(?:select|begin|start|savepoint|release|show|use|explain)\b/.test(sqlLabel(batch.slice(0, verbCharsMax))))
    return false;
  const text = batch.replace(sqlQuoted, (quoted) => (quoted.startsWith('"') ? 'quoted' : ' ')).toLowerCase();
  if (/;\s*(?!select\b)[^\s;]|\b(?:into|analyze)\b/.test(text)) return true;
  for (const [, name = ''] of text.matchAll(/\b(\w+)`?\s*\(/g)) if (!readOnlyNames.has(name)) return true;
  return false;
}
