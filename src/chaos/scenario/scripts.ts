/**
 * Finds the shell scripts of a scenario that can pass although a part of them has failed or has not run. These rules
 * are frozen: each further guess about a script's text would misread another script. Pure.
 */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { allStatements, parseShell, type ShellCommand, type Statement } from '../../base/shell/shell-syntax.ts';
import { checksIn, leavesOf } from './references.ts';
import type { Scenario } from './scenario.ts';

export const backgroundAdvice =
  'use parallel to run it beside other steps, or end the script with wait $!, or with kill $!; wait';

/** Refuses the scripts in which a failure would go unnoticed. Scripts may have secrets, so none is quoted. */
export function scriptComplaints(scenario: Scenario): readonly Complaint[] {
  const ofErrexit = [...scriptsIn(scenario)].flatMap(({ script, path }) =>
    errexitMistakes(parseShell(script)).map((mistake): Complaint => ({ ...mistake, path, target: 'key' })),
  );
  return [...secondCommands(scenario), ...ofErrexit, ...abandonedCommands(scenario)];
}

/** Appends to the text of a failure that the script may have stopped before its last command. */
export function withErrexitAdvice(text: string, script: string): string {
  const statements = parseShell(script);
  if (allStatements(statements).length < 2 || turnsOffErrexit(statements)) return text;
  return `${text} (a script stops at its first failed command, unless it begins with set +e)`;
}

function errexitMistakes(statements: readonly Statement[]): readonly { message: string; hint: string }[] {
  if (turnsOffErrexit(statements)) return [];
  const ignored = (what: string, { line }: Statement, hint: string) => ({
    message: `the script does not stop at ${what}, so a failure in line ${line} of this script is ignored`,
    hint: `${hint}, or begin the script with set +e`,
  });
  const missed = firstMissedByErrexit(statements, true);
  const copied = allStatements(statements).find(endsInCopy);
  const reading = firstUnreachedRead(statements);
  return [
    missed?.isNegated && ignored('a command with !', missed, 'append || exit 1'),
    missed?.isNegated === false && ignored('[[ ]] or (( )) on macOS', missed, 'use test, which every shell has'),
    copied && ignored('a command before | tee, | cat or | tail', copied, 'redirect the output with >'),
    reading && {
      message: `line ${reading.line} of this script reads $?, but a failure of the command before it ends the script`,
      hint: 'write command || code=$?, or begin the script with set +e',
    },
  ].flatMap((mistake) => mistake || []);
}

/** Refuses a second statement in an `etcdctl` step, which would look like a further command of etcdctl. */
function secondCommands({ setup, steps }: Scenario): readonly Complaint[] {
  return leavesOf([...setup, ...steps]).flatMap(({ action, path }): readonly Complaint[] => {
    const second = action.type === 'etcdctl' ? refusedStatement(action.line) : undefined;
    if (second === undefined) return [];

    const message = `etcdctl: this step takes one command, but a second starts in line ${second.line} of its text`;
    const hint = 'write a step for each etcdctl command, or append a whole command, as in && etcdctl put b 2';
    return [{ path: [...path, 'etcdctl'], target: 'value', message, hint }];
  });
}

/** After a pipe or `&`, the exit code of etcdctl is not the step's anyway, so any script may follow. */
function refusedStatement(etcdctlArguments: string): Statement | undefined {
  const [first, second] = parseShell(`etcdctl ${etcdctlArguments}`);
  return first?.isBackground || first?.commands[1]?.operator === '|' ? undefined : second;
}

function* abandonedCommands(scenario: Scenario): Generator<Complaint> {
  for (const { script, path } of scriptsIn(scenario)) {
    const abandoned = firstAbandoned(parseShell(script));
    if (abandoned !== undefined) {
      const message = `the background command in line ${abandoned.line} of this script is terminated when the script ends`;
      yield { path, target: 'key', message, hint: backgroundAdvice };
    }
  }
}

/**
 * Whether the text accounts for processes that outlive the script: the script signals its background
 * commands, which may still be shutting down.
 */
export function explainsLeftovers(script: string): boolean {
  const statements = parseShell(script);
  const hasBackground = allStatements(statements).some(({ isBackground }) => isBackground);
  return hasBackground && commandsIn(statements).some(sendsSignal);
}

/** Yields the scripts whose exit code is part of the verdict. */
function* scriptsIn(scenario: Scenario): Generator<{ readonly script: string; readonly path: YamlPath }> {
  const { setup, steps, actions } = scenario;
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    if (action.type === 'run') yield { script: action.command, path: [...path, 'run'] };
    if (action.type === 'etcdctl' && refusedStatement(action.line) === undefined)
      yield { script: `etcdctl ${action.line}`, path: [...path, 'etcdctl'] };
  }
  for (const { check, path } of checksIn(scenario))
    if (check.type === 'exec') yield { script: check.command, path: [...path, 'exec'] };
  for (const { name, prepare } of actions)
    if (prepare !== null) yield { script: prepare, path: ['actions', name, 'prepare'] };
}

