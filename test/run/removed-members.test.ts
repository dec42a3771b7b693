import { expect, it } from 'vitest';
import { removalIn } from '../../src/run/removed-members.ts';
import type { FaultNote } from '../../src/supervisor/etcd/fault-notes.ts';

const peerUrl = 'http://127.0.0.1:2380';
const recorded: FaultNote = { type: 'joining', learnerId: 'a2' };
const removal = (note: FaultNote | null, id: bigint, name: string, isLearner: boolean) =>
  removalIn(
    { name: 'etcd2', entry: 'etcd' },
    [{ name: 'etcd2', peerUrl, isRunning: true, note }],
    [{ id, name, peerUrls: [peerUrl], isLearner }],
  );

it.each([recorded, null])('a learner from outside in the place of a member with the note %j has a remedy', (note) => {
  expect(removal(note, 0xa4n, '', true)).toMatch(/member remove a4, and then run clusterctl scale etcd=1$/);
});

it('a voter from outside in the place of a recorded learner has a remedy', () => {
  expect(removal(recorded, 0xa4n, '', false)).toMatch(/etcd2 has been removed .* scale etcd=1/);
});

it('the exit of a member that is still listed is no removal', () => {
  expect(removal(recorded, 0xa2n, 'etcd2', true)).toBeNull();
  expect(removal(recorded, 0xa2n, '', false)).toBeNull();
  expect(removal(null, 0xa4n, 'etcd2', true)).toBeNull();
});
