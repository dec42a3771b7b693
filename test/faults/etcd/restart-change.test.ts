import { expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { restartAs } from '../../../src/faults/etcd/restart-change.ts';
import { type FaultTools, success } from '../../../src/faults/model/tools.ts';

/** Restarts a, b and c as 3.7. `real` is no bundled member, and `failing` exits at its start. Resolves to the error and the versions. */
async function change({ real = '', failing = '' }): Promise<readonly string[]> {
  const members = ['a', 'b', 'c'].map((name) => ({ name, starts: 1, state: 'running', ready: true, version: '3.6' }));
  const chooseRelease: FaultTools['chooseRelease'] = (name, version) => {
    const member = members.find((one) => one.name === name && name !== real);
    if (member === undefined) return err(`${name} is real`);
    member.version = version;
    return ok(() => void Object.assign(member, { version: '3.6' }));
  };
  const restart = async () => {
    for (const member of members) {
      member.starts++;
      if (member.name !== failing) continue;
      Object.assign(member, { state: 'stopped', ready: false });
      break;
    }
    return success;
  };
  const tools = { chooseRelease, processes: { all: () => members } } as unknown as FaultTools; // only the parts that are used
  const outcome = await restartAs(
    { etcdVersion: '3.7' },
    ['a', 'b', 'c'],
    restart,
    tools,
    new AbortController().signal,
  );
  return [outcome.ok ? 'done' : outcome.error, ...members.map(({ version, starts }) => `${version} ${starts}`)];
}

it('all members come back as the new version', async () => {
  expect(await change({})).toEqual(['done', '3.7 2', '3.7 2', '3.7 2']);
});

it('nothing is restarted if one member cannot change', async () => {
  expect(await change({ real: 'c' })).toEqual(['c is real', '3.6 1', '3.6 1', '3.6 1']);
});

it('a member that does not start fails the fault, and only those that run as the new version keep it', async () => {
  const error = 'b is not ready as etcd 3.7: clusterctl logs b says why';
  expect(await change({ failing: 'b' })).toEqual([error, '3.7 2', '3.6 2', '3.6 1']);
});
