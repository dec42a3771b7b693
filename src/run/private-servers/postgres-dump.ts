/** Loads a dump of development's PostgreSQL into a new data folder, and keeps that folder as an archive. */
import { randomUUID } from 'node:crypto';
import { closeSync, createWriteStream, fstatSync, openSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { finished as flushed } from 'node:stream/promises';
import { escapeIdentifier, escapeLiteral } from 'pg';
import { newAuthority } from '../../base/certificates/authority.ts';
import { humanBytes } from '../../base/human-bytes.ts';
import { plainText } from '../../base/plain-text.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell-word.ts';
import { messageOf } from '../../base/thrown.ts';
import { finished, spawnScript } from './place.ts';
import type { PostgresSource } from './postgres-source.ts';
import { inPrivateFolder, type ServerTemplate } from './server-process.ts';

const progressIntervalMs = 3_000;
const certificateValidityMs = 365 * 24 * 60 * 60_000;
/** Nobody needs the data after a crash of the machine, and a search runs several servers at once. */
const ownSettings = {
  fsync: 'off',
  full_page_writes: 'off',
  shared_buffers: '32MB',
  max_wal_size: '64MB',
  min_wal_size: '2MB',
  lc_messages: 'C',
  log_min_messages: 'log',
};
/** Subscriptions and tablespaces lead out of the data folder. */
const dumpFlags = [
  '--create',
  '--clean',
  '--if-exists',
  '--no-subscriptions',
  '--no-tablespaces',
  '--lock-wait-timeout=5000',
];

/** The descriptor in the result belongs to the caller. `onProgress` is called every few seconds. The error is a reason with its remedy. */
export async function dumpPostgres(
  source: PostgresSource,
  onProgress: (text: string) => void,
): Promise<Result<ServerTemplate, string>> {
  const path = join(tmpdir(), `clusterctl-dump-${randomUUID()}`);
  const descriptor = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  const archive = createWriteStream('', { fd: descriptor, autoClose: false });
  const { place } = source.access;
  const loader = spawnScript(place, loaderScript(source), null);
  const written = flushed(archive).then(
    () => null,
    (error: unknown) => {
      loader.stdout.destroy();
      return `cannot write its copy to ${tmpdir()} (${messageOf(error)}): free some space, or set TMPDIR`;
    },
  );
  const loaded = finished(loader, archive);
  const size = humanBytes(source.databases.reduce((sum, { bytes }) => sum + bytes, 0));
  let sentBytes = 0;
  const timer = setInterval(
    () => onProgress(`${humanBytes(sentBytes)} of SQL so far, for ${size} on disk`),
    progressIntervalMs,
  );
  const sent = await sendDump(source, loader.stdin, (bytes) => (sentBytes += bytes)).finally(() => loader.stdin.end());
  const load = await loaded;
  archive.end();
  clearInterval(timer);
  const problem = (await written) ?? (load.ok ? (sent.ok ? null : sent.error) : `cannot load its dump (${load.error})`);
  if (problem !== null) {
    closeSync(descriptor);
    return err(problem);
  }
  return ok(postgresTemplate(place, { descriptor, bytes: fstatSync(descriptor).size }));
}

export function postgresTemplate(place: ServerTemplate['place'], input: ServerTemplate['input']): ServerTemplate {
  return { place, input, unpack: 'tar xf -', command: `postgres -D data -h $host -p $port -k ''`, stopSignal: 'QUIT' };
}

/** Returns a script that reads SQL, and prints the archive. Only the loader's socket, in its private folder, needs no password. */
function loaderScript({ facts: { founder, template, settings } }: PostgresSource): string {
  const lines = Object.entries({ ...settings, ...ownSettings }).map(
    ([name, value]) => `${name} = '${value.replace(/['\\]/g, '$&$&')}'`,
  );
  const locale = [
    `--encoding=${template.encoding}`,
    `--lc-collate=${template.collate}`,
    `--lc-ctype=${template.ctype}`,
  ];
  return `finish() { pg_ctl -s -m immediate -D data stop; }${inPrivateFolder}
set -e
initdb --no-sync --wal-segsize=1 -A trust ${[`--username=${founder}`, ...locale].map(shellWord).join(' ')} data >/dev/null </dev/null
printf '%s\\n' ${lines.map(shellWord).join(' ')} >>data/postgresql.conf
pg_ctl -s -w -D data -l log -o "-h '' -p 5432 -k '$folder' -c wal_level=minimal -c max_wal_senders=0" start </dev/null >&2 ||
  { head -c 4000 log >&2; exit 1; }
psql -Xq -v ON_ERROR_STOP=1 -v VERBOSITY=terse -h "$folder" -p 5432 ${shellWord(`--username=${founder}`)} template1 >/dev/null
pg_ctl -s -w -m fast -D data stop >&2
tar cf - data`;
}

async function sendDump(
  { access, facts, databases, rules }: PostgresSource,
  sink: Writable,
  onSent: (bytes: number) => void,
): Promise<Result<void, string>> {
  const rolesFlags = ['--roles-only', '--no-password', `--database=${access.database}`];
  if (!facts.isSuperuser) rolesFlags.push('--no-role-passwords');
  const roles = await finished(access.read(['pg_dumpall', ...rolesFlags], access.database));
  if (!roles.ok) return err(`cannot read its roles (${roles.error}): give its service a user and password that can`);
  const ofFounder = [facts.founder, escapeIdentifier(facts.founder)].map((name) => `CREATE ROLE ${name};`);
  const lines = [
    ...roles.value.split('\n').filter((line) => !ofFounder.includes(line)),
    // Only a superuser can read passwords, and a trusted role may have none.
    ...access.accepted.flatMap(({ user, password }) =>
      password === '' ? [] : `alter role ${escapeIdentifier(user)} password ${escapeLiteral(password)};`,
    ),
  ];
  sink.write(`${lines.join('\n')}\n`);

  for (const { name } of databases) {
    const dump = access.read(['pg_dump', '--no-password', ...dumpFlags], name);
    // A dump that nobody reads would keep its locks on development's tables.
    const abandon = () => dump.stdout.destroy();
    sink.once('close', abandon);
    const dumping = finished(dump, sink);
    if (sink.destroyed) abandon();
    dump.stdout.on('data', (chunk: Buffer) => onSent(chunk.length));
    const dumped = await dumping;
    sink.off('close', abandon);
    if (!dumped.ok) return err(dumpProblem(name, dumped.error));
    sink.write('\\connect template1\n');
  }
  sink.write(serverFiles(rules, access.hasTls));
  return ok(undefined);
}

function dumpProblem(database: string, error: string): string {
  const remedy = /timeout|could not obtain lock/.test(error)
    ? 'try again when no transaction locks its tables'
    : 'give its service a user and password that can read every row';
  return `cannot dump the database ${plainText(database)} (${error}): ${remedy}`;
}

/** Returns the commands of psql that write the rules and the certificate. The server reads them at its next start. */
function serverFiles(rules: readonly string[], hasTls: boolean): string {
  const now = Date.now();
  const issued = hasTls
    ? newAuthority('clusterctl', now, now + certificateValidityMs).issue('localhost', ['localhost'])
    : null;
  const write = (file: string, text: string): string => `\\o data/${file}\nselect ${escapeLiteral(text)};\n\\o\n`;
  const tls =
    issued === null
      ? ''
      : `${write('server.crt', issued.cert)}${write('server.key', issued.key)}\\! chmod 600 data/server.key && echo 'ssl = on' >>data/postgresql.conf\n`;
  return `\\pset format unaligned\n\\pset tuples_only on\n${write('pg_hba.conf', rules.join('\n'))}${tls}`;
}
