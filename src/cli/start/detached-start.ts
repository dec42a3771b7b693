/**
 * `clusterctl start --detach` spawns the supervisor in its own session, and returns when the supervisor reports that all processes
 * are ready. The supervisor's output goes to a file beside its control socket, and is copied to standard error.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { pipeHandover } from '../../base/files/pipe-handover.ts';
import { descriptorOf, peekProjectFile, withPipes } from '../../base/files/piped-files.ts';
import { launch } from '../../base/launch/handover.ts';
import { ownNodeFlags, withoutNodeOptions } from '../../base/launch/own-program.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { argumentsOfSelf } from '../../base/own-files.ts';
import { err } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { messageOf } from '../../base/thrown.ts';
import { procfileLocation, procfileOf, type RunOptions, sourceOf } from '../../run/options.ts';
import { blockedByUnset, describeWait, pendingWaits, readyTimeoutMs } from '../../run/processes/ready.ts';
import { readPlan } from '../../run/project/plan.ts';
import { configFile } from '../../run/project/read-config.ts';
import { envFilesOf } from '../../run/project/read-env.ts';
import type { Run } from '../../run/run.ts';
import { madeCertificatesEnv } from '../../run/state/certificates.ts';
import { controlFolder, socketPath, sourceText } from '../../supervisor/control/path.ts';
import { endpointsValue } from '../../supervisor/etcd/endpoint.ts';
import { readIfThere, removeIfThere } from '../../supervisor/small-files.ts';
import type { Values } from '../command-line/flags.ts';
import type { outputFlags, runFlags } from '../command-line/shared-flags.ts';
import { findRunOf, nearby } from '../control/control-target.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import { complain, detachedVariable, failed, misused, type Unwritten } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';
import { runOptions } from '../project/run-options.ts';
import { becomeReady, type RunTask } from './run-task.ts';

type StartValues = Values<typeof runFlags & typeof outputFlags>;

/** The message of the other process when all is ready. */
interface Ready {
  readonly processes: number;
  /** The client URLs of the etcds. */
  readonly endpoints: readonly string[];
  /** The variables that name the certificates for clients. Empty without TLS. */
  readonly certificates: Readonly<Record<string, string>>;
}

/** The supervisor's progress message: what each unready process is waiting for. */
interface Progress {
  readonly waits: readonly string[];
}

/** A start that takes less than this prints no progress. */
const progressIntervalMs = 2_000;

/** Starts the supervisor's process and waits for that process. `from` is the folder in which the command was given. */
export async function startDetached(flags: StartValues, from: string): Promise<number> {
  if (!flags['rpc-server'] && flags['control-tcp'] === null)
    return misused('--detach needs the control socket to stop the run: leave out --control=false');
  const folder = controlFolder();
  if (!folder.ok) return failed(folder.error);
  const source = sourceOf(runOptions(flags));
  const other = await findRunOf(source);
  if (other !== null) {
    const { pid } = other.status;
    return failed(
      `${sourceText(source)} is already running (process ${pid}): use clusterctl dashboard to join it, reload to apply changes, run start NAME to add a process, or stop to end it`,
    );
  }
  const socket = socketPath(folder.value, source);
  await readDescriptors(runOptions(flags));
  const handover = pipeHandover();
  const file = socket.replace(/\.sock$/, '.said');
  const output = openSync(file, 'w', 0o600);
  const ofNode = ownNodeFlags(process.env, process.execArgv);
  const child = spawn(process.execPath, argumentsOfSelf(ofNode, process.argv.slice(2)), {
    cwd: from,
    env: withoutNodeOptions({ ...process.env, ...handover.env, [detachedVariable]: file }),
    detached: true,
    stdio: [handover.stdin, output, output, 'ipc'],
  });
  handover.send(child);
  closeSync(output);
  let forwarded = 0;
  const forwardOutput = () => {
    const text = readIfThere(file).slice(forwarded);
    forwarded += text.length;
    process.stderr.write(text);
  };
  // Before it has a run, the supervisor may say that it waits for a named pipe.
  const forwarding = setInterval(forwardOutput, progressIntervalMs);
  const shown = new Set<string>();
  let hasSentText = false;
  const outcome = await outcomeOf(child, (message) => {
    forwardOutput();
    if ('unwritten' in message) {
      hasSentText = true;
      process.stderr.write(message.unwritten);
      return;
    }
    for (const wait of message.waits) {
      if (!shown.has(wait)) complain(wait);
      shown.add(wait);
    }
  });
  clearInterval(forwarding);
  forwardOutput();
  if (typeof outcome === 'number') {
    removeIfThere(file);
    if (outcome !== exitCode.ok && forwarded === 0 && !hasSentText && !child.killed)
      complain(
        `the supervisor has ended with code ${outcome}, and could not say why: start without --detach to see the reason`,
      );
    if (outcome !== exitCode.ok) return outcome;
    return printResult(flags, { version: 1, pid: null, processes: 0, endpoints: [] }, [
      'all processes have already exited',
    ]);
  }
  const processes = outcome.processes === 1 ? '1 process is' : `${outcome.processes} processes are`;
  const { endpoints, certificates } = outcome;
  const files = Object.entries(certificates).map(([name, file]) => `${name}=${shellWord(nearby(file))}`);
  return printResult(flags, { version: 1, pid: child.pid, processes: outcome.processes, endpoints }, [
    `${outcome.processes === 0 && endpoints.length > 0 ? 'the cluster is watched by' : `${processes} ready under`} supervisor ${child.pid}; clusterctl stop${choiceOf(flags)} ends the run`,
    ...(endpoints.length === 0 ? [] : [`clients connect to ${plainText(endpointsValue(endpoints))}`]),
    ...(files.length === 0 ? [] : [`with ${files.join(' ')}`]),
  ]);
}

