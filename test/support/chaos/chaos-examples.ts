/** Runs the ready-made scenarios in examples/chaos with the built programs. */
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

export const examples = readdirSync(`${root}/examples/chaos`).flatMap((file) =>
  file.endsWith('.yaml') ? [file.slice(0, -'.yaml'.length)] : [],
);
/** CI runs these with real etcd on every change, and the others with the long tests. */
export const frequentExamples = ['leader-loss', 'partition-majority', 'torn-wal'];
/** Their faults are within the member. */
export const bundledExamples = ['clock-jump', 'full-disk', 'slow-disk', 'upgrade'];

/** Runs an example, and fails with everything that did not pass. `etcd` is what `--etcd` takes. */
export async function passes(name: string, etcd: string): Promise<void> {
  const args = ['chaos', 'run', `${root}/examples/chaos/${name}.yaml`, '--output', 'json', '--etcd', etcd];
  const { stdout, stderr, exitCode } = await execa(`${root}/bin/clusterctl`, args, {
    reject: false,
    env: { CLUSTERCTL_RECOVERY: '' },
  });
  const scenarios: readonly ScenarioResult[] = stdout === '' ? [] : JSON.parse(stdout).scenarios;
  const bad = scenarios.flatMap(({ steps, checks }) => [...steps, ...checks]).filter((one) => one.outcome !== 'passed');
  // CI keeps no evidence, and shortens a long diff. It tells an inconclusive run from a failed one by the exit code.
  const explanation = [
    ...bad.map((one) => `${one.name}: ${one.detail}`),
    ...scenarios.flatMap(({ output = [] }) =>
      output.flatMap((log) => log.lines.map((line) => `${log.name} | ${line}`)),
    ),
  ];
  expect(exitCode, [...explanation, stderr].join('\n')).toBe(0);
  expect({ bad, stderr }).toEqual({ bad: [], stderr: '' });
}
