/** Finds what would keep a stack from starting on this machine. Runs none of the project's commands. */
import { existsSync } from 'node:fs';
import { delimiter, dirname, isAbsolute, join, resolve } from 'node:path';
import { findOnPath } from '../../supervisor/etcd/binary.ts';
import { isProgram, shellWords } from '../../supervisor/process/direct-command.ts';
import { firstCommand } from '../../supervisor/procfile/first-command.ts';
import { readIfThere } from '../../supervisor/small-files.ts';
import { readPackage } from './applications.ts';
import { uncopiedExample } from './env-files.ts';
import type { Stack, StackProcess } from './stack.ts';

const bundled = ['etcd', 'etcdctl', 'etcdutl'];
const plainPath = /^[\w./][\w./+-]*$/;

/** Returns one line for each thing that is missing, with the processes that need that thing. */
export function missingFor({ processes }: Stack): string[] {
  const needers = new Map<string, Set<string>>();
  for (const one of processes)
    for (const thing of missingOf(one)) needers.set(thing, (needers.get(thing) ?? new Set()).add(one.name));
  const lines = [...needers].map(([thing, names]) => `${thing} (for ${[...names].join(', ')})`);
  const example = uncopiedExample();
  return example === undefined ? lines : [...lines, `.env: copy ${example}, and fill it in`];
}

function* missingOf({ command, settings: { cwd = '.', env, envFile } }: StackProcess): Generator<string> {
  if (!existsSync(cwd)) return yield `the folder ${cwd}`;
  if (typeof envFile === 'string' && !existsSync(envFile)) yield `the file ${envFile}`;
  const folders = `${env?.['PATH'] ?? ''}${delimiter}${process.env['PATH']}`
    .split(delimiter)
    .filter((one) => one !== '');
  const path = folders.map((folder) => resolve(cwd, folder)).join(delimiter);
  let folder = cwd;
  // One program of a line may make the files that the next program needs.
  let isFirst = true;
  for (const [word = '', operand = ''] of commandsIn(command)) {
    if (word === 'cd' && plainPath.test(operand)) {
      folder = isAbsolute(operand) ? operand : join(folder, operand);
      if (isFirst && !existsSync(folder)) yield `the folder ${folder}`;
    } else if (!/^(?:export|unset|echo)$/.test(word)) {
      // After `source` and the like, only a shell could tell.
      if (shellWords.has(word) || !plainPath.test(word)) return;
      if (isFirst || !word.includes('/')) yield* missingToRun(word, folder, path);
      isFirst = false;
    }
  }
}

/** Yields the words of each command of a line, from its program on, until a command changes PATH. `?` stands for what is quoted or substituted. */
function* commandsIn(line: string): Generator<readonly string[]> {
  for (let rest = line; rest !== '';) {
    const { end, operator } = firstCommand(rest);
    const words = rest
      .slice(0, end)
      .replace(/"[^"]*"|'[^']*'|\$\([^()]*\)/g, '?')
      .trim()
      .split(/\s+/);
    if (words.some((word) => word.startsWith('PATH='))) return;
    yield words.filter((word) => !/^(?:exec$|env$|\w+=)/.test(word));
    rest = operator === null ? '' : rest.slice(end + operator.length);
  }
}

function* missingToRun(program: string, folder: string, path: string): Generator<string> {
  if (program.includes('/')) {
    const file = resolve(folder, program);
    if (!isProgram(file)) return yield `the program ${program}`;
    const [, interpreter] = /^#! ?\/usr\/bin\/env (\w[\w.-]*)/.exec(readIfThere(file)) ?? [];
    if (interpreter !== undefined) yield* missingToRun(interpreter, folder, path);
  } else if (!bundled.includes(program) && findOnPath(program, path) === null) yield `the program ${program}`;
  const read = /^(?:node|npm|npx|pnpm|yarn|bun)$/.test(program) ? readPackage(folder) : null;
  if (read?.ok && read.value.hasDependencies && !hasPackages(resolve(folder)))
    yield `the packages of ${join(folder, 'package.json')}: run ${read.value.manager} install`;
}

function hasPackages(folder: string): boolean {
  if (['node_modules', '.pnp.cjs'].some((name) => existsSync(join(folder, name)))) return true;
  return folder !== dirname(folder) && hasPackages(dirname(folder));
}
