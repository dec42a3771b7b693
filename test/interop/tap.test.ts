/** Partitions between real members whose command lines name their peers, which only the tap can make. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { askSupervisor } from '../../src/supervisor/control/client.ts';
import { writeProcfile } from '../support/clusters/procfile.ts';
import { FaultRun } from '../support/faults/fault-run.ts';
import { whyNoTap } from '../support/faults/tap.ts';

const etcd = process.env['REAL_ETCD_DIR'];

describe.skipIf(etcd === undefined || whyNoTap !== null)(`the tap (needs REAL_ETCD_DIR)${whyNoTap ?? ''}`, () => {
  let run: FaultRun;
  beforeAll(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-tap-etcd-'));
    const procfile = await writeProcfile(folder, ['etcd', 'etcd', 'etcd']);
    run = await FaultRun.start({ procfile, etcd: etcd ?? '', links: true, env: { CLUSTERCTL_TAP: 'on' } });
    return async () => {
      await run.close();
      rmSync(folder, { recursive: true, force: true });
    };
  });

  async function haveAllOneLeader(): Promise<boolean> {
    const reply = await askSupervisor(run.socket, { command: 'observation' });
    const leaders = reply?.ok === true ? reply.observation?.processes.map(({ member }) => member?.leader) : [];
    return new Set(leaders).size === 1 && !leaders?.includes('0');
  }

  it.each(['--isolate leader', '--leader-outbound', '--leader-inbound', '--minority --mode refuse'])(
    'partition %s makes the majority elect another leader',
    async (how) => {
      const old = await run.cluster.leader();
      await run.inject('partition', ...how.split(' '));
      expect((await run.cluster.newLeader()).name).not.toBe(old.name);
      await run.cluster.heal();
      await run.until('all follow one leader', haveAllOneLeader);
    },
  );
});
