import { expect, it, onTestFinished, vi } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import type { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { memberClients } from '../../../src/faults/etcd/member-clients.ts';
import { removalIn, removalOf } from '../../../src/run/etcd/removed-members.ts';
import type { FaultNote } from '../../../src/supervisor/etcd/fault-notes.ts';
import type { SupervisedProcess } from '../../../src/supervisor/process/process.ts';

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

/** Returns a generated member that has exited with this code, or that runs if the code is null. */
function memberWith(code: number | null, at: number): SupervisedProcess {
  const name = `etcd${at + 1}`;
  const generated = { dataDir: `/nonexistent/${name}`, peerUrl: `http://${name}:2380` };
  return {
    spec: { name, entry: 'etcd', endpoint: plainEndpoint(`http://${name}`), generated },
    state: { type: code === null ? 'running' : 'idle' },
    exit: code === null ? null : { code, signal: null },
  } as unknown as SupervisedProcess;
}

it.each([
  [[1, 1, null], false],
  [[0, 0, null], true],
  [[2, null, null], true],
])('with the exit codes %j, silent members are asked again about a removal: %s', async (codes, isAskedAgain) => {
  let requests = 0;
  const call = async () => {
    requests++;
    return requests > 4 ? ok({ members: [] }) : err({ message: 'context deadline exceeded' });
  };
  const connect = vi.spyOn(memberClients, 'connect').mockResolvedValue({ call, close() {} } as unknown as EtcdClient);
  onTestFinished(() => connect.mockRestore());

  const processes = codes.map(memberWith);
  const text = await removalOf(processes[0] ?? expect.unreachable(), { processes, stopping: false });
  expect(text).toEqual(isAskedAgain ? expect.stringContaining('etcd1 has been removed') : null);
  expect(connect).toHaveBeenCalledTimes(codes.filter((code) => code === null).length);
});
