/** What faults need to know about the processes that they hit, at the moment when they are injected. Plain values. */

export interface ProcessView {
  readonly name: string;
  readonly state: 'running' | 'stopped' | 'changing';
  readonly paused: boolean;
  /** Null if the process is not an etcd. */
  readonly member: MemberView | null;
  /** The members from which a fault cuts it off, in at least one direction. */
  readonly cutFrom?: ReadonlySet<string>;
}

/** What an etcd last reported about itself. */
export interface MemberView {
  /** The id of its cluster, or null until it is known. */
  readonly cluster: string | null;
  /** True if it reports that it leads, and no member leads in a higher term. */
  readonly leads: boolean;
}

/** Whether a process runs, and is not paused. */
export function isAwake({ state, paused }: Pick<ProcessView, 'state' | 'paused'>): boolean {
  return state === 'running' && !paused;
}
