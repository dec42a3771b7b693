/** `clusterctl export FORMAT DIR` writes the files that run the Procfile under an init system or in containers. */

import { scryptSync } from 'node:crypto';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { isPiped } from '../../base/files/piped-files.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { suggest } from '../../base/text/suggest.ts';
import { messageOf } from '../../base/thrown.ts';
import { defaultRelease, releases } from '../../etcd/releases.ts';
import { defaultBasePort, procfileOf, type RunOptions } from '../../run/options.ts';
import { recoveryEnvOf, releaseEnvOf } from '../../run/programs/etcd-choice.ts';
import { withDeclaredFiles } from '../../run/project/declared-files.ts';
import { planWithConfig } from '../../run/project/plan.ts';
import { processSettings } from '../../run/project/process-settings.ts';
import { configFile, ownEnvFiles } from '../../run/project/read-config.ts';
import { envFilesOf, readEnvFiles } from '../../run/project/read-env.ts';
import { effective, type Variable } from '../../supervisor/env-file/merge.ts';
import { applicationName, type ExportFile, exportMode, systemPath } from '../../supervisor/export/application.ts';
import {
  type ExportEngine,
  type ExportFormat,
  engineNames,
  exportFormats,
  generate,
  isEngine,
  leftOut,
  neededLogFolder,
} from '../../supervisor/export/generate.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { defineCommand, type Invocation } from '../command-line/command.ts';
import { described, switchFlag, taking, textFlag } from '../command-line/flags.ts';
import { applicationFlags, outputFlags, processFlags } from '../command-line/shared-flags.ts';
import { files, oneOf } from '../completion/wanted.ts';
import { exitCode } from '../exit-codes.ts';
import { makeLogFolder } from '../export/log-folder.ts';
import { containerUnits, type Exported, localUnits, settingsLeftOut } from '../export/units.ts';
import { writeExport } from '../export/write.ts';
import { complain, failed, misused } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';
import { runOptions } from '../project/run-options.ts';

const details = `FORMAT is systemd, upstart, supervisord, launchd, compose or kubernetes. Names
after DIR export only those entries. DIR is not relative to --basedir. Files of
an earlier export that are no longer needed are removed, unless you have edited
them.`;

const ownFlags = {
  ...processFlags,
  ...described(processFlags, {
    'base-port': 'PORT of the first entry (default 5000)',
    'state-dir': 'Folder for the data of the members (default .clusterctl)',
    'stop-signal': 'Stop signal (default TERM)',
  }),
  app: { ...applicationFlags.app, localAliases: ['a'] },
  user: { ...applicationFlags.user, localAliases: ['u'] },
  log: { ...applicationFlags.log, localAliases: ['l'] },
  image: taking('IMAGE', textFlag('Image that runs every entry but etcd')),
  'etcd-image': taking('IMAGE', textFlag("Image that runs the members (default etcd's own)")),
  snapshot: textFlag('The cluster begins with the data of this snapshot', files),
  force: switchFlag("Replace others' files, or change a cluster's members"),
  'overwrite-edits': switchFlag('Replace or remove exported files that you have edited'),
  ...outputFlags,
};
type OwnInvocation = Invocation<typeof ownFlags>;

const formats = [...exportFormats, ...engineNames];
const etcdImages = 'gcr.io/etcd-development/etcd';

export const command = defineCommand({
  summary: 'Write files for an init system, Compose or Kubernetes',
  usage: 'FORMAT DIR',
  details,
  example: 'clusterctl export systemd /etc/systemd/system --app shop -m web=2',
  operands: [oneOf(...formats), { type: 'folders' }, { type: 'entries' }],
  flags: ownFlags,
  ignores: ([format = '']) => ({
    form: `export ${format}`,
    flags: isEngine(format) ? ['user', 'log', 'etcd', 'client-port', 'state-dir'] : ['image', 'etcd-image', 'snapshot'],
  }),
  run: exportFiles,
});

