/** The flags that several commands take, in groups, with the spellings of goreman and foreman. Pure. */

import { uintFlag } from '../../base/go/flags.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { parseRecovery, recoveries } from '../../etcd/recovery.ts';
import { parseReleaseName, releaseNames } from '../../etcd/releases.ts';
import { type EnvFileLists, envRulesNames } from '../../supervisor/env-file/rules.ts';
import { membersMax, parseFormation } from '../../supervisor/formation.ts';
import { files, folders, oneOf } from '../completion/wanted.ts';
import {
  choiceFlag,
  described,
  durationFlag,
  durationMs,
  type Flag,
  grouped,
  numberFlag,
  optional,
  switchFlag,
  taking,
  textFlag,
  valueFlag,
} from './flags.ts';
import { remoteFlags } from './remote-flags.ts';

export type ColourChoice = 'auto' | 'always' | 'never';

const historyFilesMax = 100;
/** Size limits of a history file: a smaller file would rotate at every chunk, and a reader must hold a whole file. */
const historySizeMin = 64 * 1024;
const historySizeMax = 1024 * 1024 * 1024;

/** Every command takes these flags. */
export const commonFlags = {
  help: { ...switchFlag('Print help'), aliases: ['h'] },
  version: { ...switchFlag('Print the version'), aliases: ['v'] },
};

/** Selects a Procfile or a generated cluster. A command with `basedir` also reads `.goreman` and `.foreman`. */
export const projectFlags = {
  procfile: { ...textFlag('The Procfile (default Procfile; - reads stdin)', files), aliases: ['f'] },
  members: { ...numberFlag('A generated cluster of N etcd members', 1, membersMax), value: oneOf('1', '3', '5') },
  ...grouped('Project', {
    basedir: { ...textFlag('Change to this folder first', folders), aliases: ['d', 'root'] },
  }),
};

const envFlag: Flag<EnvFileLists | null> = {
  ...textFlag('Env file (default .env); in -e a -e b, b wins', files),
  default: null,
  aliases: ['e'],
  isRepeatable: true,
  parse: (text, earlier) => ok([...(earlier ?? []), text.split(',').filter((name) => name !== '')]),
};

/** The files that give processes their settings and variables. */
export const fileFlags = {
  ...projectFlags,
  ...grouped('Project', {
    config: textFlag('Settings of processes (default clusterctl.yaml)', files),
    env: envFlag,
    'env-rules': optional(choiceFlag('How env files are read', ...envRulesNames)),
  }),
};

/** How many instances there are, and which PORT each gets. */
export const formationFlags = {
  formation: {
    ...taking(
      'COUNTS',
      valueFlag('Instances: web=2 (and no others), or all=1,web=2', parseFormation, { type: 'formation' }),
    ),
    aliases: ['m'],
  },
  'base-port': {
    ...taking('PORT', valueFlag('PORT of the first entry (default 5000), or auto', parseBasePort)),
    aliases: ['b', 'p', 'port'],
  },
  ...grouped('Project', {
    'set-ports': { ...switchFlag('Do not set PORT', true), spelling: 'set-ports=false' },
  }),
};

/** Everything that describes the processes, whoever supervises the processes. */
export const processFlags = {
  ...fileFlags,
  ...formationFlags,
  ...grouped('etcd', {
    'client-port': portFlag('Client port of the first generated member'),
    'etcd-flags': taking('FLAGS', textFlag('Flags of etcd for generated members')),
    etcd: taking(
      'PROGRAM',
      textFlag('The etcd to run: bundled (default), system, or a path', {
        type: 'wordsOrFiles',
        words: ['bundled', 'system'],
      }),
    ),
    'etcd-version': taking(
      'VERSION',
      valueFlag("Bundled etcd's version (default 3.6)", parseReleaseName, oneOf(...releaseNames)),
    ),
  }),
  ...grouped('Project', {
    'state-dir': textFlag('Folder for the data of the run (default .clusterctl)', folders),
  }),
  ...grouped('Stopping', {
    grace: { ...durationFlag('Time from the stop signal to SIGKILL (default 10s)'), aliases: ['t', 'timeout'] },
    'stop-signal': taking(
      'SIGNAL',
      valueFlag(
        'Stop signal (default same: the one that clusterctl gets)',
        parseStopSignal,
        oneOf('TERM', 'INT', 'HUP', 'QUIT', 'same'),
      ),
    ),
  }),
};

