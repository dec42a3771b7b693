/** Finds the applications of a project without a supervisor, by `package.json` and the files of frameworks. */

import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import * as z from 'zod';
import { maybe } from '../../base/files/foreign-file.ts';
import type { Problem } from '../../base/files/problem.ts';
import { readTextFile } from '../../base/files/text-file.ts';
import { parseObject } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { portStep } from '../../supervisor/plan.ts';
import { namesIn, readIfThere } from '../../supervisor/small-files.ts';
import { fromComposer } from './composer-script.ts';
import { auxiliaryFolder, type Found, frameworksIn, laravel, leftOutNote } from './frameworks.ts';
import { fromScripts } from './package-scripts.ts';
import { EntryNames, type Stack, type StackProcess } from './stack.ts';

/** These show an application, but not its command. */
const otherManifests = [
  'pyproject.toml',
  'requirements.txt',
  'Gemfile',
  'composer.json',
  'go.mod',
  'pom.xml',
  'mix.exs',
];
const backEndManifests = [
  'package.json',
  'build.gradle',
  'build.gradle.kts',
  'Cargo.toml',
  'Program.cs',
  'main.py',
  'app.py',
  'src/manage.py',
  'app/main.py',
];
const backEndFolder = /(?:^|[-_])(?:back-?end|server|api)$/i;
/** The programs there are clients, which may change the application's data. */
const testFolder = /^(?:tests?|e2e)$/;
const workspaceRunner = /\b(?:turbo|nx|lerna|workspaces)\b|\bpnpm\b.* (?:-r|--recursive|--parallel)\b/;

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

/** The processes of one folder, each with the file that it comes from. */
interface Application {
  readonly folder: string;
  readonly found: readonly Found[];
  readonly notes: readonly string[];
  /** The commands of the scripts that it runs. */
  readonly script: string;
}

/** Returns the applications of the working folder with their back end, or else those of all subfolders. */
export function findApplications(): Result<Stack, readonly Problem[]> {
  const top = applicationIn('.');
  if (!top.ok) return top;
  const subfolders = ['.', 'apps', 'packages', 'services'].flatMap((parent) =>
    namesIn(parent)
      .filter((name) => !name.startsWith('.'))
      .sort()
      .map((name) => join(parent, name)),
  );
  const applications = [top.value];
  const hasTop = top.value.found.length > 0;
  for (const folder of subfolders.filter((name) => !isCovered(name, top.value))) {
    const read = applicationIn(folder);
    if (!read.ok && !hasTop) return read;
    const application = read.ok ? read.value : { folder, found: [], notes: [], script: '' };
    const isStarted = application.found.length > 0 && (!hasTop || isBackEndOf(top.value, application));
    applications.push(isStarted ? application : leftOut(application));
  }
  return ok(stackOf(applications));
}

/** Whether a subfolder needs no entry, because the scripts at the top run it, or it is not a part of the application. */
function isCovered(folder: string, { found, script }: Application): boolean {
  if (testFolder.test(folder) || (folder === 'cmd' && existsSync('go.mod'))) return true;
  if (found.length === 0) return false;
  if (auxiliaryFolder.test(folder)) return true;
  return workspaceRunner.test(script) && existsSync(join(folder, 'package.json'));
}

function isBackEndOf(top: Application, { folder, found }: Application): boolean {
  const isFrontEnd = top.found.every(([file]) => file === 'package.json');
  // A script that names the folder, or runs containers, probably starts the back end already.
  const words: readonly string[] = top.script.match(/[\w-]+/g) ?? [];
  if (!isFrontEnd || words.includes(basename(folder)) || /\b(?:docker|make|sh|bash)\b/.test(top.script)) return false;
  return backEndFolder.test(basename(folder)) || found.some(([, { defaultPort }]) => defaultPort !== undefined);
}

function leftOut({ folder, found, notes }: Application): Application {
  const manifests = backEndFolder.test(basename(folder)) ? [...otherManifests, ...backEndManifests] : otherManifests;
  const file = found[0]?.[0] ?? manifests.find((name) => existsSync(join(folder, name)));
  if (file === undefined) return { folder, found, notes, script: '' };
  const { cwd, command } =
    file === 'main.go' ? goProgramIn(folder) : { cwd: folder, command: found[0]?.[1].command ?? 'COMMAND' };
  const line = cwd === '.' ? command : `cd ${shellWord(cwd)} && ${command}`;
  return { folder, found: [], notes: [leftOutNote(join(folder, file), basename(folder), line)], script: '' };
}

