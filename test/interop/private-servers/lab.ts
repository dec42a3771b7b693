/** Servers at their default addresses, in namespaces of their own. */
import { once } from 'node:events';
import { join } from 'node:path';
import { build } from 'esbuild';
import { execa } from 'execa';
import { afterAll, beforeAll } from 'vitest';
import { UserRuns } from '../../support/faults/user-runs.ts';

/** The variables for `inLab` of the platforms without the tap. */
export const withoutTap = { Linux: { CLUSTERCTL_TAP: 'off' }, macOS: { ON_MAC: '1' } } as const;

export const platformsWithoutTap = ['Linux', 'macOS'] as const;

/** Runs a script of this folder during the current suite. */
export function setUpLab(script: string, style: string, PATH: string) {
  const runs = new UserRuns();
  const start = () =>
    execa({ env: { PATH } })`unshare --net --mount ${import.meta.dirname}/${script} ${style} ${runs.home}/lab`;
  let lab: ReturnType<typeof start>;
  beforeAll(async () => {
    await build({
      entryPoints: [join(import.meta.dirname, 'node-clients.ts')],
      bundle: true,
      platform: 'node',
      external: ['pg-native'],
      outfile: join(runs.home, 'clients.cjs'),
    });
    lab = start();
    await Promise.race([once(lab.stdout, 'data'), lab]);
  }, 120_000);
  afterAll(async () => {
    lab.stdin.end();
    await lab;
    runs.remove();
  });

  let library: Promise<string> | undefined;
  const macLibrary = (): Promise<string> => (library ??= compileMacLibrary(runs.home));

  /** Resolves to all output of a line for the shell, which runs in the lab as an ordinary user. */
  async function inLab(cwd: string, line: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
    const enter = ['--target', String(lab.pid), '--net', '--mount', `--wd=${cwd}`, '--setuid=65534', '--setgid=65534'];
    const imitation = env['ON_MAC'] === undefined ? [] : ['env', `LD_PRELOAD=${await macLibrary()}`];
    const options = {
      env: { PATH, HOME: runs.home, USER: 'nobody', ...env },
      extendEnv: false,
      reject: false,
      all: true,
    } as const;
    return (await execa(options)`nsenter ${enter} ${imitation} sh -c ${line}`).all;
  }
  return { runs, inLab };
}

async function compileMacLibrary(folder: string): Promise<string> {
  await execa`${import.meta.dirname}/../../macos/compile.sh ${folder}`;
  return join(folder, 'kernel.so');
}
