/** Sends dumps of development's databases to a psql that loads them into a private server. */
import { Transform, type Writable } from 'node:stream';
import { escapeLiteral } from 'pg';
import { err, ok, type Result } from '../../../../base/result.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { fullDisk, withProgress } from '../archive.ts';
import { finished } from '../place.ts';
import { loginRemedy } from './query.ts';
import { type SourceDatabase, tableFiles } from './source.ts';

export const psql = ['psql', '-Xq', '-v', 'ON_ERROR_STOP=1', '-v', 'VERBOSITY=terse'];
/** Money is written in one locale on both sides. */
const sharedSettings = ['lc_monetary=C'];
/** PGOPTIONS for the load, which the copied settings must not cancel. */
export const loadOptions = [
  ...sharedSettings,
  'lc_messages=C',
  ...['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'default_transaction_read_only'].map(
    (name) => `${name}=0`,
  ),
]
  .map((setting) => `-c ${setting}`)
  .join(' ');

/** Subscriptions and tablespaces lead out of the data folder. */
const dumpFlags = ['--no-subscriptions', '--no-tablespaces', '--lock-wait-timeout=5000'];
const createFlags = ['--create', '--clean', '--if-exists'];
const attemptsMax = 3;
const emptySearchPath = "\nSELECT pg_catalog.set_config('search_path', '', false);\n";

/**
 * `sink` must be connected to template1, and is so afterwards. `onProgress` is called every few seconds. With `connectScript`, a dump
 * goes into the empty database to which that script connects, and otherwise it creates its own. The error is a reason with its remedy.
 */
export async function sendDatabases(
  databases: readonly SourceDatabase[],
  bytesOnDisk: number,
  sink: Writable,
  onProgress: (text: string) => void,
  connectScript: string | null = null,
): Promise<Result<void, string>> {
  let sentBytes = 0;
  return withProgress(
    () => sentBytes,
    bytesOnDisk,
    onProgress,
    async () => {
      for (const database of databases) {
        const sent = await sendConsistently(database, sink, connectScript, (bytes) => (sentBytes += bytes));
        if (!sent.ok) return sent;
      }
      return ok(undefined);
    },
  );
}

/** pg_dump takes its snapshot before its locks, and a table that has been rewritten in between is empty in that snapshot. */
async function sendConsistently(
  database: SourceDatabase,
  sink: Writable,
  connectScript: string | null,
  onSent: (bytes: number) => void,
): Promise<Result<void, string>> {
  let before = await tableFiles(database);
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if (!before.ok) return before;
    const sent = await sendDump(database, sink, connectScript, onSent);
    const after = sent.ok ? await tableFiles(database) : sent;
    if (!after.ok) return after;
    if (Object.entries(before.value).every(([id, file]) => (after.value[id] ?? file) === file)) return ok(undefined);
    before = after;
  }
  return err(
    `tables of the database ${plainText(database.name)} were rewritten during each of ${attemptsMax} dumps: try again when no migration or test runs there`,
  );
}

async function sendDump(
  { name, reader, searchPath, extensions }: SourceDatabase,
  sink: Writable,
  connectScript: string | null,
  onSent: (bytes: number) => void,
): Promise<Result<void, string>> {
  // A database cannot drop itself.
  sink.write(connectScript ?? (name === 'template1' ? '\\connect postgres\n' : ''));
  const flags = [...dumpFlags, ...(connectScript === null ? createFlags : [])];
  const dump = reader.read(['pg_dump', '--no-password', ...flags], name, sharedSettings);
  const rewritten = withSearchPath(searchPath);
  const drained = new Promise((resolve) => rewritten.once('close', resolve).pipe(sink, { end: false }));
  // A dump that nobody reads would keep its locks on development's tables.
  const abandon = (): void => {
    dump.stdout.destroy();
    rewritten.destroy();
  };
  sink.once('close', abandon);
  const dumping = finished(dump, rewritten);
  if (sink.destroyed) abandon();
  dump.stdout.on('data', (chunk: Buffer) => onSent(chunk.length));
  const dumped = await dumping;
  rewritten.end();
  await drained;
  sink.off('close', abandon);
  if (!dumped.ok)
    return err(`cannot dump the database ${plainText(name)} (${dumped.error}): ${dumpRemedy(dumped.error)}`);
  // A dump does not keep the owners of extensions, and no statement changes them.
  for (const { name: extension, owner } of extensions)
    sink.write(
      `update pg_catalog.pg_extension set extowner = (select oid from pg_catalog.pg_roles where rolname = ${escapeLiteral(owner)}) where extname = ${escapeLiteral(extension)};\n`,
    );
  sink.write('\\connect template1\n');
  return ok(undefined);
}

/** A dump empties the search_path, on which the functions in indexes and constraints may rely. It does so before its first object. */
function withSearchPath(searchPath: string): Transform {
  const path = escapeLiteral(['pg_catalog', searchPath].filter(Boolean).join(', '));
  const replacement = Buffer.from(emptySearchPath.replace("''", () => path)).toString('latin1');
  let rest: string | null = '';
  return new Transform({
    transform(chunk: Buffer, _, done) {
      if (rest === null) return done(null, chunk);
      const text = rest + chunk.toString('latin1');
      const dataAt = text.search(/\nCOPY .* FROM stdin;\n/);
      const end = dataAt < 0 ? Math.max(0, text.lastIndexOf('\n')) : dataAt;
      const head = text.slice(0, end + 1).replaceAll(emptySearchPath, () => replacement);
      // The last line break stays, because the next line may be the one to replace.
      rest = dataAt < 0 ? text.slice(end) : null;
      done(null, Buffer.from(head.slice(0, -1) + (dataAt < 0 ? '' : text.slice(end)), 'latin1'));
    },
    flush: (done) => done(null, Buffer.from(rest ?? '', 'latin1')),
  });
}

function dumpRemedy(error: string): string {
  if (/out of shared memory/.test(error))
    return "raise max_locks_per_transaction of development's server, since a dump locks every table";
  if (/timeout|could not obtain lock/.test(error)) return 'try again when no transaction locks its tables';
  return /permission denied|row-level security/.test(error)
    ? loginRemedy('can read every row')
    : 'check that pg_dump works on it';
}

/** Returns a reason with its remedy. A value that the error quotes may be that of a row, and is left out. */
export function loadProblem(error: string): string {
  const shown = error.replace(/: ".*$/, '');
  return fullDisk(shown) ?? `cannot load its dump (${shown}): check that pg_dump and psql can restore the database`;
}
