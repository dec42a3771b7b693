import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { success } from '../../../src/faults/model/tools.ts';
import { readFaultNote, writeFaultNote } from '../../../src/supervisor/etcd/fault-notes.ts';
import { stepsOf, undo } from './steps-of.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-damage-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Returns the fault on a member that runs in spite of it. */
function survivedDamage(dataDir: string) {
  mkdirSync(join(dataDir, 'member', 'snap'), { recursive: true });
  writeFileSync(join(dataDir, 'member', 'snap', '1.snap'), '');
  let starts = 1;
  const process = () => ({ name: 'b', state: 'running', ready: true, starts, generated: { dataDir, peerUrl: '' } });
  const control = async () => {
    starts++;
    return success;
  };
  const processes = { all: () => [process()], kill: async () => {}, control, note: () => {} };
  return stepsOf({ type: 'damage', target: 'b', what: 'snapshot', isForced: false }, { processes });
}

it('forgets damage that the member has survived', async () => {
  const dataDir = join(folder, 'b');
  const damage = survivedDamage(dataDir);
  expect(await damage.begin(new AbortController().signal)).toEqual(success);
  expect(readFaultNote(dataDir)).toMatchObject({ type: 'damaged' });
  expect(await undo(damage)).toEqual(success);
  expect(readFaultNote(dataDir)).toBeNull();
});

it('does not forget that the member has been removed from its cluster since', async () => {
  const dataDir = join(folder, 'b');
  const damage = survivedDamage(dataDir);
  expect(await damage.begin(new AbortController().signal)).toEqual(success);
  writeFaultNote(dataDir, { type: 'removed' });
  expect(await undo(damage)).toEqual(success);
  expect(readFaultNote(dataDir)).toEqual({ type: 'removed' });
});
