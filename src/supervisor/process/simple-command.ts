/**
 * Finds the program of a simple command behind its shell. The shell stays, as under goreman: with `exec`, the program would lead a
 * session, and the kernel would refuse its `setpgrp()` and `setsid()`.
 */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand } from '../../base/shell/expand.ts';
import { parseShell } from '../../base/shell/shell-syntax.ts';
import { shellWords as splitWords } from '../../base/shell/shell-word.ts';
import { system } from '../../base/system/system.ts';
import { shellWords } from './direct-command.ts';

/** Whether the line is one command that runs a program, such as `A=1 "$BIN" --port $PORT 2>&1`. Pure. */
export function isSimpleCommand(line: string, env: EnvironmentVariables): boolean {
  const [statement, ...others] = parseShell(line);
  const [command, ...joined] = statement?.commands ?? [];
  if (statement === undefined || command === undefined || others.length + joined.length > 0) return false;
  if (statement.isBackground || statement.isNegated || command.isFunctionDefinition || command.bodies.length > 0)
    return false;

  const { words } = command;
  const at = words.findIndex((word) => !/^[A-Za-z_]\w*=/.test(word));
  if (at < 0) return false;
  // A variable may be empty, or name a builtin.
  const [program = ''] = words.slice(at).flatMap((word) => splitWords(expand(word, (name) => env[name])) ?? [word]);
  return !/^(?:$|-|\[\[)/.test(program) && !shellWords.has(program);
}

/**
 * Returns the process that the shell `pid` waits for, or `pid` itself if bash has replaced itself with the program. Null while the
 * program has not started. A child that is still a copy of the shell may run a command substitution, or be about to become the program.
 */
export function programBehind(pid: number): number | null {
  const { command } = system.program(pid);
  if (command !== '' && !command.includes('/bin/sh -c ')) return pid;
  const [child] = system.processes().children(pid);
  return child === undefined ? null : programBehind(child);
}
