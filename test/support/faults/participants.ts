/** Participants for tests that plan faults without a run. */
import type { LiveParticipant } from '../../../src/faults/model/live-state.ts';
import type { EtcdTraits } from '../../../src/supervisor/participant.ts';

export const bundledEtcd: EtcdTraits = { name: null, isBundled: true, isGenerated: true, hasTls: true, hasFsync: true };

export function liveProcess(name: string, changes: Partial<LiveParticipant> = {}): LiveParticipant {
  const process = { runtime: 'linux', dependsOn: [] } as const;
  return { name, entry: name, addresses: [], process, state: 'running', paused: false, ...changes };
}

/** Returns a bundled follower of a generated cluster, unless `changes` say otherwise. */
export function liveMember(name: string, changes: Partial<LiveParticipant> = {}): LiveParticipant {
  return liveProcess(name, { cluster: 'etcd', etcd: bundledEtcd, clusterId: 'c1', role: 'follower', ...changes });
}
