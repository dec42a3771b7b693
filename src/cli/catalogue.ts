/** Describes every command and flag in a few words, for help and completion: what it does, what it takes, and where it belongs. Pure. */
import { faultVerbs } from '../faults/command.ts';
import { languages } from '../ui/tour/languages.ts';
import { type Options, remoteWords } from './syntax.ts';

/** What kind of words follow a command, or what kind of value a flag takes. */
export type Kind =
  | { readonly type: 'words'; readonly words: readonly string[] }
  /** One of these words, or the path of a file. */
  | { readonly type: 'wordsOrFiles'; readonly words: readonly string[] }
  /** Entries of the Procfile. */
  | { readonly type: 'entries' }
  /** The processes of the running supervisor, or entries of the Procfile if there is none. */
  | { readonly type: 'processes' }
  /** What a fault can hit. */
  | { readonly type: 'targets' }
  /** The ids of active faults. */
  | { readonly type: 'faults' }
  /** A formation such as `web=2,work=1`. */
  | { readonly type: 'formation' }
  | { readonly type: 'files' }
  | { readonly type: 'folders' }
  /** Something that cannot be guessed. */
  | { readonly type: 'anything' };

interface FlagInfo {
  readonly summary: string;
  readonly value: Kind;
  /** How completion offers the flag, if not by its own name. With `=…` it is the value that the flag is useful for. */
  readonly spelling?: string;
}

export interface CommandInfo {
  readonly summary: string;
  /** The kinds of the words after the command, in order. The last kind applies to all further words. */
  readonly operands: readonly Kind[];
  /** The words after the command as the help shows them, if their kinds say too little. */
  readonly usage?: string;
  /** A command line that works as it stands. */
  readonly example?: string;
  readonly flags: readonly (keyof Options)[];
}

const anything: Kind = { type: 'anything' };
const files: Kind = { type: 'files' };
const folders: Kind = { type: 'folders' };
const entries: Kind = { type: 'entries' };
const processes: Kind = { type: 'processes' };
const oneOf = (...words: readonly string[]): Kind => ({ type: 'words', words });

