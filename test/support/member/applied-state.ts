/** Applies entries to a member's state without Raft, over a database in memory. The conf changes decide who votes. */

import { finish } from '../../../src/base/async/work.ts';
import { ok, type Result } from '../../../src/base/result.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import { alarmAction, alarmRequest } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { type AuthInfo, encodeInternalRequest } from '../../../src/etcd/proto/raft-internal.ts';
import {
  type ConfChange,
  type ConfChangeType,
  confChangeType,
  type Entry,
  emptyConfState,
  entryType,
} from '../../../src/etcd/proto/raftpb.ts';
import { confChange as confChangeTable } from '../../../src/etcd/proto/raftpb-tables.ts';
import { defaultRelease } from '../../../src/etcd/releases.ts';
import { Applier } from '../../../src/server/apply/applier.ts';
import type { ApplyResponse } from '../../../src/server/apply/response.ts';
import type { Login } from '../../../src/server/auth/token-provider.ts';
import { memberJson } from '../../../src/server/cluster/member.ts';
import type { FeatureGate } from '../../../src/server/config/feature-gates.ts';
import { MemberState } from '../../../src/server/member/state/state.ts';
import type { Backend } from '../../../src/server/storage/backend/backend.ts';

export const stateConfig = {
  release: defaultRelease,
  maxLearners: 1,
  quotaBackendBytes: 0,
  compactionBatchLimit: 5,
  electionTimeoutMs: 1000,
  heartbeatIntervalMs: 100,
  featureGates: new Map<FeatureGate, boolean>(),
};

const clusterId = 5651537195376832483n;
const localId = 12087160956821666428n;
const term = 3;

/** Makes the entry of a request. It gets its index when it is applied. */
export function request(field: number, raw: Uint8Array, requester?: AuthInfo): Entry {
  return { type: entryType.normal, term, index: 0, data: encodeInternalRequest(1n, field, raw, requester) };
}

export function alarm(action: keyof typeof alarmAction, memberId: bigint, kind: number): Uint8Array {
  return alarmRequest.encode({ action: alarmAction[action], memberId, alarm: kind });
}

export function confChange(type: ConfChangeType, id: bigint): Entry {
  const member = { id, name: '', peerUrls: [`http://${id}`], clientUrls: [], isLearner: false };
  const context = type === confChangeType.removeNode ? null : Buffer.from(memberJson(member));
  return {
    type: entryType.confChange,
    term,
    index: 0,
    data: confChangeTable.encode({ id: 0n, type, nodeId: id, context }),
  };
}

export class AppliedState {
  readonly state: MemberState;
  /** The outcome of the last request. */
  outcome: Result<ApplyResponse, RpcError> = ok({ type: 'empty' });
  readonly logins: Login[] = [];
  readonly #applier: Applier;

  private constructor(state: MemberState) {
    this.state = state;
    this.#applier = new Applier(
      state,
      {
        confChange: (change, isRefused) => {
          if (!isRefused) state.setConfState({ ...emptyConfState, voters: votersAfter(state, change) });
        },
        completed: (_id, outcome) => {
          this.outcome = outcome;
        },
        membershipChanged: () => {},
        reconfigured: () => {},
        membershipRefused: () => {},
        memberPublished: () => {},
        clusterVersionChanged: () => {},
        carryOut: (begin) => finish(begin()),
        begins: () => {},
        ends: () => {},
        loggedIn: (login) => this.logins.push(login),
        scheduleCompaction: () => Promise.resolve(),
      },
      state.applied.index,
    );
  }

  static async over(backend: Backend, config = stateConfig): Promise<AppliedState> {
    const state = new MemberState(backend, clusterId, localId, config);
    await state.restore(backend, () => Promise.resolve());
    return new AppliedState(state);
  }

  get appliedIndex(): number {
    return this.#applier.appliedIndex;
  }

  apply(entry: Entry): void {
    const index = this.#applier.appliedIndex + 1;
    this.#applier.apply({ ...entry, index });
    this.state.mark(index, entry.term);
  }
}

function votersAfter(state: MemberState, { type, nodeId }: ConfChange): readonly bigint[] {
  const others = state.confState.voters.filter((id) => id !== nodeId);
  return type === confChangeType.removeNode ? others : [...others, nodeId].sort((a, b) => (a < b ? -1 : 1));
}
