/** Dumps databases of development's MySQL as one consistent state. Only reads. */
import { ftruncateSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { err, ok, type Result } from '../../../../base/result.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { messageOf } from '../../../../base/thrown.ts';
import { fullDisk } from '../archive.ts';
import { finished } from '../place.ts';
import type { MysqlAccess } from './access.ts';
import { GaveWay, readTables, type Table, writeRows } from './rows.ts';
import { errorNumberOf, type Session } from './session.ts';
import { identifier, listOf } from './sql.ts';

export interface Snapshot {
  readonly tables: readonly Table[];
  /** Their tables or columns are gone, so they cannot be created. */
  readonly brokenViews: readonly string[];
}

/** The file into which the SQL goes, because the locks of a dump must not wait for the load. */
export interface Spool {
  readonly descriptor: number;
  bytes: number;
}

const attemptsMax = 3;
const retryDelayMs = 1_000;
/** mysqldump has no timeout for locks. */
const silenceMsMax = 15_000;
/** These options put the files of a table outside the data folder. */
const otherPlaces = / (?:DATA|INDEX) DIRECTORY ?= ?'[^']*'| \/\*!50100 TABLESPACE `[^`]*` \*\//g;
const lockTimeout = 1205;
/** The definition of a table has changed, the table is gone, or a column is. */
const changeErrors = [1412, 1146, 1054];
/** A view refers to something that is gone, or its definer is. */
const invalidViewErrors = [1356, 1449];
const lockedTable = 'a table stays locked: try again when no transaction or migration locks its tables';

/** Appends to the spool. The error is a reason with its remedy. */
export async function dumpDatabases(
  access: MysqlAccess,
  reader: Session,
  databases: readonly string[],
  spool: Spool,
): Promise<Result<Snapshot, string>> {
  const start = spool.bytes;
  const write = (sql: Buffer): void => {
    for (let at = 0; at < sql.length;) at += writeSync(spool.descriptor, sql, at, sql.length - at, spool.bytes + at);
    spool.bytes += sql.length;
  };
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if (attempt > 0) await sleep(retryDelayMs);
    spool.bytes = start;
    ftruncateSync(spool.descriptor, start);
    let before: string | null = null;
    try {
      before = await shapeOf(reader, databases);
      const snapshot = await dumpOnce(access, reader, databases, write);
      if (before === (await shapeOf(reader, databases))) return ok(snapshot);
    } catch (error) {
      const [number, message] = [errorNumberOf(error) ?? 0, plainText(messageOf(error))];
      if (number === lockTimeout || message === lockedTable) return err(lockedTable);
      const hasChanged =
        error instanceof GaveWay ||
        changeErrors.includes(number) ||
        (before !== null && before !== (await shapeOf(reader, databases)));
      if (!hasChanged)
        return err(fullDisk(message) ?? `cannot dump its databases (${message}): check that mysqldump works on them`);
    }
  }
  return err(`its tables changed during each of ${attemptsMax} dumps: try again when no migration or test runs there`);
}

async function dumpOnce(
  access: MysqlAccess,
  reader: Session,
  databases: readonly string[],
  write: (sql: Buffer) => void,
): Promise<Snapshot> {
  const tables = await readTables(reader, databases, access);
  const brokenViews = await readBrokenViews(reader, databases);
  const writeSchema = async (...flags: readonly string[]): Promise<void> => {
    const all = [
      ...['--no-data', '--skip-lock-tables', '--no-tablespaces', '--default-character-set=utf8mb4', ...flags],
      ...(access.isMariadb ? [] : ['--set-gtid-purged=OFF', '--loose-column-statistics=0', '--get-server-public-key']),
      ...brokenViews.map((view) => `--ignore-table=${view}`),
    ];
    const child = access.spawn(access.programs.dump, [...all, '--databases', '--', ...databases], reader);
    const chunks: Buffer[] = [];
    const silence = setTimeout(() => child.kill(), silenceMsMax);
    const sink = new Writable({
      write(chunk: Buffer, _, done) {
        chunks.push(chunk);
        silence.refresh();
        done();
      },
    });
    const dumped = await finished(child, sink).finally(() => clearTimeout(silence));
    if (!dumped.ok) throw new Error(child.killed ? lockedTable : dumped.error);
    write(Buffer.from(Buffer.concat(chunks).toString('latin1').replace(otherPlaces, ''), 'latin1'));
  };
  await writeSchema('--skip-triggers', '--routines');
  await writeRows(reader, databases, tables, write);
  // The load of the rows must not fire a trigger.
  await writeSchema('--no-create-info', '--no-create-db', '--triggers', '--events');
  return { tables, brokenViews };
}

async function readBrokenViews(reader: Session, databases: readonly string[]): Promise<readonly string[]> {
  const views = await reader.rows(
    `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema IN ${listOf(databases)} AND table_type = 'VIEW'`,
  );
  const broken: string[] = [];
  for (const names of views)
    await reader.rows(`SHOW COLUMNS FROM ${identifier(...names)}`).catch((error: unknown) => {
      if (!invalidViewErrors.includes(errorNumberOf(error) ?? 0)) throw error;
      broken.push(names.join('.'));
    });
  return broken;
}

/** Changes with a migration. A table that is rewritten has a new time of creation. */
async function shapeOf(reader: Session, databases: readonly string[]): Promise<string> {
  const list = listOf(databases);
  return JSON.stringify([
    await reader.rows(
      `SELECT table_schema, table_name, if(engine = 'MEMORY', NULL, create_time) FROM information_schema.tables WHERE table_schema IN ${list} ORDER BY 1, 2`,
    ),
    await reader.rows(
      `SELECT table_schema, table_name, column_name, column_type FROM information_schema.columns WHERE table_schema IN ${list} ORDER BY 1, 2, 3`,
    ),
  ]);
}
