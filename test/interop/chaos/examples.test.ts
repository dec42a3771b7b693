/** Some ready-made scenarios on real etcd. test/long/chaos-examples.deep.test.ts has the others, and bundled members. */
import { join } from 'node:path';
import { describe, it } from 'vitest';
import { frequentExamples, passes } from '../../support/chaos/chaos-examples.ts';

const realEtcd = process.env['REAL_ETCD_DIR'];

describe.skipIf(realEtcd === undefined)('with real etcd (needs REAL_ETCD_DIR)', () => {
  it.each(frequentExamples)('%s passes', (name) => passes(name, join(realEtcd ?? '', 'etcd')));
});
