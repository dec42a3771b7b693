/** The applications of docs/guides/etcd-application.md get the same verdict in each of APPLICATION_ROUNDS rounds, and on real etcd. */
import { describe, it, vi } from 'vitest';
import { getsItsVerdict, twins } from '../support/chaos/chaos-applications.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

// The runs mostly wait. More of them at once would slow down the answers that their probes time.
vi.setConfig({ maxConcurrency: 3 });

const rounds = Array.from({ length: Number(process.env['APPLICATION_ROUNDS'] ?? 10) }, (_, at) => at + 1);
const etcd = realProgram('etcd');

// Without the tap, processes reach the relay as they do on a Mac.
describe.for(rounds)('on bundled members, in round %i', (round) => {
  it.concurrent.for(twins)('$name, $twin, gets its verdict', (twin, context) =>
    getsItsVerdict(twin, { etcd: 'bundled', tap: round % 2 === 0 ? 'off' : 'auto' }, context),
  );
});

describe.skipIf(etcd === null).for(['auto', 'off'] as const)('on real etcd (needs REAL_ETCD_DIR), tap %s', (tap) => {
  it.concurrent.for(twins)('$name, $twin, gets its verdict', (twin, context) =>
    getsItsVerdict(twin, { etcd: etcd ?? '', tap }, context),
  );
});
