/** A machine of one test: its checkouts, its home, its temporary folder and a copy of the installation. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import type { TestContext } from 'vitest';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { trySignal } from '../../../src/supervisor/process/alive.ts';
import { cacheHome } from '../../support/machine/cache-home.ts';
import { processesWith, withoutAirPlay } from '../../support/machine/processes.ts';
import { until } from '../../support/until.ts';

const repository = join(import.meta.dirname, '../../..');

/** `files` and all folders are relative to `root`. In lines for the shell, `$ROOT` is that folder. */
export function machine({ onTestFinished, expect }: TestContext, files: Readonly<Record<string, string>>) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
  for (const [path, text] of Object.entries({ ...files, 'tmp/.keep': '' })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  }
  const { PATH, LD_PRELOAD } = process.env;
  const env = {
    PATH: `${repository}/bin:${PATH}`,
    ...(LD_PRELOAD !== undefined && { LD_PRELOAD }),
    ROOT: root,
    HOME: join(root, 'home'),
    TMPDIR: join(root, 'tmp'),
    XDG_CACHE_HOME: cacheHome,
  };
  onTestFinished(async () => {
    const alive = () => processesWith(`ROOT=${root}`);
    for (const { pid } of alive()) trySignal(pid, 'SIGTERM');
    await until(() => alive().length === 0, { everyMs: 50 });
    rmSync(root, { recursive: true, force: true });
  });

  /** Resolves to all output of the line, and a last line such as `exit 1`. */
  const attempt = async (folder: string, line: string): Promise<string> => {
    const options = { cwd: join(root, folder), env, extendEnv: false, stdin: 'ignore' } as const;
    return withoutAirPlay((await execa('bash', ['-c', `{ ${line}\n} 2>&1; echo "exit $?"`], options)).stdout);
  };
  const succeed = async (folder: string, line: string): Promise<string> => {
    const output = await attempt(folder, line);
    expect(output, line).toMatch(/exit 0$/);
    return output.replace(/\n?exit 0$/, '');
  };
  return {
    root,
    attempt,
    succeed,
    has: (path: string): boolean => existsSync(join(root, path)),
    status: async (folder: string): Promise<RunStatus> =>
      JSON.parse(await succeed(folder, 'clusterctl status --json 2>/dev/null')),
    /** Installs a copy of clusterctl as `$ROOT/installed/bin/clusterctl`. */
    install(): void {
      for (const part of ['bin', 'dist', 'package.json'])
        cpSync(join(repository, part), join(root, 'installed', part), { recursive: true });
      mkdirSync(join(root, 'installed/node_modules'));
      symlinkSync(join(repository, 'node_modules/@lydell'), join(root, 'installed/node_modules/@lydell'));
    },
  };
}

export const commitAll =
  'git init -q && git config user.name t && git config user.email t@example.com && git add -A && git commit -qm all';
