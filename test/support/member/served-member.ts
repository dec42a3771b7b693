/** Serves the gRPC services of a fake member on a port of their own. */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { nodeClock } from '../../../src/base/node-ports.ts';
import { defaultRelease } from '../../../src/etcd/releases.ts';
import { createClientPort } from '../../../src/server/grpc/client-port.ts';
import type { LocalServices } from '../../../src/server/grpc/local-services.ts';
import { GrpcServer } from '../../../src/server/grpc/server.ts';
import { RangeTimer } from '../../../src/server/grpc/services/range-timer.ts';
import { registerServices } from '../../../src/server/grpc/services/services.ts';
import { SlowReads } from '../../../src/server/grpc/services/slow-reads.ts';
import { Passwords } from '../../../src/server/login/passwords.ts';
import { FakeMember } from './fake-member.ts';

export interface ServedMember {
  readonly member: FakeMember;
  readonly grpc: GrpcServer;
  /** The KV, Lease and Watch services, for calls in process. */
  readonly local: LocalServices;
  /** host:port */
  readonly address: string;
  /** All methods, as "package.Service/Method". */
  readonly methods: readonly string[];
  /** The counted calls, as "type version". */
  readonly counted: readonly string[];
  /** The timed reads, as "succeeded seconds". The clock advances by a millisecond whenever it is read. */
  readonly ranges: readonly string[];
  /** The reads that took more than one turn of the event loop, as "type turns error". */
  readonly slowReads: readonly string[];
  /** The events of the maintenance service, and failures of streams. */
  readonly events: readonly string[];
  close(): Promise<void>;
}

export async function serveFakeMember(release = defaultRelease): Promise<ServedMember> {
  const member = new FakeMember(release);
  const counted: string[] = [];
  const events: string[] = [];
  const grpc = new GrpcServer();
  const ranges: string[] = [];
  let looks = 0;
  const timer = new RangeTimer({ monotonicMs: () => ++looks }, (ok, seconds) => ranges.push(`${ok} ${seconds}`));
  const slowReads: string[] = [];
  let turns = 0;
  const slow = new SlowReads(0, {
    clock: { monotonicMs: () => ++turns },
    schedule: (callback) => void setImmediate(callback),
    report: (type, tookMs, error) => slowReads.push(`${type} ${tookMs} ${error?.message ?? ''}`.trim()),
  });
  const local = registerServices(grpc, member, {
    clock: nodeClock,
    random: seededRandom(1),
    passwords: new Passwords(4, nodeClock, null),
    electionTimeoutMs: 1000,
    progressIntervalMs: 100,
    fragmentBytesMax: grpc.maxRecvBytes,
    readTimers: { ranges: timer, slow },
    counters: (type, version) => ({ inc: () => void counted.push(`${type} ${version}`) }),
    invalidToken: () => {},
    invalidLogin: (user, error) => events.push(`${user} failed: ${error}`),
    receiveFailed: () => events.push('failed to receive'),
    maintenanceEvents: (status) => ({
      defragmenting: () => {
        events.push('defragmenting');
        status.set(false);
      },
      defragmented: () => {
        events.push('defragmented');
        status.set(true);
      },
      sendingSnapshot: (bytes, version) => void events.push(`sending ${bytes} bytes of ${version}`),
      sentSnapshot: (bytes, version) => void events.push(`sent ${bytes} bytes of ${version}`),
    }),
  });
  const port = createClientPort({ grpc, http1: null });
  const address = await port.listen('127.0.0.1', 0);
  return {
    member,
    grpc,
    local,
    address: `127.0.0.1:${address.port}`,
    methods: [...grpc.methods()].map(({ service, name }) => `${service}/${name}`),
    counted,
    ranges,
    slowReads,
    events,
    close: () => port.close(0),
  };
}
