/** `clusterctl test`: runs a command while everything is up, and leaves nothing behind. */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { Run, workplace } from '../supervisor-harness.ts';

const place = workplace();
let temporary = '';
beforeEach(() => {
  temporary = join(place.cwd, 'tmp');
  mkdirSync(temporary);
  writeFileSync(join(place.cwd, 'Procfile'), 'web: echo up; exec sleep 1000\n');
});

/** The folders where a run may leave files. */
const ownFolders = () => ({ TMPDIR: temporary, XDG_STATE_HOME: join(place.cwd, 'state') });
const logs = () => readdirSync(join(place.cwd, 'state/clusterctl'));

function test(...words: readonly string[]): Run {
  return place.run(['test', ...words], { ...ownFolders() });
}

function nothingIsLeftOf(run: Run): void {
  expect(run.survivors()).toEqual([]);
  expect(readdirSync(temporary)).toEqual([]);
  expect(logs()).toEqual([]);
}

it('runs a command beside the processes, twice at once in one folder, and passes its exit code on', async () => {
  const line = 'echo $CLUSTERCTL_PORT_WEB; clusterctl run list; sleep 1000 & exit 7';
  const path = `${join(place.installation.folder, 'bin')}:${process.env['PATH']}`;
  const runs = [1, 2].map(() => place.run(['test', '--', line], { ...ownFolders(), PATH: path }));
  const ended = await Promise.all(runs.map((run) => run.ended));
  expect(ended.map(({ code }) => code)).toEqual([7, 7]);
  const output = runs.map(({ lines }) => lines);
  expect(output).toEqual([1, 2].map(() => [expect.stringMatching(/^\d+$/), 'web']));
  expect(output[0]?.[0]).not.toBe(output[1]?.[0]);
  for (const run of runs) nothingIsLeftOf(run);
});

it('fails at a crash, but not at a fault, a stop or a task', async () => {
  const wait = 'until test -e go; do sleep 0.1; done';
  const entries = [
    `worker: ${wait}; exit 3`,
    `task: ${wait}`,
    ...['web', 'db', 'idle'].map((name) => `${name}: exec sleep 1000`),
  ];
  writeFileSync(join(place.cwd, 'Procfile'), entries.join('\n'));
  const commands = ['wait --for exit worker task', 'fault kill web', 'stop db'];
  const run = test('--', ['touch go', ...commands.map((words) => `${place.installation.bin} ${words}`)].join(' && '));

  expect((await run.ended).code).toBe(1);
  expect(run.stderr.match(/warning: .*/g)).toEqual([expect.stringMatching(/worker exited with code 3.*--keep/)]);
});

it('a failed command is followed by the faults, the exits and the last lines, but not by the shutdown', async () => {
  const web = "trap 'echo bye; exit' TERM; until test -e go; do sleep 0.05; done; echo no table orders; touch logged";
  writeFileSync(join(place.cwd, 'Procfile'), `web: ${web}; sleep 1000 & wait\ndb: exec sleep 1000`);
  const run = test(
    `${place.installation.bin} fault kill db; touch go; until test -e logged; do sleep 0.05; done; exit 7`,
  );

  expect((await run.ended).code).toBe(7);
  expect(run.stderr).toMatch(/db is killed.*\n.*db terminated by SIGKILL\n {2}web \| no table orders\n.*--keep/);
  expect(run.stderr + run.stdout).not.toContain('bye');
});

it('names the process that is not ready and its check while the test waits, at an interrupt, and at the timeout', async () => {
  writeFileSync(join(place.cwd, 'Procfile'), 'web: exec sleep 1000\ndb: echo wrong password; exec sleep 1000');
  writeFileSync(
    join(place.cwd, 'clusterctl.yaml'),
    'processes: { web: { dependsOn: [db] }, db: { ready: { log: listening } } }',
  );
  const [waiting, late] = [test('--timeout', '1h', 'true'), test('--timeout', '2s', 'true')];
  await waiting.complained(/db is waiting for .*listening/);

  expect([(await waiting.endBy('SIGTERM')).code, (await late.ended).code]).toEqual([143, 124]);
  expect(waiting.stderr).toMatch(/interrupted while db is waiting for .*listening/);
  for (const { stderr } of [waiting, late])
    expect(stderr).toMatch(/db is waiting for .*listening.*db \| wrong password/s);
});

it('refuses an empty command', async () => {
  expect((await test('--', ' ').ended).code).toBe(2);
});

it('does not run the command if something cannot start, and says what', async () => {
  writeFileSync(join(place.cwd, 'Procfile'), 'web: echo no port; exit 4\n');
  const run = test('touch', 'ran');
  expect((await run.ended).code).toBe(1);
  expect(run.stderr).toMatch(
    /^clusterctl: web exited with code 4, so not everything can be ready\n {2}no port\nclusterctl: the last events /,
  );
  expect(existsSync(join(place.cwd, 'ran'))).toBe(false);
  nothingIsLeftOf(run);
});

it('ends everything when it is told to end, or killed', async () => {
  const told = test('echo running; exec sleep 1000');
  await told.seen(/running/);
  expect((await told.endBy('SIGTERM')).code).toBe(143);
  nothingIsLeftOf(told);

  writeFileSync(join(place.cwd, 'clusterctl.yaml'), 'processes: { web: { ready: { log: never } } }\n');
  const early = test('true');
  await until(() => early.survivors().some((one) => one.includes('sleep 1000')), { everyMs: 10 });
  expect((await early.endBy('SIGINT')).code).toBe(130);
  nothingIsLeftOf(early);
  rmSync(join(place.cwd, 'clusterctl.yaml'));

  const killed = test('echo running; exec sleep 1000');
  await killed.seen(/running/);
  killed.child.kill('SIGKILL');
  await killed.ended;
  await until(() => [killed.survivors(), readdirSync(temporary), logs()].flat().length === 0, { everyMs: 10 });
});

it('keeps data and logs if it is asked to', async () => {
  const run = test('--keep', '--', 'true');
  expect((await run.ended).code).toBe(0);
  const [, folder = ''] = /clusterctl logs --state-dir (\S+)/.exec(run.stderr) ?? [];
  const shown = place.run(['logs', '--state-dir', folder], ownFolders());
  await shown.ended;
  expect(shown.lines).toContain('web | up');
});

it('tells the command, and the processes beside the etcds, where the etcds are', async () => {
  // The installation of these tests has no etcd, so this test uses the repository's own etcd.
  const bin = resolve(import.meta.dirname ?? '.', '../../../bin/clusterctl');
  writeFileSync(join(place.cwd, 'Procfile'), 'etcd: etcd\nweb: echo at $CLUSTERCTL_ENDPOINTS; exec sleep 1000\n');
  const line = `echo at $CLUSTERCTL_ENDPOINTS; ${bin} logs web.1 -n 1; ${bin} endpoints; ${bin} endpoints --shell`;
  const args = ['test', '-m', 'etcd=2,web=1', line];
  const run = new Run({ ...place.installation, bin }, { cwd: place.cwd, args, env: { ...ownFolders() } });
  const { code } = await run.ended;
  const [at = '', ofWeb, ...printed] = run.lines;
  const urls = at.replace('at ', '').split(',');
  expect([run.stderr, code]).toEqual(['', 0]);
  expect(urls).toEqual([1, 2].map(() => expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+$/)));
  expect(ofWeb).toBe(`web.1 | ${at}`);
  expect(printed).toEqual([...urls, `export CLUSTERCTL_ENDPOINTS=${urls.join(',')}`]);
  nothingIsLeftOf(run);
});
