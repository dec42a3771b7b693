/**
 * Keeps a process fault from claiming an effect on a server that it does not reach, as one behind `systemctl start`.
 * If the owner of the server's port is unknown, the fault is carried out, and counts once the server has gone silent.
 */
import { tmpdir } from 'node:os';
import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err } from '../../base/result.ts';
import { clientStartTimeoutMs } from '../../supervisor/containers/process-containers.ts';
import type { Address } from '../../supervisor/participant.ts';
import { holderText } from '../../supervisor/ports/holder.ts';
import { locateServer, type SystemView, systemView } from '../../supervisor/ports/server-location.ts';
import { nameOf } from '../../supervisor/process/inspect.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { attempt } from '../../supervisor/ready/attempt.ts';
import { shellRunner } from '../../supervisor/ready/command.ts';
import { connectionError } from '../../supervisor/services/network.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import { standInRefusal } from '../etcd/stand-ins.ts';
import { firstFailure, type Outcome, success } from '../model/tools.ts';

/** How long a server may take to go silent after its process. */
const timeoutMs = 3_000;
const pollMs = 100;
/** A forwarder without a server closes a connection within this time. */
const forwarderMs = 500;

export class OutsideServers {
  readonly #supervisor: Pick<Supervisor, 'processes'>;
  /** For each process, the address whose owner was unknown at its last fault. */
  readonly #doubts = new Map<string, Address | null>();

  constructor(supervisor: Pick<Supervisor, 'processes'>) {
    this.#supervisor = supervisor;
  }

  /** Fails if a fault would miss the server of a target. `isGraceful`: the fault runs the stop command, if there is one. */
  async admit(targets: readonly { readonly name: string; readonly isGraceful: boolean }[]): Promise<Outcome> {
    const view = systemView();
    return firstFailure(await Promise.all(targets.map(({ name, isGraceful }) => this.#admit(name, isGraceful, view))));
  }

  async #admit(name: string, isGraceful: boolean, view: SystemView): Promise<Outcome> {
    const { processes } = this.#supervisor;
    const process = this.#find(name);
    this.#doubts.delete(name);
    if (process?.state.type !== 'running' || process.spec.generated !== null || process.spec.adminSocket !== null)
      return success;
    const { spec } = process;
    const location = await locateServer(process, processes, view);
    if (location.type === 'inside') return success;
    if (location.type === 'starting')
      return err(
        `the Docker client of ${name} has not started a container within ${clientStartTimeoutMs / 1000} s: see clusterctl logs ${name}`,
      );
    const hasStopCommand = isGraceful && spec.stop !== undefined;
    if (location.type === 'unobserved')
      return hasStopCommand
        ? success
        : err(
            `the fault would hit only ${nameOf(location.pid)} (process ${location.pid}), not the container that ${name} runs with it: ` +
              `${observingAdvice(process)}, or declare the server under services in clusterctl.yaml`,
          );
    if (location.type === 'followed')
      return hasStopCommand
        ? success
        : err(
            `the fault would miss the container ${location.container}, which ${name} only follows: ` +
              'run it in the foreground, without -d, or declare the server under services in clusterctl.yaml',
          );
    if (location.type === 'outside' && !hasStopCommand)
      return spec.endpoint === null ? missed(name, location.address, 'would miss') : standInRefusal(spec);
    // `StandIns` confirms the effect on an etcd, and a replica may answer in place of this instance.
    const hasReplicas = processes.some((other) => other !== process && other.spec.entry === spec.entry);
    if (spec.endpoint === null && !hasReplicas) this.#doubts.set(name, location.address);
    return success;
  }

  /** Whether the effect of the fault that was last admitted for this process needs `confirm`. */
  isDoubtful(name: string | undefined): boolean {
    return name !== undefined && this.#doubts.has(name);
  }

  /** Call this when the process has exited or is suspended. Fails if its server still responds. */
  async confirm(name: string | undefined, signal: AbortSignal): Promise<Outcome> {
    const process = this.#find(name);
    const address = this.#doubts.get(name ?? '');
    if (process === undefined || address === undefined) return success;
    const { starts } = process;
    const isSilent = async () => process.starts > starts || !(await responds(process, address, signal));
    const hasEffect = await pollUntil(isSilent, { timeoutMs, pause: () => pause(pollMs, signal), signal });
    return hasEffect ? success : missed(process.spec.name, address, 'has missed');
  }

  #find(name: string | undefined): SupervisedProcess | undefined {
    return this.#supervisor.processes.find(({ spec }) => spec.name === name);
  }
}

function observingAdvice({ spec, containers }: SupervisedProcess): string {
  if (spec.observeContainers === false) return 'remove its setting observeContainers';
  if (containers.isUnreachable)
    return `the client cannot connect to a socket in ${tmpdir()}, so set TMPDIR to a folder that it can read`;
  return 'call docker by its name on the PATH, with an engine on a unix socket';
}

async function responds(
  { spec, paused }: SupervisedProcess,
  address: Address | null,
  signal: AbortSignal,
): Promise<boolean> {
  const { ready, cwd } = spec;
  // The kernel accepts the connections of a suspended server, so only a request shows a pause.
  if (ready.type !== 'http' && ready.type !== 'exec')
    return !paused && address !== null && (await connectionError(address, forwarderMs)) === null;
  const env = { ...spec.env, ...spec.readyEnv };
  const context = { timeoutMs: ready.timeoutMs, signal, run: shellRunner({ cwd, env, launcher: spec.checkLauncher }) };
  return (await attempt(ready, { ...context, variable: (name) => env[name] })).type === 'passed';
}

function missed(name: string, address: Address | null, verb: string): Outcome {
  if (address === null)
    return err(
      `the fault ${verb} the server of ${name}: its ready check still passes, and it owns no container: ` +
        'run the container in the foreground, without -d, or declare the server under services in clusterctl.yaml',
    );
  const { port } = address;
  return err(
    `the fault ${verb} the server of ${name}: port ${port} is in use${holderText(port)}, which is neither among the processes of ${name} nor in its containers: ` +
      'run the server in the foreground, set pidFile, or declare it under services in clusterctl.yaml',
  );
}
