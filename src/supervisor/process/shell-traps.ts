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
  /** A trap may send SIGTERM to children. */
  readonly forwards: boolean;
}

/** The numbers that `trap` accepts on every system. */
const trapNumbers: Partial<Record<Signal, string>> = { SIGHUP: '1', SIGINT: '2', SIGQUIT: '3', SIGTERM: '15' };
/** The groups are the action and the conditions. */
const trapCommand = /\btrap[ \t]+(?:-- +)?((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;'"\\])+)([^;&|\n#)}]*)/gs;
const forwarding =
  /^kill(?: -(?:s )?(?:(?:SIG)?TERM|15))?(?: --)?(?: (?:0|-\$\$|\$!|\$\{?\w+(?:\[@\])?\}?|\$\(jobs -p\)))+(?: *(?:&&|\|\|).*)?$/;
const killing = /\bkill -(?:s )?(?:9|(?:SIG)?KILL)\b/;
/** An option that selects a signal other than SIGTERM and SIGKILL. */
const otherSignal = / -(?:s )?(?:SIG)?(?:HUP|INT|QUIT|USR[12]|WINCH|[123])\b/i;
const errexit = /(?:\bset|sh)(?: -\w+| pipefail| nounset)* (?:-[a-z]*e|-o errexit)/;

/** `command` is the command line of the shell, which may have options. `programs` are the names of its descendants. */
export function readTraps(command: string, script: string, signal: Signal, programs: readonly string[]): Traps {
  const code = script.replace(/^[ \t]*#.*/gm, '');
  const traps = [...code.matchAll(trapCommand)]
    .filter(([, action]) => action !== '-')
    .map(([, action = '', conditions = '']) => ({
      commands: commandsOf(action).flatMap((one) => commandsOf(functionBody(code, one) ?? one)),
      isForSignal: namesSignal(conditions, signal),
    }));
  const exitsOnError = errexit.test(`${command}\n${code}`);
  const references = [...pidReferences(code), ...programs];
  const usesChild = (one: string) => refersToChild(one, references);
  const withoutTrap = sourcedPaths(code).length > 0 ? 'unknown' : 'none';
  const handlers = traps.filter(({ commands }) => commands.length > 0);
  const withTrap = handlers.some(({ isForSignal }) => isForSignal) ? 'signal' : 'other';
  return {
    condition: handlers.length === 0 ? withoutTrap : withTrap,
    needsChildren: traps.some(
      ({ commands, isForSignal }) =>
        dependsOnChild(commands, usesChild, exitsOnError) || (isForSignal && !isDeferrable(commands)),
    ),
    forwards: traps.some(
      ({ commands }) =>
        commands.some((one) => forwarding.test(one)) ||
        (commands.some(usesChild) && !commands.some((one) => otherSignal.test(one))),
    ),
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
    .replace(/\\(?=[$"])|["']| *[2&]?> *(?:\/dev\/null|&1)/g, '')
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

/** Returns the words that lead to a child's pid: the shell's own, and the variables and files that store those. */
function pidReferences(code: string): readonly string[] {
  const references = ['$!', '$$', 'jobs', '%1', '%%'];
  const commands = commandsOf(code).flatMap((command) => command.split('&'));
  const stores = commands.flatMap((command) => {
    const [, variable, value = command] = /\b(\w+)(?:\+?=| in )(.*)/.exec(command) ?? [];
    const [target] = variable === undefined ? wordsOf(/\$!\s*>+(.*)/.exec(command)?.[1] ?? '') : [`$${variable}`];
    return target === undefined ? [] : { target, sources: wordsOf(value) };
  });
  for (const reference of references)
    for (const { target, sources } of stores)
      if (sources.includes(reference) && !references.includes(target)) references.push(target);
  return references;
}

/** Splits a command into words. A variable loses its braces and its subscript. */
function wordsOf(command: string): readonly string[] {
  return command.replace(/\$\{(\w+|!)[^}]*\}/g, '$$$1').match(/[^\s()<>|&`]+/g) ?? [];
}

/** Whether a command acts on a child, whatever program it runs. Some builtins work just as well after the child's exit. */
function refersToChild(command: string, references: readonly string[]): boolean {
  if (/^(?:if )?(?:wait|echo|for|\[+) [^|]*(?:\|\|.*)?$/.test(command)) return false;
  if (/^(?:if )?(?:kill .*(?<!-\$?)\$|jobs\b)/.test(command)) return true;
  return wordsOf(command)
    .slice(1)
    .some((word) => references.includes(word.replace(/^\.\//, '')));
}

/** Whether a trap skips work if a command fails because its child has exited. */
function dependsOnChild(
  commands: readonly string[],
  usesChild: (command: string) => boolean,
  exitsOnError: boolean,
): boolean {
  return commands.some((command, at) => {
    const isGuard = /^if |&&$|\|\| *(?:return|exit)\b/.test(command) || (exitsOnError && !command.includes('||'));
    if (!isGuard || !usesChild(command)) return false;
    const rest = commands.slice(at + 1);
    const skipped = command.startsWith('if ') ? rest.slice(0, rest.indexOf('fi')) : rest;
    return skipped.some((one) => !/^(?:kill|wait|sleep|exit|fi|done)\b/.test(one));
  });
}
