/** `fsync: false`, judged by the system calls of everything that a cluster consists of. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster } from 'clusterctl';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { clientOf, exitCodeOf, memberOf, scratchFolder } from '../../support/clusters/clusters.ts';
import { programOnPath } from '../../support/real-etcd/real-etcd.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const clusterctl = join(root, 'bin/clusterctl');
const puts = 20;
const write = `for (let at = 0; at < ${puts}; at++) {
  const answer = await fetch(endpoint + '/v3/kv/put', { method: 'POST', body: '{"key":"YQ=="}' });
  if (!answer.ok) throw new Error(await answer.text());
}`;

/** strace can abort with this error if a process exits while it is being stopped. The trace is incomplete then. */
const abortedTrace = /^strace: ptrace\(PTRACE_LISTEN,/m;
const attemptsMax = 3;

/** Resolves to the number of syncs of a program and all its children. */
async function syncsOf(...words: string[]): Promise<number> {
  const calls = 'trace=fsync,fdatasync,sync,syncfs,sync_file_range,msync';
  for (let attempt = 1; ; attempt++) {
    const cwd = scratchFolder();
    const flags = ['-f', '--seccomp-bpf', '-e', calls, '-o', 'trace'];
    const { exitCode, stderr, all } = await execa('strace', [...flags, ...words], { cwd, reject: false, all: true });
    if (abortedTrace.test(stderr) && attempt < attemptsMax) continue;

    expect(exitCode, all).toBe(0);
    return readFileSync(join(cwd, 'trace'), 'utf8').match(/sync\w*\(/g)?.length ?? 0;
  }
}

describe.skipIf(programOnPath('strace') === null)('syncs (needs strace)', () => {
  const ofLibrary = (options: object) =>
    syncsOf(
      process.execPath,
      '-e',
      `require(${JSON.stringify(join(root, 'dist/index.js'))}).startCluster(${JSON.stringify(options)}).then(async (cluster) => {
        const [endpoint] = cluster.endpoints;
        ${write}
        await cluster.change({ defrag: 'etcd1' });
        await cluster.restart('etcd1');
        await cluster.reset();
        await cluster.close();
      })`,
    );

  it.each([true, false])('are made by default, and not at all with fsync: false (processes: %s)', async (processes) => {
    expect(await ofLibrary({ processes, members: 1 })).toBeGreaterThan(puts);
    expect(await ofLibrary({ processes, members: 2, fsync: false })).toBe(0);
  });

  it('are not made under clusterctl test --fsync=false', async () => {
    const program = `const endpoint = process.env.CLUSTERCTL_ENDPOINTS; ${write}`;
    const command = ['--members', '1', '--', process.execPath, '--input-type=module', '-e', program];
    expect(await syncsOf(clusterctl, 'test', ...command)).toBeGreaterThan(puts);
    expect(await syncsOf(clusterctl, 'test', '--fsync=false', ...command)).toBe(0);
  });

  it('are not made in a scenario with fsync: false', async () => {
    const file = join(scratchFolder(), 'quick.yaml');
    writeFileSync(file, 'cluster: { members: 1, fsync: false }\nsteps:\n  - fault: compact\n');
    expect(await syncsOf(clusterctl, 'chaos', 'run', file)).toBe(0);
  });
});

it('without syncs, a power failure is refused, and a disk still fails where the member would sync', async () => {
  await using cluster = await startCluster({ members: 1, fsync: false });
  await expect(cluster.kill('etcd1', { loseUnsynced: true })).rejects.toThrow('makes no syncs');
  await cluster.disk('etcd1', { fail: 'EIO' });
  expect(await clientOf(memberOf(cluster, 0)).put('colour', 'green', 2_000)).toMatchObject({ ok: false });
  expect(await exitCodeOf(cluster, 'etcd1')).toBe(1);
});

it.each([
  ['web: sleep 60', 'fsync can be turned off only for etcd, and none runs here'],
  [
    'db: etcd --listen-client-urls unix://c:1 --advertise-client-urls unix://c:1 --listen-peer-urls unix://p:1',
    'db.fsync: it can be turned off only for generated clusters',
  ],
  ['etcd: etcd --unsafe-no-fsync=false', 'fsync: false conflicts with --unsafe-no-fsync=false: remove one of the two'],
])('fsync: false is refused for the Procfile %s', async (line, message) => {
  const procfile = join(scratchFolder(), 'Procfile');
  writeFileSync(procfile, `${line}\n`);
  await expect(startCluster({ procfile, fsync: false })).rejects.toThrow(message);
});

it('a scenario without syncs cannot have a power failure', async () => {
  const file = join(scratchFolder(), 'power.yaml');
  writeFileSync(file, 'cluster: { fsync: false }\nsteps:\n  - fault: kill leader --lose-unsynced\n');
  const { exitCode, all } = await execa(clusterctl, ['chaos', 'lint', file], { reject: false, all: true });
  expect([exitCode, all]).toEqual([2, expect.stringContaining('power.yaml:3:12: ')]);
  expect(all).toContain('makes no syncs');
});
