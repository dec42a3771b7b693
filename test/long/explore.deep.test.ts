/** `chaos explore` finds the bug of each example application without a hint, and the twin without the bug passes what it has written. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { findOnPath } from '../../src/supervisor/etcd/binary.ts';
import { applications, scenarioOf } from '../support/chaos/chaos-applications.ts';

const bin = join(import.meta.dirname, '../../bin/clusterctl');

it.for(applications)('finds the bug of $name', { timeout: 900_000 }, async ({ name, needs }, { skip }) => {
  if (needs?.every((program) => findOnPath(program, process.env['PATH'] ?? '') === null))
    skip(`needs ${needs.join(' or ')}`);
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-explore-'));
  const chaos = (twin: string, ...words: string[]) =>
    execa(bin, ['chaos', ...words, '--report', `evidence-${twin}`], {
      cwd,
      env: { APP: twin, CLUSTERCTL_RECOVERY: '' },
      reject: false,
    });
  const search = chaos('buggy', 'explore', join(scenarioOf(name), '../explore.yaml'), '--seed', '1', '--for', '5m');
  let file = '';
  for await (const line of search) {
    if (file !== '' || !line.startsWith('✗')) continue;
    file = line.slice(line.lastIndexOf(' ') + 1);
    search.kill();
  }
  expect(file, (await search).stdout).toMatch(/^found\//);
  const runs = await Promise.all(['buggy', 'fixed'].map((twin) => chaos(twin, 'run', file)));
  expect(
    runs.map(({ exitCode }) => exitCode),
    `the evidence is in ${cwd}`,
  ).toEqual([1, 0]);
  rmSync(cwd, { recursive: true });
});
