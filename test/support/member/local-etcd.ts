/** A member without Raft or network, as locks and elections see it. */
import type { EtcdApi } from '../../../src/server/concurrency/etcd-api.ts';
import { Metadata } from '../../../src/server/grpc/metadata.ts';
import { MemberEtcd } from '../../../src/server/grpc/services/member-etcd.ts';
import { serveFakeMember } from './served-member.ts';

export interface LocalEtcd {
  readonly api: EtcdApi;
  /** Resolves to a new lease. */
  grant(): Promise<bigint>;
  close(): Promise<void>;
}

export async function startLocalEtcd(): Promise<LocalEtcd> {
  const served = await serveFakeMember();
  const client = { metadata: new Metadata([]), commonName: null, method: '', deadlineMs: null, cancelled: false };
  const api = new MemberEtcd(served.local, { ...client, admitted: () => {}, onCancel: () => {} });
  return {
    api,
    grant: async () => {
      const granted = await api.call('/etcdserverpb.Lease/LeaseGrant', { ttl: 600 });
      if (!granted.ok) throw new Error(granted.error.message);
      return granted.value.id;
    },
    close: () => served.close(),
  };
}

/** Lets everything happen that follows without waiting for time to pass. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 15; turn++) await new Promise((done) => setImmediate(done));
}
