/** `clusterctl exec CMD…` runs a command in the environment of the Procfile's processes, like `foreman run`. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isPiped } from '../../base/files/piped-files.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { suggest } from '../../base/text/suggest.ts';
import { portVariables, runVariable, unlessSet } from '../../run/addresses/variables.ts';
import { withCopies } from '../../run/isolation/files/copies.ts';
import { keptEtcdctlEnv } from '../../run/isolation/routing/etcdctl-env.ts';
import { procfileOf, stateDirOf } from '../../run/options.ts';
import { unsetVariables } from '../../run/processes/unset-variables.ts';
import { etcdFor } from '../../run/programs/etcd-choice.ts';
import { withDeclaredFiles } from '../../run/project/declared-files.ts';
import { processSettings, settingsEnv } from '../../run/project/process-settings.ts';
import { configFile, configFolder, readConfig, withSharedTemplates } from '../../run/project/read-config.ts';
import { readEnvFiles } from '../../run/project/read-env.ts';
import { readProcfile } from '../../run/project/read-procfile.ts';
import { madeCertificatesEnv } from '../../run/state/certificates.ts';
import { emptyConfig } from '../../supervisor/config/settings.ts';
import { realPath } from '../../supervisor/control/path.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { filledIn, mentionedIn } from '../../supervisor/env-file/template.ts';
import { findOnPath } from '../../supervisor/etcd/binary.ts';
import { endpointsVariable, neighbourEnv } from '../../supervisor/etcd/endpoint.ts';
import { shellWords } from '../../supervisor/process/direct-command.ts';
import { movedCommand, movedVariables } from '../../supervisor/services/moved-addresses.ts';
import { defineCommand } from '../command-line/command.ts';
import { described, type Values } from '../command-line/flags.ts';
import { fileFlags, runFlags } from '../command-line/shared-flags.ts';
import { findRunHere, ofThisRelease, versionMismatch } from '../control/control-target.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, failed, misused } from '../output/complain.ts';
import { warn } from '../output/warn.ts';
import { followRun } from '../project/run-environment.ts';
import { runOptions } from '../project/run-options.ts';
import { passSignalsOn } from '../start/signals.ts';

const ownFlags = {
  ...fileFlags,
  etcd: runFlags.etcd,
  ...described(runFlags, {
    members: 'Use the run that was started with --members N',
    'state-dir': 'Use the run with this state folder',
    'rpc-port': 'Use the run that was given this number',
  }),
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Run one command in the environment of the processes',
  usage: 'CMD…',
  example: 'clusterctl exec npm run migrate',
  operands: [{ type: 'entries' }],
  flags: ownFlags,
  isVerbatim: () => true,
  run: ({ words, flags }) => exec(words, flags),
});

/**
 * Resolves to the exit code of the command, or to 128 plus the number of the signal that killed the command. `others` are the
 * arguments that the caller accepts in place of a command.
 */
