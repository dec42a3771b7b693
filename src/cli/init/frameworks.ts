/** Finds the programs in one folder by the files of their frameworks and languages. */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { shellWord } from '../../base/shell/shell-word.ts';
import { tryOr } from '../../base/try-or.ts';
import { springFile, springProperty } from '../../run/isolation/files/frameworks/spring.ts';
import { namesIn, readIfThere } from '../../supervisor/small-files.ts';
import type { StackProcess } from './stack.ts';

export type FoundProcess = StackProcess & { readonly defaultPort?: number };
/** A process, with the file that it comes from, relative to its folder. */
export type Found = readonly [file: string, process: FoundProcess];

export const laravel: FoundProcess = {
  name: 'laravel',
  command: 'php artisan serve --port=$PORT',
  settings: { ready: 'port' },
  defaultPort: 8000,
};
const goSettings = { watch: ['**/*.go'] };

/** What runs an application, and on which port by default, keyed by the file that shows its kind. */
const byMarker: Readonly<Record<string, FoundProcess>> = {
  'manage.py': {
    name: 'django',
    command: 'python3 -u manage.py runserver $PORT',
    settings: { ready: 'port' },
    defaultPort: 8000,
  },
  'bin/rails': { name: 'rails', command: 'bin/rails server -p $PORT', settings: { ready: 'port' }, defaultPort: 3000 },
  artisan: laravel,
  'main.go': { name: 'app', command: 'go run .', settings: goSettings },
  'src/main.rs': { name: 'app', command: 'cargo run', settings: { watch: ['src'] } },
};

export const auxiliaryFolder = /^(?:node_modules|vendor|dist|build|docs?|examples?|tests?|e2e|src-tauri)$/;
/** `src/app/api/main.py` is this deep. */
const moduleDepthMax = 3;

/** Returns the processes, and a note for each program that is left out. */
export function frameworksIn(folder: string): { readonly found: readonly Found[]; readonly notes: readonly string[] } {
  const marked = Object.entries(byMarker).filter(([file]) => existsSync(join(folder, file)));
  const commands = goCommands(folder);
  const server = marked.some(([file]) => file === 'main.go') ? undefined : goServerAmong(commands, folder);
  const found = [...marked, ...fastApi(folder), ...springBoot(folder), ...(server === undefined ? [] : [server])];
  const notes = commands.flatMap(([file, { name, command }]) => {
    const line = folder === '.' ? command : `cd ${shellWord(folder)} && ${command}`;
    return file === server?.[0] ? [] : leftOutNote(join(folder, file), name, line);
  });
  return { found: found.map(([file, process]) => [file, withPython(process, folder)]), notes };
}

export function leftOutNote(file: string, name: string, command: string): string {
  return `${file}: left out; unless another entry starts it, add \`${name}: ${command}\` to the Procfile`;
}

function goCommands(folder: string): readonly Found[] {
  const names = existsSync(join(folder, 'go.mod')) ? namesIn(join(folder, 'cmd')).sort() : [];
  const isMain = (path: string): boolean =>
    namesIn(join(folder, path)).some(
      (file) =>
        file === 'main.go' || (file.endsWith('.go') && /^package main\b/m.test(readIfThere(join(folder, path, file)))),
    );
  return ['cmd', ...names.map((name) => `cmd/${name}`)]
    .filter((path) => names.length > 0 && isMain(path))
    .map((path) => [path, { name: basename(path), command: `go run ${shellWord(`./${path}`)}`, settings: goSettings }]);
}

/** The other commands migrate, seed or generate, and must not run unasked. */
function goServerAmong(commands: readonly Found[], folder: string): Found | undefined {
  const [, path = ''] = /^module\s+(\S+)/m.exec(readIfThere(join(folder, 'go.mod'))) ?? [];
  const module = basename(path.replace(/\/v\d+$/, ''));
  const serves = ([own]: Found): boolean =>
    namesIn(join(folder, own)).some((file) => /"net\/http"|\bListen/.test(readIfThere(join(folder, own, file))));
  return (
    commands.find(([, { name }]) => name === module) ??
    commands.find(([, { name }]) => /(?:^|[-_])(?:server?|api|web|app|http|cmd)$/.test(name)) ??
    (commands.length === 1 ? commands.find(serves) : undefined)
  );
}

