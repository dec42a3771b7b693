/** What a run reports about a cluster of real etcd members, from their logs and from their answers. */
import { existsSync } from 'node:fs';
import { describe, it } from 'vitest';
import { expectFailOver } from '../support/clusters/fail-over.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const real = realProgram('etcd');
const release35 = realProgram('etcd-last-release');
const debian = existsSync('/usr/bin/etcd') ? '/usr/bin/etcd' : null;

function failOver(etcd: string | null, env: Readonly<Record<string, string>> = {}): Promise<void> {
  return expectFailOver({ etcd: etcd ?? '', env }, 30_000);
}

describe.skipIf(real === null)('a run of etcd 3.6 (needs REAL_ETCD_DIR)', () => {
  it('tells by their logs that the leader was killed, and who leads next', async () => {
    await failOver(real);
  });

  it('finds the same by asking them, when their logs say nothing of it', async () => {
    await failOver(real, { ETCD_LOG_LEVEL: 'warn' });
  });
});

describe.skipIf(release35 === null)('a run of etcd 3.5 (needs REAL_ETCD_DIR)', () => {
  it('tells by their logs that the leader was killed, and who leads next', async () => {
    await failOver(release35);
  });
});

describe.skipIf(real === null || debian === null)("a run of Debian's etcd 3.4 (needs REAL_ETCD_DIR)", () => {
  it('tells by their logs that the leader was killed, and who leads next', async () => {
    await failOver(debian);
  });
});
