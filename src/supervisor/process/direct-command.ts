/**
 * Finds out whether a command needs the shell. A command of plain words does the same without `sh -c`, which is one program less to start:
 * a hundred starts take a fifth less time. All other commands go to the shell, and so do those for which the shell might print an error.
 */
import { accessSync, closeSync, constants, existsSync, openSync, readSync, statSync } from 'node:fs';
import { delimiter, isAbsolute, resolve } from 'node:path';

export interface DirectCommand {
  /** The path for execve, in the folder of the process. It is the one that the shell would use, because scripts can see it. */
  readonly file: string;
  /** The name under which the program is called, followed by its arguments. */
  readonly argv: readonly string[];
}

/** Matches words that every shell takes literally: no quotes, expansions, patterns, operators or assignments. */
const plainWord = /^[A-Za-z0-9_%+:,./@-][A-Za-z0-9_%+:,./@=-]*$/;
/** Commands and keywords of sh and bash that are not programs, or that behave differently from the program of that name. */
export const shellWords: ReadonlySet<string> = new Set(
  `. : [ alias bg bind break builtin caller case cd chdir command compgen complete compopt continue coproc declare dirs disown
  do done echo elif else enable esac eval exec exit export false fc fg fi for function getopts hash help history if in jobs kill
  let local logout mapfile popd printf pushd pwd read readarray readonly return select set shift shopt source suspend test then
  time times trap true type typeset ulimit umask unalias unset until wait while`.split(/\s+/),
);

/** Returns the words of a command that needs no shell, or null for any other command. Pure. */
export function plainWords(command: string): readonly string[] | null {
  const words = command.trim().split(/[ \t]+/);
  if (words[0] === 'exec') words.shift();
  const [program] = words;
  if (program === undefined || program.includes('=') || /^[-+]/.test(program) || shellWords.has(program)) return null;
  return words.every((word) => plainWord.test(word)) ? words : null;
}

/** Returns how to start the command without a shell, or null if it needs one. `path` is the PATH of the process. */
export function directCommand(command: string, cwd: string, path: string | undefined): DirectCommand | null {
  const argv = plainWords(command);
  const [program] = argv ?? [];
  if (argv === null || program === undefined) return null;
  const file = program.includes('/') ? program : foundIn(path ?? '', program);
  if (file === null || !isProgram(resolve(cwd, file)) || isForShell(resolve(cwd, file))) return null;
  return { file, argv };
}

/** Returns how to start any command. */
export function inShell(command: string): DirectCommand {
  return { file: '/bin/sh', argv: ['/bin/sh', '-c', command] };
}

/** Whether the file is a script without `#!`. The kernel refuses it, and not every C library then passes it to the shell, as musl shows. */
function isForShell(file: string): boolean {
  const start = startOf(file, 2);
  if (start === null) return false; // only a binary can be run by somebody who may not read it
  // Binaries of Linux and macOS begin with a byte that no script begins with.
  return start.toString('latin1') !== '#!' && (start[0] ?? 0) < 0x7f;
}

/** Returns up to `bytes` from the start of a file, or null if it cannot be read. */
export function startOf(file: string, bytes: number): Buffer | null {
  const start = Buffer.alloc(bytes);
  try {
    const descriptor = openSync(file, 'r');
    try {
      return start.subarray(0, readSync(descriptor, start));
    } finally {
      closeSync(descriptor);
    }
  } catch {
    return null;
  }
}

/** Returns where the shell finds a program. Null if it does not, or if a folder that it would try first is relative. */
function foundIn(path: string, program: string): string | null {
  for (const folder of path.split(delimiter)) {
    if (!isAbsolute(folder)) return null;
    const file = `${folder}/${program}`;
    if (isProgramInThisTurn(file)) return file;
  }
  return null;
}

const searched = new Map<string, boolean>();

/** Like `isProgram`, for a search of the PATH. The processes that start in one turn of the event loop share the result. */
export function isProgramInThisTurn(file: string): boolean {
  if (searched.size === 0) setImmediate(() => searched.clear()).unref();
  return searched.getOrInsertComputed(file, () => existsSync(file) && isProgram(file));
}

export function isProgram(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