interface Generated {
  readonly files: readonly ExportFile[];
  readonly warnings: readonly string[];
  /** Prepares what else the files need, once they are written. */
  prepare?(): void;
}

/** Plans with fixed ports, because the ports that are free on this machine mean nothing on another machine. */
async function planExport(
  options: RunOptions,
  variables: readonly Variable[],
  isContainer: boolean,
): ReturnType<typeof planWithConfig> {
  const reader = { report: warn, checkKeys: keyProblems, ...exportedEnvironment(isContainer) };
  const plan = await planWithConfig(options, variables, reader);
  if (!plan.ok || plan.value.options.basePort !== 'auto') return plan;
  warn(
    qualifier(
      'other-command',
      `the base port is auto, so the export uses ${defaultBasePort}: choose another with --base-port N`,
    ),
  );
  return planWithConfig({ ...options, basePort: defaultBasePort }, variables, reader);
}

/** The init system has none of the variables of this shell, but a PATH. A container does not run in this folder either. */
function exportedEnvironment(isContainer: boolean) {
  return {
    environment: { PATH: systemPath },
    withheld: { ...process.env, PWD: isContainer ? process.cwd() : undefined },
  };
}

/** Another default would give existing exports new, empty volumes. */
const sharedProjectHint =
  'hint: the Compose project is named app, and projects with one name share their containers and volumes: ' +
  'give a new export its own name with --app';

/** The location, `--log` and `--snapshot` are relative to the user's working folder, not to `--basedir`. */
async function exportFiles(invocation: OwnInvocation): Promise<number> {
  const { words, flags, from } = invocation;
  const [word, location, ...names] = words;
  const format = formats.find((known) => known === word);
  if (format === undefined || location === undefined) return usage(word, location);
  const app = flags.app ?? 'app';
  const mistake = flagMistake(app, flags);
  if (mistake !== null) return misused(mistake);

  const options = await withDeclaredFiles(runOptions(flags, names));
  const variables = readEnvFiles(options, warn, exportedEnvironment(isEngine(format)));
  if (!variables.ok) return exitCode[variables.error];
  const release = releaseEnvOf(options);
  if (!release.ok) return misused(release.error);
  const plan = await planExport(options, variables.value, isEngine(format));
  if (!plan.ok) return exitCode[plan.error];
  const { config } = plan.value;
  const ofBundled = { ...release.value, ...recoveryEnvOf(options, config) };
  const added = { ...effective(variables.value), ...(!isEngine(format) && ofBundled) };
  const { specs } = plan.value.planned;
  const exported = { specs, config, added, options: plan.value.options };
  const folder = resolve(from, location);
  const generated = await (isEngine(format)
    ? forEngine(format, app, exported, invocation)
    : forInitSystem(format, app, folder, exported, invocation));
  if (!generated.ok) return failedAll(generated.error);
  for (const message of [...generated.value.warnings, ...settingsLeftOut(format, exported)])
    warn(qualifier('other-command', message));

  const ofProcesses = specs.flatMap((spec) => ownEnvFiles(processSettings(spec, config, options).all, options));
  const mode = exportMode(
    [...envFilesOf(options), ...ofProcesses, procfileOf(options), configFile(options)].flatMap(modeOf),
  );
  try {
    const changed = writeExport(folder, generated.value.files, {
      format,
      app,
      force: flags.force,
      overwritesEdits: flags['overwrite-edits'],
      mode,
    });
    if (!changed.ok) return failedAll(changed.error);
    const { written, removed, warnings } = changed.value;
    for (const message of warnings) warn(qualifier('other-command', message));
    printResult(flags, { version: 1, written, removed }, [
      ...written.map((file) => `writing ${file}`),
      ...removed.map((file) => `removing ${file}`),
    ]);
    if (format === 'compose' && flags.app === null) complain(sharedProjectHint);
    generated.value.prepare?.();
    return exitCode.ok;
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return failed(`cannot write to ${folder}: choose a folder that you can write to (${messageOf(error)})`);
  }
}

