/** Finds the etcd cluster that a load uses. Its clients take all their endpoints for members of one cluster, but a Procfile may run several. */

import { pollUntil } from '../../base/async/poll-until.ts';
import { err, ok } from '../../base/result.ts';
import { targetOf } from '../../etcd/client/member-socket.ts';
import type { TlsSettings } from '../../etcd/client/socket.ts';
import { runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import { clustersOf } from '../../supervisor/observe/cluster-progress.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { Run } from '../run.ts';
import { etcdOptionOf } from './process-endpoint.ts';

/** What clients need to know. */
export interface ClusterAddress {
  readonly endpoints: readonly string[];
  /** Null without TLS. */
  readonly tls: TlsSettings | null;
  /** Null if it is not known. */
  readonly electionTimeoutMs: number | null;
}

/** etcd's own default. */
const defaultElectionTimeoutMs = 1_000;

/** How long members may take to say to which cluster they belong. */
const timeoutMs = 10_000;
/** The longest time between two polls. */
const pollMs = 50;

/** Resolves to the cluster of the first etcd of the run, whose processes are ready. There are no endpoints if none of them is an etcd. */
export async function firstCluster(
  run: Pick<Run, 'supervisor' | 'observer' | 'changed' | 'ending' | 'remote'>,
): Promise<ClusterAddress> {
  if (run.remote) return run.remote.address;
  const etcds = run.supervisor.processes.flatMap(({ spec }) =>
    spec.endpoint === null ? [] : [{ spec, endpoint: spec.endpoint }],
  );
  // The members of a generated cluster have one entry.
  const isOne = new Set(etcds.map(({ spec }) => spec.entry)).size < 2;
  const names = isOne ? null : await firstNames(run);
  const members = etcds.filter(({ spec }) => names === null || names.includes(spec.name));
  const [first] = members;
  return {
    endpoints: members.map(({ endpoint }) => endpoint.url),
    tls: first === undefined ? null : targetOf(first.endpoint).tls,
    electionTimeoutMs: first === undefined ? null : await electionTimeoutOf(first.spec),
  };
}

/** Resolves to null if it is not known, as for an etcd that a script starts. */
async function electionTimeoutOf(spec: ProcessSpec): Promise<number | null> {
  const given = (await etcdOptionOf(spec))('election-timeout');
  if (given === null) return runsEtcdMember(spec.command) ? defaultElectionTimeoutMs : null;
  // The shell may work out the value, as in $(cat file).
  return Number(given) > 0 ? Number(given) : null;
}

async function firstNames(run: Parameters<typeof firstCluster>[0]): Promise<readonly string[]> {
  const poll = async () => {
    const { processes } = await run.observer.poll();
    const names = (clustersOf(processes)[0] ?? []).map(({ name }) => name);
    return processes.every(({ member }) => member === null || member.clusterId !== null) ? ok(names) : err(names);
  };
  const known = await pollUntil(poll, { timeoutMs, pause: () => run.changed(pollMs), signal: run.ending });
  return known.ok ? known.value : known.error;
}
