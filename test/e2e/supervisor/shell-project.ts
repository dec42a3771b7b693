/** A project in a temporary folder, in which a test types lines for bash. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { until } from '../../support/until.ts';

const root = join(import.meta.dirname, '../../..');

export function project() {
  const cwd = mkdtempSync(join(tmpdir(), 'ctl-'));
  const env = { PATH: `${root}/bin:${process.env['PATH']}`, XDG_STATE_HOME: cwd, XDG_RUNTIME_DIR: cwd };
  const bash = (line: string) => execa('bash', ['-c', line], { cwd, env, all: true, reject: false, stdin: 'ignore' });
  onTestFinished(async () => {
    await bash('clusterctl stop');
    rmSync(cwd, { recursive: true, force: true });
  });
  writeFileSync(join(cwd, 'seen'), '');
  const seen = (): readonly string[] => readFileSync(join(cwd, 'seen'), 'utf8').split('\n').slice(0, -1);
  return {
    bash,
    write: (file: string, text: string) => writeFileSync(join(cwd, file), `${text}\n`),
    async succeed(line: string): Promise<string> {
      const { exitCode, all } = await bash(line);
      expect(exitCode, `${line}: ${all}`).toBe(0);
      return all;
    },
    /** Resolves to the value that the nth start of `web` has got. */
    async valueAt(start: number): Promise<string | undefined> {
      await until(() => seen().length >= start, { what: `start ${start}` });
      return seen()[start - 1];
    },
  };
}

/** Returns an entry that appends the value to the file `seen` at each start. */
export const web = (value: string): string => `web: echo "${value}" >> seen; [ -n "$ONCE" ] || exec sleep 1000`;
