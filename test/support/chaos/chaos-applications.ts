/** Runs the applications in examples/chaos that come with a bug and without it, with the built programs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, type TestContext } from 'vitest';
import { causesOf } from '../../../src/chaos/evidence/causes.ts';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { findOnPath } from '../../../src/supervisor/etcd/binary.ts';

const root = join(import.meta.dirname, '../../..');

interface Application {
  readonly name: string;
  /** The only thing that may fail with the bug: the name of the step or check, and its detail. */
  readonly cause: RegExp;
  /** It needs one of these programs. */
  readonly needs?: readonly string[];
}

export const applications: readonly Application[] = [
  { name: 'stalled-watch', cause: /^etcdctl put colour green.*: etcd has green, and the page shows red$/ },
  { name: 'black-hole', cause: /^probe page: (still )?down .*: no answer within 2 s$/, needs: ['python3'] },
  { name: 'two-holders', cause: /^probe one-holder: .*: alice prints, but the lock has gone to bob$/ },
  { name: 'lost-answer', cause: /^probe deposit: 1 of \d+ .*: a deposit of 10 has changed the balance by 20$/ },
  { name: 'missed-restore', cause: /^fault restore.*: etcd has 10, and the page shows 20$/ },
  {
    name: 'slow-redis',
    cause: /^probe page: the slowest answer took .*, more than 1 s, from [\d.]+ s$/,
    needs: ['redis-server', 'valkey-server'],
  },
];

/** Each application with its bug, and without. */
export const twins = applications.flatMap((one) => ['buggy', 'fixed'].map((twin) => ({ ...one, twin })));

export function scenarioOf(name: string): string {
  return join(root, 'examples/chaos', name, `${name}.yaml`);
}

/** `etcd` is what `--etcd` takes, and `tap` what CLUSTERCTL_TAP does. */
interface Setting {
  readonly etcd: string;
  readonly tap: 'auto' | 'off';
}

/** Fails unless the fixed twin passes, or the buggy one fails for its reason alone. */
export async function getsItsVerdict(
  { name, cause, needs, twin }: (typeof twins)[number],
  { etcd, tap }: Setting,
  { skip }: TestContext,
): Promise<void> {
  if (needs?.every((program) => findOnPath(program, process.env['PATH'] ?? '') === null))
    skip(`needs ${needs.join(' or ')}`);
  const report = mkdtempSync(join(tmpdir(), 'clusterctl-twin-'));
  const words = ['chaos', 'run', scenarioOf(name), '--json', '--etcd', etcd, '--report', report];
  const options = { reject: false, env: { APP: twin, CLUSTERCTL_TAP: tap, CLUSTERCTL_RECOVERY: '' } };
  const { stdout, stderr, exitCode } = await execa(join(root, 'bin/clusterctl'), words, options);
  const results: readonly ScenarioResult[] = stdout === '' ? [] : JSON.parse(stdout).scenarios;
  const causes = results.flatMap(causesOf).map((one) => `${one.name}: ${one.detail}`);
  const warnings = stderr.replace(/^clusterctl: links: .*\n?/, '');
  expect({ exitCode, causes, warnings }, `the evidence is in ${report}`).toEqual(
    twin === 'fixed'
      ? { exitCode: 0, causes: [], warnings: '' }
      : { exitCode: 1, causes: [expect.stringMatching(cause)], warnings: '' },
  );
  rmSync(report, { recursive: true });
}
