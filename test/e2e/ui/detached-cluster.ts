/** A folder in which a test starts a detached cluster with the built command. Both end with the test. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { freeClientPort } from '../../support/machine/ports.ts';
import { DashboardTerminal, environmentIn } from './dashboard-terminal.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));

export async function detachedCluster(members: number, recovery?: string) {
  const cwd = mkdtempSync(join(tmpdir(), 'ctl-detached-'));
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  const env = environmentIn(cwd, recovery);
  const port = await freeClientPort(members);
  const clusterctl = (...args: readonly string[]) => execa(bin, args, { cwd, env, extendEnv: false, reject: false });
  onTestFinished(async () => {
    await clusterctl('stop');
    rmSync(cwd, { recursive: true, force: true });
  });
  return {
    port,
    controlFolder: join(cwd, 'run/clusterctl'),
    clusterctl,
    start: (...flags: readonly string[]) =>
      clusterctl('start', '--detach', `--members=${members}`, `--client-port=${port}`, ...flags),
    joinDashboard(): DashboardTerminal {
      const terminal = new DashboardTerminal({ file: bin, args: ['dashboard'], cwd, env, columns: 80, rows: 24 });
      onTestFinished(() => terminal.kill('SIGKILL'));
      return terminal;
    },
  };
}
