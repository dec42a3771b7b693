/** Chooses the flags with which a private MySQL behaves like development's. Pure. */
import type { Settings } from './access.ts';
import { remoteEngines } from './source.ts';
import { literal } from './sql.ts';

export interface Plugin {
  readonly name: string;
  readonly type: string;
  /** Empty if it is built in. */
  readonly library: string;
}

/** These say where a server listens and writes, connect it to others, run a command, or size it for its machine. */
const ownSettings = new RegExp(
  `^(?:${[
    '(?:extra_)?port|bind_address|skip_networking|skip_name_resolve|offline_mode|host_cache_size|proxy_protocol_networks|(?:admin|report|mysqlx|ssl)_.*',
    '.*(?:dir|_file|_path|socket|_basename|_index|_filename)|secure_file_priv|init_(?:slave|replica)|version.*|server_uid',
    'log_(?:bin|error.*|output|slow_query)|general_log|slow_query_log|core_file',
    '(?:wsrep|group_replication|rpl|relay_log|replicate|feedback|ndb|telemetry|keyring).*|(?:.*_)?(?:slave|replica)_.*',
    'innodb_(?:buffer_pool|log_|redo_|doublewrite|flush|use_native_aio|undo|open_files|dedicated|directories|encrypt).*|sync_binlog',
    'open_files_limit|table_.*cache.*|performance_schema_.*|large_pages|default_table_encryption|binlog_encryption|encrypt_.*',
  ].join('|')})$`,
);
/** These shape the files, so that the load needs them too. */
const fileSettings =
  /^(?:lower_case_table_names|innodb_page_size|innodb_default_row_format|innodb_file_per_table|ft_m.._word_len|innodb_ft_(?:m.._token_size|enable_stopword)|ngram_token_size)$/;
/** These change results, and have no flag of their name. */
const statementSettings = [
  'time_zone',
  'foreign_key_checks',
  'unique_checks',
  'sql_auto_is_null',
  'sql_safe_updates',
  'sql_select_limit',
  'sql_notes',
  'sql_warnings',
  'sql_quote_show_create',
];
const flagNames: Readonly<Record<string, string>> = {
  tx_isolation: 'transaction_isolation',
  tx_read_only: 'transaction_read_only',
};
/** Other plugins may listen, connect, or write outside the data folder. */
const copiedPlugins = ['AUTHENTICATION', 'DATA TYPE', 'FTPARSER', 'FUNCTION', 'STORAGE ENGINE'];

export interface Flags {
  /** For the load and for the server. */
  readonly ofFiles: readonly string[];
  readonly ofServer: readonly string[];
  /** The server must run these at its start. */
  readonly statements: readonly string[];
}

/** `help` is the output of `--verbose --help`, which ends with each flag and its default. */
export function flagsOf(settings: Settings, help: string, plugins: readonly Plugin[]): Flags {
  const table = help.slice(help.search(/^-{10,} -+$/m));
  const defaults = new Map(
    [...table.matchAll(/^([a-z][\w.-]*) +(.*)$/gm)].map(([, flag = '', value = '']) => [
      flag.replaceAll('-', '_'),
      normal(value),
    ]),
  );
  const differing = [...settings]
    .map(([name, value]) => [flagNames[name] ?? name, value] as const)
    .filter(([name, value]) => defaults.has(name) && defaults.get(name) !== normal(value))
    .filter(([name, value]) => !ownSettings.test(name) && !/^\.?\//.test(value));
  const flagsWhere = (isWanted: (name: string) => boolean): readonly string[] =>
    differing.flatMap(([name, value]) => (isWanted(name) ? `--loose-${name}=${value}` : []));
  const libraries = plugins.flatMap(({ name, type, library }) =>
    library !== '' && ((copiedPlugins.includes(type) && !remoteEngines.test(name)) || name.startsWith('provider_'))
      ? library
      : [],
  );
  return {
    ofFiles: [
      ...flagsWhere((name) => fileSettings.test(name)),
      ...[...new Set(libraries)].map((library) => `--plugin-load-add=${library}`),
      ...(defaults.has('mysql_native_password') && plugins.some(({ name }) => name === 'mysql_native_password')
        ? ['--mysql-native-password=ON']
        : []),
    ],
    // The binary log decides who may create a trigger.
    ofServer: [
      ...flagsWhere((name) => !fileSettings.test(name)),
      settings.get('log_bin') === 'ON' ? '--log-bin=binlog' : '--skip-log-bin',
    ],
    statements: statementSettings.flatMap((name) => {
      const value = settings.get(name);
      return value === undefined ? [] : `SET GLOBAL ${name} = ${/^\d+$/.test(value) ? value : literal(value)}`;
    }),
  };
}

/** The two lists write the same values in different ways. */
function normal(value: string): string {
  const words: Readonly<Record<string, string>> = { TRUE: 'ON', FALSE: 'OFF', '(NO DEFAULT VALUE)': '' };
  const upper = value.trim().toUpperCase();
  return words[upper] ?? upper.replace(/^(\d+)\.0+$/, '$1');
}
