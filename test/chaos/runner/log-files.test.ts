import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { LogFiles } from '../../../src/chaos/runner/log-files.ts';

it('keeps the logs of processes whatever their names are', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const listen = (hear: (name: string, block: Buffer) => void, signal: AbortSignal) => {
    for (const name of ['web/api', 'db']) if (!signal.aborted) hear(name, Buffer.from('up\n'));
  };
  try {
    new LogFiles({ listen, allUnfinished: () => [] }, folder).close();
    expect(readdirSync(folder)).toEqual(['db.log', 'web%2Fapi.log']);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