function flagMistake(app: string, flags: OwnInvocation['flags']): string | null {
  if (!applicationName.test(app))
    return `--app ${JSON.stringify(app)}: expected letters and digits, with single . _ - between them`;
  if (!/^(?:[A-Za-z0-9_][\w.-]*)?$/.test(flags.user ?? app))
    return `--user ${JSON.stringify(flags.user)} is not a valid user name: expected a name such as www-data`;
  const wrong = (['image', 'etcd-image'] as const).find((flag) => !/^\w[\w.:/@-]*$/.test(flags[flag] ?? etcdImages));
  return wrong === undefined ? null : `--${wrong} ${JSON.stringify(flags[wrong])}: expected a name such as shop:1.4`;
}

async function forInitSystem(
  format: ExportFormat,
  name: string,
  folder: string,
  exported: Exported,
  { flags, from }: OwnInvocation,
): Promise<Result<Generated, string[]>> {
  const units = await localUnits(exported);
  if (!units.ok) return err([units.error]);
  // A launchd agent runs as the logged-in user, who cannot write to /var/log.
  const isAgent = format === 'launchd' && folder.endsWith('/Library/LaunchAgents');
  const user = flags.user === '' ? null : (flags.user ?? (isAgent ? null : name));
  const usualLog = isAgent ? resolve(folder, '../Logs', name) : null;
  const app = { name, user, log: flags.log === null ? usualLog : resolve(from, flags.log), units: units.value };
  const generated = generate(format, app);
  if (!generated.ok) return generated;
  const prepare = () => {
    const logs = neededLogFolder(format, app);
    // Only with upstart, the shell of a job opens its log, as the user of the job.
    const made = logs === null ? null : makeLogFolder(logs, format === 'upstart' ? user : null);
    if (made?.ok === false)
      warn(qualifier('other-command', `create the log folder before ${format} starts the processes: ${made.error}`));
  };
  return ok({ files: generated.value, warnings: leftOut(format, app), prepare });
}

async function forEngine(
  engine: ExportEngine,
  app: string,
  exported: Exported,
  { flags, from }: OwnInvocation,
): Promise<Result<Generated, string[]>> {
  const { packSnapshot } = await import('../export/snapshot.ts');
  const snapshot = flags.snapshot === null ? ok(null) : await packSnapshot(resolve(from, flags.snapshot));
  if (!snapshot.ok) return err([`--snapshot ${flags.snapshot}: ${snapshot.error}`]);
  const { handOver } = await import('../../supervisor/export/hand-over.ts');
  return handOver(engine, {
    app,
    units: containerUnits(exported),
    root: process.cwd(),
    image: flags.image,
    etcdImage:
      flags['etcd-image'] ?? `${etcdImages}:v${releases[flags['etcd-version'] ?? defaultRelease.name].version}`,
    snapshot: snapshot.value,
    digest: (secrets) => scryptSync(secrets, app, 8).toString('hex'),
  });
}

/** Returns the mode of a file in a list, which is empty if the file does not exist. A pipe counts as private. */
function modeOf(file: string): number[] {
  if (isPiped(file)) return [0o600];
  const stat = statSync(file, { throwIfNoEntry: false });
  return stat === undefined ? [] : [stat.mode];
}

function usage(format: string | undefined, location: string | undefined): number {
  const all = formats.join(', ');
  if (format === undefined) return misused(`export needs a format (${all}) and a folder to write to`);
  if (location === undefined)
    return misused(`export ${format} needs a folder to write to, as in clusterctl export ${format} deploy`);
  const near = format === 'k8s' ? 'kubernetes' : format.startsWith('docker') ? 'compose' : suggest(format, formats);
  return misused(`unknown format ${format}: ${near === null ? `expected one of ${all}` : `did you mean ${near}?`}`);
}

function failedAll(messages: readonly string[]): number {
  for (const message of messages) complain(message);
  return exitCode.failed;
}
