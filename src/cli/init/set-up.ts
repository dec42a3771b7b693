/** Sets up the working folder: finds its processes, and writes the files that the folder does not have yet. */

import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { formatProblem, type Problem } from '../../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../../base/files/text-file.ts';
import { parseObject } from '../../base/json/json-check.ts';
import { ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { djangoFile, djangoServers } from '../../run/isolation/files/frameworks/django.ts';
import { composeFileIn } from '../../run/isolation/files/frameworks/project-roots.ts';
import { railsFile } from '../../run/isolation/files/frameworks/rails.ts';
import { railsServers } from '../../run/isolation/files/frameworks/rails-config.ts';
import { springFile, springProperty } from '../../run/isolation/files/frameworks/spring.ts';
import type { ConfiguredServers } from '../../run/isolation/servers/configured-servers.ts';
import { defaultOptions, defaultProcfile } from '../../run/options.ts';
import { configFile } from '../../run/project/read-config.ts';
import { configJsonSchema, parseConfig } from '../../supervisor/config/parse.ts';
import { dotenvFiles } from '../../supervisor/env-file/rules.ts';
import { createIfMissing, namesIn, readIfThere } from '../../supervisor/small-files.ts';
import { findApplications } from './applications.ts';
import { neededRules, variablesInFiles } from './env-files.ts';
import { missingFor } from './missing.ts';
import { fromMprocs } from './mprocs.ts';
import { fromProcessCompose } from './process-compose.ts';
import { chosenProcfile, fromProcfile } from './procfile.ts';
import { localServices, publishedPorts } from './services.ts';
import type { Stack } from './stack.ts';
import { configOf, configText, procfileText, schemaFile } from './texts.ts';

export interface SetUp {
  readonly sources: readonly string[];
  readonly entries: readonly string[];
  /** The names of the servers outside the run. */
  readonly services: readonly string[];
  /** The Procfile that has the entries. */
  readonly procfile: string;
  readonly written: readonly string[];
  /** The files that were there already. */
  readonly kept: readonly string[];
  readonly notCarriedOver: readonly string[];
  readonly missing: readonly string[];
}

/** The first of these files that exists is read. Beside a Procfile.dev, the Procfile is meant for production. */
const readers = {
  'Procfile.dev': fromProcfile,
  [defaultProcfile]: fromProcfile,
  'process-compose.yaml': fromProcessCompose,
  'process-compose.yml': fromProcessCompose,
  'mprocs.yaml': fromMprocs,
  'mprocs.yml': fromMprocs,
  'mprocs.json': fromMprocs,
};

/** Returns the processes of the working folder. There may be none. Throws if a file cannot be read. */
export function findStack(): Result<Stack, readonly Problem[]> {
  const procfile = chosenProcfile();
  const candidates = { ...(procfile !== undefined && { [procfile]: fromProcfile }), ...readers };
  const [file, read] = Object.entries(candidates).find(([name]) => existsSync(name)) ?? [];
  const stack = file && read ? read(file, readTextFile(file, yamlBytesMax).text) : findApplications();
  if (!stack.ok) return stack;
  const unread = namesIn('.').flatMap((name) => {
    const isOther = name !== file && /^(?:process-compose|mprocs)\b.*\.(?:ya?ml|json|lua)$/.test(name);
    return isOther ? `${name}: not read${file ? `, because ${file} comes first` : ''}` : [];
  });
  const found = { ...stack.value, notCarriedOver: [...stack.value.notCarriedOver, ...unread] };
  return ok(withServices(found.procfile === undefined ? withNeededRules(found) : found));
}

/** The reader of a Procfile chooses the rules itself, because the stack's port and the order of the env files depend on the rules. */
function withNeededRules(stack: Stack): Stack {
  const own = stack.processes.flatMap(({ settings: { envFile } }) => (typeof envFile === 'string' ? envFile : []));
  const { envRules, notes } = neededRules([...new Set([...sharedEnvFiles(stack), ...own])]);
  return { ...stack, project: { envRules, ...stack.project }, notCarriedOver: [...stack.notCarriedOver, ...notes] };
}

function sharedEnvFiles({ project }: Stack): readonly string[] {
  return project.envFiles?.map((file) => (typeof file === 'string' ? file : file.path)) ?? ['.env'];
}

function withServices(stack: Stack): Stack {
  const shared = sharedEnvFiles(stack);
  // The application may load further files itself.
  const envFile = dotenvFiles.filter((file) => existsSync(file) && !shared.includes(file));
  const compose = composeFileIn('.');
  const { names, notes } =
    compose === undefined
      ? { names: new Map<number, string>(), notes: [] }
      : publishedPorts(
          compose,
          readTextFile(compose, yamlBytesMax).text,
          variablesInFiles(['.env'], 'compose'),
          projectNames(),
        );
  const { envRules } = stack.project;
  const env = variablesInFiles([...envFile.toReversed(), ...shared], envRules);
  const configured = configuredServers(stack, env);
  const found = localServices(env, names, stack.processes, configured.urls);
  const services = found.map(({ name, port, variables: [first, ...others] }) => {
    if (first === undefined) return [name, `localhost:${port}`] as const;
    return [
      name,
      { env: others.length === 0 ? first : [first, ...others], ...(envFile.length > 0 && { envFile }) },
    ] as const;
  });
  return {
    ...stack,
    project: { ...stack.project, services: Object.fromEntries(services) },
    notCarriedOver: [...stack.notCarriedOver, ...notes, ...configured.notes],
  };
}

/** Returns the name of the working folder, and the names that the folder's manifests give the project. */
function projectNames(): readonly string[] {
  const names = [
    basename(process.cwd()),
    ...['package.json', 'composer.json'].map((file) => parseObject(readIfThere(file))?.['name']),
    ...['pyproject.toml', 'Cargo.toml'].map((file) => /^name\s*=\s*["'](.+?)["']/m.exec(readIfThere(file))?.[1]),
    /^module\s+(\S+)/m.exec(readIfThere('go.mod'))?.[1],
  ];
  return names.flatMap((name) => (typeof name === 'string' && name !== '' ? name : []));
}

function configuredServers({ processes }: Stack, env: EnvironmentVariables): ConfiguredServers {
  const found: ConfiguredServers[] = [];
  const folders = new Set(['.', ...processes.map(({ settings }) => join(settings.cwd ?? '.'))]);
  for (const folder of folders) {
    const file = join(folder, railsFile);
    // In Rails, DATABASE_URL overrides the file.
    if (existsSync(file) && !env['DATABASE_URL']) found.push(railsServers(file, readIfThere(file), env));
  }
  if (processes.some(({ command }) => /\bsidekiq\b/.test(command)) && !env['REDIS_PORT'] && !env['REDIS_HOST'])
    found.push({ urls: ['redis://localhost'], notes: [] });
  for (const folder of folders) {
    found.push({
      urls: [springProperty(readIfThere(join(folder, springFile)), 'spring.datasource.url', env)],
      notes: [],
    });
    const settings = djangoFile(readIfThere(join(folder, 'manage.py')));
    if (settings === null) continue;
    const file = join(folder, settings);
    found.push(djangoServers(file, readIfThere(file), env));
  }
  return { urls: found.flatMap(({ urls }) => urls), notes: found.flatMap(({ notes }) => notes) };
}

/** Writes the files of a stack, and overwrites none. Throws if a file cannot be written. */
export function setUp(stack: Stack): SetUp {
  const { sources, processes, procfile = defaultProcfile } = stack;
  const config = configFile(defaultOptions);
  const settings = configText(stack);
  const files = {
    [procfile]: procfileText(stack),
    [config]: settings,
    // Only our own file of settings points to the schema.
    ...(!existsSync(config) && { [schemaFile]: `${JSON.stringify(configJsonSchema(), null, 2)}\n` }),
  };
  const written: string[] = [];
  const kept: string[] = [];
  for (const [file, content] of Object.entries(files)) (createIfMissing(file, content) ? written : kept).push(file);

  const entries = processes.map(({ name }) => name);
  const known = { entries, specs: entries.map((name) => ({ name, entry: name })) };
  // Settings can be valid one by one and wrong together, as dependencies in a circle are.
  const ofSettings = kept.includes(config)
    ? lostSettings(stack, config)
    : parseConfig(config, settings, known).problems.map(formatProblem);
  return {
    sources,
    entries,
    services: Object.keys(stack.project.services ?? {}),
    procfile,
    written,
    kept,
    notCarriedOver: [...stack.notCarriedOver, ...ofSettings],
    missing: missingFor(stack),
  };
}

function lostSettings(stack: Stack, config: string): string[] {
  const { processes = {}, ...sections } = configOf(stack);
  return [...Object.entries(sections), ...Object.entries(processes)]
    .map(([name, value]) => `${config} exists already; it would have had ${name}: ${JSON.stringify(value)}`)
    .filter((note) => !note.endsWith(': {}'));
}
