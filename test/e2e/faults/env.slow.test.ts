import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';

const program = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));

it('fault restart warns of a variable that the command sets itself', { timeout: 60_000 }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-env-'));
  const clusterctl = (...words: string[]) => execa(program, words, { cwd, env: { TMPDIR: cwd } });
  onTestFinished(async () => {
    await clusterctl('run', 'stop-all');
    rmSync(cwd, { recursive: true, force: true });
  });
  writeFileSync(join(cwd, 'Procfile'), 'web: VERSION=1 sleep 1000\n');
  await clusterctl('start', '--detach');
  expect((await clusterctl('fault', 'restart', 'web', '--env', 'OTHER=2')).stderr).toBe('');
  const { stderr } = await clusterctl('fault', 'restart', 'web', '--env', 'VERSION=2');
  expect(stderr).toContain('--env VERSION has no effect on web');
});
