/** Sweeps an application that has a bug between two calls, and its twin with APP=fixed. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');

/**
 * Asserts the first finding, that its scenario fails in each of `rounds` runs, and that the mended twin passes. `subject`
 * is a file or flags.
 */
export async function sweepTwins(
  subject: string | readonly string[],
  title: RegExp,
  env: Readonly<Record<string, string>>,
  rounds: number,
): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  using _folder = { [Symbol.dispose]: () => rmSync(cwd, { recursive: true, force: true }) };
  async function chaos(app: string, words: readonly string[], expectedCode: number): Promise<string> {
    const { exitCode, stdout, stderr } = await execa(bin, ['chaos', ...words, '--report=report'], {
      cwd,
      env: { ...env, APP: app },
      reject: false,
    });
    expect(exitCode, `${app}: ${stdout}${stderr}`).toBe(expectedCode);
    return stdout;
  }
  const read = (name: string) => readFileSync(join(cwd, name), 'utf8');

  await chaos('buggy', ['explore', subject].flat(), 1);
  const {
    findings: [finding],
  }: Exploration = JSON.parse(read('report/result.json'));
  expect(finding).toMatchObject({ title: expect.stringMatching(title), runs: 3, failures: 3 });
  expect(finding?.calls?.calls.filter(({ fault }) => fault)).toHaveLength(1);
  const shared = readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((name) => /\.(?!log)\w+$/.test(name));
  expect(shared.filter((name) => read(name).includes('s3cret'))).toEqual([]);

  for (let round = 0; round < rounds; round++) await chaos('buggy', ['run', finding?.file ?? ''], 1);
  await chaos('fixed', ['explore', subject].flat(), 0);
}
