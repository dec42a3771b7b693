/** `clusterctl export FORMAT LOCATION` writes the files with which another init system runs the Procfile. */
import {
  closeSync,
  type Dirent,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, isAbsolute, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { suggest } from '../../base/suggest.ts';
import { messageOf } from '../../base/thrown.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { generatedEnv } from '../../run/certificates.ts';
import { bundledFolders, etcdFolder } from '../../run/etcd-choice.ts';
import { procfileOf, type RunOptions, stateDirOf } from '../../run/options.ts';
import { clustersOf, planAll, portOptions } from '../../run/planned-specs.ts';
import { endpointOf } from '../../run/process-endpoint.ts';
import { processSettings } from '../../run/process-settings.ts';
import { configFile, readConfig } from '../../run/read-config.ts';
import { envFilesOf, readEnvFiles } from '../../run/read-env.ts';
import { type Config, dependenciesOf, restartPolicy } from '../../supervisor/config/settings.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { neighbourEnv } from '../../supervisor/etcd/endpoint.ts';
import type { GeneratedCluster } from '../../supervisor/etcd/members.ts';
import {
  applicationName,
  type ExportFile,
  exportMode,
  signature,
  type Unit,
} from '../../supervisor/export/application.ts';
import {
  type ExportFormat,
  exportFormats,
  generate,
  leftOut,
  neededLogFolder,
} from '../../supervisor/export/generate.ts';
import { makeFolder } from '../../supervisor/make-folder.ts';
import type { Spec } from '../../supervisor/plan.ts';
import { isProgram } from '../../supervisor/process/direct-command.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { defineCommand, type Invocation } from '../command.ts';
import { complain, failed, misused } from '../complain.ts';
import { oneOf } from '../completion/wanted.ts';
import { exitCode } from '../exit-codes.ts';
import { switchFlag } from '../flags.ts';
import { makeLogFolder } from '../log-folder.ts';
import { printResult } from '../output.ts';
import { runOptions } from '../run-options.ts';
import { applicationFlags, outputFlags, processFlags } from '../shared-flags.ts';

const help = `Usage: clusterctl export FORMAT DIR [NAME…] [flags]
Writes files for systemd, upstart, supervisord or launchd, which then run the
Procfile as start does: commands, PORT, PS, env files, folder, grace period.
      --app NAME         The files' names begin with it (default app)
      --user USER        Runs the processes (default the app; '' for none)
      --log DIR          Folder for logs (default the journal, or /var/log/APP)
      --force            Replace files that no export of this app wrote
  -f, --procfile FILE    The Procfile (default Procfile)
  -d, --basedir DIR      Change to this folder first; DIR above is not in it
  -e, --env FILES        Env files, separated by commas (default .env)
  -m, --formation F      Instances: web=2 (no others), or all=1,web=2
  -p, --base-port N      PORT of the first entry; +100 for each (default 5000)
      --members N        No Procfile, but a cluster of N etcd members
      --etcd WHICH       bundled (default), system, or the path of an etcd
  -t, --grace TIME       From the stop signal to SIGKILL (default 10s)
      --stop-signal SIG  TERM (default), INT, HUP or QUIT
      --json             Print the paths of the files as JSON
Files of an earlier export that are no longer needed are removed.
Example: clusterctl export systemd /etc/systemd/system --app shop -m web=2
`;

const ownFlags = {
  ...processFlags,
  app: { ...applicationFlags.app, localAliases: ['a'] },
  user: { ...applicationFlags.user, localAliases: ['u'] },
  log: { ...applicationFlags.log, localAliases: ['l'] },
  force: switchFlag('Replace files that no export wrote'),
  ...outputFlags,
};

export const command = defineCommand({
  summary: 'Write files for systemd, upstart, supervisord or launchd',
  usage: 'FORMAT DIR',
  help,
  operands: [oneOf(...exportFormats), { type: 'folders' }, { type: 'entries' }],
  flags: ownFlags,
  run: exportFiles,
});

/** One of our own files has its signature within this many bytes. */
const signatureWithin = 1024;
/** The PATH that init systems give a service, at most. */
const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** The location and `--log` are relative to the folder that the user is in, not to that of `--basedir`. */
async function exportFiles({ words, flags, from }: Invocation<typeof ownFlags>): Promise<number> {
  const [format, location, ...names] = words;
  const known = exportFormats.find((one) => one === format);
  if (known === undefined || location === undefined) return usage(format, location);
  const name = flags.app ?? 'app';
  if (!applicationName.test(name))
    return misused(`--app ${JSON.stringify(name)}: expected letters and digits, with single . _ - between them`);
  const user = flags.user ?? name;
  if (!/^(?:[A-Za-z0-9_][\w.-]*)?$/.test(user))
    return misused(`--user ${JSON.stringify(user)} is not a valid user name`);

  const run = runOptions(flags, names);
  // The init system has none of the variables of this shell, but a PATH.
  const variables = readEnvFiles(run, complain, { PATH: systemPath });
  if (!variables.ok) return exitCode[variables.error];
  const added = effective(variables.value);
  const planned = planAll(run, added, complain);
  if (!planned.ok) return exitCode[planned.error];
  const { entries, specs, all } = planned.value;
  const reader = { say: complain, checkKeys: keyProblems };
  const config = await readConfig(run, { entries, specs: all }, reader);
  if (!config.ok) return exitCode[config.error];
  const units = await unitsOf(specs, config.value, added, run);
  if (!units.ok) return failed(units.error);

  const app = {
    name,
    user: user === '' ? null : user,
    log: flags.log === null ? null : resolve(from, flags.log),
    units: units.value,
  };
  const files = generate(known, app);
  if (!files.ok) return failedAll(files.error);
  for (const message of leftOut(known, app)) complain(`warning: ${message}`);
  const mode = exportMode([...envFilesOf(run), procfileOf(run), configFile(run)].flatMap(modeOf));
  const folder = resolve(from, location);
  try {
    const changed = write(folder, files.value, { format: known, app: name, force: flags.force, mode });
    if (!changed.ok) return failedAll(changed.error);
    const { written, removed } = changed.value;
    printResult(flags, { version: 1, written, removed }, [
      ...written.map((file) => `writing ${file}`),
      ...removed.map((file) => `removing ${file}`),
    ]);
    const logs = neededLogFolder(known, app);
    // Only with upstart, the shell of a job opens its log, as the user of the job.
    const made = logs === null ? null : makeLogFolder(logs, known === 'upstart' ? app.user : null);
    if (made?.ok === false)
      complain(`warning: before ${known} starts this, prepare the folder for its logs: ${made.error}`);
    return exitCode.ok;
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return failed(`cannot write to ${folder}: choose a folder that you can write to (${messageOf(error)})`);
  }
}

/** Returns the mode of a file in a list, which is empty if the file does not exist. */
function modeOf(file: string): number[] {
  const stat = statSync(file, { throwIfNoEntry: false });
  return stat === undefined ? [] : [stat.mode];
}

async function unitsOf(
  specs: readonly Spec[],
  config: Config,
  added: Readonly<Record<string, string>>,
  options: RunOptions,
): Promise<Result<readonly Unit[], string>> {
  const mentionsEtcd = (spec: Spec) => /\betcd(?:ctl|utl)?\b/.test(spec.command);
  const etcd = specs.some(mentionsEtcd) ? etcdFolder(options) : ok(null);
  if (!etcd.ok) return etcd;
  const stateDir = stateDirOf(options);
  // This starts nothing, so the cluster may be running.
  const clusters = await clustersOf(specs, stateDir, [], { route: 'direct', tls: false }, portOptions(options));
  if (!clusters.ok) return clusters;
  for (const [name, { peers }] of clusters.value) {
    if (peers.route === 'fabric') {
      return err(
        `the members of ${name} in ${stateDir} reach each other through the fault fabric, which is part of clusterctl start: ` +
          'export a cluster of another --state-dir',
      );
    }
  }
  // The bundled etcd is a script, and needs the node that runs this process.
  const pathFor = (spec: Spec): string | null => {
    const found = added['PATH'] ?? servicePath(spec.command, process.env['PATH'] ?? '');
    if (!mentionsEtcd(spec) || etcd.value === null) return found;
    return [etcd.value, dirname(process.execPath), found ?? systemPath, bundledFolders.last].join(delimiter);
  };
  // An init system has no signal of its own that could be passed on.
  const ofAll = options.stopSignal === null || options.stopSignal === 'same' ? 'SIGTERM' : options.stopSignal;
  const finishes = (spec: Spec) => processSettings(spec, config, options).all.ready?.type === 'finished';
  const units: Unit[] = [];
  const endpoints: (MemberEndpoint | null)[] = [];
  for (const spec of specs) {
    const { all, cwd, graceMs, stopSignal } = processSettings(spec, config, options);
    const needed = dependenciesOf(config, spec, specs);
    const path = pathFor(spec);
    const env = {
      ...added,
      ...(path !== null && { PATH: path }),
      ...spec.env,
      ...all.env,
      ...(spec.cluster !== null && memberOf(clusters.value, spec.name, stateDir)),
    };
    const endpoint = await endpointOf(
      { command: spec.command, env, cwd, port: spec.port, settings: all.etcd },
      options,
    );
    if (!endpoint.ok) return err(`${spec.name}.${endpoint.error}`);
    endpoints.push(endpoint.value);
    units.push({
      entry: spec.entry,
      instance: spec.instance,
      command: spec.command,
      env,
      cwd,
      stopSignal: stopSignal ?? ofAll,
      graceMs,
      restart: restartPolicy(all),
      tty: all.tty ?? false,
      finishes: finishes(spec),
      dependsOn: specs
        .filter((one) => needed.includes(one.name))
        .map((one) => ({ entry: one.entry, instance: one.instance, finishes: finishes(one) })),
    });
  }
  const told = neighbourEnv(
    endpoints.map((endpoint) => ({ endpoint })),
    undefined,
  );
  return ok(
    units.map((unit, at) => ({
      ...unit,
      env: { ...unit.env, ...told({ endpoint: endpoints[at] ?? null, env: unit.env }) },
    })),
  );
}

/**
 * Returns `ours` if the command mentions a program that is only there, such as one of nvm, rbenv or node_modules/.bin. Such a program may
 * need others from there. Returns null if the PATH of the system is enough.
 */
function servicePath(command: string, ours: string): string | null {
  const words = new Set(command.split(/[\s;&|()]+/).filter((word) => /^[\w.+-]+$/.test(word)));
  return [...words].some((word) => isOn(ours, word) && !isOn(systemPath, word)) ? ours : null;
}

function isOn(path: string, program: string): boolean {
  return path.split(delimiter).some((folder) => isAbsolute(folder) && isProgram(join(folder, program)));
}

function memberOf(
  clusters: ReadonlyMap<string, GeneratedCluster>,
  name: string,
  stateDir: string,
): Record<string, string> {
  for (const cluster of clusters.values()) {
    const member = cluster.members.find((one) => one.name === name);
    if (member !== undefined) return generatedEnv(cluster, member, stateDir);
  }
  return {};
}

interface WriteOptions {
  readonly format: ExportFormat;
  readonly app: string;
  /** True allows replacing files that are not ours. */
  readonly force: boolean;
  readonly mode: number;
}

/** Writes all files or none, as far as the disk allows, and removes those that an earlier export left over. The errors name files. */
function write(
  folder: string,
  files: readonly ExportFile[],
  { format, app, force, mode }: WriteOptions,
): Result<{ readonly written: readonly string[]; readonly removed: readonly string[] }, string[]> {
  makeFolder(folder);
  const ours = signature(format, app);
  const present = readdirSync(folder, { withFileTypes: true });
  const isOurs = (entry: Dirent) =>
    entry.isFile() && readStart(join(folder, entry.name), signatureWithin).includes(ours);
  const names = new Set(files.map((file) => file.name));
  const foreign = present.filter((entry) => names.has(entry.name) && !isOurs(entry));
  const unreplaceable = force ? foreign.filter((entry) => entry.isDirectory()) : foreign;
  if (unreplaceable.length > 0) {
    return err(
      unreplaceable.map((one) => {
        const hint = one.isDirectory() ? 'choose another --app' : 'remove it, choose another --app, or give --force';
        return `${join(folder, one.name)} was not written by this export: ${hint}`;
      }),
    );
  }

  for (const { name, text } of files) {
    const fresh = join(folder, `.${name}.${process.pid}`);
    writeFileSync(fresh, text, { flag: 'wx', mode });
    renameSync(fresh, join(folder, name));
  }
  const leftOver = present.filter((entry) => !names.has(entry.name) && entry.name.startsWith(app) && isOurs(entry));
  const removed = leftOver.map(({ name }) => join(folder, name));
  for (const file of removed) rmSync(file);
  return ok({ written: files.map(({ name }) => join(folder, name)), removed });
}

/** Returns no more than the first bytes of a file, because the folder may contain files of any kind and size. */
function readStart(file: string, bytes: number): Buffer {
  const descriptor = openSync(file, 'r');
  try {
    const start = Buffer.alloc(bytes);
    return start.subarray(0, readSync(descriptor, start));
  } finally {
    closeSync(descriptor);
  }
}

function usage(format: string | undefined, location: string | undefined): number {
  const formats = exportFormats.join(', ');
  if (format === undefined) return misused(`export needs a format (${formats}) and a folder to write to`);
  if (location === undefined) return misused(`export ${format} needs a folder to write to`);
  const near = suggest(format, exportFormats);
  return misused(`no format ${format}: ${near === null ? `choose among ${formats}` : `did you mean ${near}?`}`);
}

function failedAll(messages: readonly string[]): number {
  for (const message of messages) complain(message);
  return exitCode.failed;
}
