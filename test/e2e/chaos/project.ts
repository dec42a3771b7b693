/** A project in a temporary folder, for the tests of `clusterctl chaos`. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, type TestContext } from 'vitest';
import { Run } from '../supervisor-harness.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');

/** The variables of a project whose members recover as they do for users. */
export const defaultRecovery = { CLUSTERCTL_RECOVERY: '' };

export function chaosProject(
  { onTestFinished }: TestContext,
  files: Readonly<Record<string, string>>,
  env: Readonly<Record<string, string>> = {},
) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const remove = () => rmSync(folder, { recursive: true, force: true });
  onTestFinished(remove);
  mkdirSync(join(folder, 'run'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const start = (words: string): Run =>
    new Run(
      { folder, bin, remove },
      { cwd: folder, args: ['chaos', ...words.split(' ')], env: { ...env, TMPDIR: folder } },
    );
  return {
    folder,
    start,
    read: (file: string) => readFileSync(join(folder, file), 'utf8'),
    /** Asserts the exit code, and resolves to all output. */
    async chaos(words: string, expectedCode: number): Promise<string> {
      const run = start(words);
      const { code } = await run.ended;
      const output = `${run.stdout}${run.stderr}`;
      expect(code, output).toBe(expectedCode);
      return output;
    },
  };
}
