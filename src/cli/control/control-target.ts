/** Finds the supervisor that a command addresses: the supervisor of this project, or the supervisor that flags select. */

import { existsSync, lstatSync, statSync } from 'node:fs';
import { basename, isAbsolute, relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { version } from '../../base/system/version.ts';
import { runVariable } from '../../run/addresses/variables.ts';
import { repeatsTestFlags } from '../../run/isolation/routing/test-flags.ts';
import { defaultOptions, defaultProcfile, procfileLocation, sourceOf, stateDirOf } from '../../run/options.ts';
import { askSupervisor, type ControlAddress, mayListen } from '../../supervisor/control/client.ts';
import { awaitRenewals } from '../../supervisor/control/living-runs.ts';
import { type Origin, readOrigins, socketsOf } from '../../supervisor/control/origin.ts';
import { controlFolder, filesIn, type Source, sourceText } from '../../supervisor/control/path.ts';
import type { AnyRequest, ControlReply, ProcessStatus, RunStatus } from '../../supervisor/control/protocol.ts';
import { readToken, tokenBeside } from '../../supervisor/control/token.ts';
import { isAlive } from '../../supervisor/process/alive.ts';
import type { Values } from '../command-line/flags.ts';
import type { targetFlags } from '../command-line/shared-flags.ts';
import { complain } from '../output/complain.ts';
import { projectFolder } from '../project/project-folder.ts';
import { settingsFiles } from '../project/read-settings.ts';
import { runOptions } from '../project/run-options.ts';

export type TargetValues = Values<typeof targetFlags>;
/** The flags that name a run, without the flags that reach a run over TCP. */
type RunName = Omit<TargetValues, 'control-tcp' | 'control-token-file'>;

/** Only `status`, `logs`, `endpoints`, `etcdctl` and `stop` work with the run of any release. */
export type Releases = 'this' | 'any';

export const notResponding = 'the supervisor does not respond: if it is suspended (Ctrl-Z), resume it with fg';

export interface ControlTarget {
  readonly address: ControlAddress;
  readonly status: RunStatus;
}

/**
 * Returns the supervisor that flags name, or else the supervisor of this folder's Procfile or generated cluster, or else the
 * only supervisor that was started from this folder. Never returns another supervisor: a command must not change an unintended
 * run. The error lists the other runs, with the flags that select those runs.
 */
export async function findSupervisor(
  flags: TargetValues,
  releases: Releases = 'this',
): Promise<Result<ControlTarget, string>> {
  const found = await search(flags);
  return found.type === 'found' ? accepted(found.target, releases) : err(found.problem);
}

/**
 * The same for read-only commands. In a folder without a Procfile, such commands may use the only running supervisor, and
 * identify that supervisor on standard error.
 */
export async function findSupervisorToShow(
  flags: TargetValues,
  releases: Releases = 'this',
): Promise<Result<ControlTarget, string>> {
  const found = await search(flags);
  if (found.type === 'found') return accepted(found.target, releases);
  const [only] = found.others;
  const isClear = !isChosen(flags) && !existsSync(resolve(projectFolder(), procfileLocation(runOptions(flags))));
  if (only === undefined || found.others.length > 1 || !isClear) return err(found.problem);
  complain(`nothing runs here: showing ${only.status.source} (process ${only.status.pid})`);
  return accepted(only, releases);
}

/** Sends a request. A supervisor that exits becomes an error for the user. */
export async function askTarget(target: ControlTarget, request: AnyRequest): Promise<ControlReply> {
  const reply = await askSupervisor(target.address, request);
  return reply ?? err(`the supervisor (process ${target.status.pid}) exited without a response: see clusterctl logs`);
}

/** Returns the target, or what to do if another release runs it. */
export function ofThisRelease(target: ControlTarget): Result<ControlTarget, string> {
  return target.status.release === version ? ok(target) : err(versionMismatch(target));
}

export function versionMismatch({ status }: ControlTarget): string {
  const other = status.release ?? '0.11.0 or older';
  return `the supervisor (process ${status.pid}) runs clusterctl ${other}, and this is ${version}: stop the run and start it again`;
}

function accepted(target: ControlTarget, releases: Releases): Result<ControlTarget, string> {
  return releases === 'any' ? ok(target) : ofThisRelease(target);
}

type Search =
  | { readonly type: 'found'; readonly target: ControlTarget }
  | { readonly type: 'missing'; readonly problem: string; readonly others: readonly ControlTarget[] };

async function search(flags: TargetValues): Promise<Search> {
  const missing = (problem: string, others: readonly ControlTarget[] = []): Search => ({
    type: 'missing',
    problem,
    others,
  });
  if (flags['control-tcp'] !== null) {
    const found = await findOverTcp(flags['control-tcp'], flags);
    return found.ok ? { type: 'found', target: found.value } : missing(found.error);
  }
  const folder = controlFolder();
  if (!folder.ok) return missing(folder.error);
  const here = await findRunHere(flags);
  if (here !== null) return { type: 'found', target: here };
  const several = await severalRunsProblem(flags);
  if (several !== null) return missing(several);
  if (await mayRun(flags)) return missing(notResponding);
  const sockets = filesIn(folder.value, '.sock').filter((file) =>
    lstatSync(file, { throwIfNoEntry: false })?.isSocket(),
  );
  const all = await Promise.all(sockets.map(targetAt));
  const others = all.filter((target) => target !== null);
  const list = others.map(({ status }) => `\n  ${wordsFor(status.source)}   (process ${status.pid})`).join('');
  const advice = others.length === 0 ? ': start one with clusterctl start' : `; to select another run, add:${list}`;
  return missing(`no supervisor runs ${sourcesHere(flags).slice(0, 1).map(sourceText)}${advice}`, others);
}

/** Says how to choose if several runs were started from this folder. Otherwise returns null. */
export async function severalRunsProblem(flags: RunName): Promise<string | null> {
  const origins = await livingOrigins(flags);
  const list = origins.map(({ source, pid }) => `\n  ${wordsFor(nearby(sourceText(source)))}   (process ${pid})`);
  return origins.length < 2 ? null : `several runs were started from this folder; to select one, add:${list.join('')}`;
}

/** Returns the flags that select a run on the command line. `source` is what the run's status reports. */
function wordsFor(source: string): string {
  if (source.startsWith('-p ')) return source;
  return `${isFolder(source) ? '--state-dir' : '-f'} ${shellWord(source)}`;
}

/** Returns the flags that select a run from this folder, to put before the command. Empty for the default run. */
export function wordsNaming(source: Source): readonly string[] {
  switch (source.type) {
    case 'number':
      return ['-p', String(source.number)];
    case 'procfile': {
      // A settings file may name another Procfile.
      const isHere = source.file === resolve(defaultProcfile) && !settingsFiles.some((file) => existsSync(file));
      return isHere ? [] : ['-f', nearby(source.file)];
    }
    case 'cluster': {
      const isHere = source.stateDir === stateDirOf(defaultOptions) && !existsSync(defaultProcfile);
      return isHere ? [] : ['--state-dir', nearby(source.stateDir)];
    }
  }
}

/** Returns a path below the working folder as a relative path, and any other text unchanged. */
export function nearby(text: string): string {
  const path = relative(process.cwd(), text);
  return isAbsolute(text) && !path.startsWith('..') && path !== '' ? path : text;
}

function isFolder(path: string): boolean {
  // A run whose cluster runs elsewhere is named by a state folder, but makes none.
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? basename(path) === '.clusterctl';
}

/** Returns the run of this folder, or the run that flags name, or null if that run is not alive. Looks for no other run. */
export async function findRunHere(flags: RunName): Promise<ControlTarget | null> {
  await awaitRenewals();
  for (const source of sourcesHere(flags)) {
    const target = await findRunOf(source);
    if (target !== null) return target;
  }
  const [only, ...others] = await livingOrigins(flags);
  // A suspended run does not respond, but is still the target.
  if (only === undefined || others.length > 0 || (await anyListens(sourcesHere(flags)))) return null;
  const target = await targetAt(only.socket);
  return target?.status.pid === only.pid ? target : null;
}

/** Returns the other runs started from this folder, including ended runs. Empty if the command selects a run. */
function originsHere(flags: RunName): Origin[] {
  if (isChosen(flags)) return [];
  const project = projectFolder();
  const usual = sourcesHere(flags).map(sourceText);
  return readOrigins().filter(
    ({ source, folders }) => folders.includes(project) && !usual.includes(sourceText(source)),
  );
}

async function livingOrigins(flags: RunName): Promise<Origin[]> {
  const origins = originsHere(flags).filter(({ pid }) => isAlive(pid));
  const listen = await Promise.all(origins.map(({ socket }) => mayListen(socket)));
  return origins.filter((_, at) => listen[at]);
}

/** Returns every source that the command may mean once its run has ended. */
export function pastSourcesHere(flags: RunName): Source[] {
  return [...sourcesHere(flags), ...originsHere(flags).map(({ source }) => source)];
}

/** Returns whether the run that the command means may be alive, although `findSupervisor` does not find the run. */
export async function mayRun(flags: TargetValues): Promise<boolean> {
  const tcp = flags['control-tcp'];
  if (tcp !== null) return mayListen(tcp);
  if ((await anyListens(sourcesHere(flags))) || (await livingOrigins(flags)).length > 0) return true;
  // A suspended run cannot replace a deleted socket.
  const meant = sourcesHere(flags).map(sourceText);
  return (await awaitRenewals()).some(({ source }) => meant.includes(sourceText(source)));
}

/** Whether a supervisor has the socket of one of these sources, even if the supervisor does not respond. */
export async function anyListens(sources: readonly Source[]): Promise<boolean> {
  return (await Promise.all(sources.flatMap(socketsOf).map(mayListen))).includes(true);
}

/** Returns the supervisor of exactly this source, or null if none responds. */
export async function findRunOf(source: Source): Promise<ControlTarget | null> {
  for (const socket of socketsOf(source)) {
    const target = await targetAt(socket);
    if (target !== null) return target;
  }
  return null;
}

async function targetAt(socket: string): Promise<ControlTarget | null> {
  const reply = await askSupervisor(socket, { command: 'status', names: [] });
  return reply?.ok === true ? { address: socket, status: reply.status } : null;
}

async function findOverTcp(
  { host, port }: { readonly host: string; readonly port: number },
  flags: TargetValues,
): Promise<Result<ControlTarget, string>> {
  const token = clientToken(flags);
  if (!token.ok) return token;
  const address = { host, port, token: token.value };
  const reply = await askSupervisor(address, { command: 'status', names: [] });
  if (reply === null)
    return err(`no supervisor answers at ${host}:${port}: use the address that start --control-tcp printed`);
  return reply.ok ? ok({ address, status: reply.status }) : err(`${host}:${port}: ${reply.error}`);
}

function clientToken(flags: TargetValues): Result<string, string> {
  const fromEnvironment = process.env['CLUSTERCTL_TOKEN'] ?? '';
  if (flags['control-token-file'] === null && fromEnvironment !== '') return ok(fromEnvironment);
  if (flags['control-token-file'] !== null) return readToken(resolve(flags['control-token-file']));
  const folder = controlFolder();
  if (!folder.ok) return folder;
  // Tokens outlive their runs: the newest token belongs to the last run here.
  const [file] = pastSourcesHere(flags)
    .flatMap(socketsOf)
    .map(tokenBeside)
    .filter((file) => existsSync(file))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  return file === undefined
    ? err('--control-tcp: the run was not started in this folder: add --control-token-file, as `start` printed it')
    : readToken(file);
}

/** Returns the sources that the command may mean, the most likely first. */
export function sourcesHere(flags: RunName): Source[] {
  const run = runOptions(flags);
  const around = process.env[runVariable] ?? '';
  // The number in a settings file is the number of the development run.
  const typed = flags['rpc-port'] === null ? { ...run, number: null } : run;
  if (around !== '' && (!isNamed(flags) || repeatsTestFlags(typed, sourceOf(run), around)))
    return [{ type: 'cluster', stateDir: around }];
  if (isNamed(flags)) {
    // If a settings file names a Procfile, --state-dir is the folder of a generated cluster, or of that Procfile's run.
    const isAmbiguous = run.procfile !== null && run.number === null && flags.procfile === null;
    return isAmbiguous ? [sourceOf({ ...run, procfile: null }), sourceOf(run)] : [sourceOf(run)];
  }
  const project = projectFolder();
  return [
    sourceOf({ ...run, procfile: resolve(project, procfileLocation(run)) }),
    { type: 'cluster', stateDir: stateDirOf({ ...run, procfile: resolve(project, defaultProcfile) }) },
  ];
}

/** Whether flags or the environment name a run. */
function isChosen(flags: RunName): boolean {
  return isNamed(flags) || (process.env[runVariable] ?? '') !== '';
}

/** Whether flags of the command line name a run. */
function isNamed(flags: RunName): boolean {
  const hasNumber = flags['rpc-port'] !== null && runOptions(flags).number !== null;
  return hasNumber || [flags.procfile, flags['state-dir'], flags.members].some((value) => value !== null);
}

/** Resolves to whether a supervisor exits within `timeoutMs`. A supervisor closes its control socket shortly before. */
export async function hasEnded(pid: number, timeoutMs = 2_000): Promise<boolean> {
  const poll = async () => (isAlive(pid) ? err(null) : ok(null));
  return (await pollUntil(poll, { timeoutMs, pause: () => sleep(10) })).ok;
}

/** Whether one of the names is the name of the process, or of the process's entry. */
export function isCalled({ name, entry }: ProcessStatus, names: readonly string[]): boolean {
  return names.includes(name) || names.includes(entry);
}

/** Resolves groups, roles and member names such as `infra1` to process names. Unknown names are kept. */
export async function processNames(
  { address, status }: ControlTarget,
  names: readonly string[],
): Promise<Result<readonly string[], string>> {
  const own: string[] = [];
  const groups = new Map(Object.entries(status.groups ?? {}));
  for (const name of names) {
    // A run may have left out a part of a group.
    const ofGroup = status.processes.filter((process) => isCalled(process, groups.get(name) ?? []));
    own.push(...ofGroup.map((process) => process.name));
    if (ofGroup.length > 0) continue;
    const isOwn = status.processes.some((process) => isCalled(process, [name]));
    const reply = isOwn ? null : await askSupervisor(address, { command: 'status', names: [name] }, 0);
    if (reply?.ok === false && reply.code !== 'unknown-process') return reply;
    own.push((reply?.ok === true ? reply.names?.[0] : undefined) ?? name);
  }
  return ok(own);
}
