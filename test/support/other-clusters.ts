/** Runs the examples with other clusters than etcd, from a copy of the package, and never as root. */
import { chmodSync, cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, type TestContext } from 'vitest';
import { causesOf } from '../../src/chaos/evidence/causes.ts';
import type { ScenarioResult } from '../../src/chaos/evidence/result.ts';
import { findOnPath } from '../../src/supervisor/etcd/binary.ts';
import { whyNoTap } from './tap.ts';

const root = join(import.meta.dirname, '../..');
const nobody = 65_534;

/** `cause` is the only thing that may fail. */
export const otherClusters = [
  { name: 'nats', needs: 'nats-server', cause: null },
  {
    name: 'sentinel',
    needs: 'valkey-server',
    cause: /^lost writes: the last acknowledged write to order-\d+ .*was lost/,
  },
  { name: 'patroni', needs: 'patroni', cause: null },
] as const;

export async function endsAsItSays({ name, needs, cause }: (typeof otherClusters)[number], { skip }: TestContext) {
  if (whyNoTap !== null) skip(whyNoTap);
  if (findOnPath(needs, `${process.env['PATH']}:/usr/sbin`) === null) skip(`needs ${needs}`);
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-other-'));
  chmodSync(cwd, 0o777);
  for (const part of ['bin', 'dist', 'examples', 'package.json'])
    cpSync(join(root, part), join(cwd, 'package', part), { recursive: true, filter: (path) => !path.endsWith('/sim') });
  const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : {};
  const env = { PATH: process.env['PATH'] ?? '', HOME: cwd, CLUSTERCTL_TAP: 'on' };
  const clusterctl = execa({ cwd, env, extendEnv: false, reject: false, ...user });
  await clusterctl`package/bin/clusterctl chaos init --from ${name}`;
  const { stdout, stderr, exitCode } =
    await clusterctl`package/bin/clusterctl chaos run ${name}/${name}.yaml --json --report evidence`;
  const results: readonly ScenarioResult[] = stdout === '' ? [] : JSON.parse(stdout).scenarios;
  const causes = results.flatMap(causesOf).map((one) => `${one.name}: ${one.detail}`);
  expect({ exitCode, causes }, `${stderr}\nthe evidence is in ${cwd}`).toEqual(
    cause === null ? { exitCode: 0, causes: [] } : { exitCode: 1, causes: [expect.stringMatching(cause)] },
  );
  rmSync(cwd, { recursive: true });
}
