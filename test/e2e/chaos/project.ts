/** A project in a temporary folder, for the tests of `clusterctl chaos`. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, type TestContext } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';
import { Run } from '../supervisor-harness.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');

/** The variables of a project whose members recover as they do for users. */
export const defaultRecovery = { CLUSTERCTL_RECOVERY: '' };

export function chaosProject(
  context: TestContext,
  files: Readonly<Record<string, string>>,
  env: Readonly<Record<string, string>> = {},
) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const remove = () => rmSync(folder, { recursive: true, force: true });
  context.onTestFinished(remove);
  mkdirSync(join(folder, 'run'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const start = (words: string): Run =>
    new Run(
      { folder, bin, remove },
      { cwd: folder, args: ['chaos', ...words.split(' ')], env: { ...env, TMPDIR: folder } },
    );
  const read = (file: string): string => readFileSync(resolve(folder, file), 'utf8');
  return {
    folder,
    start,
    read,
    /** Asserts that the first command in the page of a search repeats the first finding in a second checkout, if one does as the page says. */
    async repeatsElsewhere(evidence: string): Promise<void> {
      const { findings }: Exploration = JSON.parse(read(`${evidence}/result.json`));
      const page = read(`${evidence}/report.html`);
      const instructions =
        /"command">clusterctl chaos (run [^<]*)<.*?href="(found\/[^"]*)".*?first (put|save) .*?<code>(.*?)</s;
      const [, words = '', scenario = '', verb, path = ''] = instructions.exec(page) ?? [];
      expect(page).not.toMatch(new RegExp(`"command">[^<]*${RegExp.escape(tmpdir())}|href="file:`));
      expect(read(`${evidence}/summary.md`)).toContain(`clusterctl chaos ${words}`);
      expect(read(`${evidence}/junit.xml`)).toContain(words.replace('run ', ''));
      const other = chaosProject(context, files, env);
      cpSync(resolve(folder, evidence, verb === 'put' ? '.' : scenario), join(other.folder, path), { recursive: true });
      expect(await other.chaos(`${words} --fail-fast`, 1)).toContain(`failed        ${findings[0]?.check}: `);
    },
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
