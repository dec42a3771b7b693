/** Options of the HTTP pages, over a member in one of a few states. */

import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { HttpOptions } from '../../../src/server/gateway/http.ts';
import { silentLogger } from '../../simulator/world/silent-logger.ts';

export type State = 'healthy' | 'NOSPACE' | 'CORRUPT' | 'noLeader';

/** Makes a member in one state. Its reads fail at once; those of a real member would take seconds. */
export function member(state: State): HttpOptions['member'] {
  const alarm = { NOSPACE: 1, CORRUPT: 2, healthy: null, noLeader: null }[state];
  return {
    memberId: 5n,
    alarms: () => (alarm === null ? [] : [{ memberId: 5n, alarm }]),
    leaderId: () => (state === 'noLeader' ? 0n : 5n),
    isLearner: () => false,
    isLogStalled: () => false,
    linearizableRead: (done) => done(state === 'noLeader' ? rpcErrors.timeout : null),
    clusterVersion: () => '3.6.0',
    storageVersion: () => '3.6.0',
    raftTerm: () => 2,
    committedIndex: () => 10,
    appliedIndex: () => 10,
  };
}

export function options(state: State, rest: Partial<HttpOptions> = {}): HttpOptions {
  return {
    member: member(state),
    serverVersion: '3.6.5',
    logger: silentLogger,
    access: { hostWhitelist: ['*'], corsOrigins: ['*'] },
    gateway: null,
    metrics: () => 'etcd_server_has_leader 1\n',
    counters: { logger: silentLogger, health: () => {}, check: () => {} },
    ...rest,
  };
}
