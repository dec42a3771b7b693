/** Every flag of `clusterctl`, with the spellings of goreman and foreman. */

import { parseDuration } from '../base/duration.ts';
import { boolFlag, enumFlag, type Flag, stringFlag, uintFlag } from '../base/go/flags.ts';
import { err, ok } from '../base/result.ts';
import { defaultBasePort, defaultGraceMs, defaultProcfile } from '../run/options.ts';
import { type Formation, parseFormation } from '../supervisor/formation.ts';
import { defaultHistoryLimits } from '../supervisor/history/files.ts';
import { type Language, languages } from '../ui/tour/languages.ts';
import type { Arguments, Syntax } from './arguments.ts';

export type ColourChoice = 'auto' | 'always' | 'never';

const durationMaxMs = 24 * 60 * 60 * 1000;
const historyFilesMax = 100;
/** The smallest file that makes sense, so that not every chunk of output starts a new one. The largest is less than a reader can hold. */
const historySizeMin = 64 * 1024;
const historySizeMax = 1024 * 1024 * 1024;
/** The most members of a cluster, as etcd's documentation advises. More make writes slower, not safer. */
const membersMax = 9;

/** goreman's words after `run`. Any other word begins a command line of the user. */
export const remoteWords = ['list', 'status', 'start', 'stop', 'restart', 'stop-all', 'restart-all', 'reload'];

/** Commands that start nothing with a PORT, but mean a supervisor. After them, `-p` is goreman's too. */
const addressing = ['run', 'status', 'stop', 'endpoints', 'timeline', 'events', 'logs', 'attach', 'fault', 'wait'];

const flags = {
  app: stringFlag('app'),
  'base-port': basePortFlag(defaultBasePort),
  basedir: stringFlag(''),
  'client-port': portFlag(),
  cluster: switchFlag(false),
  color: colourFlag(),
  config: optionalFlag(),
  'control-tcp': loopbackFlag(),
  'control-token-file': optionalFlag(),
  deadline: durationFlag(null),
  detach: switchFlag(false),
  env: optionalFlag(),
  'etcd-flags': stringFlag(''),
  'env-rules': choiceFlag('goreman', 'foreman'),
  etcd: stringFlag('bundled'),
  'exit-code': choiceFlag('goreman', 'first', 'max'),
  'exit-on-any': switchFlag(false),
  'exit-on-error': switchFlag(false),
  'exit-on-stop': switchFlag(true),
  explain: switchFlag(false),
  fabric: choiceFlag('auto', 'off', 'socks'),
  follow: switchFlag(false),
  force: switchFlag(false),
  for: choiceFlag('ready', 'leader', 'new-leader', 'caught-up', 'exit'),
  formation: formationFlag(),
  findings: choiceFlag('text', 'json'),
  fresh: switchFlag(false),
  from: optionalFlag(),
  grace: durationFlag(defaultGraceMs),
  grep: patternFlag(),
  help: switchFlag(false),
  history: switchFlag(true),
  'history-files': historyFilesFlag(),
  'history-size': sizeFlag(defaultHistoryLimits.fileBytes),
  json: switchFlag(false),
  junit: optionalFlag(),
  keep: switchFlag(false),
  lang: languageFlag(),
  lines: countFlag(),
  log: optionalFlag(),
  members: membersFlag(),
  portable: switchFlag(false),
  output: choiceFlag('text', 'ndjson'),
  procfile: stringFlag(defaultProcfile),
  repeat: repeatFlag(),
  report: optionalFlag(),
  rolling: switchFlag(false),
  'rpc-port': portFlag(),
  'rpc-server': switchFlag(true),
  seed: seedFlag(),
  'set-ports': switchFlag(true),
  shell: switchFlag(false),
  since: sinceFlag(),
  'state-dir': stringFlag(''),
  'stop-signal': stopSignalFlag(),
  timestamps: switchFlag(true),
  tui: switchFlag(true),
  tty: switchFlag(false),
  'until-fail': switchFlag(false),
  user: optionalFlag(),
  version: switchFlag(false),
  'write-gap': durationFlag(null),
};

