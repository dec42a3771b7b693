import { describe, it } from 'vitest';
import { clientOf } from '../support/clusters/clusters.ts';
import { expectOneCluster, newMember, seekers, sizeKey } from '../support/member/discovery.ts';
import { bundledEtcd } from '../support/member/member.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd') ?? '';

describe.skipIf(realEtcd === '')('bundled and real members find each other (needs REAL_ETCD_DIR)', () => {
  it.for([
    ['bundled', bundledEtcd, [realEtcd, bundledEtcd, realEtcd]],
    ['real', realEtcd, [bundledEtcd, realEtcd, bundledEtcd]],
  ] as const)('at a %s discovery service', async ([, binary, programs]) => {
    const service = await newMember({ binary });
    await service.start().ready;
    await clientOf(service).put(sizeKey, '3');
    await expectOneCluster(await seekers(service, programs));
  });
});
