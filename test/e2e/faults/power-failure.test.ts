/** The shortest use of the disk tracer. disks.slow.test.ts has the other disk faults. */
import { expect, it } from 'vitest';
import { whyNoTap } from '../../support/faults/tap.ts';
import { chaosProject } from '../chaos/project.ts';

it.skipIf(whyNoTap !== null)(`a power failure discards only the unsynced bytes${whyNoTap ?? ''}`, async (context) => {
  const { chaos, read } = chaosProject(context, {
    Procfile: 'db: sh store.sh',
    'clusterctl.yaml': 'processes: { db: { data: $CLUSTERCTL_STATE_DIR/db, ready: { log: written } } }',
    'store.sh': `mkdir -p "$CLUSTERCTL_STATE_DIR/db" && cd "$CLUSTERCTL_STATE_DIR/db"
echo kept >> journal; sync journal; echo lost >> journal; echo written; exec sleep 600`,
    'power.yaml': `cluster: { procfile: Procfile }
settle: 100ms
steps:
  - fault: kill db --lose-unsynced
  - run: cp "$CLUSTERCTL_STATE_DIR/db/journal" after`,
  });
  expect(await chaos('run power.yaml', 0)).toContain('took back 5 bytes');
  expect(read('after')).toBe('kept\n');
});
