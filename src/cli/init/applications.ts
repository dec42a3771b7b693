/** Finds the applications of a project without a supervisor, by `package.json` and the files of frameworks. */

import { existsSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import * as z from 'zod';
import type { Problem } from '../../base/files/problem.ts';
import { readTextFile } from '../../base/files/text-file.ts';
import { parseObject } from '../../base/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { portStep } from '../../supervisor/plan.ts';
import { namesIn } from '../../supervisor/small-files.ts';
import { maybe } from './foreign-file.ts';
import { fromScripts } from './package-scripts.ts';
import { EntryNames, type Stack, type StackProcess } from './stack.ts';

/** What runs an application, and on which port by default, keyed by the file that shows its kind. */
const frameworks: Readonly<Record<string, StackProcess & { readonly defaultPort?: number }>> = {
  'manage.py': {
    name: 'django',
    command: 'python3 -u manage.py runserver $PORT',
    settings: { ready: 'port' },
    defaultPort: 8000,
  },
  'bin/rails': { name: 'rails', command: 'bin/rails server -p $PORT', settings: { ready: 'port' }, defaultPort: 3000 },
  artisan: {
    name: 'laravel',
    command: 'php artisan serve --port=$PORT',
    settings: { ready: 'port' },
    defaultPort: 8000,
  },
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
  let basePort: number | undefined;
  for (const folder of folders) {
    const read = readPackage(folder);
    if (!read.ok) return read;
    const { processes: scripted, notes } = fromScripts(read.value.scripts, read.value.manager);
    notCarriedOver.push(...notes.map((note) => `${join(folder, 'package.json')}: ${note}`));
    const found = [
      ...Object.entries(frameworks).filter(([file]) => existsSync(join(folder, file))),
      ...scripted.map((process) => ['package.json', process] as const),
    ];
    if (found.length === 0 && existsSync(join(folder, 'server.js'))) {
      // This is the default of `npm start`. Only npm runs the script's hook.
      const command = read.value.scripts.has('prestart') ? 'npm start' : 'node server.js';
      // A subfolder without a manifest, such as `test`, is not an application.
      if (folder === '.' || existsSync(join(folder, 'package.json')))
        found.push(['server.js', { name: 'web', command, settings: {} }]);
    }
    for (const [file, process] of found) {
      const { name, command, settings } = folder === '.' ? process : inSubfolder(process, folder);
      const entry = { name: names.take(name), command, settings };
      sources.add(join(folder, file));
      // The first entry gets the base port, so the first framework keeps its default port.
      if (basePort === undefined && frameworks[file]?.defaultPort !== undefined) processes.unshift(entry);
      else processes.push(entry);
      basePort ??= frameworks[file]?.defaultPort;
    }
  }
  if (basePort !== undefined) notCarriedOver.push(...newPorts(processes, basePort));
  // These applications load env files themselves, and a variable that is already set would win over `.env.local`.
  return ok({
    sources: [...sources],
    project: { envFiles: [], basePort: basePort ?? 'none' },
    processes,
    notCarriedOver,
  });
}

function newPorts(processes: readonly StackProcess[], basePort: number): readonly string[] {
  return processes.flatMap(({ name, settings }, index) =>
    index === 0 || settings.port !== undefined
      ? []
      : `${name} now gets PORT=${basePort + index * portStep}: to keep its address, set its port in clusterctl.yaml`,
  );
}

function inSubfolder({ command, settings }: StackProcess, cwd: string): StackProcess {
  const watch = Array.isArray(settings.watch) && { watch: settings.watch.map((path) => join(cwd, path)) };
  // A workspace installs programs at its root.
  const env = settings.env && { env: { PATH: `./node_modules/.bin:${relative(cwd, 'node_modules/.bin')}:$PATH` } };
  return { name: basename(cwd), command, settings: { cwd, ...settings, ...watch, ...env } };
}

/** Reads the `package.json` of a folder. A missing one counts as empty. */
export function readPackage(folder: string): Result<Package, readonly Problem[]> {
  const file = join(folder, 'package.json');
  const read = manifestSchema.safeParse(existsSync(file) ? parseObject(readTextFile(file).text.trim()) : {});
  if (!read.success) {
    const message = 'expected a JSON object whose "scripts" are strings';
    return err([
      { file, line: 0, column: 0, severity: 'error', code: 'json', message, hint: 'run npm run to see the error' },
    ]);
  }
  const { scripts, packageManager = '', dependencies, devDependencies } = read.data;
  const locked = Object.entries(lockFiles).find(([lock]) => existsSync(join(folder, lock)) || existsSync(lock));
  return ok({
    scripts: new Map(Object.entries(scripts).flatMap(([name, line]) => (line ? [[name, line] as const] : []))),
    manager: /^(?:npm|pnpm|yarn|bun)(?=@)/.exec(packageManager)?.[0] ?? locked?.[1] ?? 'npm',
    hasDependencies: [dependencies, devDependencies].some((packages) => Object.keys(packages ?? {}).length > 0),
  });
}
