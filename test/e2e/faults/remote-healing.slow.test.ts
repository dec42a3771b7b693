/** A command that goes wrong leaves no fault on a cluster that runs elsewhere, and no fault is reported as more than it is. */
import { expect, it, vi } from 'vitest';
import { elsewhere } from '../../support/clusters/elsewhere.ts';

vi.setConfig({ testTimeout: 180_000 });

it('a member comes back if the command that has paused it fails, hangs, or is interrupted', async () => {
  const { outside, endpoints, run, write, etcdctl } = await elsewhere({ members: 1 });
  const [{ pid } = expect.fail('no member is running')] = (await outside.status()).processes;
  const endings = [
    ['exit 7', 3, 'exited with code 7'],
    ['sleep 600', 3, 'timed out after 5 s'],
    ['kill -INT $(cat runner); sleep 600', 130, 'everything is healed'],
  ] as const;
  for (const [ending, exitCode, text] of endings) {
    const pause = { run: `kill -STOP ${pid} || exit; ${ending}`, heal: `kill -CONT ${pid}` };
    const scenario = {
      cluster: { endpoints, faults: { pause, within: '5s' } },
      load: false,
      steps: [{ fault: 'pause etcd1' }],
    };
    const running = run(['chaos', 'run', write('a.yaml', scenario)]);
    write('runner', running.pid);
    expect(await running).toMatchObject({ exitCode, all: expect.stringContaining(text) });
    expect(await etcdctl('put', 'key', 'value')).toBe('OK');
  }
});

it('the set kubectl has no kill, because deleting a pod is a graceful stop', async () => {
  const { endpoints, run, write } = await elsewhere({ members: 1 });
  const scenario = { cluster: { endpoints, faults: 'kubectl' }, load: false, steps: [{ fault: 'kill leader' }] };
  expect(await run(['chaos', 'lint', write('a.yaml', scenario)])).toMatchObject({
    failed: true,
    all: expect.stringContaining('kubectl always sends SIGTERM first'),
  });
});
