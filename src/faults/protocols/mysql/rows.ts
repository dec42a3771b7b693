/** Reads from a result of MySQL or MariaDB how many rows a statement has written, and whether an upsert has inserted. Pure. */

import type { Write } from '../../model/write.ts';
import type { Statement } from '../sql/statement.ts';
import type { WriteContext } from '../write-context.ts';
import type { Success } from './results.ts';

/** Counts as PostgreSQL does. The affected rows omit a row that keeps its values, and have a replaced row twice. */
export function writtenRows({ change }: Statement, { type, rows, info }: Success): number {
  const verb = change?.fields.verb;
  if (type === 'rows' || (verb !== 'update' && verb !== 'put')) return rows;
  return countsIn(info)?.records ?? (verb === 'put' ? 1 : rows);
}

/** Adds to an upsert what its result says about new rows. `countsFoundRows`: the driver has set CLIENT_FOUND_ROWS. */
export function withInsertion(
  statement: Statement,
  result: Success,
  countsFoundRows: boolean,
  context: WriteContext,
): Statement {
  const { change } = statement;
  if (change?.fields.verb !== 'put') return statement;
  // Only `replace` assigns no columns. A row that it replaces with an equal one counts as one affected row too.
  const countsEqualRows = countsFoundRows || change.fields.columns === undefined;
  const fields = { ...change.fields, ...insertionOf(result, countsEqualRows, context) };
  return { ...statement, change: { ...change, fields } };
}

/**
 * An inserted row counts as 1 affected row, and an updated one as 2. A row that keeps its values counts as 0, or as 1 with
 * `countsEqualRows`. Then only the insert id tells it from a new row, and a table without AUTO_INCREMENT has none.
 */
function insertionOf(
  { type, rows, insertId, info }: Success,
  countsEqualRows: boolean,
  context: WriteContext,
): Pick<Write, 'insertedRow' | 'ambiguity'> {
  // With `returning`, the result has neither number.
  if (type === 'rows') return { ambiguity: 'insertion' };
  const { records, duplicates } = countsIn(info) ?? { records: 1, duplicates: Number(rows === 2) };
  const inserted = countsEqualRows ? records - duplicates : rows - 2 * duplicates;
  if (rows === 0 || inserted <= 0) return {};
  if (insertId !== null) return { insertedRow: context.digest([insertId]) };
  return countsEqualRows ? { ambiguity: 'insertion' } : { insertedRow: context.uniqueDigest() };
}

/** Reads `Records: 3  Duplicates: 1  Warnings: 0`, or the matched rows of an update. The words depend on the server's language. */
function countsIn(info: string): { readonly records: number; readonly duplicates: number } | null {
  const [, records, duplicates] = /: (\d+) [^:]+: (\d+) [^:]+: \d/.exec(info) ?? [];
  return records === undefined ? null : { records: Number(records), duplicates: Number(duplicates) };
}
