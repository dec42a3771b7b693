/** Requests membership changes, with retries: a cluster that has just lost a member refuses them for a while. */

import type { Result } from '../../base/result.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { rpcErrors } from '../../etcd/grpc/status.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { mayBeOneCluster } from '../../supervisor/etcd/members.ts';
import { isAwake } from '../model/live-state.ts';
import type { ProcessHandle } from '../model/processes.ts';
import { type FaultTools, processCalled } from '../model/tools.ts';

const callTimeoutMs = 5_000;
/** Servers refuse changes for 5 s after they have lost a connection, and for as long as there is no leader. */
const waitMaxMs = 30_000;
const pauseMs = 100;

/**
 * Returns the etcds of the run that may belong to the same cluster as this one, whether they run or not. It is among
 * them itself, unless a reload has taken it out of the run.
 */
export function clusterOf(member: ProcessHandle, { processes }: FaultTools): readonly ProcessHandle[] {
  return processes
    .all()
    .filter(
      (other) =>
        other.endpoint !== null &&
        (other.generated === null) === (member.generated === null) &&
        mayBeOneCluster(other.cluster(), member.cluster()),
    );
}

/** Returns a client of the running members among these processes. */
export async function clientOf(members: readonly ProcessHandle[], tools: FaultTools): Promise<EtcdClient> {
  const endpoints = endpointsOf(members);
  if (endpoints.length === 0) throw new Error('no other member is running: start one first');
  return tools.connect(endpoints);
}

/** Returns a client of the other running members of this one's cluster. */
export async function clientWithout(name: string, tools: FaultTools): Promise<EtcdClient> {
  return clientOf(othersOf(name, tools), tools);
}

/** Returns the endpoints of the other running members of this one's cluster. */
export function endpointsWithout(name: string, tools: FaultTools): readonly MemberEndpoint[] {
  return endpointsOf(othersOf(name, tools));
}

/** Returns the other members of this one's cluster, whether they run or not. */
export function othersOf(name: string, tools: FaultTools): readonly ProcessHandle[] {
  return clusterOf(processCalled(name, tools), tools).filter((other) => other.name !== name);
}

function endpointsOf(members: readonly ProcessHandle[]): readonly MemberEndpoint[] {
  return members.filter(isAwake).flatMap(({ endpoint }) => endpoint ?? []);
}

/**
 * Throws if the cluster has authentication, and the run has no user who may change its members. Must be called before
 * anything is done to a member that only such a change can undo.
 */
export async function requireRoot(name: string, tools: FaultTools): Promise<void> {
  await requireRootAt(await clientWithout(name, tools));
}

/** Does the same with this client, and closes it. */
export async function requireRootAt(client: EtcdClient): Promise<void> {
  // Only root may make this request. Without a response, the change itself waits for a leader.
  const users = await client.call('/etcdserverpb.Auth/UserList', {}, callOptions);
  client.close();
  if (users.ok || !isAboutRights(users.error)) return;
  throw new Error(`${users.error.message} (only root may change the members: ${loginHint})`);
}

const loginHint = 'start the run with ETCDCTL_USER=root:PASSWORD';

/** Returns the message of an error, with a hint if the cluster has authentication and the run has no user. */
export function explained({ message }: { readonly message: string }): string {
  return message === rpcErrors.userEmpty.message ? `${message} (${loginHint})` : message;
}

/**
 * Retries the step until it succeeds, and returns its value. Throws the last error on timeout, when the fault ends, or
 * if permission is denied.
 */
export async function insist<T>(
  step: () => Promise<Result<T, { readonly message: string }>>,
  signal: AbortSignal,
): Promise<T> {
  const endMs = performance.now() + waitMaxMs;
  for (;;) {
    const done = await step();
    if (done.ok) return done.value;
    const isFinal = signal.aborted || performance.now() > endMs || isAboutRights(done.error);
    if (isFinal) throw new Error(explained(done.error));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

export const callOptions = { timeoutMs: callTimeoutMs } as const;
/** Compacting or defragmenting some gigabytes takes a while. */
export const maintenanceOptions = { timeoutMs: 5 * 60_000 } as const;