export async function exec(
  words: readonly string[],
  flags: OwnValues,
  others: readonly string[] = [],
): Promise<number> {
  const [program, ...args] = words;
  if (program === undefined) return misused('exec needs a command, as in clusterctl exec npm run migrate');
  const here = process.cwd();
  const run = await findRunHere(flags);
  if (run !== null && !ofThisRelease(run).ok) return failed(versionMismatch(run));
  const given = runOptions(flags);
  const { options, inherited, ofRun } = await followRun(run, given);
  const wanted = await withDeclaredFiles(options);
  const variables = readEnvFiles(wanted, warn, { environment: inherited });
  if (!variables.ok) return exitCode[variables.error];
  const read = await readConfig(wanted, { report: warn, checkKeys: () => [], environment: inherited }, variables.value);
  // A broken file is an error only if the user has named the file, because the command may need nothing from the file.
  if (!read.ok && given.config !== null) return exitCode[read.error];
  if (!read.ok)
    complain(`${program} runs without the variables of ${configFile(wanted)}: fix the errors above to load them`);
  const config = withSharedTemplates(read.ok ? read.value.config : emptyConfig, variables.value);

  // One argument is a shell command or an entry's name. Several are a program and its unchanged arguments.
  const ofEntry = args.length === 0 ? entryCommand(program, procfileOf(wanted)) : null;
  const instance = { name: program, entry: program, instance: 1, port: null };
  const settings = ofEntry === null ? config.defaults : processSettings(instance, config, wanted).all;
  const environment: NodeJS.ProcessEnv = { ...inherited, ...effective(variables.value) };
  const etcd = etcdFor(wanted, environment['PATH'] ?? '', false);
  if (!etcd.ok) return failed(etcd.error);
  const etcds = run?.status.processes.map(({ endpoint }) => ({ endpoint })) ?? [];
  // The caller's variables take precedence, as in `DATABASE_URL=test clusterctl exec …`, unless the file extends those variables.
  // Otherwise a PATH in the file would never apply, since every shell sets PATH.
  const own = Object.entries(settingsEnv(settings, { ...environment, PATH: etcd.value.path })).filter(
    ([key]) =>
      process.env[key] === undefined ||
      process.env[key] !== environment[key] ||
      key === 'PATH' ||
      mentionedIn(settings.env[key] ?? '').includes(key),
  );
  const templates = Object.fromEntries(own);
  const set = {
    CLUSTERCTL_STATE_DIR: stateDirOf(wanted),
    ...environment,
    PATH: etcd.value.path,
    ...filledIn(templates, {}),
  };
  const added = neighbourEnv(etcds, process.env[endpointsVariable])({ endpoint: null, env: set });
  const told = { ...set, ...added, ...unlessSet(portVariables(run?.status.processes ?? []), set) };
  const env = { ...madeCertificatesEnv(etcds), ...told, ...filledIn(templates, told) };
  const isInTest = run !== null && run.status.source === realPath(process.env[runVariable] ?? '/');
  const ownEnv = ofEntry === null ? {} : processSettings(instance, config, wanted).own.env;
  const ofTest = isInTest ? keptEtcdctlEnv(env, 'ETCDCTL_ENDPOINTS' in ownEnv) : {};
  if (others.length > 0 && ofEntry === null && isUnknown(program, env.PATH)) {
    etcd.value.close();
    const near = suggest(program, others);
    const hint = near === null ? '' : `\nDid you mean ${['run', near, ...args].map(shellWord).join(' ')}?`;
    complain(`run ${program}: command not found; expected a program, or one of ${others.join(', ')}${hint}`);
    return exitCode.notFound;
  }
  for (const text of unsetVariables(args.length > 0 ? '' : (ofEntry ?? program), templates, env))
    warn(qualifier('unset-variable', run === null ? `${text} (nothing runs here)` : text));
  // The files were read again, so they have the addresses of development.
  const moves = ofRun?.moves ?? [];
  const services = config.services.map(({ env: names }) => ({ env: names, addresses: [], fileValues: {} }));
  const line = ofEntry === null ? program : movedCommand(ofEntry, moves);
  const [file, rest] = args.length > 0 ? [program, args] : ['/bin/sh', ['-c', line]];
  // An entry runs in its own folder. Any other command runs where the user is.
  const ownFolder = settings.cwd === null ? undefined : resolve(configFolder(wanted), settings.cwd);
  const cwd = ofEntry === null ? here : ownFolder;
  const { runInForeground } = await import('../testing/foreground.ts');
  const moved = { ...env, ...movedVariables(env, moves, services, ofRun?.socketMoves), ...ofTest };
  const child = runInForeground(
    file,
    rest,
    isInTest ? withCopies(moved, cwd ?? process.cwd(), run.status.source) : moved,
    cwd,
  );
  passSignalsOn(child);
  const code = await child.ended;
  etcd.value.close();
  return code;
}

/** Whether the word is a plain name that neither the shell nor the PATH knows. */
function isUnknown(word: string, path: string): boolean {
  return /^[\w.-]+$/.test(word) && !shellWords.has(word) && !existsSync(word) && findOnPath(word, path) === null;
}

function entryCommand(name: string, file: string): string | null {
  if (!existsSync(file) && !isPiped(file)) return null;
  const procfile = readProcfile(file, warn);
  return procfile.ok ? (procfile.value.entries.find((entry) => entry.name === name)?.command ?? null) : null;
}
