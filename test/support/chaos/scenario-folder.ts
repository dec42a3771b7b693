/** Runs a scenario with the built program, in a folder of its own. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import type { TestContext } from 'vitest';

const program = join(import.meta.dirname, '../../../bin/clusterctl');

/** Writes the files, and a scenario that runs their Procfile. The folder is removed after the test. */
export function scenarioFolder(
  { onTestFinished }: TestContext,
  files: Readonly<Record<string, string>>,
  scenario: string,
) {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const all = { ...files, 's.yaml': `cluster: { procfile: Procfile }\n${scenario}` };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(cwd, name), text);
  const options = { cwd, env: { PYTHONUNBUFFERED: undefined }, reject: false, all: true } as const;
  return {
    cwd,
    lint: () => execa(program, ['chaos', 'lint', 's.yaml'], options),
    /** Resolves to all output, and a last line such as `exit 1`. */
    async run(...flags: readonly string[]): Promise<string> {
      const { all: output, exitCode } = await execa(
        program,
        ['chaos', 'run', 's.yaml', '--report', 'evidence', ...flags],
        options,
      );
      return `${output}\nexit ${exitCode}`;
    },
  };
}
