/** The ready-made scenarios, except for those that `test/interop/chaos/examples.test.ts` runs on the same members. */
import { describe, it } from 'vitest';
import { bundledExamples, examples, frequentExamples, passes } from '../support/chaos/chaos-examples.ts';
import { debianEtcd, realProgram } from '../support/real-etcd/real-etcd.ts';

const others = examples.filter((name) => !frequentExamples.includes(name));

it.each(examples)('%s passes on bundled members', (name) => passes(name, 'bundled'));

describe.each([
  ['3.7.4 (needs REAL_ETCD_DIR, built with BUILD_NEXT=1)', realProgram('etcd-next'), examples],
  ['3.6.5 (needs REAL_ETCD_DIR)', realProgram('etcd'), others],
  ["3.4.23 (needs Debian's)", debianEtcd(), examples],
] as const)('with real etcd %s', (_, etcd, names) => {
  it.skipIf(etcd === null).each(names.filter((name) => !bundledExamples.includes(name)))('%s passes', (name) =>
    passes(name, etcd ?? ''),
  );
});
