/** Clusters of real etcd in the tests of a project. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { resetCases } from '../support/clusters/reset-cases.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const etcd = realProgram('etcd');

// A leader would try for 7 s to transfer its leadership, and Vitest and Jest give a hook 5 s.
it.skipIf(etcd === null)(
  'a cluster of real etcd closes without waiting for a graceful shutdown (needs REAL_ETCD_DIR)',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const log = join(folder, 'log');
    const cluster = await startCluster({ etcd: etcd ?? '', flags: { 'log-outputs': `stderr,${log}` } });
    await cluster.leader();
    await cluster.close();
    const count = (message: string) => readFileSync(log, 'utf8').split(message).length - 1;
    expect(count('starting an etcd server')).toBe(3);
    expect(count('closed etcd server')).toBeLessThan(3);
  },
);

describe.skipIf(etcd === null)('a reset of real etcd (needs REAL_ETCD_DIR)', () =>
  resetCases({ etcd: etcd ?? '', fsync: false }),
);
