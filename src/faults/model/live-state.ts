/** The state of a participant at the moment when a fault is planned. Pure. */
import type { Holder } from '../../supervisor/observe/model.ts';
import type { Participant } from '../../supervisor/participant.ts';

export interface LiveState {
  readonly state: 'running' | 'stopped' | 'changing';
  readonly paused: boolean;
  /** Absent outside clusters, and for a member of a declared cluster that claims neither role. */
  readonly role?: 'leader' | 'follower' | undefined;
  /** The cluster id that an etcd member has reported. A run can have several etcd clusters. */
  readonly clusterId?: string | undefined;
  /** The participants from which a fault cuts it off, in at least one direction. */
  readonly cutFrom?: ReadonlySet<string>;
  /** Absent if the run has no relay. */
  readonly relay?: RelayState;
}

export interface RelayState {
  /** The participants that it would reach through the relay. */
  readonly servers: readonly string[];
  /** Those to which it has open connections, the busiest first. */
  readonly used: readonly string[];
  /** The servers that it has ever connected to. */
  readonly called?: readonly string[];
  /** What it has on each etcd member. Absent before the run, when that is unknown. */
  readonly holders?: readonly Holder[];
  /** It runs under the tap, so all its connections to other participants pass the relay. */
  readonly isTapped?: true;
}

export type LiveParticipant = Participant & LiveState;

/** Whether a process runs, and is not paused. */
export function isAwake({ state, paused }: Pick<LiveState, 'state' | 'paused'>): boolean {
  return state === 'running' && !paused;
}
