/** `start --detach` and `stop`: scripts use them to begin and end a run without a terminal. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { type Run, workplace } from '../supervisor-harness.ts';

const place = workplace();

async function clusterctl(...args: readonly string[]): Promise<{ readonly run: Run; readonly code: number | null }> {
  const run = place.run(args);
  return { run, code: (await run.ended).code };
}

it('returns when all is ready, and stop ends it', async () => {
  writeFileSync(join(place.cwd, 'Procfile'), 'web: echo up; exec sleep 1000\nonce: true\n');
  const started = await clusterctl('start', '--detach', '--set-ports=false');
  expect([started.run.stderr, started.code]).toEqual(['', 0]);
  expect(started.run.lines).toEqual([expect.stringMatching(/^2 processes are ready under supervisor \d+;/)]);
  expect((await clusterctl('run', 'status')).run.lines).toEqual(['*web', ' once']);

  const again = await clusterctl('start', '--detach');
  expect([again.run.stderr, again.code]).toEqual([
    expect.stringMatching(/Procfile is already running \(process \d+\).*run start NAME/),
    1,
  ]);
  expect((await clusterctl('stop', 'nosuch')).run.stderr).toContain('unknown proc: nosuch');

  // While the fault lasts, no process runs and no client is connected.
  const fault = await clusterctl('fault', 'kill', 'web', '--for', '1s');
  expect(fault.run.lines).toEqual([expect.stringMatching(/^f1: web is killed .* for 1s \(after/)]);
  expect((await clusterctl('wait', 'web', '--timeout', '20s')).code).toBe(0);

  expect((await clusterctl('stop')).code).toBe(0);
  expect(started.run.survivors()).toEqual([]);
  expect((await clusterctl('stop')).code).toBe(1);
});

it('says why it cannot be ready, with the last words of the one at fault, and leaves nothing', {
  tags: 'slow',
}, async () => {
  writeFileSync(join(place.cwd, 'Procfile'), 'web: exec sleep 1000\ndb: echo no disk >&2; exit 3\n');
  const { run, code } = await clusterctl('start', '--detach', '--set-ports=false');
  expect([run.stderr, code]).toEqual([
    'clusterctl: db exited with code 3, so not everything can be ready\n  no disk\n',
    1,
  ]);
  expect(run.survivors()).toEqual([]);
});

it('ends what it has started when it is interrupted, or when the time is over', { tags: 'slow' }, async () => {
  writeFileSync(join(place.cwd, 'Procfile'), 'web: exec sleep 1000\n');
  writeFileSync(join(place.cwd, 'clusterctl.yaml'), 'processes: { web: { ready: { log: never } } }\n');
  const late = await clusterctl('start', '--detach', '--deadline', '300ms');
  expect([late.run.stderr, late.code]).toEqual([expect.stringContaining('waiting for a line that matches'), 124]);

  const interrupted = place.run(['start', '--detach']);
  await until(() => interrupted.survivors().some((one) => one.includes('sleep 1000')), { everyMs: 10 });
  expect((await interrupted.endBy('SIGINT')).code).toBe(130);
  expect(interrupted.survivors()).toEqual([]);
});