const recoveryFlags = grouped('etcd', {
  recovery: taking('MODE', valueFlag('Recovery from faults (default etcd)', parseRecovery, oneOf(...recoveries))),
});

/** The flags that override the `cluster` of a chaos scenario. */
export const scenarioFlags = {
  etcd: processFlags.etcd,
  'etcd-version': processFlags['etcd-version'],
  ...recoveryFlags,
  ...described(projectFlags, {
    members: 'Run N etcd members, whatever the scenario says',
    procfile: 'Run this Procfile, whatever the scenario says',
  }),
  formation: formationFlags.formation,
  ...remoteFlags,
};

/** The options of a run. `run-options.ts` turns the values of these flags into `RunOptions`. */
export const runFlags = {
  ...processFlags,
  ...recoveryFlags,
  ...grouped('etcd', {
    fresh: switchFlag('Delete the data of generated clusters first'),
    tls: switchFlag('Use TLS in generated clusters'),
    snapshot: textFlag('Restore generated clusters from this snapshot', files),
  }),
  ...grouped('Faults', {
    fabric: taking('MODE', choiceFlag('Proxy between real members, for link faults', 'auto', 'off', 'socks')),
    disks: switchFlag('Trace data folders, for disk faults on any process'),
    links: switchFlag('Relay between all processes, for link faults'),
  }),
  ...grouped('Stopping', {
    'exit-on-any': switchFlag('Stop everything when one process ends, even with 0'),
    'exit-on-error': switchFlag('Stop everything when a process fails'),
    'exit-on-stop': { ...switchFlag('Keep running when no process is left', true), spelling: 'exit-on-stop=false' },
  }),
  ...grouped('Remote control', {
    'rpc-port': portFlag('Name this run by a number, as in goreman; no port is opened'),
    'rpc-server': {
      ...switchFlag('No remote control: run, status… cannot reach this run', true),
      aliases: ['control'],
      spelling: 'control=false',
    },
    'control-tcp': taking('PORT', valueFlag('Also accept commands on this loopback port', parseLoopback)),
    'control-token-file': textFlag('File with the token for --control-tcp', files),
  }),
  ...grouped('Output', {
    history: { ...switchFlag('Keep no logs', true), spelling: 'history=false' },
    'history-files': numberFlag('Log files kept for each process (default 2)', 1, historyFilesMax),
    'history-size': taking('SIZE', valueFlag('Begin a new log file after this size (default 16M)', parseSize)),
  }),
};

/** Which supervisor is meant, for `control-target.ts`. */
export const targetFlags = {
  ...projectFlags,
  ...described(runFlags, {
    procfile: 'Choose the run of this Procfile',
    members: 'Choose the run that was started with --members N',
    'state-dir': 'Choose the run with this state folder',
  }),
  'rpc-port': {
    ...runFlags['rpc-port'],
    summary: 'Choose the run that was given this number',
    localAliases: ['p'],
  },
  ...described(runFlags, { 'control-tcp': 'Reach the run that was started with --control-tcp PORT' }),
  'control-token-file': runFlags['control-token-file'],
};

/** Text or JSON, for `output.ts`. */
export const outputFlags = grouped('Output', {
  json: switchFlag('Print JSON'),
  output: optional(taking('FORMAT', choiceFlag('Output format', 'text', 'json', 'ndjson'))),
});

const color: Flag<ColourChoice> = {
  ...taking('WHEN', choiceFlag('When to use colours', 'auto', 'always', 'never')),
  group: 'Output',
  aliases: ['c'],
  standsAlone: true,
  parse(text) {
    if (text === 'auto') return ok(text);
    if (text === 'always' || text === 'true') return ok('always');
    return text === 'never' || text === 'false' ? ok('never') : err('expected auto, always or never');
  },
};

/** How the lines of processes are printed. */
export const styleFlags = {
  ...outputFlags,
  color,
  ...grouped('Output', {
    timestamps: {
      ...optional(switchFlag('Print lines without timestamps')),
      aliases: ['logtime', 'timestamp'],
      spelling: 'timestamps=false',
    },
    prefix: { ...switchFlag('Print lines as they are, without time and name', true), spelling: 'prefix=false' },
  }),
};

/** How a run in this terminal is shown, and how the run ends. */
export const screenFlags = {
  ...styleFlags,
  ...grouped('Output', {
    tui: { ...optional(switchFlag('Print lines instead of the dashboard')), spelling: 'tui=false' },
  }),
  ...grouped('Stopping', {
    'exit-code': optional(
      taking('RULE', choiceFlag('Exit with 0 (goreman), or with a code of the processes', 'goreman', 'first', 'max')),
    ),
  }),
};

