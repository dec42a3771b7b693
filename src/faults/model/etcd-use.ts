/** How a process uses etcd, as the relay reads it from its connections. It has no key, value or password. Pure. */

/** A watch or a lease is lasting from this age on. Younger ones may belong to a single request. */
export const lastingMs = 1_000;

/** The keys that a search may write. They are far apart, so that one is outside the ranges of an application. */
export const scratchKeys = ['clusterctl-scratch', '~clusterctl-scratch', '!clusterctl-scratch'] as const;

/** `lock` includes the elections that client libraries build from the same transaction. */
export type EtcdFeature = 'watch' | 'renewal' | 'lock' | 'election' | 'login';

/** A transaction can read several keys at one revision. */
export type ReadMethod = 'Range' | 'Txn';

export interface EtcdUse {
  readonly process: string;
  /** Why a connection could not be read, such as `TLS`. Absent if all could. */
  readonly unreadable?: string | undefined;
  readonly hasResponse: boolean;
  readonly features: readonly EtcdFeature[];
  /** In seconds, ascending: the TTLs of the leases that it has renewed, or else of all that it was granted. */
  readonly ttls: readonly number[];
  /** The `scratchKeys` inside a range that it has read, watched or deleted. */
  readonly coveredKeys: readonly string[];
  readonly watchEvents: number;
  /** The method of the first read that has closely followed a watch event, the last time that one has. */
  readonly readAfterEvent?: ReadMethod | undefined;
  /** Watches of the same range count once. */
  readonly watches: Holdings;
  readonly leases: Holdings & { readonly renewed: number };
}

export interface Holdings {
  /** How many exist now. */
  readonly open: number;
  readonly lasting: number;
  /** How many lasting ones the process has ended on purpose: a watch right after an event, a lease by revoking it. */
  readonly released: number;
}
