/** A rolling restart of real members, while clients write. */
import { expect, it } from 'vitest';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { hashesOf, WriteLoad } from '../../support/clients/write-load.ts';
import { bundledEtcd } from '../../support/member/member.ts';
import { Run, workplace } from '../supervisor-harness.ts';

const place = workplace('SIGTERM', async (run) => {
  await expect.poll(() => run.survivors()).toEqual([]);
});

/** Runs one command, and returns its standard output, standard error and exit code. */
async function command(...args: string[]): Promise<[string, string, number | null]> {
  const run = new Run(place.installation, { cwd: place.cwd, args });
  const { code } = await run.ended;
  return [run.stdout.toString(), run.stderr, code];
}

async function status(): Promise<RunStatus> {
  return JSON.parse((await command('status', '--json'))[0]);
}

it('a rolling restart of a cluster under writes loses no acknowledged write', async () => {
  const run = place.run(['start', '--members', '3', '--etcd', bundledEtcd, '--output', 'ndjson']);
  expect(await command('wait', '--members', '3', '--timeout=30s')).toEqual(['', '', 0]);
  const before = (await status()).processes;
  const endpoints = before.map((one) => one.clientUrl ?? '');
  const load = new WriteLoad(endpoints, 8);
  try {
    await load.acknowledges(50);
    const acknowledged = load.acknowledgedWrites;
    expect(await command('run', 'restart', '--rolling')).toEqual(['', '', 0]);
    expect(load.acknowledgedWrites).toBeGreaterThan(acknowledged);
    await load.acknowledges(50);
    await load.stop();
    for (const endpoint of endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
  } finally {
    await load.stop();
    load.close();
  }
  const after = (await status()).processes;
  expect(after.map((one) => [one.restarts, one.ready])).toEqual([
    [1, true],
    [1, true],
    [1, true],
  ]);
  // No two of them were down at the same time.
  const events = run.stdout
    .toString()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter((one) => one.event === 'exited' || one.event === 'process-ready')
    .slice(3)
    .map((one) => `${one.process} ${one.event}`);
  expect(events).toEqual(['etcd1', 'etcd2', 'etcd3'].flatMap((name) => [`${name} exited`, `${name} process-ready`]));
});