/** Which lines of the log history are printed. */
export const lineFlags = {
  lines: {
    ...numberFlag('How many past lines to print (default all)', 0, 999_999_999, 'a number of lines'),
    localAliases: ['n'],
  },
  since: taking('TIME', valueFlag('Only lines newer than this, such as 5m', parseAge)),
  grep: taking('REGEXP', valueFlag('Only lines that match this pattern', parsePattern)),
};

/** How long a command waits. Each command says for what. Where a command does not wait, `-t` and `--timeout` mean `--grace`. */
export const deadlineFlags = {
  deadline: {
    ...durationFlag('Give up after this time, such as 30s'),
    localAliases: ['t', 'timeout'],
    spelling: 'timeout',
  },
};

/** What `export` calls the application, and how the application is run. `.foreman` may set these flags. */
export const applicationFlags = {
  app: taking('NAME', textFlag('Name of the application (default app)')),
  user: taking('NAME', textFlag('User of the processes (default --app; empty for none)')),
  log: textFlag('Log folder (default the journal, or /var/log/APP)', folders),
};

/** The flags that `.goreman`, `.foreman` and the variables of overmind can set. */
export const settingsFlags = {
  ...applicationFlags,
  procfile: runFlags.procfile,
  basedir: runFlags.basedir,
  env: runFlags.env,
  formation: runFlags.formation,
  'base-port': runFlags['base-port'],
  'set-ports': runFlags['set-ports'],
  'rpc-port': runFlags['rpc-port'],
  'exit-on-error': runFlags['exit-on-error'],
  grace: runFlags.grace,
  color,
  timestamps: styleFlags.timestamps,
};

function portFlag(summary: string): Flag<number | null> {
  return numberFlag(summary, 0, 99_999, 'a port number');
}

/** Takes every spelling of a number that goreman does. */
function parseBasePort(text: string): Result<number | 'auto', string> {
  if (text === 'auto') return ok(text);
  const port = uintFlag(0).parse(text, 0);
  return port.ok ? port : err('expected a port number or auto');
}

/** Parses a signal, with or without SIG. `same` forwards the supervisor's signal, or SIGTERM if the supervisor got no signal. */
function parseStopSignal(text: string): Result<'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGQUIT' | 'same', string> {
  if (text === 'same') return ok(text);
  const name = text.toUpperCase().replace(/^SIG/, '');
  const signal = (['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const).find((known) => known === `SIG${name}`);
  return signal === undefined ? err('expected TERM, INT, HUP, QUIT or same') : ok(signal);
}

/** Parses `PORT` or `HOST:PORT` on this machine, because the control is not meant for the network. */
function parseLoopback(text: string): Result<{ readonly host: string; readonly port: number }, string> {
  const [, named = '127.0.0.1', digits] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? [];
  const host = named === 'localhost' ? '127.0.0.1' : named.replace(/^\[(.*)\]$/, '$1');
  if (digits === undefined || Number(digits) > 65_535) return err('expected PORT or HOST:PORT');
  const isLoopback = host === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host);
  return isLoopback ? ok({ host, port: Number(digits) }) : err(`${host} is not a loopback address such as 127.0.0.1`);
}

/** Parses a size in bytes, or with K, M or G in powers of 1024. */
function parseSize(text: string): Result<number, string> {
  const [, digits, unit = ''] = /^(\d{1,12})([kmg]?)(?:i?b)?$/i.exec(text) ?? [];
  const bytes = Number(digits) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
  const valid = digits !== undefined && bytes >= historySizeMin && bytes <= historySizeMax;
  return valid ? ok(bytes) : err('expected a size from 64K to 1G such as 16M');
}

/** Parses a time in the past, into milliseconds before now. */
function parseAge(text: string): Result<number, string> {
  const ms = durationMs(text);
  return ms === null ? err('expected a duration such as 10s, 5m, 2h or 2d') : ok(ms);
}

function parsePattern(text: string): Result<RegExp, string> {
  try {
    return ok(new RegExp(text, 'u'));
  } catch (error) {
    const reason = messageOf(error).split(': ').at(-1)?.toLowerCase();
    return err(`expected a regular expression as with the flag u of JavaScript: ${reason}`);
  }
}
