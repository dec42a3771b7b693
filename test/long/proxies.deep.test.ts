/** The client programs of test/interop/clients.test.ts through the proxies. CI tries only clientv3 there. */
import { describe, it } from 'vitest';
import { clientPrograms } from '../interop/clients/programs.ts';
import { compareProxies, proxyKindsFor } from '../interop/clients/through-proxies.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

describe.skipIf(realProgram('etcd') === null)('bundled proxies look like real etcd to (needs REAL_ETCD_DIR)', () => {
  const cases = clientPrograms.flatMap(({ name }) => proxyKindsFor(name).map((kind) => [name, kind] as const));
  it.for(cases)('%s through a %s', ([name, kind], { skip }) => compareProxies(name, kind, skip));
});
