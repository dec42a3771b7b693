/** Where watching, restarts, scaling and signals meet each other. */
import { expect, it } from 'vitest';
import { project } from '../supervisor-project.ts';

const { write, run, command, processes } = project();

it('gives every restart and start the current variables, unless the files are broken', async () => {
  write({
    Procfile: 'web: echo "A=$A B=$B"; exec sleep 100\n',
    '.gitignore': '.env',
    '.env': 'A=1',
    'web.env': 'B=1',
    'clusterctl.yaml': 'processes: { web: { envFile: web.env, watch: .env } }',
  });
  const started = run('start', '--exit-on-stop=false');
  await started.seen(/watching 1 file/);
  write({ 'web.env': 'B=2', '.env': 'A=2' });
  await started.seen(/A=2 B=2/);
  write({ 'web.env': 'B=3' });
  await command('run', 'restart', 'web');
  await started.seen(/B=3/);
  await command('run', 'stop', 'web');
  write({ 'web.env': 'B=4' });
  await command('run', 'start', 'web');
  await started.seen(/B=4/);
  write({ 'web.env': 'B="5' });
  await command('run', 'restart', 'web');
  await started.seen(/keeping the old settings: web.env:1:3[\s\S]*B=4/);
});

it('keeps a process down while its migration fails, even on a restart, and starts it when that is mended', async () => {
  write({
    Procfile: 'migrate: sh m.sh\nweb: echo booted; exec sleep 100\n',
    'm.sh': 'exit 1',
    'clusterctl.yaml': 'processes: { migrate: { ready: finished, watch: m.sh }, web: { dependsOn: [migrate] } }',
  });
  const started = run('start');
  await started.seen(/not started/);
  await started.seen(/watching/);
  await command('run', 'restart', 'web');
  await started.seen(/not started[\s\S]*code 1[\s\S]*not started/);
  expect((await processes())[1]?.startedAt).toBeNull();
  write({ 'm.sh': 'exit 0' });
  await started.seen(/booted/);
});

it('scales while a watch waits for code that never becomes ready', async () => {
  write({
    Procfile: 'web: cat code; exec sleep 100\n',
    code: 'listening\n',
    'clusterctl.yaml': 'processes: { web: { replicas: 2, watch: code, ready: { log: listening } } }',
  });
  const started = run('start');
  await started.seen(/(?:ready after[\s\S]*){2}/);
  await started.seen(/watching/);
  write({ code: 'stuck\n' });
  await started.seen(/stuck/);
  expect(await command('run', 'scale', 'web=3')).toEqual(['', '', 0]);
  expect(started.stdout.toString()).not.toContain('timed out after');
});

it('hands the port of a process to its first replica when it has ended', async () => {
  write({ Procfile: `web: trap 'sleep 0.2; exit' TERM; echo on $PORT; sleep 100 & wait\n` });
  const started = run('start', '--base-port', '7300');
  await started.seen(/on 7300/);
  write({ 'clusterctl.yaml': 'processes: { web: { replicas: 2 } }' });
  await command('run', 'reload');
  await started.seen(/web \| exited[\s\S]*web.1 \| on 7300/);
});

it.each([
  ['date >> app.log; exec sleep 100', /app.log is written after each restart: .*ignore/],
  // On a busy machine the writer may pause, which looks like a loop.
  ['while :; do echo hit >> app.log; sleep 0.05; done', /app.log (?:keeps changing|is written).*ignore/],
])('names the file that `%s` writes, and still sees an edit', async (line, advice) => {
  write({ Procfile: `web: cat code; ${line}\n`, code: '', 'clusterctl.yaml': 'defaults: { watch: . }' });
  const started = run('start');
  await started.seen(/watching/);
  write({ 'app.log': '' });
  await started.seen(advice);
  write({ code: 'edited\n' });
  await started.seen(/edited/);
});

it('does not watch under test', async () => {
  write({ Procfile: 'web: sleep 100\n', 'clusterctl.yaml': 'defaults: { watch: . }' });
  await command('test', '--state-dir', 'kept', 'touch code');
  const [log] = await command('logs', '--state-dir', 'kept');
  expect(log).toContain('Starting web');
  expect(log).not.toContain('watching');
});
