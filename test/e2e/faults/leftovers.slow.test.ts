/** What is left of a fault when its supervisor is killed: the next run of the cluster puts everything in order. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { freeClientPort } from '../../support/machine/ports.ts';
import { isRunning } from '../../support/machine/processes.ts';
import { run as runProgram } from '../../support/real-etcd/real-etcd.ts';
import { until } from '../../support/until.ts';

const program = resolve(import.meta.dirname ?? '.', '../../../bin/clusterctl');
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-leftovers-'));
const stateDir = join(folder, 'data');
const env = { XDG_RUNTIME_DIR: folder, XDG_STATE_HOME: folder };

async function clusterctl(...args: readonly string[]): Promise<string> {
  const done = await runProgram(program, [...args, '--state-dir', stateDir], env, { cwd: folder });
  if (done.code !== 0) throw new Error(`${args.join(' ')}: ${done.stderr}${done.stdout}`);
  return done.stdout;
}

// Between two runs, a cluster of another test could take the default ports.
const clientPort = await freeClientPort(3);
const start = () => clusterctl('start', '--members', '3', '--client-port', `${clientPort}`, '--detach');
const status = async (): Promise<RunStatus> => JSON.parse(await clusterctl('status', '--json'));

async function killSupervisor(): Promise<void> {
  const { pid, processes } = await status();
  process.kill(pid, 'SIGKILL');
  await until(() => ![pid, ...processes.flatMap((one) => one.pid ?? [])].some(isRunning));
}

afterEach(() => clusterctl('stop').catch(() => undefined));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('an alarm is disarmed before the run ends', async () => {
  await start();
  await clusterctl('fault', 'alarm', 'leader', '--nospace');
  const alarms = () => readdirSync(stateDir).filter((name) => name.endsWith('.alarm'));
  expect(alarms()).toHaveLength(1);
  await clusterctl('stop');
  expect(alarms()).toEqual([]);
});

describe('after the supervisor was killed', () => {
  it('damaged data are put back, a removed member is replaced, and alarms are disarmed', async () => {
    await start();
    await clusterctl('fault', 'damage', 'etcd3', '--wipe');
    expect(existsSync(join(stateDir, 'etcd3.taken', 'member'))).toBe(true);
    await killSupervisor();

    await start();
    expect(existsSync(join(stateDir, 'etcd3.taken'))).toBe(false);
    await clusterctl('fault', 'alarm', 'leader', '--nospace');
    await clusterctl('fault', 'remove', 'etcd2');
    await killSupervisor();

    // The removed member can be ready only once it has been replaced.
    await start();
    await clusterctl('wait', '--for', 'caught-up');
    await until(() => !existsSync(join(stateDir, 'etcd2.fault')));
    expect((await status()).processes.map(({ ready }) => ready)).toEqual([true, true, true]);
    const alarms = ['etcd1', 'etcd2', 'etcd3'].filter((name) => existsSync(join(stateDir, `${name}.alarm`)));
    expect(alarms).toEqual([]);
  });
});