export const syntax: Syntax<typeof flags> = {
  flags,
  aliases: {
    b: 'base-port',
    c: 'color',
    colour: 'color',
    control: 'rpc-server',
    d: 'basedir',
    e: 'env',
    f: 'procfile',
    h: 'help',
    logtime: 'timestamps',
    m: 'formation',
    port: 'base-port',
    root: 'basedir',
    t: 'grace',
    timeout: 'grace',
    timestamp: 'timestamps',
    v: 'version',
  },
  aliasesBeforeCommand: (command) => ({ p: 'rpc-port', ...deadlineAliases(command) }),
  aliasesAfterCommand(command) {
    const port = addressing.includes(command) ? ({ p: 'rpc-port' } as const) : ({ p: 'base-port' } as const);
    if (command === 'chaos') return { ...port, output: 'findings' };
    if (command === 'logs') return { ...port, f: 'follow', n: 'lines' };
    if (command === 'attach') return { ...port, n: 'lines' };
    if (command === 'export') return { ...port, a: 'app', l: 'log', u: 'user' };
    return { ...port, ...deadlineAliases(command) };
  },
  isVerbatim: (command, word) =>
    command === 'exec' || command === 'test' || (command === 'run' && !remoteWords.includes(word)),
  hasOwnFlags: (command) => command === 'fault',
  isOwnFlag: (command, name) => command === 'fault' && name === 'for',
};

export type Options = Arguments<typeof flags>['values'];

/** The flags that limit how long the command waits. With commands that do not wait, they set the grace period of the processes. */
function deadlineAliases(command: string | null): Readonly<Record<string, 'deadline'>> {
  return ['run', 'wait', 'test'].includes(command ?? '') ? { t: 'deadline', timeout: 'deadline' } : {};
}

/** A flag that takes one of these words. The first is the default. */
function choiceFlag<const T extends readonly [string, ...string[]]>(...allowed: T): Flag<T[number]> {
  const last = allowed.at(-1) ?? '';
  return explained(enumFlag(...allowed), `expected ${allowed.slice(0, -1).join(', ')} or ${last}`);
}

function switchFlag(initial: boolean): Flag<boolean> {
  return explained(boolFlag(initial), 'expected true or false');
}

function basePortFlag(initial: number): Flag<number> {
  return explained(uintFlag(initial), 'expected a port number');
}

/** Replaces the error of a flag, because Go's errors do not say what would be right. */
function explained<T>(flag: Flag<T>, expected: string): Flag<T> {
  return {
    ...flag,
    parse(text, previous) {
      const parsed = flag.parse(text, previous);
      return parsed.ok ? parsed : err(expected);
    },
  };
}

/** A flag that is null unless it is given. */
function optionalFlag(): Flag<string | null> {
  return { default: null, standsAlone: false, parse: (text) => ok(text) };
}

/** A flag for colours. `--color` without a value means always. */
function colourFlag(): Flag<ColourChoice> {
  return {
    default: 'auto',
    standsAlone: true,
    parse(text) {
      if (text === 'auto') return ok(text);
      if (text === 'always' || text === 'true') return ok('always');
      if (text === 'never' || text === 'false') return ok('never');
      return err('expected auto, always or never');
    },
  };
}

/** A duration in milliseconds. It is written as in Go, or in seconds as in foreman. */
function durationFlag<D extends number | null>(initial: D): Flag<number | D> {
  return {
    default: initial,
    standsAlone: false,
    parse(text) {
      const duration = parseDuration(/^\d+(?:\.\d+)?$/.test(text) ? `${text}s` : text);
      if (!duration.ok) return err('expected a duration such as 10s, 500ms or 1m');
      const ms = Number(duration.value / 1_000_000n);
      return ms >= 0 && ms <= durationMaxMs ? ok(ms) : err('expected between 0s and 24h');
    },
  };
}

/** goreman's RPC port. Here it is only a number that names a supervisor, and nothing listens on it. */
function portFlag(): Flag<number | null> {
  return {
    default: null,
    standsAlone: false,
    parse: (text) => (/^\d{1,5}$/.test(text) ? ok(Number(text)) : err('expected a port number')),
  };
}

