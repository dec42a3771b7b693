/** What faults need to know about the processes that they hit, at the moment when they are injected. Plain values. */
import type { Role } from '../supervisor/observe/model.ts';

export interface ProcessView {
  readonly name: string;
  readonly state: 'running' | 'stopped' | 'changing';
  readonly paused: boolean;
  /** Null if the process is a member of no cluster. */
  readonly member: MemberView | null;
  /** The members from which a fault cuts it off, in at least one direction. */
  readonly cutFrom?: ReadonlySet<string>;
  /** The entry of the Procfile that it is an instance of. */
  readonly entry?: string;
  /** Its name in its etcd cluster, such as `infra1`. */
  readonly etcdName?: string | undefined;
  /** Absent if the run has no relay. */
  readonly relay?: RelayView;
  /** It is a client beside the run, which only faults on links can hit. */
  readonly isClient?: true;
}

/** Whom a process calls through the relay. */
export interface RelayView {
  /** The processes that it would reach through the relay. */
  readonly servers: readonly string[];
  /** Those to which it has open connections, the busiest first. */
  readonly used: readonly string[];
  /** It runs under the tap, so all its connections to other processes pass the relay. */
  readonly isTapped?: true;
}

/** What a member last reported about itself. */
export interface MemberView {
  /** The id of its cluster, or null until it is known. A declared cluster has its name for an id. */
  readonly cluster: string | null;
  /** Whether it is the leader of its cluster. */
  readonly leads: boolean;
  /** Present if `clusterctl.yaml` declares its cluster, with the role that it claims. Such a member is no etcd. */
  readonly declared?: { readonly role: Role | null };
}

export function isEtcd({ member }: Pick<ProcessView, 'member'>): boolean {
  return member !== null && member.declared === undefined;
}

/** Whether a process runs, and is not paused. */
export function isAwake({ state, paused }: Pick<ProcessView, 'state' | 'paused'>): boolean {
  return state === 'running' && !paused;
}
