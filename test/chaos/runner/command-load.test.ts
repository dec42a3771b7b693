import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { commandLoad } from '../../../src/chaos/runner/loads/command-load.ts';
import { Program } from '../../../src/chaos/runner/program.ts';
import type { StepContext } from '../../../src/chaos/runner/step-context.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function contextIn(cwd: string): StepContext {
  return {
    start: (command: string, name: string, env: Readonly<Record<string, string>>) =>
      new Program({ command, cwd, env: { ...process.env, ...env }, log: join(folder, name), tag: 'user-load-test' }),
    end: (program: Program) => program.end(1_000),
  } as unknown as StepContext;
}

async function startLoad(command: string, history: string, context: StepContext, graceMs?: number) {
  const load = commandLoad(command, { context, history, seed: 1 }, graceMs);
  await load.start();
  return load;
}

it('does not take the history of a load that had to be killed for a whole one', async () => {
  const command = `trap '' TERM; echo {} > "$CLUSTERCTL_HISTORY"; exec sleep 60`;
  const load = await startLoad(command, join(folder, 'h'), contextIn(folder), 100);
  await expect.poll(() => existsSync(join(folder, 'h'))).toBe(true);
  await expect(load.finish()).rejects.toThrow('its history may be cut short');
});

it('notices a load that crashes in its last reads', async () => {
  const load = await startLoad(
    `sh -c 'trap "echo no answer; exit 1" TERM; echo {} > "$CLUSTERCTL_HISTORY"; sleep 60 & wait'; true`,
    join(folder, 'h'),
    contextIn(folder),
  );
  await expect.poll(() => existsSync(join(folder, 'h'))).toBe(true);
  await expect(load.finish()).rejects.toThrow('exited with code 1: no answer');
});

it('finds the place for its history, although it runs in the folder of the scenario', async () => {
  const cwd = join(folder, 'project/chaos/own');
  mkdirSync(cwd, { recursive: true });
  const load = await startLoad(
    'echo {} > "$CLUSTERCTL_HISTORY"; exec sleep 60',
    relative('', join(folder, 'h')),
    contextIn(cwd),
  );
  await expect.poll(() => existsSync(join(folder, 'h'))).toBe(true);
  await load.finish();
});
