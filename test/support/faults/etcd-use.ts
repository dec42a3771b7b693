import type { EtcdUse } from '../../../src/faults/model/etcd-use.ts';

export const oneLasting = { open: 1, lasting: 1, renewed: 1, released: 0 };
export const none = { open: 0, lasting: 0, renewed: 0, released: 0 };

/** By default, the process has only made plain requests. */
export function etcdUse(process: string, fields: Partial<EtcdUse> = {}): EtcdUse {
  return {
    process,
    hasResponse: true,
    features: [],
    ttls: [],
    coveredKeys: [],
    watchEvents: 0,
    watches: none,
    leases: none,
    ...fields,
  };
}