export const flagInfos: Readonly<Record<keyof Options, FlagInfo>> = {
  app: { summary: 'Name of the application (default app)', value: anything },
  'base-port': { summary: 'PORT of the first entry (default 5000)', value: anything },
  basedir: { summary: 'Change to this folder first', value: folders },
  'client-port': { summary: 'Client port of the first generated member', value: anything },
  cluster: { summary: 'Show the etcd members: roles, terms, indexes', value: anything },
  color: { summary: 'When to use colours', value: oneOf('auto', 'always', 'never') },
  config: { summary: 'Settings of processes (default clusterctl.yaml)', value: files },
  'control-tcp': { summary: 'Loopback port of the remote control', value: anything },
  'control-token-file': { summary: 'File with the token for that port', value: files },
  deadline: { summary: 'Give up after this time, such as 30s', value: anything, spelling: 'timeout' },
  detach: { summary: 'Return when everything is ready, and keep it running', value: anything },
  env: { summary: 'Env files, separated by commas (default .env)', value: files },
  'env-rules': { summary: 'How env files are read', value: oneOf('goreman', 'foreman') },
  'etcd-flags': { summary: 'Flags of etcd for generated members', value: anything },
  etcd: {
    summary: 'Etcd to run: bundled, system, or a path',
    value: { type: 'wordsOrFiles', words: ['bundled', 'system'] },
  },
  'exit-code': { summary: 'Which exit code to return', value: oneOf('goreman', 'first', 'max') },
  'exit-on-any': { summary: 'Stop everything when one process ends, even with 0', value: anything },
  'exit-on-error': { summary: 'Stop everything when a process fails', value: anything },
  'exit-on-stop': { summary: 'Keep running when no process is left', value: anything, spelling: 'exit-on-stop=false' },
  explain: { summary: 'Show which file sets each value', value: anything },
  fabric: { summary: 'Proxy between real members, for faults of their links', value: oneOf('auto', 'off', 'socks') },
  follow: { summary: 'Print new lines as they come', value: anything },
  for: { summary: 'What to wait for', value: oneOf('ready', 'leader', 'new-leader', 'caught-up', 'exit') },
  force: { summary: 'Replace files that no export wrote', value: anything },
  formation: { summary: 'Instances of each entry, such as web=2', value: { type: 'formation' } },
  findings: { summary: 'Results as text, or as JSON', value: oneOf('text', 'json'), spelling: 'output' },
  fresh: { summary: 'Delete the data of generated clusters first', value: anything },
  from: { summary: 'Which example to copy', value: anything },
  grace: { summary: 'Time from the stop signal to SIGKILL (default 10s)', value: anything },
  grep: { summary: 'Only lines that match this pattern', value: anything },
  help: { summary: 'Print help', value: anything },
  history: { summary: 'Keep no logs', value: anything, spelling: 'history=false' },
  'history-files': { summary: 'Log files kept for each process (default 2)', value: anything },
  'history-size': { summary: 'Largest size of a log file (default 16M)', value: anything },
  json: { summary: 'Print JSON', value: anything },
  junit: { summary: 'Write results for CI systems', value: files },
  lang: { summary: 'Language (default from LC_ALL or LANG)', value: oneOf(...languages) },
  keep: { summary: 'Keep data and logs', value: anything },
  lines: { summary: 'How many past lines to print', value: anything },
  log: { summary: 'Folder for logs', value: folders },
  members: { summary: 'A generated cluster of N etcd members', value: oneOf('1', '3', '5') },
  output: { summary: 'Lines as text, or as JSON', value: oneOf('text', 'ndjson') },
  portable: { summary: 'Compare with what other tools would do', value: anything },
  procfile: { summary: 'The Procfile (default Procfile)', value: files },
  repeat: { summary: 'Run so often, each time with the next seed', value: anything },
  report: { summary: 'Keep all evidence in this folder', value: folders },
  tty: { summary: 'For restart: give the process a terminal', value: anything },
  rolling: { summary: 'For restart: one process after the other', value: anything },
  'rpc-port': { summary: 'Number that identifies the supervisor', value: anything },
  'rpc-server': {
    summary: 'No remote control: run, status… cannot reach this run',
    value: anything,
    spelling: 'control=false',
  },
  seed: { summary: 'Make the random choices of an earlier run', value: anything },
  'set-ports': { summary: 'Do not set PORT', value: anything, spelling: 'set-ports=false' },
  shell: { summary: 'Print a line for the shell to evaluate', value: anything },
  since: { summary: 'Only what came in this time, such as 5m', value: anything },
  'state-dir': { summary: 'Data of generated clusters (default .clusterctl)', value: folders },
  'stop-signal': { summary: 'Signal that asks processes to end', value: oneOf('TERM', 'INT', 'HUP', 'QUIT', 'same') },
  timestamps: { summary: 'No time before each line', value: anything, spelling: 'logtime=false' },
  tui: { summary: 'Print lines instead of the dashboard', value: anything, spelling: 'tui=false' },
  'until-fail': { summary: 'Repeat until a round does not pass, at most --repeat times', value: anything },
  user: { summary: 'User that runs the processes (default the application)', value: anything },
  version: { summary: 'Print the version', value: anything },
  'write-gap': { summary: 'Fail if no write was acknowledged for this long', value: anything },
};

/** Flags of every command that reads the Procfile. */
const inputs = ['procfile', 'config', 'basedir', 'env', 'env-rules'] as const;
const choice = [
  'formation',
  'members',
  'client-port',
  'etcd-flags',
  'base-port',
  'set-ports',
  'etcd',
  'state-dir',
  'grace',
  'stop-signal',
] as const;
/** Flags that say which supervisor is meant. */
const target = ['procfile', 'members', 'state-dir', 'rpc-port', 'control-tcp', 'control-token-file'] as const;

