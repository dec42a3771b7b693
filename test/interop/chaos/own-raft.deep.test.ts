/** The search of the guide "Test your own Raft". client-guides.test.ts runs the whole page, with the tap. */
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, expect, it } from 'vitest';
import { chaosProject } from '../../e2e/chaos/project.ts';

const root = join(import.meta.dirname, '../../..');
/** Debian's Python has the module. */
const python = '/usr/bin/python3';

beforeEach(async ({ skip }) => {
  if ((await execa(python, ['-c', 'import pysyncobj'], { reject: false })).failed) skip('needs python3-pysyncobj');
});

it("the guide's search finds the stale read without the tap", { timeout: 600_000 }, async (test) => {
  const guide = readFileSync(join(root, 'docs/guides/own-raft.md'), 'utf8');
  const files = [...guide.matchAll(/^```\w+ (\S+)\n(.*?)^```$/gms)].map(([, name, text]) => [name, text]);
  const [search = ''] = /(?<=^\$ clusterctl chaos )explore kv\.yaml.*/m.exec(guide) ?? [];
  const env = { CLUSTERCTL_TAP: 'off', PATH: `${dirname(process.execPath)}:${dirname(python)}:${process.env['PATH']}` };
  const { chaos, folder, read } = chaosProject(test, Object.fromEntries(files), env);
  await chaos('init --from raft-kv', 0);
  const [, setting] = /^\$ echo '(.*)' >> clusterctl\.yaml$/m.exec(guide) ?? [];
  appendFileSync(join(folder, 'clusterctl.yaml'), `${setting}\n`);

  const output = await chaos(search, 1);
  expect(output).toContain('kv has twice failed to form behind the relay');
  expect(output).toContain('the check "linearizability" fails');

  const found = readdirSync(join(folder, 'found')).find((name) => name.endsWith('.yaml'));
  expect(read(`found/${found}`)).toContain('realAddresses: true');
});
