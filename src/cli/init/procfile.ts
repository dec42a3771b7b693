/** Reads a Procfile, with the port and the env files that foreman or overmind would use for that Procfile. */

import { existsSync } from 'node:fs';
import { formatProblem, type Problem } from '../../base/files/problem.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { defaultProcfile } from '../../run/options.ts';
import { portIn } from '../../supervisor/config/ports.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { readIfThere } from '../../supervisor/small-files.ts';
import { counterpartOf } from '../project/overmind-settings.ts';
import { readPackage } from './applications.ts';
import { neededRules, seemsReversed, variablesInFiles } from './env-files.ts';
import { launcherFile, parseLauncher } from './launcher.ts';
import type { Stack } from './stack.ts';

/** Heroku and similar platforms run this entry once for each deployment, on a copy of the files. Here it would change the checkout itself. */
const releaseEntry = 'release';
const releaseNote = `${releaseEntry} is meant for deployments, and may change files or data: the setting autostart: false disables it; to run it once: clusterctl start ${releaseEntry}, or during a run clusterctl run start ${releaseEntry}`;

export function fromProcfile(file: string, content: string): Result<Stack, readonly Problem[]> {
  const { entries, problems } = parseProcfile(file, content);
  if (problems.some(({ severity }) => severity === 'error')) return err(problems);
  const processes = entries.map(({ name, command }) => ({
    name,
    command,
    settings: name === releaseEntry ? { autostart: false, ready: 'finished' as const } : {},
  }));
  const launcher = parseLauncher(readIfThere(launcherFile));
  const envFiles = launcher.envFiles?.slice();
  const loaded = envFiles ?? ['.env'];
  const { envRules = seemsReversed(loaded) ? ('foreman' as const) : undefined, notes } = neededRules(loaded);
  const { OVERMIND_PORT, OVERMIND_PROCFILE: _, ...unapplied } = overmindVariables();
  const basePort =
    launcher.portFlag ??
    portIn({ PORT: OVERMIND_PORT }) ??
    portIn(variablesInFiles(loaded, envRules)) ??
    launcher.defaultPort;
  return ok({
    sources: [file],
    procfile: file,
    processes,
    project: { procfile: file === defaultProcfile ? undefined : file, envFiles, envRules, basePort },
    notCarriedOver: [
      ...problems.map(formatProblem),
      ...(entries.some(({ name }) => name === releaseEntry) ? [`${file}: ${releaseNote}`] : []),
      ...launcher.notes,
      ...(file === defaultProcfile ? unusedDevScript(content) : []),
      ...(envRules === undefined ? loaded.flatMap(foremanDifferences) : notes),
      ...(existsSync('.overmind.env') ? ['.overmind.env: set envRules: overmind in clusterctl.yaml to load it'] : []),
      ...Object.keys(unapplied).map(
        (name) => counterpartOf(name) ?? `${name} is ignored: see clusterctl env --explain --env-rules overmind`,
      ),
      ...(entries.length > 1
        ? [`${file}: foreman stops all processes when one exits: start with --exit-on-any for that`]
        : []),
    ],
  });
}

/** Returns the Procfile that `bin/dev` or overmind's settings name, if that Procfile is in the working folder. */
export function chosenProcfile(): string | undefined {
  const [, ofOvermind] = /^(?:\.\/)?([\w.-]+)$/.exec(overmindVariables()['OVERMIND_PROCFILE'] ?? '') ?? [];
  return parseLauncher(readIfThere(launcherFile)).procfile ?? ofOvermind;
}

/** Returns overmind's settings in the project's env files, unless `bin/dev` starts only foreman. */
function overmindVariables(): Readonly<Record<string, string>> {
  const script = readIfThere(launcherFile);
  if (script.includes('foreman') && !script.includes('overmind')) return {};
  const variables = Object.entries(variablesInFiles(['.overmind.env', '.env'], 'overmind'));
  return Object.fromEntries(variables.filter(([name]) => name.startsWith('OVERMIND_')));
}

/** A Procfile that does not use the project's `dev` script is often the Procfile for production. */
function unusedDevScript(procfile: string): readonly string[] {
  const manifest = readPackage('.');
  const script = manifest.ok ? manifest.value.scripts.get('dev') : undefined;
  if (script === undefined || /\sdev\b/.test(procfile) || procfile.includes(script)) return [];
  if (/\b(?:clusterctl|foreman|nf|overmind|hivemind|heroku local)\b/.test(script)) return [];
  return ['package.json: the script dev is not run: check that the Procfile is meant for development'];
}

/** Names the variables whose value differs under foreman, because of their syntax or because the shell sets those variables. */
function foremanDifferences(file: string): readonly string[] {
  const ours = { ...variablesInFiles([file]), ...process.env };
  const theirs = variablesInFiles([file], 'foreman');
  const names = Object.keys(variablesInFiles([file])).filter((name) => name !== 'PORT' && ours[name] !== theirs[name]);
  if (names.length === 0) return [];
  return [`${file}: foreman gives ${names.join(', ')} another value: start with --env-rules foreman for that`];
}
