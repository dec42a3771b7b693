/** The supervisor of one cluster, which runs in a process of its own. */

import type { Qualifier } from '../base/notices/qualifier.ts';
import type { GapVerdict, LoadGaps, TestEvent } from '../chaos/runner/test-judge.ts';
import type { ResetRequest } from '../run/etcd/reset.ts';
import { askSupervisor } from '../supervisor/control/client.ts';
import type { AnyRequest, ControlReply } from '../supervisor/control/protocol.ts';
import { ClusterError } from './api.ts';
import { type HostProcess, type HostProgram, takeHost } from './host-process.ts';
import type { ClusterRequest, HostMember, HostReady } from './host-protocol.ts';

/**
 * Starts a cluster, whose processes get `env` besides the environment of this process. Resolves when everything is
 * ready.
 */
export async function startSupervisor(
  program: HostProgram,
  wanted: ClusterRequest,
  env: Readonly<Record<string, string>>,
): Promise<SupervisorProcess> {
  let host = takeHost(program, env);
  let reply = await host.start(wanted);
  // A host that waited for its next cluster may have been killed meanwhile, which this program only notices now.
  while (reply === null && host.hasServed) {
    host = takeHost(program, env);
    reply = await host.start(wanted);
  }
  if (reply?.type === 'ready') return new SupervisorProcess(host, reply);
  const code = reply?.type === 'failed' ? reply.code : 'not-ready';
  throw new ClusterError(
    code,
    host.output || 'the supervisor exited without output: check whether it was killed, for example for lack of memory',
  );
}

export class SupervisorProcess {
  readonly ready: HostReady;
  readonly #host: HostProcess;
  /** Resolves to the last summary. */
  #closing: Promise<string> | null = null;

  constructor(host: HostProcess, ready: HostReady) {
    this.#host = host;
    this.ready = ready;
  }

  /** Sends a request. Rejects if the supervisor refuses it or has ended. */
  async ask(request: AnyRequest): Promise<Extract<ControlReply, { readonly ok: true }>> {
    if (this.#closing !== null) throw closed();
    // With a timeout, a busy machine or a blocking call of this program would look like the end of the cluster.
    const reply = await askSupervisor(this.ready.control, request, 0);
    if (reply?.ok !== true && this.#closing !== null) throw closed();
    if (reply === null) throw this.#ended();
    if (!reply.ok) throw new ClusterError('refused', reply.error);
    return reply;
  }

  /** Empties the cluster, and resolves to its members. There can be one reset at a time. */
  async reset(request: ResetRequest): Promise<readonly HostMember[]> {
    if (this.#closing !== null) throw closed();
    const reply = await this.#host.reset(request);
    if (reply?.type !== 'reset') throw this.#closing === null ? this.#ended() : closed();
    if (reply.problem !== null) throw new ClusterError(reply.problem.code, reply.problem.message);
    return reply.members;
  }

  /** Resolves to the members as they are now, or to null if the cluster has ended. */
  async members(): Promise<readonly HostMember[] | null> {
    return this.#closing === null ? this.#host.members() : null;
  }

  /** Resolves to the qualifiers that follow from an event of a test. A cluster that has ended has none. */
  async judge(event: TestEvent): Promise<readonly Qualifier[]> {
    return this.#closing === null ? this.#host.judge(event) : [];
  }

  /** Resolves to null if the cluster has ended. */
  async judgeGaps(load: LoadGaps): Promise<GapVerdict | null> {
    return this.#closing === null ? this.#host.judgeGaps(load) : null;
  }

  /** Never rejects, so that it cannot hide the error of a test. Only a host that was killed leaves no summary. */
  async summary(): Promise<string> {
    const text = await (this.#closing ?? this.#host.summary());
    return text === '' && !this.#host.isThere ? this.#ended().message : text;
  }

  /** Ends the run, and resolves when nothing of it is left. The first call resolves to the reason if the test was refused. */
  async close(): Promise<string | null> {
    const isFirst = this.#closing === null;
    this.#closing ??= this.#host.close();
    await this.#closing;
    return isFirst && this.#host.isRefused ? this.#host.output : null;
  }

  #ended(): ClusterError {
    const { output } = this.#host;
    return new ClusterError('closed', `the cluster has ended${output === '' ? '' : `: ${output}`}`);
  }
}

function closed(): ClusterError {
  return new ClusterError('closed', 'the cluster is closed');
}
