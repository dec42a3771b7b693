import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { runShell } from '../../../src/base/shell/shell.ts';
import { system } from '../../../src/base/system/system.ts';
import { endStrays } from '../../../src/supervisor/process/end-strays.ts';
import { taggedEnvironment } from '../../../src/supervisor/process/group.ts';
import { carriersOf } from '../../../src/supervisor/process/scan.ts';

it('kills the processes that a stray starts between the scan and SIGKILL', async () => {
  const tag = `strays-${process.pid}`;
  const { child, kill } = runShell('for n in $(seq 200); do read -r _ <&3 & echo; done; wait', {
    cwd: '/',
    env: taggedEnvironment(process.env, tag),
    stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
  });
  onTestFinished(() => kill('SIGKILL'));
  if (child.stdout !== null) await once(child.stdout, 'data');
  await endStrays(tag, 0, AbortSignal.abort());
  expect(carriersOf({ groupId: 0, tag, outputs: [] }, await system.environments())).toEqual([]);
});
