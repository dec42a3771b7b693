import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { freeBasePort, freeClientPort } from '../support/machine/ports.ts';

const root = join(import.meta.dirname, '../..');

/** Runs the examples of a page in a new project that has clusterctl and copies of `files`. Rejects with the command that failed. */
export async function runPage(page: string, env: NodeJS.ProcessEnv = {}, files: readonly string[] = []): Promise<void> {
  const parent = mkdtempSync(join(tmpdir(), 'clusterctl-page-'));
  // The spaces break any command with an unquoted path. The state folder of a test is in TMPDIR.
  const cwd = join(parent, 'my app');
  const TMPDIR = join(parent, 'my tmp');
  try {
    for (const folder of [join(cwd, 'node_modules'), TMPDIR]) mkdirSync(folder, { recursive: true });
    symlinkSync(root, join(cwd, 'node_modules/clusterctl'));
    for (const file of files) cpSync(file, join(cwd, basename(file)));
    const own = { PATH: `${root}/bin:${process.env['PATH']}`, XDG_RUNTIME_DIR: parent, XDG_STATE_HOME: parent, TMPDIR };
    const text = readFileSync(join(root, page), 'utf8');
    writeFileSync(join(cwd, 'page.md'), await withFreePorts(text));
    await execa('node', [join(root, 'test/manual/run-page.mjs'), 'page.md'], {
      cwd,
      env: { CLUSTERCTL_RECOVERY: '', ...env, ...own },
    });
  } finally {
    rmSync(parent, { recursive: true, force: true });
  }
}

/** Avoids the default ports, which another test could take between two runs of the page's cluster. */
async function withFreePorts(text: string): Promise<string> {
  return text
    .replace(/(?<=--base-port )\d+/g, String(await freeBasePort(4)))
    .replace(/^\$ clusterctl start --members [1-3]\b/gm, `$& --client-port ${await freeClientPort(3)}`);
}
