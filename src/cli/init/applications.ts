/** Finds the applications of a project that has no supervisor yet, by `package.json` and by the usual files of frameworks. */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod';
import type { Problem } from '../../base/files/problem.ts';
import { readTextFile } from '../../base/files/text-file.ts';
import { parseObject } from '../../base/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { namesIn } from '../../supervisor/small-files.ts';
import { maybe } from './foreign-file.ts';
import { fromScripts } from './package-scripts.ts';
import { EntryNames, type Stack, type StackProcess } from './stack.ts';

/** What runs an application, by the file that shows its kind. */
const frameworks: Readonly<Record<string, StackProcess>> = {
  'manage.py': { name: 'django', command: 'python3 -u manage.py runserver $PORT', settings: { ready: 'port' } },
  'bin/rails': { name: 'rails', command: 'bin/rails server -p $PORT', settings: { ready: 'port' } },
  artisan: { name: 'laravel', command: 'php artisan serve --port=$PORT', settings: { ready: 'port' } },
  'main.go': { name: 'app', command: 'go run .', settings: { watch: ['**/*.go'] } },
  'src/main.rs': { name: 'app', command: 'cargo run', settings: { watch: ['src'] } },
};

const lockFiles = { 'pnpm-lock.yaml': 'pnpm', 'yarn.lock': 'yarn', 'bun.lock': 'bun', 'bun.lockb': 'bun' };

const manifestSchema = z.object({
  scripts: z.record(z.string(), maybe(z.string())).default({}),
  packageManager: maybe(z.string()),
  dependencies: z.unknown().optional(),
  devDependencies: z.unknown().optional(),
});

export interface Package {
  readonly scripts: ReadonlyMap<string, string>;
  readonly manager: string;
  readonly hasDependencies: boolean;
}

/** Returns the applications of the working folder, or else those of its subfolders. */
export function findApplications(): Result<Stack, readonly Problem[]> {
  const here = applicationsIn(['.']);
  if (!here.ok || here.value.processes.length > 0) return here;
  const below = ['.', 'apps', 'packages', 'services'].flatMap((parent) =>
    namesIn(parent)
      .filter((name) => !name.startsWith('.'))
      .sort()
      .map((name) => join(parent, name)),
  );
  return applicationsIn(['.', ...below]);
}

function applicationsIn(folders: readonly string[]): Result<Stack, readonly Problem[]> {
  const names = new EntryNames();
  const sources = new Set<string>();
  const processes: StackProcess[] = [];
  const notCarriedOver: string[] = [];
  for (const folder of folders) {
    const read = readPackage(folder);
    if (!read.ok) return read;
    const { processes: scripted, others } = fromScripts(read.value.scripts, read.value.manager);
    if (others.length > 0) notCarriedOver.push(`${join(folder, 'package.json')}: the scripts ${others.join(', ')}`);
    const found = [
      ...Object.entries(frameworks).filter(([file]) => existsSync(join(folder, file))),
      ...scripted.map((one) => ['package.json', one] as const),
    ];
    for (const [file, one] of found) {
      const placed = folder === '.' ? one : inSubfolder(one, folder);
      sources.add(join(folder, file));
      processes.push({ ...placed, name: names.take(placed.name) });
    }
  }
  return ok({ sources: [...sources], processes, notCarriedOver });
}

function inSubfolder({ command, settings }: StackProcess, cwd: string): StackProcess {
  const watch = Array.isArray(settings.watch) && { watch: settings.watch.map((path) => join(cwd, path)) };
  return { name: basename(cwd), command, settings: { cwd, ...settings, ...watch } };
}

/** Reads the `package.json` of a folder. A missing one counts as empty. */
export function readPackage(folder: string): Result<Package, readonly Problem[]> {
  const file = join(folder, 'package.json');
  const read = manifestSchema.safeParse(existsSync(file) ? parseObject(readTextFile(file).text.trim()) : {});
  if (!read.success) {
    const message = 'expected a JSON object, with commands by their names in "scripts"';
    return err([
      { file, line: 0, column: 0, severity: 'error', code: 'json', message, hint: 'npm run shows the mistake' },
    ]);
  }
  const { scripts, packageManager = '', dependencies, devDependencies } = read.data;
  const locked = Object.entries(lockFiles).find(([lock]) => existsSync(join(folder, lock)) || existsSync(lock));
  return ok({
    scripts: new Map(Object.entries(scripts).flatMap(([name, line]) => (line ? [[name, line] as const] : []))),
    manager: /^(?:npm|pnpm|yarn|bun)(?=@)/.exec(packageManager)?.[0] ?? locked?.[1] ?? 'npm',
    hasDependencies: [dependencies, devDependencies].some((some) => Object.keys(some ?? {}).length > 0),
  });
}