function applicationIn(folder: string): Result<Application, readonly Problem[]> {
  const read = readPackage(folder);
  if (!read.ok) return read;
  const { scripts, manager } = read.value;
  const scripted = fromScripts(scripts, manager);
  const composer = fromComposer(readIfThere(join(folder, 'composer.json')), scripts, manager);
  const ofFrameworks = frameworksIn(folder);
  const notes = [
    ...ofFrameworks.notes,
    ...scripted.notes.map((note) => `${join(folder, 'package.json')}: ${note}`),
    ...composer.notes.map((note) => `${join(folder, 'composer.json')}: ${note}`),
  ];
  const found = [...ofFrameworks.found, ...scripted.processes.map((process) => ['package.json', process] as const)];
  if (composer.processes.length > 0) {
    for (const [file, { command }] of found)
      if (!composer.text.includes(file === 'artisan' ? 'artisan serve' : command))
        notes.push(
          `${join(folder, file)}: left out; unless Composer's dev script runs \`${command}\`, add it to the Procfile`,
        );
    const withPort = (process: StackProcess) =>
      process.command === 'php artisan serve' ? { ...process, ...laravel, name: process.name } : process;
    return ok({
      folder,
      found: composer.processes.map((process) => ['composer.json', withPort(process)]),
      notes,
      script: composer.text,
    });
  }
  if (found.length === 0 && existsSync(join(folder, 'server.js'))) {
    // This is the default of `npm start`. Only npm runs the script's hook.
    const command = scripts.has('prestart') ? 'npm start' : 'node server.js';
    // A subfolder without a manifest, such as `test`, is not an application.
    if (folder === '.' || existsSync(join(folder, 'package.json')))
      found.push(['server.js', { name: 'web', command, settings: {} }]);
  }
  return ok({ folder, found, notes, script: scripted.text });
}

function stackOf(applications: readonly Application[]): Stack {
  const names = new EntryNames();
  const sources = new Set<string>();
  const processes: StackProcess[] = [];
  const notCarriedOver = applications.flatMap(({ notes }) => notes);
  let basePort: number | undefined;
  for (const { folder, found } of applications)
    for (const [file, process] of found) {
      const { name, command, settings } = folder === '.' ? process : inSubfolder(file, process, folder);
      const entry = { name: names.take(name), command, settings };
      sources.add(join(folder, file));
      // The first entry gets the base port, so the first framework keeps its default port.
      if (basePort === undefined && process.defaultPort !== undefined) processes.unshift(entry);
      else processes.push(entry);
      basePort ??= process.defaultPort;
    }
  if (basePort !== undefined) notCarriedOver.push(...newPorts(processes, basePort));
  // These applications load env files themselves, and a variable that is already set would win over `.env.local`.
  return {
    sources: [...sources],
    project: { envFiles: [], basePort: basePort ?? 'none' },
    processes,
    notCarriedOver,
  };
}

function newPorts(processes: readonly StackProcess[], basePort: number): readonly string[] {
  return processes.flatMap(({ name, settings }, index) =>
    index === 0 || settings.port !== undefined
      ? []
      : `${name} now gets PORT=${basePort + index * portStep}: to keep its address, set its port in clusterctl.yaml`,
  );
}

/** A Go program expects the folder of its module, which has its files and its other packages. */
function goProgramIn(folder: string): { readonly cwd: string; readonly command: string } {
  const cwd = [folder, dirname(folder), '.'].find((parent) => existsSync(join(parent, 'go.mod'))) ?? folder;
  return { cwd, command: `go run ${cwd === folder ? '.' : shellWord(`./${relative(cwd, folder)}`)}` };
}

function inSubfolder(file: string, { settings, ...process }: StackProcess, folder: string): StackProcess {
  const { cwd, command } = file === 'main.go' ? goProgramIn(folder) : { cwd: folder, command: process.command };
  const watch = Array.isArray(settings.watch) && { watch: settings.watch.map((path) => join(cwd, path)) };
  // A workspace installs programs at its root.
  const env = settings.env && {
    env: { PATH: String(settings.env['PATH']).replace('$PATH', `${relative(cwd, 'node_modules/.bin')}:$PATH`) },
  };
  return { name: basename(folder), command, settings: { ...(cwd !== '.' && { cwd }), ...settings, ...watch, ...env } };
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
