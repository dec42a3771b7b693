/** The scripts that fill the data folder of a private MySQL, and that serve it. No program reads an option file. Pure. */
import { shellWord } from '../../../../base/shell/shell-word.ts';
import { inPrivateFolder } from '../server-process.ts';
import { type MysqlAccess, noLoginFile } from './access.ts';
import type { Flags } from './settings.ts';

export const socketName = 'mysql.sock';
/** The account that loads the data. Its last statement drops it. */
export const loader = 'clusterctl_loader';

export interface ScriptFacts {
  readonly flags: Flags;
  /** Whether development has the tables of time zones. */
  readonly hasZones: boolean;
  readonly timeZone: string | undefined;
  /** The files that the server needs beside its data, by their names. */
  readonly files: Readonly<Record<string, string>>;
  readonly hasOnlySocket: boolean;
}

const paths = `--datadir="$folder/data" --tmpdir="$folder" --socket="$folder/${socketName}" --pid-file="$folder/pid" --secure-file-priv="$folder/files"`;
/** Nobody needs the data after a crash of the machine, and a search runs several servers at once. */
const quick = [
  '--innodb-flush-log-at-trx-commit=0',
  '--innodb-doublewrite=0',
  '--sync-binlog=0',
  '--innodb-use-native-aio=0',
];
const ofMariadb = ['--innodb-log-file-size=16M', '--debug-no-sync'];
const ofMysql = ['--loose-innodb-redo-log-capacity=16M', '--loose-mysqlx=OFF', '--innodb-flush-method=nosync'];
/** The load has no port, and none of development's limits. */
const ofLoad = [
  '--skip-networking',
  '--skip-log-bin',
  '--event-scheduler=OFF',
  '--innodb-strict-mode=0',
  '--max-allowed-packet=1G',
  '--performance-schema=OFF',
];

/** Returns a script that reads SQL for the account `loader`, and prints the archive. Only a socket in a private folder needs no password. */
export function loaderScript(access: MysqlAccess, { flags, hasZones, files }: ScriptFacts): string {
  const { programs, isMariadb } = access;
  const common = words(commonFlags(access, flags));
  const [server, client] = [programs.server, programs.client].map((path) => `${shellWord(path)} --no-defaults`);
  const install = isMariadb
    ? `${shellWord(programs.install)} --no-defaults --datadir="$folder/data" --tmpdir="$folder" --auth-root-authentication-method=normal --skip-test-db --skip-name-resolve ${words(commonFlags(access, flags).filter((flag) => !flag.startsWith('--plugin')))}`
    : `${server} ${paths} ${common} --skip-log-bin --performance-schema=OFF --initialize-insecure`;
  const zones = `${shellWord(programs.zones)} ${isMariadb ? '--no-defaults ' : ''}/usr/share/zoneinfo 2>/dev/null | sql ${loader} mysql`;
  return `finish() { grep -i 'no space left\\|quota exceeded' log >&2; kill -KILL $server 2>/dev/null; wait; }${inPrivateFolder}
set -e
export ${exported(noLoginFile)}
fail() { { grep -i error log | grep -v Aborting || grep -v Aborting log | tail -1; } >&2; exit 1; }
sql() { ${client} --socket="$folder/${socketName}" --default-character-set=utf8mb4 --binary-mode --comments --max-allowed-packet=1G --user="$@" >/dev/null; }
mkdir files
${Object.entries(files)
  .map(([name, text]) => `printf %s ${shellWord(text)} >${name}`)
  .join('\n')}
${install} </dev/null >log 2>&1 4<&- || fail
${server} ${paths} ${common} ${words([...ofLoad, ...userFlags(access)])} </dev/null >log 2>&1 4<&- & server=$!
until grep -q 'ready for connections' log; do kill -0 $server 2>/dev/null || fail; sleep 0.05; done
sql root -e 'CREATE USER ${loader}@localhost; GRANT ALL ON *.* TO ${loader}@localhost WITH GRANT OPTION' </dev/null
${hasZones ? zones : ':'} & zones=$!
sql ${loader}
wait $zones
sql ${loader} -e 'DROP USER ${loader}@localhost' </dev/null
kill $server; wait $server; server=
rm -f data/auto.cnf data/ib_buffer_pool
tar cf - data files ${Object.keys(files).join(' ')}`;
}

/** The checks of whether a service is up would get a host blocked that has an entry in the cache. */
export function serverCommand(access: MysqlAccess, { flags, timeZone, files, hasOnlySocket }: ScriptFacts): string {
  const { place, settings, programs } = access;
  // A client of this machine may have been led from the socket, and needs the account at localhost.
  const resolves = place.type === 'installation' || settings.get('skip_name_resolve') !== 'ON';
  return [
    exported({ ...noLoginFile, ...(timeZone !== undefined && { TZ: timeZone }) }),
    `${shellWord(programs.server)} --no-defaults ${words([...flags.ofServer, ...commonFlags(access, flags), ...userFlags(access)])}`,
    `${paths} --init-file="$folder/start.sql" --host-cache-size=0`,
    hasOnlySocket ? '--skip-networking' : '--bind-address=$host --port=$port',
    ...(resolves ? [] : ['--skip-name-resolve']),
    ...('key.pem' in files ? ['--ssl-cert="$folder/cert.pem" --ssl-key="$folder/key.pem"'] : []),
  ].join(' ');
}

function commonFlags({ settings, isMariadb }: MysqlAccess, flags: Flags): readonly string[] {
  return [`--basedir=${settings.get('basedir')}`, ...(isMariadb ? ofMariadb : ofMysql), ...quick, ...flags.ofFiles];
}

/** A server runs as root only with this flag. mariadb-install-db must not get it, since it would change the owners of installed files. */
function userFlags({ place }: MysqlAccess): readonly string[] {
  return place.type === 'installation' && place.owner?.uid === 0 ? ['--user=root'] : [];
}

function words(texts: readonly string[]): string {
  return texts.map(shellWord).join(' ');
}

function exported(variables: Readonly<Record<string, string>>): string {
  return Object.entries(variables)
    .map(([name, value]) => `${name}=${shellWord(value)}`)
    .join(' ');
}
