/** A cluster that stands for one that runs elsewhere, and a folder from which clusterctl is pointed at it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ClusterOptions } from 'clusterctl';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { shellWord } from '../../../src/base/shell/shell-word.ts';
import { FaultRun } from '../faults/fault-run.ts';

export const program = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));

/** Everything ends with the test. */
export async function elsewhere(options: ClusterOptions = { members: 3 }) {
  const outside = await FaultRun.start(options);
  onTestFinished(() => outside.close());
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-here-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const variables = Object.entries(outside.variables).map(([name, value]) => `${name}=${shellWord(value)}`);
  const fault = (words: string) => `${variables.join(' ')} ${shellWord(program)} fault ${words}`;
  const heal = fault('heal --all');
  return {
    outside,
    cwd,
    endpoints: outside.clientUrls,
    /** Commands that have their effect. */
    faults: {
      kill: { run: fault('kill "$MEMBER"'), heal },
      pause: { run: fault('pause "$MEMBER"'), heal },
      restart: { run: fault('restart "$MEMBER"') },
      partition: { run: fault('partition --isolate "$MEMBER"'), heal },
    },
    /** Writes a file into the folder, as JSON unless it is a text, and returns its name. */
    write(name: string, content: unknown): string {
      writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content));
      return name;
    },
    /** Runs clusterctl in the folder. */
    run(words: readonly string[], env: Readonly<Record<string, string>> = {}) {
      const own = { XDG_RUNTIME_DIR: cwd, XDG_STATE_HOME: cwd, TMPDIR: cwd, NO_COLOR: '1', ...env };
      const child = execa(program, words, { cwd, env: own, reject: false, all: true });
      onTestFinished(async () => {
        child.kill();
        await child;
      });
      return child;
    },
    /** Runs etcdctl on the cluster, and resolves to its output. */
    async etcdctl(...words: readonly string[]): Promise<string> {
      const { stdout } = await execa(program, ['etcdctl', ...words], { env: outside.variables, cwd });
      return stdout;
    },
  };
}
