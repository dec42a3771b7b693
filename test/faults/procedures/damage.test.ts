import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Damaging } from '../../../src/faults/procedures/damage.ts';
import type { ProcedureTools } from '../../../src/faults/procedures/steps.ts';
import { readFaultNote, writeFaultNote } from '../../../src/supervisor/etcd/fault-notes.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-damage-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Returns the fault on a member that runs in spite of it. */
function survivedDamage(dataDir: string): Damaging {
  mkdirSync(join(dataDir, 'member', 'snap'), { recursive: true });
  writeFileSync(join(dataDir, 'member', 'snap', '1.snap'), '');
  let starts = 1;
  const process = () => ({ name: 'b', state: 'running', ready: true, starts, generated: { dataDir, peerUrl: '' } });
  const control = async () => {
    starts++;
    return null;
  };
  const processes = { all: () => [process()], kill: async () => {}, control, note: () => {} };
  return new Damaging({ type: 'damage', name: 'b', what: 'snapshot' }, { processes } as unknown as ProcedureTools);
}

it('forgets damage that the member has survived', async () => {
  const dataDir = join(folder, 'b');
  const damage = survivedDamage(dataDir);
  expect(await damage.begin(new AbortController().signal)).toBeNull();
  expect(readFaultNote(dataDir)).toMatchObject({ type: 'damaged' });
  expect(await damage.end()).toBeNull();
  expect(readFaultNote(dataDir)).toBeNull();
});

it('does not forget that the member has been removed from its cluster since', async () => {
  const dataDir = join(folder, 'b');
  const damage = survivedDamage(dataDir);
  expect(await damage.begin(new AbortController().signal)).toBeNull();
  writeFaultNote(dataDir, { type: 'removed' });
  expect(await damage.end()).toBeNull();
  expect(readFaultNote(dataDir)).toEqual({ type: 'removed' });
});
