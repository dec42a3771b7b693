/** Runs a command as Go's os/exec does. It shares the output of this process, and inherits what this process has inherited. */
import { type IOType, spawn } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';
import { errnoText } from '../../../base/go/errno.ts';
import { goQuote } from '../../../base/go/quote.ts';
import { ignoring } from '../../../base/launch/ignoring.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { isProgram, startOf } from '../../../supervisor/process/direct-command.ts';
import type { CommandEnd } from './host.ts';

/** The kernel reads this many bytes of a `#!` line. */
const headBytes = 256;
/** The kernel follows this many scripts that are each other's interpreters. */
const scriptsMax = 5;
/** How the binaries of Linux, macOS and Windows begin. Linux can be set up to run the last kind, as in WSL. */
const binaryStarts = ['\x7fELF', '\xcf\xfa\xed\xfe', '\xca\xfe\xba\xbe', 'MZ'];

export interface Inheritance {
  /** The open files beyond the standard streams. They keep their numbers. */
  readonly descriptors: readonly number[];
  readonly ignoredSignals: readonly NodeJS.Signals[];
}

/** Resolves to how the command has ended. Never rejects. */
export async function runCommand(
  [name = '', ...args]: readonly string[],
  env: Readonly<Record<string, string>>,
  { descriptors, ignoredSignals }: Inheritance,
): Promise<CommandEnd> {
  const file = findProgram(name, env);
  if (!file.ok) return { type: 'missing', reason: file.error };
  const stdio: (IOType | number)[] = ['ignore', 'inherit', 'inherit'];
  for (let fd = stdio.length; fd <= Math.max(...descriptors); fd++)
    stdio.push(descriptors.includes(fd) ? fd : 'ignore');
  return new Promise((resolve) => {
    const fail = (error: unknown) =>
      resolve({ type: 'missing', reason: `fork/exec ${file.value}: ${errnoText(error)}` });
    try {
      // The program must see the name that was typed. Looking it up again leads to the same file.
      const child = spawn(...ignoring(ignoredSignals, name, args), { env, stdio });
      child.on('error', fail);
      child.on('close', (code, signal) =>
        resolve(signal === null ? { type: 'exited', code: code ?? 0 } : { type: 'killed', signal }),
      );
    } catch (error) {
      fail(error); // as Node reports some errors, such as E2BIG for a variable of more than 128 KiB
    }
  });
}

/** Returns the file of the program, or why it cannot be started, in Go's words. Go is stricter than Node and than a shell. */
function findProgram(name: string, env: EnvironmentVariables): Result<string, string> {
  if (name === '') return err('exec: no command');
  const file = name.includes('/') ? ok(name) : lookUp(name, env);
  if (!file.ok) return err(`exec: ${goQuote(name)}: ${file.error}`);
  const executable = checkExecutable(file.value, 0);
  return executable.ok ? file : err(`fork/exec ${file.value}: ${executable.error}`);
}

function lookUp(name: string, { PATH = '', GODEBUG = '' }: EnvironmentVariables): Result<string, string> {
  const folders = PATH === '' ? [] : PATH.split(delimiter);
  const file = folders.map((folder) => join(folder, name)).find(isProgram);
  if (file === undefined) return err('executable file not found in $PATH');
  const isAllowed = isAbsolute(file) || GODEBUG.split(',').includes('execerrdot=0');
  return isAllowed ? ok(file) : err('cannot run executable found relative to current directory');
}

/** Checks that the kernel would run the file. Node would not tell: it gives a file of an unknown format to a shell. */
function checkExecutable(file: string, scripts: number): Result<void, string> {
  try {
    accessSync(file, constants.X_OK);
    if (!statSync(file).isFile()) return err('permission denied');
  } catch (error) {
    return err(errnoText(error));
  }
  const head = startOf(file, headBytes)?.toString('latin1');
  // A binary need not be readable.
  if (head === undefined || binaryStarts.some((start) => head.startsWith(start))) return ok(undefined);
  const [, interpreter] = /^#![ \t]*([^ \t\n\0]+)/.exec(head) ?? [];
  if (interpreter === undefined) return err('exec format error');
  if (scripts === scriptsMax) return err('too many levels of symbolic links');
  return checkExecutable(Buffer.from(interpreter, 'latin1').toString(), scripts + 1);
}
