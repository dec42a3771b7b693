/** Writes the rows of development's MySQL as SQL. mysqldump would round each FLOAT to six digits, and let a waiting migration block all clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MysqlAccess } from './access.ts';
import { type Row, Session } from './session.ts';
import { identifier, listOf, literal } from './sql.ts';

interface Column {
  readonly name: string;
  readonly type: string;
}

export interface Table {
  /** As SQL. */
  readonly name: string;
  readonly engine: string;
  readonly hasHistory: boolean;
  readonly columns: readonly Column[];
}

/** A dump has ended because a statement of development waits for a lock. */
export class GaveWay extends Error {}

const watchIntervalMs = 100;
const statementLengthMax = 1024 * 1024;
/** The values of these types are bytes, or texts in the character set of their column. */
const byteTypes = /char|text|blob|binary|^bit$|enum|set|geom|point|linestring|polygon|vector/;

/** Leaves out views, generated columns, and MERGE tables, whose rows are those of other tables. */
export async function readTables(
  session: Session,
  databases: readonly string[],
  { settings }: MysqlAccess,
): Promise<readonly Table[]> {
  const list = listOf(databases);
  const columns = new Map<string, Column[]>();
  const canInsertHistory = settings.has('system_versioning_insert_history');
  const withPeriod = new Set<string>();
  for (const [schema = '', table = '', name = '', type = '', expression = ''] of await session.rows(
    `SELECT table_schema, table_name, column_name, data_type, generation_expression FROM information_schema.columns
      WHERE table_schema IN ${list} ORDER BY ordinal_position`,
  )) {
    const key = identifier(schema, table);
    const isPeriod = /^ROW (?:START|END)$/.test(expression);
    if (isPeriod) withPeriod.add(key);
    if (!columns.has(key)) columns.set(key, []);
    if (expression === '' || (isPeriod && canInsertHistory)) columns.get(key)?.push({ name, type });
  }
  const tables =
    await session.rows(`SELECT table_schema, table_name, table_type, upper(engine) FROM information_schema.tables
    WHERE table_schema IN ${list} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND engine <> 'MRG_MYISAM' ORDER BY 1, 2`);
  return tables.map(([schema = '', table = '', type, engine = '']) => {
    const name = identifier(schema, table);
    const hasHistory = type === 'SYSTEM VERSIONED' && canInsertHistory;
    const hidden = hasHistory && !withPeriod.has(name) ? ['row_start', 'row_end'] : [];
    return {
      name,
      engine,
      hasHistory,
      columns: [...(columns.get(name) ?? []), ...hidden.map((own) => ({ name: own, type: 'timestamp' }))],
    };
  });
}

/** Writes the rows of one instant, with the login of `watcher`. Rejects with `GaveWay`, with the server's error, or with that of `write`. */
export async function writeRows(
  watcher: Session,
  databases: readonly string[],
  tables: readonly Table[],
  write: (sql: Buffer) => void,
): Promise<void> {
  const session = await Session.openToRead(watcher.target, watcher.login);
  const done = new AbortController();
  let watching = Promise.resolve();
  try {
    const [id = ''] = await session.column('SELECT connection_id()');
    watching = giveWay(watcher, id, databases, done.signal).catch((error: unknown) => {
      if (!done.signal.aborted) session.abort(error);
    });
    for (const sql of [
      'SET character_set_results = binary',
      'START TRANSACTION WITH CONSISTENT SNAPSHOT',
      'SAVEPOINT unlocked',
    ])
      await session.rows(sql);
    write(
      Buffer.from(
        `SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', foreign_key_checks = 0 /*M! , check_constraint_checks = 0 */;\n`,
      ),
    );
    if (tables.some(({ hasHistory }) => hasHistory)) write(Buffer.from('SET system_versioning_insert_history = 1;\n'));
    for (const table of tables) {
      await writeTable(session, table, write);
      await session.rows('ROLLBACK TO unlocked');
    }
  } finally {
    done.abort();
    session.close();
    await watching;
  }
}

/**
 * Rejects as soon as a statement waits for a table, because all later ones would queue behind it. The savepoint releases the lock of each
 * table, but not in a MariaDB with a binary log. A login without PROCESS sees only the connections of its own user.
 */
async function giveWay(
  watcher: Session,
  ownId: string,
  databases: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await sleep(watchIntervalMs, undefined, { signal });
    const waiting = await watcher.column(`SELECT id FROM information_schema.processlist
      WHERE state = 'Waiting for table metadata lock' AND (db IS NULL OR db IN ${listOf(databases)})`);
    if (waiting.some((id) => id !== ownId)) throw new GaveWay();
  }
}

async function writeTable(
  session: Session,
  { name, hasHistory, columns }: Table,
  write: (sql: Buffer) => void,
): Promise<void> {
  const names = columns.map((column) => identifier(column.name));
  const head = Buffer.from(`INSERT INTO ${name} (${names.join()}) VALUES `);
  const prefixes = columns.map(({ type }) => (byteTypes.test(type) ? '_binary' : ''));
  let [rows, length]: [string[], number] = [[], 0];
  const flush = (): void => {
    if (rows.length > 0) write(Buffer.concat([head, Buffer.from(`${rows.join()};\n`, 'latin1')]));
    [rows, length] = [[], 0];
  };
  const take = (row: Row): void => {
    const text = `(${row.map((value, at) => (value === null ? 'NULL' : prefixes[at] + literal(value.toString('latin1')))).join()})`;
    rows.push(text);
    length += text.length;
    if (length > statementLengthMax) flush();
  };
  const values = names.map((own, at) => (columns[at]?.type === 'float' ? `${own} + 0e0` : own));
  await session.eachRow(`SELECT ${values.join()} FROM ${name}${hasHistory ? ' FOR SYSTEM_TIME ALL' : ''}`, take);
  flush();
}
