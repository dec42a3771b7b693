/**
 * Guesses from the text of a shell script when its traps should run. The system reports at most that a handler exists.
 * A trap runs whatever the guess is: see stop-progress.ts. Pure.
 */
import type { Signal } from './machine.ts';

export interface Traps {
  /** What the script traps: the signal, only `other` conditions such as EXIT, or `unknown` ones in a sourced file. */
  readonly condition: 'signal' | 'other' | 'unknown' | 'none';
  /** A trap must run while the children are alive: they may need it in order to exit, or it fails without them. */
  readonly needsChildren: boolean;
  /** A trap sends SIGTERM to children. */
  readonly forwards: boolean;
}

/** The numbers that `trap` accepts on every system. */
const trapNumbers: Partial<Record<Signal, string>> = { SIGHUP: '1', SIGINT: '2', SIGQUIT: '3', SIGTERM: '15' };
/** The groups are the action and the conditions. */
const trapCommand = /\btrap[ \t]+(?:-- +)?((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;'"\\])+)([^;&|\n#)}]*)/gs;
const forwarding =
  /^kill(?: -(?:s )?(?:(?:SIG)?TERM|15))?(?: --)?(?: (?:0|-\$\$|\$!|\$\{?\w+(?:\[@\])?\}?|\$\(jobs -p\)))+(?: *(?:&&|\|\|).*)?$/;
const killing = /\bkill -(?:s )?(?:9|(?:SIG)?KILL)\b/;
const errexit = /(?:\bset|sh)(?: -\w+| pipefail| nounset)* (?:-[a-z]*e|-o errexit)/;

/** `command` is the command line of the shell, which may have options. */
export function readTraps(command: string, script: string, signal: Signal): Traps {
  const code = script.replace(/^[ \t]*#.*/gm, '');
  const traps = [...code.matchAll(trapCommand)]
    .filter(([, action]) => action !== '-')
    .map(([, action = '', conditions = '']) => ({
      commands: commandsOf(action).flatMap((one) => commandsOf(functionBody(code, one) ?? one)),
      isForSignal: namesSignal(conditions, signal),
    }));
  const exitsOnError = errexit.test(`${command}\n${code}`);
  const withoutTrap = sourcedPaths(code).length > 0 ? 'unknown' : 'none';
  const handlers = traps.filter(({ commands }) => commands.length > 0);
  const withTrap = handlers.some(({ isForSignal }) => isForSignal) ? 'signal' : 'other';
  return {
    condition: handlers.length === 0 ? withoutTrap : withTrap,
    needsChildren: traps.some(
      ({ commands, isForSignal }) => dependsOnKill(commands, exitsOnError) || (isForSignal && !isDeferrable(commands)),
    ),
    forwards: traps.some(({ commands }) => commands.some((one) => forwarding.test(one))),
  };
}

/** Returns the paths that a script sources. Of `"$(dirname "$0")/lib.sh"`, that is the part after the expansion. */
export function sourcedPaths(script: string): readonly string[] {
  const commands = script.matchAll(/(?:^|-c|[;&|{]|\bthen|\bdo)[ \t]*(?:source|\.) ([^;&|\n#]+)/gm);
  return [...commands].map(([, path = '']) =>
    path
      .replace(/["']/g, '')
      .replace(/^.*(?:[)}]|\$\w+)\//, '')
      .trim(),
  );
}

/** A variable may name any signal. */
function namesSignal(conditions: string, signal: Signal): boolean {
  const words = conditions.toUpperCase().match(/\w+|\$/g) ?? [];
  return words.some((word) => [signal, signal.slice('SIG'.length), trapNumbers[signal], '$'].includes(word));
}

/** Splits a list into commands, without quotes. A command keeps the `&&` that follows it. */
function commandsOf(list: string): readonly string[] {
  return list
    .replace(/["']| *[2&]?> *(?:\/dev\/null|&1)/g, '')
    .split(/[;\n]|(?<=&&)/)
    .map((command) => command.trim().replace(/^(?:then|do) +/, ''))
    .filter((command) => command !== '');
}

/** Returns the body of the function that `command` calls, or null. */
function functionBody(code: string, command: string): string | null {
  const [name] = /^[\w-]+/.exec(command) ?? [];
  const head = name === undefined ? null : new RegExp(`\\b(?:function +${name}|${name} *\\(\\))\\s*\\{`).exec(code);
  if (head === null) return null;
  const rest = code.slice(head.index + head[0].length);
  let depth = 1;
  for (const { 0: brace, index } of rest.matchAll(/[{}]/g)) {
    depth += brace === '{' ? 1 : -1;
    if (depth === 0) return rest.slice(0, index);
  }
  return null;
}

/**
 * Whether a trap should run after the children have exited. It begins by exiting or forwarding SIGTERM, or it would harm
 * them: with SIGKILL, with a signal too late to merge with ours, or with one that also ends their readers.
 */
function isDeferrable(commands: readonly string[]): boolean {
  if (/^exit\b/.test(commands[0] ?? '') || commands.some((one) => killing.test(one))) return true;
  const forward = commands.find((one) => forwarding.test(one));
  if (forward === undefined) return false;
  const before = commands.slice(0, commands.indexOf(forward));
  const isFirst = before.every((one) => /^(?:echo [^>|]*$|trap )/.test(one));
  return isFirst || before.some((one) => one.startsWith('sleep ')) || / (?:0|-\$\$)/.test(forward);
}

/** Whether a trap skips work if `kill` fails, as it does for a child that has exited. */
function dependsOnKill(commands: readonly string[], exitsOnError: boolean): boolean {
  const at = commands.findIndex(
    (command) => /^(?:if )?kill .*(?<!-\$?)\$[^|]*$/.test(command) && (exitsOnError || /^if |&&$/.test(command)),
  );
  const rest = at < 0 ? [] : commands.slice(at + 1);
  const skipped = commands[at]?.startsWith('if ') ? rest.slice(0, rest.indexOf('fi')) : rest;
  return skipped.some((command) => !/^(?:kill|wait|sleep|exit|fi|done)\b/.test(command));
}
