/** What a scenario asks of a load, and what it learns from one while it runs. */
import type { TlsSettings } from '../../../etcd/client/socket.ts';

/** How often each operation is started, in operations a second for the whole load, and how many clients stay all the time. */
export interface LoadPlan {
  readonly puts: number;
  readonly gets: number;
  readonly deletes: number;
  /** Compare-and-swap on one key. */
  readonly swaps: number;
  /** Transactions on several keys. */
  readonly txns: number;
  /** Leases that are granted, renewed for a while, and revoked or left to end. */
  readonly leases: number;
  /** Locks that are taken, held and released. */
  readonly locks: number;
  /** Compactions, which remove all but the last few hundred revisions. */
  readonly compactions: number;
  readonly watchers: number;
  /** How many connections share the operations. */
  readonly clients: number;
  /** How many keys they share. */
  readonly keys: number;
  readonly valueBytes: number;
  /** After this time, a client gives up and does not know the outcome. */
  readonly timeoutMs: number;
}

/** Where the cluster is. */
export interface LoadTarget {
  readonly endpoints: readonly string[];
  /** Null without TLS. */
  readonly tls: TlsSettings | null;
  /** The members' `--election-timeout`. Without it, it is unknown when a lease should have ended. */
  readonly electionTimeoutMs: number | null;
  /** Present if the cluster belongs to others too. The load then stays below this prefix, which ends with a slash, and never compacts. */
  readonly prefix?: string;
}

export interface LoadSpec {
  /** The bundle of `worker.ts`: `load.js` in the folder of clusterctl's programs. */
  readonly program: string;
  readonly target: LoadTarget;
  readonly plan: LoadPlan;
  /** Decides keys, values and the order of operations. */
  readonly seed: number;
  /** The file that gets the history (docs/spec/chaos-history.md). It is replaced if it exists. */
  readonly history: string;
}

/** How many operations had which outcome so far. */
export interface LoadTally {
  readonly ok: number;
  readonly failed: number;
  readonly unknown: number;
  /** Operations that were not started when they were due, because too many others had no answer yet. */
  readonly missed: number;
}

/** The current state of the cluster under load. */
export interface LoadedCluster {
  members(): readonly { readonly name: string; readonly endpoint: string }[];
  hasFaults(): Promise<boolean>;
}
