/** What commands print for programs, and what they say about flags that mean nothing to them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { workplace } from '../supervisor-harness.ts';

const place = workplace();

beforeEach(() => writeFileSync(join(place.cwd, 'Procfile'), 'web: echo hello; sleep 100\n'));

/** Runs a command that must end with `code`, and returns the JSON values on its lines. */
async function json(line: string, code = 0): Promise<unknown[]> {
  const run = place.run(line.split(' '));
  expect((await run.ended).code, run.stderr).toBe(code);
  expect(run.stderr).not.toContain('has no effect');
  return run.lines.map((text) => JSON.parse(text));
}

it('commands that read files print their result as JSON', async () => {
  writeFileSync(join(place.cwd, '.env'), 'A=1\n');
  const definitions = [{ file: '.env', line: 1, name: 'A', value: '1', effect: 'used' }];
  expect(await json('env --explain --output json')).toEqual([
    { version: 1, variables: { A: '1' }, settings: [], definitions },
  ]);
  expect(await json('--version --json')).toEqual([{ name: 'clusterctl', version: expect.any(String) }]);
  expect(await json('export supervisord . --log . --output ndjson')).toEqual([
    { version: 1, written: [expect.stringMatching(/app\.conf$/)], removed: [] },
  ]);
  expect(await json('chaos lint nosuch.yaml --json', 2)).toEqual([
    { version: 1, valid: false, files: [{ file: 'nosuch.yaml', problems: [expect.stringContaining('no such file')] }] },
  ]);
});

it('commands that ask a supervisor print its answer as JSON', async () => {
  const supervisor = place.run(['start', '--json']);
  await supervisor.seen(/"line":"hello"/);
  expect(await json('wait --json')).toMatchObject([{ for: 'ready', reached: true, reason: null }]);
  expect(await json('wait --for exit -t 0 --json', 124)).toMatchObject([
    { reached: false, reason: 'gave up waiting: web is running' },
  ]);
  expect(await json('run list --json')).toEqual([{ version: 1, processes: ['web'] }]);
  expect(await json('stop --json')).toMatchObject([{ pid: supervisor.child.pid }]);
  expect(await json('logs --json --grep ^hello')).toMatchObject([{ process: 'web', line: 'hello' }]);
});

it('a flag without effect gets a warning and changes no exit code, and one from a settings file gets none', async () => {
  writeFileSync(join(place.cwd, '.foreman'), 'timeout: 3\napp: shop\n');
  const run = place.run(['check', '--junit', 'x.xml', '--tty']);
  expect([(await run.ended).code, run.lines]).toEqual([0, ['valid procfile detected (web)']]);
  expect(run.stderr).toBe(
    'clusterctl: warning: --junit has no effect on check\nclusterctl: warning: --tty has no effect on check\n',
  );
});
