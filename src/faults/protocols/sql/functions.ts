/** Finds calls of functions whose effect no response reports: stored functions, and generators of values. Pure. */

import { readOnlyNames } from './calls.ts';
import { mysqlFunctions, postgresFunctions } from './catalogues.ts';
import { type Dialect, is, isName, type Tokens } from './tokens.ts';

/** Further keywords and built-in functions. Some change a sequence, a lock or a setting, but none changes a table. */
const builtInNames = new Set(
  `against age binary bool_and bool_or btrim cardinality ceil ceiling char_length character col_description concat_ws
  connection_id convert convert_tz cube curdate currval database datediff day dayofmonth decode dense_rank encode every
  field find_in_set first_value floor format format_type found_rows from_unixtime gen_random_uuid generate_series
  generate_subscripts get_lock group grouping hashtext hex hour if index initcap instr interval isnull key lag
  last_insert_id last_value lastval lead left ln locate log lpad ltrim match materialized md5 minute mod month nextval
  obj_description octet_length position pow power quote_ident rand random release_lock repeat replace right rollup
  row_count row_to_json rpad rtrim schema set_config sets setval setweight similarity sleep some split_part sqrt strpos
  substr substring_index time timestamp timestampdiff timezone trunc unaccent unhex unix_timestamp user utc_timestamp
  uuid varying version week year zone clock_timestamp to_ascii to_base64 to_char to_date to_days to_hex to_json to_jsonb
  to_number to_seconds to_timestamp to_tsvector sysdate`.split(/\s+/),
);
const builtInFamily =
  /^(?:_?pg|jsonb?|array|string|regexp|date|current|st|ts|txid|percentile)_|^to_reg|_privilege$|_tsquery$/;

/** Returns the name of the first function in a statement that is not known to be built in. */
export function storedFunctionIn(tokens: Tokens, dialect: Dialect): string | undefined {
  const catalogue = dialect === 'postgres' ? postgresFunctions : mysqlFunctions;
  return tokens.find((token, at) => {
    if (!isName(token) || !is(tokens[at + 1], '(')) return false;
    // An alias, a type or a table can precede a parenthesis too.
    if (is(tokens[at - 1], 'as', ')', ':', 'with', 'recursive') || tokens[at - 2]?.text === 'pg_catalog') return false;
    // With a schema, as in `billing.area(…)`, the name is not that of the built-in function.
    if (catalogue.has(token.text) && !is(tokens[at - 1], '.')) return false;
    return !readOnlyNames.has(token.text) && !builtInNames.has(token.text) && !builtInFamily.test(token.text);
  })?.text;
}

/** The built-in functions that return another value at each call, apart from the clock. */
const generators =
  `gen_random_bytes gen_random_uuid nextval rand random random_bytes random_normal sys_guid uuid uuid_generate_v1
  uuid_generate_v4 uuid_short uuidv4 uuidv7`.split(/\s+/);

/** Whether the expression has another value when its statement is repeated. */
export function generatesValue(expression: Tokens): boolean {
  return expression.some((token, at) => is(expression[at + 1], '(') && is(token, ...generators));
}
