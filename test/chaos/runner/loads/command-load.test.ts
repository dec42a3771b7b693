import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { shellWord } from '../../../../src/base/shell/shell-word.ts';
import { historyClock } from '../../../../src/chaos/clock.ts';
import { Program } from '../../../../src/chaos/runner/context/program.ts';
import type { StepContext } from '../../../../src/chaos/runner/context/step-context.ts';
import { commandLoad } from '../../../../src/chaos/runner/loads/command-load.ts';
import { until } from '../../../support/until.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function contextIn(cwd: string): StepContext {
  return {
    start: (command: string, name: string, env: Readonly<Record<string, string>>) =>
      new Program(
        { command, cwd, env: { ...process.env, ...env }, log: join(folder, name), tag: 'user-load-test' },
        historyClock,
      ),
    end: (program: Program) => program.end(1_000),
  } as unknown as StepContext;
}

/**
 * Starts a load with this SIGTERM handler, and resolves when it is ready for the signal. The last process of the load
 * writes the history, because a shell can lose a signal that arrives while it forks or execs.
 */
async function startLoad(handler: string, history: string, cwd: string, graceMs?: number) {
  const script = `process.on('SIGTERM', () => { ${handler} });
    setTimeout(() => {}, 60_000);
    fs.writeFileSync(process.env.CLUSTERCTL_HISTORY, '{}');`;
  const command = `${shellWord(process.execPath)} -e ${shellWord(script)}; true`;
  const load = commandLoad(command, { context: contextIn(cwd), history, seed: 1 }, graceMs);
  onTestFinished(() => load.close());
  await load.start();
  await until(() => existsSync(history));
  return load;
}

it('rejects the history of a load that had to be killed', async () => {
  const load = await startLoad('', join(folder, 'h'), folder, 100);
  await expect(load.finish()).rejects.toThrow('its history may be cut short');
});

it('reports a load that crashes in its final reads', async () => {
  const load = await startLoad('console.log("no answer"); process.exit(1)', join(folder, 'h'), folder);
  await expect(load.finish()).rejects.toThrow('exited with code 1: no answer');
});

it('resolves a relative history path for a load that runs in another folder', async () => {
  const cwd = join(folder, 'project/chaos/own');
  mkdirSync(cwd, { recursive: true });
  const load = await startLoad('process.exit(0)', relative('', join(folder, 'h')), cwd);
  await expect(load.finish()).resolves.toBeUndefined();
});
