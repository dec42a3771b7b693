/** Metrics that are discarded, for members. */
import type { MemberMetrics } from '../../../src/server/member/member-metrics.ts';

const counter = { inc: () => undefined };
const observed = { observe: () => undefined };
const shown = { set: () => undefined };

export const unmeasured: MemberMetrics = {
  apply: { applied: () => undefined, slow: counter },
  maintenance: {
    defragmenting: shown,
    applyingSnapshot: shown,
    compactionMs: observed,
    compactionPauseMs: observed,
    compacted: () => undefined,
    hashRevisionSeconds: observed,
    snapshotSaveSeconds: observed,
    databaseSaveSeconds: observed,
    sendingSnapshot: () => () => undefined,
    receivingSnapshot: () => () => undefined,
  },
  leases: { granted: counter, grantedSeconds: observed, revoked: counter, renewed: counter, expired: counter },
  proposalsFailed: counter,
  slowReadIndexes: counter,
  readIndexesFailed: counter,
  leaderChanges: counter,
  lateHeartbeats: counter,
  learnerPromotions: { succeeded: counter, failed: () => undefined },
};
