/** Sets up the working folder: finds its processes, and writes the files that it does not have yet. */
import { existsSync } from 'node:fs';
import { formatProblem, type Problem } from '../../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../../base/files/text-file.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { defaultOptions, defaultProcfile } from '../../run/options.ts';
import { configFile } from '../../run/read-config.ts';
import { configJsonSchema, parseConfig } from '../../supervisor/config/parse.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { createIfMissing, namesIn } from '../../supervisor/small-files.ts';
import { findApplications } from './applications.ts';
import { missingFor } from './missing.ts';
import { fromMprocs } from './mprocs.ts';
import { fromProcessCompose } from './process-compose.ts';
import type { Stack } from './stack.ts';
import { configText, procfileText, schemaFile } from './texts.ts';

export interface SetUp {
  readonly sources: readonly string[];
  readonly entries: readonly string[];
  /** The Procfile that has the entries. */
  readonly procfile: string;
  readonly written: readonly string[];
  /** The files that were there already. */
  readonly kept: readonly string[];
  readonly notCarriedOver: readonly string[];
  readonly missing: readonly string[];
}

const devProcfile = 'Procfile.dev';

/** The first of these files that exists is read. Beside a Procfile.dev, the Procfile is the one for production. */
const readers = {
  [devProcfile]: fromProcfile,
  [defaultProcfile]: fromProcfile,
  'process-compose.yaml': fromProcessCompose,
  'process-compose.yml': fromProcessCompose,
  'mprocs.yaml': fromMprocs,
  'mprocs.yml': fromMprocs,
  'mprocs.json': fromMprocs,
};

/** Returns the processes of the working folder. There may be none. Throws if a file cannot be read. */
export function findStack(): Result<Stack, readonly Problem[]> {
  const [file, read] = Object.entries(readers).find(([name]) => existsSync(name)) ?? [];
  const stack = file && read ? read(file, readTextFile(file, yamlBytesMax).text) : findApplications();
  if (!stack.ok) return stack;
  const unread = namesIn('.').flatMap((name) => {
    if (/^(?:docker-)?compose\.ya?ml$/.test(name))
      return `${name}: to run its services, add the entry \`services: docker compose up\``;
    const isOther = name !== file && /^(?:process-compose|mprocs)\b.*\.(?:ya?ml|json|lua)$/.test(name);
    return isOther ? `${name}: not read${file ? `, because ${file} comes first` : ''}` : [];
  });
  return ok({ ...stack.value, notCarriedOver: [...stack.value.notCarriedOver, ...unread] });
}

function fromProcfile(file: string, content: string): Result<Stack, readonly Problem[]> {
  const { entries, problems } = parseProcfile(file, content);
  if (problems.some(({ severity }) => severity === 'error')) return err(problems);
  // On Heroku and its like, `release` runs once.
  const processes = entries.map(({ name, command }) => ({
    name,
    command,
    settings: name === 'release' ? { ready: 'finished' as const } : {},
  }));
  return ok({ sources: [file], processes, notCarriedOver: problems.map(formatProblem) });
}

/** Writes the files of a stack, and overwrites none. Throws if one cannot be written. */
export function setUp(stack: Stack): SetUp {
  const { sources, processes } = stack;
  const config = configFile(defaultOptions);
  const settings = configText(stack);
  const files = {
    [defaultProcfile]: procfileText(stack),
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
    procfile: sources.includes(devProcfile) && kept.includes(defaultProcfile) ? devProcfile : defaultProcfile,
    written,
    kept,
    notCarriedOver: [...stack.notCarriedOver, ...ofSettings],
    missing: missingFor(stack),
  };
}

function lostSettings({ processes, defaults = {}, groups = {} }: Stack, config: string): string[] {
  const owners = [{ name: 'defaults', settings: defaults }, ...processes, { name: 'groups', settings: groups }];
  return owners
    .filter(({ settings }) => Object.keys(settings).length > 0)
    .map(({ name, settings }) => `${config} exists already; it would have had ${name}: ${JSON.stringify(settings)}`);
}
