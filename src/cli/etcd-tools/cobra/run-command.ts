/** Runs a command as Go's os/exec does. It shares the output of this process, and inherits what this process has inherited. */
import { type IOType, spawn } from 'node:child_process';
import { errnoText } from '../../../base/go/errno.ts';
import { ignoring } from '../../../base/launch/ignoring.ts';
import { findProgram } from './find-program.ts';
import type { CommandEnd } from './host.ts';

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