/** Whether a pipeline ends in a command that only copies its input or the end of it, and so hides the exit code of the command before it. */
function endsInCopy({ commands }: Statement): boolean {
  return commands.some(
    ({ operator, words: [name = ''] }, at) =>
      operator === '|' && commands[at + 1]?.operator !== '|' && /(?:^|\/)(?:tee|cat|tail)$/.test(name),
  );
}

/** Returns the first statement that reads `$?`, although it runs only if that is 0. */
function firstUnreachedRead(statements: readonly Statement[]): Statement | undefined {
  for (const [index, statement] of statements.entries()) {
    const { commands, isNegated, isBackground } = statement;
    // The shell ignores -e after `!`, and before `&&` or `||`.
    if (isNegated) continue;
    const lastAt = commands.findLastIndex(({ operator }) => operator !== '|');
    const [nested] = commands
      .slice(lastAt)
      .flatMap(({ bodies }) => bodies.flatMap((body) => firstUnreachedRead(body) ?? []));
    if (nested !== undefined) return nested;

    const next = statements[index + 1];
    const exitsOnFailure = lastAt === 0 && !isBackground && !commands.some((one) => one.isFunctionDefinition);
    if (exitsOnFailure && next !== undefined && readsExitCode(next)) return next;
  }
  return undefined;
}

/**
 * Returns the first check whose failure neither stops the script under `set -e` nor is read: `! check` in any shell, and
 * `[[ … ]]` or `(( … ))` in bash 3.2, which is /bin/sh on macOS.
 */
function firstMissedByErrexit(statements: readonly Statement[], isLastChecked: boolean): Statement | undefined {
  for (const [index, statement] of statements.entries()) {
    const { commands, isNegated } = statement;
    const next = statements[index + 1];
    const isRead = next === undefined ? isLastChecked : readsExitCode(next);
    const isPipeline = commands.every(({ operator }) => operator === null || operator === '|');
    if (!isRead && ((isNegated && isPipeline) || isBashTest(statement))) return statement;

    for (const { words, bodies, isFunctionDefinition } of commands) {
      // A function or a subshell fails as a whole, which `set -e` notices.
      const isChecked = isFunctionDefinition || words[0] === '(' || ((isRead || !isPipeline) && !isLoop(words));
      const [nested] = bodies.flatMap((body) => firstMissedByErrexit(body, isChecked) ?? []);
      if (nested !== undefined) return nested;
    }
  }
  return undefined;
}

/** The parser splits `[[ a && b ]]` into two commands, and takes `(( a ))` for a subshell within a subshell. */
function isBashTest({ commands }: Statement): boolean {
  const [first] = commands;
  if (first?.words[0] === '[[') return commands.at(-1)?.words.at(-1) === ']]';
  const inner = first?.words[0] === '(' && commands.length === 1 ? first.bodies.flat() : [];
  return inner.length === 1 && inner.every((one) => one.commands.length === 1 && one.commands[0]?.words[0] === '(');
}

function turnsOffErrexit(statements: readonly Statement[]): boolean {
  const isOff = (option: string, next?: string) =>
    /^\+[a-zA-Z]*e/.test(option) || (option === '+o' && next === 'errexit');
  return commandsIn(statements).some(
    ({ words }) => words[0] === 'set' && words.some((option, at) => isOff(option, words[at + 1])),
  );
}

function isLoop([keyword = '']: readonly string[]): boolean {
  return ['for', 'while', 'until'].includes(keyword);
}

/** `$?` in single quotes, after a backslash or within a substitution belongs to another command. */
function readsExitCode({ commands: [first] }: Statement): boolean {
  if (first === undefined) return false;
  const isRead = (word: string) => {
    const expanded = word.replace(/\\.|'[^']*'|("(?:\\.|[^"\\])*")/gs, '$1').replace(/\\.|\$\((?!\().*\)|`.*`/gs, '');
    return /\$\{?\?/.test(expanded);
  };
  return [first, ...commandsIn(first.conditions.slice(0, 1))].some(({ words }) => words.some(isRead));
}

/** Returns the first background statement that no trap and no later command waits for or signals. */
function firstAbandoned(statements: readonly Statement[]): Statement | undefined {
  const commands = commandsIn(statements);
  const collects = (command: ShellCommand) => command.words[0] === 'wait' || sendsSignal(command);
  // Traps and functions may run later than their place in the text.
  const isDeferred = ({ words, bodies, isFunctionDefinition }: ShellCommand) =>
    words[0] === 'trap' || (isFunctionDefinition && commandsIn(bodies.flat()).some(collects));
  if (commands.some(isDeferred)) return undefined;

  const all = allStatements(statements);
  const lastCollector = all.findLastIndex((statement) => !statement.isBackground && statement.commands.some(collects));
  return all.slice(lastCollector + 1).find(({ isBackground }) => isBackground);
}

function sendsSignal({ words: [name, action = ''] }: ShellCommand): boolean {
  return name === 'kill' || (name === 'trap' && /\bkill\b/.test(action));
}

function commandsIn(statements: readonly Statement[]): readonly ShellCommand[] {
  return allStatements(statements).flatMap(({ commands }) => commands);
}
