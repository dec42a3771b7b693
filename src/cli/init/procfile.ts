/** Reads a Procfile, with the port and the env files that foreman would use for it. */
import { existsSync } from 'node:fs';
import { formatProblem, type Problem } from '../../base/files/problem.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { defaultProcfile } from '../../run/options.ts';
import { portIn } from '../../supervisor/config/ports.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { readIfThere } from '../../supervisor/small-files.ts';
import { variablesInFiles } from './env-files.ts';
import { launcherFile, parseLauncher } from './launcher.ts';
import type { Stack } from './stack.ts';

export function fromProcfile(file: string, content: string): Result<Stack, readonly Problem[]> {
  const { entries, problems } = parseProcfile(file, content);
  if (problems.some(({ severity }) => severity === 'error')) return err(problems);
  // On Heroku and similar platforms, `release` runs once.
  const processes = entries.map(({ name, command }) => ({
    name,
    command,
    settings: name === 'release' ? { ready: 'finished' as const } : {},
  }));
  const launcher = parseLauncher(readIfThere(launcherFile));
  // In foreman the last file wins, and here the first.
  const envFiles = launcher.envFiles?.toReversed();
  const loaded = envFiles ?? ['.env'];
  const basePort = launcher.portFlag ?? portIn(variablesInFiles(loaded)) ?? launcher.defaultPort;
  return ok({
    sources: [file],
    procfile: file,
    processes,
    project: { procfile: file === defaultProcfile ? undefined : file, envFiles, basePort },
    notCarriedOver: [
      ...problems.map(formatProblem),
      ...launcher.notes,
      ...loaded.flatMap(foremanDifferences),
      ...(existsSync('.overmind.env') ? ['.overmind.env: start with --env-rules overmind to load it'] : []),
      ...(entries.length > 1
        ? [`${file}: foreman stops all processes when one exits: start with --exit-on-any for that`]
        : []),
    ],
  });
}

/** Names the variables that get another value than under foreman, because of their syntax or because the shell sets them. */
function foremanDifferences(file: string): readonly string[] {
  const ours = { ...variablesInFiles([file]), ...process.env };
  const theirs = variablesInFiles([file], 'foreman');
  const names = Object.keys(variablesInFiles([file])).filter((name) => name !== 'PORT' && ours[name] !== theirs[name]);
  if (names.length === 0) return [];
  return [`${file}: foreman gives ${names.join(', ')} another value: start with --env-rules foreman for that`];
}