/** In the order of the help. */
export const commandInfos: Readonly<Record<string, CommandInfo>> = {
  start: {
    summary: 'Start the Procfile, or only these entries',
    operands: [entries],
    flags: [
      ...inputs,
      ...choice,
      'fresh',
      'detach',
      'fabric',
      'exit-on-any',
      'exit-on-error',
      'exit-on-stop',
      'exit-code',
      'rpc-port',
      'rpc-server',
      'control-tcp',
      'control-token-file',
      'history',
      'history-files',
      'history-size',
      'timestamps',
      'tui',
      'output',
      'color',
    ],
  },
  tour: {
    summary: 'Learn etcd in eight short lessons, on a live cluster',
    example: 'clusterctl tour',
    operands: [],
    flags: ['lang', 'color'],
  },
  stop: { summary: 'Stop what runs in this folder', example: 'clusterctl stop', operands: [], flags: [...target] },
  test: {
    summary: 'Start everything, run a command, and stop everything',
    operands: [files],
    flags: [...inputs, ...choice, 'fabric', 'deadline', 'keep'],
  },
  run: {
    summary: 'Control a run from another terminal, or run one command',
    example: 'clusterctl run restart web',
    operands: [oneOf(...remoteWords), processes],
    flags: [...target, 'rolling', 'tty', 'deadline', 'env', 'env-rules', 'etcd'],
  },
  exec: {
    summary: 'Run one command in the environment of the processes',
    example: 'clusterctl exec npm run migrate',
    operands: [entries, files],
    usage: 'CMD…',
    flags: [...inputs, 'etcd'],
  },
  status: {
    summary: 'Show what runs, since when, and how it exited',
    example: 'clusterctl status --cluster',
    operands: [],
    flags: [...target, 'cluster', 'json'],
  },
  endpoints: {
    summary: 'Print the client URLs of the etcd members',
    example: 'eval "$(clusterctl endpoints --shell)"',
    operands: [],
    flags: [...target, 'shell', 'json'],
  },
  timeline: {
    summary: 'Show who led when, with elections and faults',
    example: 'clusterctl timeline',
    operands: [],
    flags: [...target, 'json'],
  },
  events: {
    summary: 'Follow leaders, elections and faults as they happen',
    example: 'clusterctl events --since 5m',
    operands: [],
    flags: [...target, 'json', 'since'],
  },
  logs: {
    summary: 'Print the output of the processes, also of earlier runs',
    example: 'clusterctl logs -f --grep error web',
    operands: [processes],
    flags: [...target, 'follow', 'lines', 'since', 'grep', 'timestamps', 'output', 'color'],
  },
  attach: {
    summary: 'Follow the output of a run from another terminal',
    example: 'clusterctl attach web',
    operands: [processes],
    flags: [...target, 'lines', 'since', 'grep', 'timestamps', 'output', 'color'],
  },
  fault: {
    summary: 'Break the running cluster, and heal it',
    operands: [oneOf(...faultVerbs), processes],
    flags: [...target, 'json'],
  },
  wait: {
    summary: 'Wait until processes are ready, have a leader, or exit',
    example: 'clusterctl wait --for leader --timeout 30s',
    operands: [processes],
    flags: [...target, 'for', 'deadline'],
  },
  replay: {
    summary: 'Go through a recorded run, message by message',
    example: 'clusterctl replay recording.jsonl',
    operands: [files],
    usage: 'FILE',
    flags: ['color', 'tui', 'json'],
  },
  check: {
    summary: 'Check the Procfile and print its entries',
    example: 'clusterctl check --portable',
    operands: [],
    flags: [...inputs, 'portable', 'json'],
  },
  chaos: {
    summary: 'Break a cluster as a file says, and check its promises',
    operands: [oneOf('run', 'init', 'lint', 'record', 'check'), files],
    usage: 'WORD FILE…',
    flags: ['seed', 'repeat', 'until-fail', 'etcd', 'junit', 'report', 'findings', 'from', 'write-gap', 'color'],
  },
  config: {
    summary: 'Print the JSON schema of clusterctl.yaml',
    example: 'clusterctl config schema > clusterctl.schema.json',
    operands: [oneOf('schema')],
    flags: [],
  },
  export: {
    summary: 'Write files for systemd, upstart, supervisord or launchd',
    operands: [oneOf('systemd', 'upstart', 'supervisord', 'launchd'), folders, entries],
    flags: [...inputs, ...choice, 'app', 'user', 'log', 'force'],
  },
  etcdctl: {
    summary: "Read and change a cluster with etcd's own tool",
    example: 'clusterctl etcdctl put foo bar',
    operands: [anything],
    usage: 'WORD…',
    flags: [],
  },
  etcdutl: {
    summary: "Work on the files of stopped members with etcd's own tool",
    example: 'clusterctl etcdutl snapshot status backup.db',
    operands: [anything],
    usage: 'WORD…',
    flags: [],
  },
  env: {
    summary: 'Print the variables that the env files set',
    example: 'clusterctl env --explain',
    operands: [],
    flags: [...inputs, 'explain'],
  },
  completion: {
    summary: 'Print a script that completes commands with Tab',
    example: 'eval "$(clusterctl completion bash)"',
    operands: [oneOf('bash', 'zsh', 'fish')],
    flags: [],
  },
  version: { summary: 'Print the version', operands: [], flags: [] },
  help: {
    summary: 'Print help',
    operands: [oneOf('start', 'test', 'export', 'fault', 'chaos')],
    usage: '[COMMAND]',
    flags: [],
  },
};
