/** Runs `clusterctl test` as this user, in a project that is removed afterwards. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { shellWord } from '../../../src/base/shell/shell-word.ts';
import { postgresPrograms } from '../../support/isolation/development-servers.ts';

type Texts = Readonly<Record<string, string>>;

/** Resolves to all output of a line for the shell, and a last line such as `exit 1`. The default Procfile has an idle entry. */
export async function inProject(files: Texts, line: string, env: Texts = {}): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries({ Procfile: 'web: exec sleep 600', ...files }))
    writeFileSync(join(cwd, name), text);
  const PATH = `${process.env['PATH']}:${postgresPrograms}:${join(import.meta.dirname, '../../../bin')}`;
  const { all, exitCode } = await execa('sh', ['-c', line], {
    cwd,
    env: { PATH, ...env },
    reject: false,
    all: true,
    stdin: 'ignore',
  });
  return `${all}\nexit ${exitCode}`;
}

/** The same for `clusterctl test -- sh -ec command`. */
export function test(files: Texts, command: string, env: Texts = {}): Promise<string> {
  return inProject(files, `exec clusterctl test -- sh -ec ${shellWord(command)}`, env);
}