function fastApi(folder: string): readonly Found[] {
  const manifests = ['pyproject.toml', 'requirements.txt', 'requirements/base.txt', 'Pipfile'];
  if (!manifests.some((file) => /\bfastapi\b/i.test(readIfThere(join(folder, file))))) return [];
  for (const file of pythonModules(folder)) {
    const source = readIfThere(join(folder, file));
    // The last assignment is the application, and a factory of the project may have made it.
    const [, name] =
      [...source.matchAll(/^(app|application|api|\w+(?= *= *FastAPI\())(?: *: *\w+)? *= *[\w.]+\(/gm)].at(-1) ?? [];
    if (name === undefined) continue;
    const root = importRootOf(folder, file, source);
    const target = `${relative(root, file).slice(0, -'.py'.length).replaceAll('/', '.')}:${name}`;
    const command = `python3 -m uvicorn ${shellWord(target)}${root === '.' ? '' : ` --app-dir ${shellWord(root)}`} --port $PORT`;
    return [[file, { name: 'api', command, settings: { ready: 'port', watch: ['**/*.py'] }, defaultPort: 8000 }]];
  }
  return [];
}

/** Yields the files that may have an application, the shallowest first. A subfolder with a manifest is a project of its own. */
function* pythonModules(project: string): Generator<string> {
  const folders = ['.'];
  for (const folder of folders) {
    const names = namesIn(join(project, folder)).sort();
    if (folder !== '.' && names.some((name) => /^(?:pyvenv\.cfg|pyproject\.toml)$/.test(name))) continue;
    yield* ['main.py', 'app.py', 'api.py', 'server.py'].flatMap((name) =>
      names.includes(name) ? join(folder, name) : [],
    );
    const isFolder = (name: string): boolean => tryOr(() => statSync(join(project, folder, name)).isDirectory(), false);
    if (folder === '.' || folder.split('/').length < moduleDepthMax)
      folders.push(
        ...names
          .filter((name) => /^\w+$/.test(name) && !auxiliaryFolder.test(name) && isFolder(name))
          .map((name) => join(folder, name)),
      );
  }
}

/** Returns the folder from which a module is imported: that above the package which its imports name, or else above its outermost package. */
function importRootOf(project: string, file: string, source: string): string {
  const folders: string[] = [];
  for (let folder = dirname(file); folder !== '.'; folder = dirname(folder)) folders.unshift(folder);
  const levels = Math.max(0, ...[...source.matchAll(/^from (\.+)/gm)].map(([, dots = '']) => dots.length));
  const isPackage = (folder: string, at: number): boolean =>
    at >= folders.length - levels ||
    new RegExp(`^(?:from|import) ${basename(folder)}\\b`, 'm').test(source) ||
    folders.slice(at).every((inner) => existsSync(join(project, inner, '__init__.py')));
  const outermost = folders.find(isPackage);
  return dirname(outermost ?? file);
}

/** Gradle's daemon would keep the application when the entry stops. */
function springBoot(folder: string): readonly Found[] {
  const tools = [
    ['pom.xml', 'mvn', 'spring-boot:run', /^(?!.*<packaging>pom<).*spring-boot-maven-plugin/s],
    ['build.gradle', 'gradle', 'bootRun --no-daemon', /org\.springframework\.boot["'](?!.*apply.false)/],
    ['build.gradle.kts', 'gradle', 'bootRun --no-daemon', /org\.springframework\.boot["'](?!.*apply.false)/],
  ] as const;
  const [file, program, task] = tools.find(([name, , , plugin]) => plugin.test(readIfThere(join(folder, name)))) ?? [];
  if (file === undefined) return [];
  const wrapper = statSync(join(folder, `${program}w`), { throwIfNoEntry: false });
  // A wrapper that was committed on Windows is not executable.
  const launcher = wrapper === undefined ? program : `${wrapper.mode & 0o100 ? './' : 'sh '}${program}w`;
  const command = `SERVER_PORT=$PORT ${launcher} ${task}`;
  const defaultPort = Number(springProperty(readIfThere(join(folder, springFile)), 'server.port', {})) || 8080;
  return [[file, { name: 'spring', command, settings: { ready: 'port' }, defaultPort }]];
}

/** Uses the Python of a `.venv` in the application's folder or in the project's, or else that of the project's package manager. */
function withPython(process: FoundProcess, folder: string): FoundProcess {
  const find = (name: string): string | undefined => [folder, '.'].map((parent) => join(parent, name)).find(existsSync);
  const own = find('.venv/bin/python');
  const manager = ['uv', 'poetry'].find((name) => find(`${name}.lock`));
  const python =
    own !== undefined ? relative(folder, own) : manager !== undefined ? `${manager} run python` : 'python3';
  return { ...process, command: process.command.replace(/^python3/, python) };
}
