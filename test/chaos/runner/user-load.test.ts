import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Program } from '../../../src/chaos/runner/program.ts';
import type { StepContext } from '../../../src/chaos/runner/step-context.ts';
import { startUserLoad } from '../../../src/chaos/runner/user-load.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it('finds the place for its history, although it runs in the folder of the scenario', async () => {
  const cwd = join(folder, 'project/chaos/own');
  mkdirSync(cwd, { recursive: true });
  const context = {
    start: (command: string, name: string, env: Readonly<Record<string, string>>) =>
      new Program({ command, cwd, env: { ...process.env, ...env }, log: join(folder, name), tag: 'user-load-test' }),
    end: (program: Program) => program.end(1_000),
  } as unknown as StepContext;
  const load = startUserLoad(
    'echo {} > "$CLUSTERCTL_HISTORY"; exec sleep 60',
    relative('', join(folder, 'h')),
    context,
  );
  await expect.poll(() => existsSync(join(folder, 'h'))).toBe(true);
  await load.finish();
});
