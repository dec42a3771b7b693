/**
 * Finds the shell scripts of a scenario that can pass although a part of them has failed or has not run. These rules
 * are frozen: each further guess about a script's text would misread another script. Pure.
 */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { allStatements, parseShell, type ShellCommand, type Statement } from '../../base/shell-syntax.ts';
import { checksIn, leavesOf } from './references.ts';
import type { LintWarning, Scenario } from './scenario.ts';

export const backgroundAdvice =
  'use parallel to run it beside other steps, or end the script with wait $!, or with kill $!; wait';

/** Refuses a second statement in an `etcdctl` step, because its exit code would hide that of etcdctl. */
export function scriptComplaints({ setup, steps }: Scenario): readonly Complaint[] {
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

/** Warns of ignored exit codes and abandoned background commands. Scripts may have secrets, so none is quoted. */
export function* scriptWarnings(scenario: Scenario): Generator<LintWarning> {
  for (const { script, path } of scriptsIn(scenario)) {
    const statements = parseShell(script);
    const unchecked = firstUnchecked(statements, true);
    if (unchecked !== undefined) {
      const message = `only the last command decides, so a failure in line ${unchecked.line} of this script is ignored`;
      const hint =
        path.at(-1) === 'etcdctl'
          ? 'join the commands with &&, or use a run step with set -e'
          : 'start the script with set -e, or with set +e if that is intended';
      yield { code: 'ignored-exit-code', path, target: 'key', message, hint };
    }

    const hasErrexit = commandsIn(statements).some((command) => choosesErrexit(command, '-'));
    const missed = unchecked === undefined && hasErrexit ? firstMissedByErrexit(statements, true) : undefined;
    if (missed !== undefined) {
      const [what, hint] = missed.isNegated
        ? ['a command with !', 'append || exit 1']
        : ['[[ ]] or (( )) on macOS', 'use test, which every shell has'];
      const message = `set -e does not stop at ${what}, so a failure in line ${missed.line} of this script is ignored`;
      yield { code: 'ignored-exit-code', path, target: 'key', message, hint };
    }

    const abandoned = firstAbandoned(statements);
    if (abandoned !== undefined) {
      const message = `the background command in line ${abandoned.line} of this script is terminated when the script ends`;
      yield { code: 'background-process', path, target: 'key', message, hint: backgroundAdvice };
    }
  }
}

/**
 * Whether the text accounts for processes that outlive the script: lint has warned of them, or the script signals its
 * background commands, which may still be shutting down.
 */
export function explainsLeftovers(script: string): boolean {
  const statements = parseShell(script);
  const hasBackground = allStatements(statements).some(({ isBackground }) => isBackground);
  return firstAbandoned(statements) !== undefined || (hasBackground && commandsIn(statements).some(sendsSignal));
}

/** Yields the scripts whose exit code is part of the verdict. */
function* scriptsIn(scenario: Scenario): Generator<{ readonly script: string; readonly path: YamlPath }> {
  const { setup, steps, actions, app } = scenario;
  for (const { action, path } of leavesOf([...setup, ...steps])) {
    if (action.type === 'run') yield { script: action.command, path: [...path, 'run'] };
    if (action.type === 'etcdctl' && refusedStatement(action.line) === undefined)
      yield { script: `etcdctl ${action.line}`, path: [...path, 'etcdctl'] };
  }
  for (const { check, path } of checksIn(scenario))
    if (check.type === 'exec') yield { script: check.command, path: [...path, 'exec'] };
  for (const { name, prepare } of actions)
    if (prepare !== null) yield { script: prepare, path: ['actions', name, 'prepare'] };
  if (app?.ready?.type === 'exec') yield { script: app.ready.command, path: ['run', 'ready', 'exec'] };
}

/**
 * Returns the first statement whose exit code nothing reads, unless `set -e` or `set +e` precedes it. `isLastChecked`
 * says whether the exit code of the list as a whole is read. `isLoopBody` says that the list is repeated.
 */
function firstUnchecked(
  statements: readonly Statement[],
  isLastChecked: boolean,
  isLoopBody = false,
): Statement | undefined {
  // A list such as `echo down; exit 75` fails whatever its other commands do.
  if (/^exit [1-9]/.test(statements.at(-1)?.commands[0]?.words.join(' ') ?? '')) return undefined;

  for (const [index, statement] of statements.entries()) {
    const { commands, isBackground } = statement;
    if (commands.some((command) => choosesErrexit(command))) return undefined;
    if (isBackground) continue;

    const next = statements[index + 1];
    const isChecked = handlesFailure(statement) || (next === undefined ? isLastChecked : readsExitCode(next));
    // In `for i in 1 2 3; do check && break; sleep 1; done`, sleep hides that every attempt has failed.
    const endsRetry = isLoopBody && next === undefined && commandsIn(statements).some(leavesOnSuccess);
    if (!isChecked && commands.some((command) => canFail(command) && (endsRetry || !isPlainOutputOrPause(command))))
      return statement;

    for (const { words, bodies, isFunctionDefinition } of commands) {
      // In `until check; do sleep 1; done`, the condition decides.
      if (isFunctionDefinition || words[0] === 'until') continue;
      // A `for` loop has the exit code of its last iteration only.
      const [nested] = bodies.flatMap(
        (body) => firstUnchecked(body, isChecked && words[0] !== 'for', isLoop(words)) ?? [],
      );
      if (nested !== undefined) return nested;
    }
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

function choosesErrexit({ words: [name, ...options] }: ShellCommand, signs = '-+'): boolean {
  const isErrexit = (option: string, at: number) => /^.[a-zA-Z]*e/.test(option) || options[at + 1] === 'errexit';
  return name === 'set' && options.some((option, at) => signs.includes(option.charAt(0)) && isErrexit(option, at));
}

function isLoop([keyword = '']: readonly string[]): boolean {
  return ['for', 'while', 'until'].includes(keyword);
}

function leavesOnSuccess({ words: [name, code = '0'] }: ShellCommand): boolean {
  return name === 'break' || (name === 'exit' && code === '0');
}

/** With a substitution or a redirection, `echo` and `sleep` may stand for something that fails. */
function isPlainOutputOrPause({ words }: ShellCommand): boolean {
  const isPlain = !words.some((word, at) => /`|\$\((?!\()/.test(word) || (/^>/.test(word) && words[at + 1] !== '2'));
  return (words[0] === 'echo' || words[0] === 'sleep') && isPlain;
}

/** True for `check || true`, and for `check && exit 1`. */
function handlesFailure({ commands }: Statement): boolean {
  const last = commands.findLast(({ operator }) => operator !== '|');
  return last?.operator === '||' || ['exit', 'break', 'continue'].includes(last?.words[0] ?? '');
}

function readsExitCode({ commands: [first] }: Statement): boolean {
  if (first === undefined) return false;
  return [first, ...commandsIn(first.conditions)].some(({ words }) => words.some((word) => word.includes('$?')));
}

/**
 * False for what only manages the shell: its variables, options, traps and background jobs. A compound command is
 * judged by its bodies, except for a subshell: its `exit` and `set -e` do not end the script.
 */
function canFail({ words, bodies }: ShellCommand): boolean {
  if (words[0] === '(') return bodies.flat().some(({ isBackground }) => !isBackground);
  if (bodies.length > 0 || words.join(' ') === 'kill $!') return false;
  if (['set', 'unset', 'export', 'trap', ':'].includes(words[0] ?? '')) return false;
  return words.some((word) => !/^\w+=/.test(word) || /`|\$\((?!\()/.test(word));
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
