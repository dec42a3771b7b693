/** Puts all services of a member together. The simulation and tests use the same wiring as the member that ships. */

import type { MemberApi } from '../../member/api.ts';
import { LocalServices } from '../local-services.ts';
import { Admission, type RequestCounters } from './admission.ts';
import { registerAuth } from './auth.ts';
import { CallerRights, type InvalidToken } from './caller-rights.ts';
import { registerCluster } from './cluster.ts';
import { registerElection } from './election.ts';
import { registerHealth } from './health.ts';
import { type ReadTimers, registerKv } from './kv.ts';
import { LeaderLoss } from './leader-loss.ts';
import { registerLease } from './lease.ts';
import { registerLock } from './lock.ts';
import type { InvalidLogin, PasswordHasher } from './login.ts';
import { type MaintenanceEvents, registerMaintenance } from './maintenance.ts';
import { rangeStream } from './range-stream.ts';
import type { MethodRegistry } from './registry.ts';
import { ServingStatus } from './serving-status.ts';
import { registerWatch, type WatchPorts } from './watch.ts';

export interface ServicePorts extends Omit<WatchPorts, 'leaderLoss'> {
  readonly electionTimeoutMs: number;
  readonly passwords: PasswordHasher;
  readonly readTimers: ReadTimers;
  readonly counters: RequestCounters | undefined;
  readonly invalidToken: InvalidToken;
  readonly invalidLogin: InvalidLogin;
  /** Returns who is told of maintenance. That may change what the Health service answers. */
  maintenanceEvents(status: ServingStatus): MaintenanceEvents;
}

/** Adds all methods to a server. Returns the services that locks and elections call. */
export function registerServices(server: MethodRegistry, member: MemberApi, ports: ServicePorts): LocalServices {
  const local = new LocalServices();
  const rights = new CallerRights(member, ports.invalidToken);
  const admission = new Admission(member, ports.counters, rights);
  const leaderLoss = new LeaderLoss(ports.electionTimeoutMs, { clock: ports.clock, leaderId: () => member.leaderId() });
  const status = new ServingStatus();
  // What locks and elections do for a client does not count as more calls of that client.
  for (const [registry, admitted] of [
    [server, admission],
    [local, new Admission(member, undefined, rights)],
  ] as const) {
    registerKv(registry, member, admitted, ports.readTimers);
    registerLease(registry, member, admitted, leaderLoss);
    registerWatch(registry, member, admitted, { ...ports, leaderLoss });
  }
  if (member.release.hasRangeStream) {
    const handler = rangeStream(member, admission, ports.readTimers.ranges);
    server.addStream('/etcdserverpb.KV/RangeStream', handler, { endsByItself: true });
  }
  registerLock(server, local, admission);
  registerElection(server, local, admission, leaderLoss);
  registerCluster(server, member, admission);
  registerMaintenance(server, member, admission, ports.maintenanceEvents(status));
  registerAuth(server, member, admission, ports.passwords, ports.invalidLogin);
  registerHealth(server, member, admission, status);
  return local;
}
