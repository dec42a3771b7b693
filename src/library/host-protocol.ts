/**
 * The messages between a program and the process that runs clusters for it, one after the other, over their IPC
 * channel. If the channel closes, the host ends everything.
 */

import type { Qualifier } from '../base/notices/qualifier.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';
import type { LoadTarget } from '../chaos/load/etcd/api.ts';
import type { GapVerdict, LoadGaps, TestEvent } from '../chaos/runner/test-judge.ts';
import type { Recovery } from '../etcd/recovery.ts';
import type { ReleaseName } from '../etcd/releases.ts';
import type { ResetProblem, ResetRequest } from '../run/etcd/reset.ts';
import type { Certificates, ClusterErrorCode, Member } from './api.ts';

/**
 * What a program asks for. `close` ends the cluster; another one may follow. Only `close` and queries may be sent
 * while a `reset` has no answer.
 */
export type HostRequest =
  | ({ readonly type: 'start' } & ClusterRequest)
  | ({ readonly type: 'reset' } & ResetRequest)
  | { readonly type: 'close' };

/** May be sent at any time while a cluster runs. `id` is that of the reply. */
export type HostQuery =
  | { readonly type: 'judge'; readonly id: number; readonly event: TestEvent }
  | { readonly type: 'gaps'; readonly id: number; readonly load: LoadGaps }
  | { readonly type: 'members'; readonly id: number }
  | { readonly type: 'summary' };

export interface ClusterRequest {
  readonly cluster: WantedCluster;
  /** The path of the snapshot with which the cluster begins, if any. */
  readonly snapshot: string | null;
  /** How long it may take until everything is ready, in milliseconds. */
  readonly readyWithinMs: number;
  /** The variables from which the program may take the addresses of its databases. */
  readonly callerEnv: EnvironmentVariables;
}

/** What is to run. Null leaves it to the default. */
export interface WantedCluster {
  readonly members: number | null;
  readonly procfile: string | null;
  readonly etcd: string | null;
  /** The same for each member. Empty if they do not differ. */
  readonly memberEtcds: readonly string[];
  readonly etcdVersion: ReleaseName | null;
  readonly recovery: Recovery | null;
  /** The variables for all processes, which the environment of the host has, too. */
  readonly variables: Readonly<Record<string, string>>;
  /** More flags for the members, as words for a shell. */
  readonly etcdFlags: string;
  readonly stateDir: string | null;
  readonly tls: boolean;
  readonly links: boolean;
  readonly disks: boolean;
  readonly fsync: boolean;
  /** The process whose servers are the test's own. */
  readonly callerPid: number;
}

/** The answer of the host. If there can be no cluster, the host also says why on standard error, and ends. */
export type HostReply =
  | HostReady
  | { readonly type: 'failed'; readonly code: ClusterErrorCode }
  | { readonly type: 'reset'; readonly problem: ResetProblem | null; readonly members: readonly HostMember[] }
  | { readonly type: 'members'; readonly id: number; readonly members: readonly HostMember[] }
  | { readonly type: 'judged'; readonly id: number; readonly qualifiers: readonly Qualifier[] }
  | { readonly type: 'gaps'; readonly id: number; readonly verdict: GapVerdict }
  /** Also sent without a query, when a cluster ends. `isRefused`: the cluster has ended to protect development or its data. */
  | { readonly type: 'summary'; readonly text: string; readonly isRefused?: boolean }
  /** Nothing of the cluster is left. */
  | { readonly type: 'closed' };

export interface HostMember extends Member {
  /** The member's own URL. It equals `endpoint` unless that leads through the relay. */
  readonly directEndpoint: string;
}

export interface HostReady {
  readonly type: 'ready';
  /** The folder of its data. */
  readonly stateDir: string;
  /** The path of the control socket. */
  readonly control: string;
  /** The etcds of the run, with the URLs for their clients. */
  readonly members: readonly HostMember[];
  /** Where a load finds its cluster. */
  readonly load: LoadTarget;
  /** The certificates for clients, if the cluster uses TLS. */
  readonly tls: Certificates | null;
  /** What is doubtful in the files of the run. */
  readonly qualifiers: readonly Qualifier[];
  /** The environment variables for programs beside the run. */
  readonly variables: Readonly<Record<string, string>>;
}
