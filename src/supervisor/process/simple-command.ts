/** Lets the shell replace itself with the program of a simple command, as bash does unasked and dash does not. */
import { delimiter, resolve } from 'node:path';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { expand } from '../../base/expand.ts';
import { parseShell } from '../../base/shell-syntax.ts';
import { shellWords as splitWords } from '../../base/shell-word.ts';
import { isProgramInThisTurn, shellWords } from './direct-command.ts';

interface SimpleCommand {
  /** The assignments before the program, as they are written. */
  readonly prefix: string;
  /** Without quotes, and with the values of the variables that `env` has. */
  readonly program: string;
}

/** Returns null unless the line is one command that runs a program, such as `A=1 "$BIN" --port $PORT 2>&1`. Pure. */
export function simpleCommand(line: string, env: EnvironmentVariables): SimpleCommand | null {
  const [statement, ...others] = parseShell(line);
  const [command, ...joined] = statement?.commands ?? [];
  if (statement === undefined || command === undefined || others.length + joined.length > 0) return null;
  if (statement.isBackground || statement.isNegated || command.isFunctionDefinition || command.bodies.length > 0)
    return null;

  const { words } = command;
  const at = words.findIndex((word) => !/^[A-Za-z_]\w*=/.test(word));
  if (at < 0 || !line.trimStart().startsWith(words[0] ?? '')) return null;
  const end = words.slice(0, at).reduce((from, word) => line.indexOf(word, from) + word.length, 0);
  const rest = line.slice(end).trimStart();
  // A variable may be empty, or name a builtin.
  const [program = ''] = words.slice(at).flatMap((word) => splitWords(expand(word, (name) => env[name])) ?? [word]);
  const isForShell = /^\d*[<>]/.test(rest) || /^(?:$|-|\[\[)/.test(program) || shellWords.has(program);
  return isForShell ? null : { prefix: line.slice(0, line.length - rest.length), program };
}

/** Returns the line with `exec` before its program, if it is a simple command. A missing program keeps the shell's usual error. */
export function withExec(line: string, cwd: string, env: EnvironmentVariables): string {
  const simple = simpleCommand(line, env);
  if (simple === null) return line;
  const { prefix, program } = simple;
  const path = /[$`~*?[]/.test(program) || prefix.includes('PATH=') ? undefined : env['PATH'];
  const folders = program.includes('/') ? ['.'] : path?.split(delimiter);
  const isMissing =
    path !== undefined && !folders?.some((folder) => isProgramInThisTurn(resolve(cwd, folder, program)));
  return isMissing ? line : `${prefix}exec ${line.slice(prefix.length)}`;
}
