/** `clusterctl wait`, as scripts use it between faults. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { workplace } from '../supervisor-harness.ts';

let run: FaultRun;
beforeAll(async () => {
  run = await FaultRun.start({ members: 3 });
});
afterAll(() => run.close());

/** Runs `clusterctl wait`, and returns its exit code and standard error. */
async function wait(...flags: readonly string[]): Promise<[code: number, stderr: string]> {
  const { code, stderr } = await run.command('wait', '--timeout', '20s', ...flags);
  return [code, stderr];
}

it('new-leader times out without an election, also with a name, and passes after a restart that is no fault', async () => {
  expect(await wait('--for=caught-up')).toEqual([0, '']);
  await run.do('delay', '1ms');
  await run.do('heal', '--all');
  for (const names of [[], ['leader']])
    expect(await wait('--for=new-leader', '--timeout=200ms', ...names)).toEqual([
      124,
      expect.stringContaining('as before'),
    ]);

  expect(await run.command('restart', 'leader')).toMatchObject({ code: 0 });
  expect(await wait('--for=leader')).toEqual([0, '']);
  expect(await wait('--for=new-leader', 'leader')).toEqual([0, '']);
  expect(await wait('--for=ready')).toEqual([0, '']);
});

it('has a leader again while the old one is down, and waits for all to catch up after the heal', async () => {
  expect(await wait('--for=leader')).toEqual([0, '']);
  for (const fault of [
    ['kill', 'leader'],
    ['kill', 'leader', '--tear-wal'],
    ['kill', 'leader', '--lose-unsynced'],
    ['pause', 'leader'],
    ['partition', '--isolate', 'leader'],
  ]) {
    await run.do(...fault);
    expect(await wait('--for=new-leader'), fault.join(' ')).toEqual([0, '']);
    expect(await wait('--for=leader'), fault.join(' ')).toEqual([0, '']);
    await run.do('heal', '--all');
    expect(await wait('--for=caught-up'), fault.join(' ')).toEqual([0, '']);
  }
});

it('tells where the members are, also the command that exec runs beside them', async () => {
  const urls = run.clientUrls;
  expect((await run.command('endpoints')).stdout).toBe(`${urls.join('\n')}\n`);
  expect((await run.command('exec', 'echo $CLUSTERCTL_ENDPOINTS')).stdout).toBe(`${urls.join(',')}\n`);
});

describe('a process that has ended', () => {
  const work = workplace();

  it('is reported at once if it has failed, and not waited for if it was a task', async () => {
    writeFileSync(join(work.cwd, 'Procfile'), 'web: sleep 60\nbroken: sh -c "exit 3"\nmigrate: sh -c "exit 0"\n');
    // A process without a readiness check is ready while it runs, if only for a moment.
    await work.run(['start']).seen(/broken.*exited/);
    const failed = work.run(['wait', 'broken', '--timeout', '20s']);
    expect((await failed.ended).code).toBe(1);
    expect(failed.stderr).toBe('clusterctl: broken exited with code 3, and will not be ready\n');
    expect((await work.run(['wait', 'migrate', '--timeout', '20s']).ended).code).toBe(0);
  });
});
