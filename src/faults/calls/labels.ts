/** Words in lower case or camel case, or a version such as `v2`. Anything else may be an id or a token. */
const plainSegment = /^(?:v\d{1,2}|[A-Z]?[a-z_.-]{0,24}(?:[A-Z][a-z]{2,12}){0,3})$/;
const segmentsMax = 6;

/** Returns a label such as `POST /orders/:id/pay`, without the query. */
export function httpLabel(method: string, target: string): string {
  const path = target.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#;].*/s, '');
  const segments = path.split('/', segmentsMax + 1).map((segment) => (plainSegment.test(segment) ? segment : ':id'));
  return `${method} ${segments.join('/') || '/'}`;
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
