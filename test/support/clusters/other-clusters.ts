/** Runs the examples with other clusters than etcd, from a copy of the package, and never as root. */
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, type TestContext } from 'vitest';
import { causesOf } from '../../../src/chaos/evidence/causes.ts';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { whyNoTap } from '../faults/tap.ts';

const root = join(import.meta.dirname, '../../..');
const nobody = 65_534;

interface Example {
  readonly name: string;
  readonly how: string;
  /** A command that succeeds if its programs are installed. */
  readonly needs: string;
  /** The only thing that may fail. */
  readonly cause?: RegExp;
  /** A file, and the start of the line in it that a comment sign has turned off. */
  readonly mend?: readonly [string, string];
  /** The exit code when its history is checked as linearizable. */
  readonly asLinearizable?: number;
}

const zookeeper = { name: 'zookeeper', needs: 'test -e /usr/share/java/zookeeper.jar && python3 -c "import kazoo"' };
const raft = { name: 'raft-kv', needs: 'python3 -c "import pysyncobj"' };

/** Succeeds if NATS 2.10 or newer is installed. */
export const needsNats = "nats-server -v | grep -E 'v2[.][1-9][0-9]'";

export const otherClusters: readonly Example[] = [
  { name: 'nats', how: 'keeps its queue', needs: needsNats },
  { name: 'sentinel', how: 'loses elements', needs: 'command -v valkey-server', cause: /^lost elements: / },
  { name: 'patroni', how: 'keeps its set', needs: 'command -v patroni' },
  { ...zookeeper, how: 'is only sequential', asLinearizable: 1 },
  { ...zookeeper, how: 'is linearizable if reads write first', mend: ['client.py', 'zk.set'], asLinearizable: 0 },
  { ...raft, how: 'has a stale read', cause: /^linearizability: no order/ },
  { ...raft, how: 'is mended by one line', mend: ['store.py', '@replicated_sync'] },
];

/** Debian's Python comes first, because it has the modules. */
const PATH = `${dirname(process.execPath)}:/usr/bin:${process.env['PATH']}:/usr/sbin`;

export async function endsAsDocumented({ name, needs, cause, mend, asLinearizable }: Example, { skip }: TestContext) {
  if (whyNoTap !== null) skip(whyNoTap);
  if ((await execa(needs, { shell: true, env: { PATH }, reject: false })).failed) skip(`needs: ${needs}`);
  const { cwd, clusterctl } = unprivilegedProject();
  await clusterctl`package/bin/clusterctl chaos init --from ${name}`;
  if (mend !== undefined) {
    const file = join(cwd, name, mend[0]);
    writeFileSync(file, readFileSync(file, 'utf8').replace(`# ${mend[1]}`, mend[1]));
  }
  const { stdout, stderr, exitCode } =
    await clusterctl`package/bin/clusterctl chaos run ${name}/${name}.yaml --json --report evidence`;
  const results: readonly ScenarioResult[] = stdout === '' ? [] : JSON.parse(stdout).scenarios;
  const causes = results.flatMap(causesOf).map((cause) => `${cause.name}: ${cause.detail}`);
  expect({ exitCode, causes }, `${stderr}\nthe evidence is in ${cwd}`).toEqual(
    cause === undefined ? { exitCode: 0, causes: [] } : { exitCode: 1, causes: [expect.stringMatching(cause)] },
  );
  if (asLinearizable !== undefined) {
    const checked =
      await clusterctl`package/bin/clusterctl chaos check evidence/history.jsonl --consistency linearizable`;
    expect(checked.exitCode, `${checked.stdout}\nthe evidence is in ${cwd}`).toBe(asLinearizable);
  }
  rmSync(cwd, { recursive: true });
}

/** Returns a new folder with a copy of the package in `package`, and a runner for commands there that is not root. */
export function unprivilegedProject() {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-other-'));
  chmodSync(cwd, 0o777);
  for (const part of ['bin', 'dist', 'examples', 'package.json'])
    cpSync(join(root, part), join(cwd, 'package', part), { recursive: true, filter: (path) => !path.endsWith('/sim') });
  const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : {};
  const env = { PATH, HOME: cwd, CLUSTERCTL_TAP: 'on' };
  const clusterctl = execa({ cwd, env, extendEnv: false, reject: false, ...user });
  return { cwd, clusterctl };
}