/** Reads the files that are descriptors of this process, which the supervisor will not have. The supervisor reports the errors in those files. */
async function readDescriptors(options: RunOptions): Promise<void> {
  const named = [procfileOf(options), configFile(options), ...envFilesOf(options)];
  const isInSettings = /\/dev\/(?:stdin|fd\/)/.test(peekProjectFile(configFile(options)));
  if (!isInSettings && named.every((file) => descriptorOf(file) === null)) return;
  const read = () => readPlan(options, { report: () => {}, checkKeys: () => [] });
  await withPipes(read, { say: complain });
}

/** Returns the flags with which other commands mean the same run, as the flags were given. */
function choiceOf({ basedir, procfile, 'state-dir': stateDir, members, 'rpc-port': port }: StartValues): string {
  const choice = {
    '-d': basedir,
    '-f': procfile && procfileLocation({ procfile }),
    '--state-dir': stateDir,
    '--members': members,
    '-p': port,
  };
  return Object.entries(choice)
    .map(([flag, value]) => (value === null ? '' : ` ${flag} ${shellWord(String(value))}`))
    .join('');
}

/** Resolves when the supervisor is ready, or to the exit code if the supervisor exits first. */
function outcomeOf(child: ChildProcess, onMessage: (message: Progress | Unwritten) => void): Promise<Ready | number> {
  return new Promise((resolve) => {
    let interrupted: NodeJS.Signals | null = null;
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const) {
      if (launch().ignoredSignals.includes(signal)) continue;
      process.on(signal, () => {
        // A second SIGTERM kills the processes, and a closed terminal may send SIGHUP twice.
        if (signal === 'SIGHUP' && interrupted !== null) return;
        interrupted ??= signal;
        child.kill('SIGTERM');
      });
    }
    child.on('message', (message: Ready | Progress | Unwritten) =>
      'processes' in message ? resolve(message) : onMessage(message),
    );
    child.once('error', (error) => {
      complain(`cannot start the supervisor: ${messageOf(error)}`);
      resolve(exitCode.failed);
    });
    // Messages may still arrive after `exit`.
    child.once('close', (code, signal) => {
      const by = interrupted ?? signal;
      resolve(by === null ? (code ?? exitCode.failed) : signalCode(by));
    });
  });
}

/** Returns the task of a detached run, or null. Call this once: the call unsets the variable, so children do not inherit the variable. */
export function detachedTask(timeoutMs: number | null): RunTask | null {
  const file = process.env[detachedVariable];
  delete process.env[detachedVariable];
  if (file === undefined || process.send === undefined) return null;
  // After a failure the file stays, with what was printed before.
  process.once('exit', (code) => code === exitCode.ok && removeIfThere(file));
  return new DetachedTask(timeoutMs ?? readyTimeoutMs);
}

function sendProgress({ supervisor }: Run): void {
  const progress: Progress = { waits: pendingWaits(supervisor) };
  // Without a callback, a closed channel would be an uncaught error.
  process.send?.(progress, undefined, undefined, () => {});
}

class DetachedTask implements RunTask {
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  async begin(run: Run): Promise<number | null> {
    // If the other process has gone, there is nobody to report to.
    const left = () => run.stop();
    process.once('disconnect', left);
    const progress = setInterval(() => sendProgress(run), progressIntervalMs);
    const blocked = blockedByUnset(run.supervisor);
    const unblocked = () =>
      run.supervisor.processes.filter((process) => !process.dormant && !blocked.includes(process));
    const only = blocked.length > 0 && unblocked().length > 0 ? unblocked() : undefined;
    if (only !== undefined)
      for (const process of blocked) warn(qualifier('unset-variable', describeWait(process, run.supervisor)));
    // If there is no control, the reason has been reported already.
    const became = run.hasControl ? await becomeReady(run, this.#timeoutMs, warn, only) : err(exitCode.failed);
    clearInterval(progress);
    process.off('disconnect', left);
    const specs = unblocked().flatMap(({ spec, ready }) => (spec.generated === null || ready ? spec : []));
    const endpoints = run.remote?.address.endpoints ?? specs.flatMap(({ endpoint }) => endpoint?.url ?? []);
    const ready: Ready = { processes: specs.length, endpoints, certificates: madeCertificatesEnv(specs) };
    if (became.ok && process.connected) {
      await new Promise<void>((resolve) => process.send?.(ready, undefined, undefined, () => resolve()));
      if (process.connected) process.disconnect?.();
    }
    return became.ok ? null : became.error;
  }

  interrupt(): boolean {
    return false;
  }

  kill(): void {}
}