/** A signal, with or without SIG. `same` passes on the signal that the supervisor got, or SIGTERM if it got none. */
function stopSignalFlag(): Flag<'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGQUIT' | 'same'> {
  return {
    default: 'same',
    standsAlone: false,
    parse(text) {
      if (text === 'same') return ok(text);
      const name = text.toUpperCase().replace(/^SIG/, '');
      const signal = (['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const).find((one) => one === `SIG${name}`);
      return signal === undefined ? err('expected TERM, INT, HUP, QUIT or same') : ok(signal);
    },
  };
}

/** A time in the past, in milliseconds before now. */
function sinceFlag(): Flag<number | null> {
  return {
    default: null,
    standsAlone: false,
    parse(text) {
      const duration = parseDuration(text);
      return duration.ok ? ok(Number(duration.value / 1_000_000n)) : err('expected a duration such as 10s, 5m or 2h');
    },
  };
}

/** The language of the tour. Null leaves the choice to the locale. */
function languageFlag(): Flag<Language | null> {
  return {
    default: null,
    standsAlone: false,
    parse(text) {
      const language = languages.find((one) => one === text);
      return language === undefined ? err(`expected ${languages.join(' or ')}`) : ok(language);
    },
  };
}

function countFlag(): Flag<number | null> {
  return {
    default: null,
    standsAlone: false,
    parse: (text) => (/^\d{1,9}$/.test(text) ? ok(Number(text)) : err('expected a number of lines')),
  };
}

function repeatFlag(): Flag<number | null> {
  return {
    default: null,
    standsAlone: false,
    parse: (text) => (/^[1-9]\d{0,5}$/.test(text) ? ok(Number(text)) : err('expected how often')),
  };
}

/** What decides everything that a chaos scenario leaves to chance. */
function seedFlag(): Flag<number | null> {
  return {
    default: null,
    standsAlone: false,
    parse: (text) => (/^\d{1,15}$/.test(text) ? ok(Number(text)) : err('expected a number of 15 digits at most')),
  };
}

function patternFlag(): Flag<RegExp | null> {
  return {
    default: null,
    standsAlone: false,
    parse(text) {
      try {
        return ok(new RegExp(text, 'u'));
      } catch {
        return err('expected a regular expression');
      }
    },
  };
}

function formationFlag(): Flag<Formation | null> {
  return { default: null, standsAlone: false, parse: parseFormation };
}

function membersFlag(): Flag<number | null> {
  return {
    default: null,
    standsAlone: false,
    parse(text) {
      const count = Number(text);
      const valid = /^\d+$/.test(text) && count >= 1 && count <= membersMax;
      return valid ? ok(count) : err(`expected a number from 1 to ${membersMax}`);
    },
  };
}

/** How many files are kept of each process, including the current one. */
function historyFilesFlag(): Flag<number> {
  return {
    default: defaultHistoryLimits.files,
    standsAlone: false,
    parse(text) {
      const count = Number(text);
      const valid = /^\d+$/.test(text) && count >= 1 && count <= historyFilesMax;
      return valid ? ok(count) : err(`expected a number from 1 to ${historyFilesMax}`);
    },
  };
}

/** A size in bytes, or with K, M or G in powers of 1024. */
function sizeFlag(initial: number): Flag<number> {
  return {
    default: initial,
    standsAlone: false,
    parse(text) {
      const [, digits, unit = ''] = /^(\d{1,12})([kmg]?)(?:i?b)?$/i.exec(text) ?? [];
      const bytes = Number(digits) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
      const valid = digits !== undefined && bytes >= historySizeMin && bytes <= historySizeMax;
      return valid ? ok(bytes) : err('expected a size from 64K to 1G such as 16M');
    },
  };
}

/** `PORT` or `HOST:PORT` on this machine, because the control is not meant for the network. */
function loopbackFlag(): Flag<{ readonly host: string; readonly port: number } | null> {
  return {
    default: null,
    standsAlone: false,
    parse(text) {
      const [, named = '127.0.0.1', digits] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? [];
      const host = named === 'localhost' ? '127.0.0.1' : named.replace(/^\[(.*)\]$/, '$1');
      if (digits === undefined || Number(digits) > 65_535) return err('expected PORT or HOST:PORT');
      const isLoopback = host === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host);
      return isLoopback
        ? ok({ host, port: Number(digits) })
        : err(`${host} is not a loopback address such as 127.0.0.1`);
    },
  };
}
