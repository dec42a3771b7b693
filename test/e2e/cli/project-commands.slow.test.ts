/** Commands that are typed somewhere in a project, or started with few variables. */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { workplace } from '../supervisor-harness.ts';

const place = workplace('SIGTERM');
const write = (file: string, text: string) => writeFileSync(join(place.cwd, file), text);
const succeeds = { code: 0, stderr: '' };

async function type(line: string, folder: string, env: Record<string, string | undefined> = {}) {
  const cwd = join(place.cwd, folder);
  mkdirSync(cwd, { recursive: true });
  const run = place.run(line.split(' '), env, cwd);
  const { code } = await run.ended;
  return { code, stdout: run.stdout.toString(), stderr: run.stderr };
}

async function started(procfile: string, env = {}) {
  write(procfile, 'web: echo serving; exec sleep 1000\njobs: echo working; exec sleep 1000\n');
  const run = place.run(['start', '-f', procfile], env);
  await run.seen(/serving/);
  await run.seen(/working/);
}

it.each(['Procfile', 'Procfile.mine'])('finds the run of %s from a subfolder, also after its end', async (procfile) => {
  await started(procfile);
  for (const line of ['restart web', 'scale web=2', 'reload'])
    expect(await type(line, 'src/deep')).toMatchObject(succeeds);
  expect((await type('status', 'src')).stdout).toMatch(/^web\.2 +running/m);
  expect(await type('stop', 'src')).toMatchObject(succeeds);
  expect((await type('logs web', 'src')).stdout).toContain('serving');
});

it('does not reach a run from a project inside it, or from below the home', async () => {
  await started('Procfile');
  mkdirSync(join(place.cwd, 'inner'));
  write('inner/Procfile', '');
  expect((await type('stop', 'inner/src')).stderr).toMatch(/no supervisor runs \S+inner\/Procfile/);
  expect((await type('stop', 'music', { HOME: place.cwd })).code).toBe(1);
});

it('finds a run and its logs by HOME alone, but only in a private folder', async () => {
  const HOME = join(place.cwd, 'home');
  const runtime = join(place.installation.folder, 'own');
  await started('Procfile.mine', { HOME, XDG_RUNTIME_DIR: runtime });
  const few = { HOME, TMPDIR: place.installation.folder, XDG_RUNTIME_DIR: undefined, XDG_STATE_HOME: undefined };
  expect(await type('stop', 'src', few)).toMatchObject(succeeds);
  expect((await type('logs', 'src', few)).stdout).toContain('serving');
  chmodSync(join(runtime, 'clusterctl'), 0o755);
  expect((await type('logs', 'src', few)).code).toBe(1);
});

it('takes a group for its processes', async () => {
  write('clusterctl.yaml', 'groups: { back: [jobs] }');
  await started('Procfile');
  expect(await type('wait back', '.')).toMatchObject(succeeds);
  await expect.poll(async () => (await type('logs back', '.')).stdout).toContain('working');
  expect((await type('logs back', '.')).stdout).not.toContain('serving');
});

it('sends no more requests once a ready check has passed, but notices a server that has gone', async () => {
  const [port] = await freePorts(1);
  write(
    'server.cjs',
    `const server = require('node:http').createServer((_, answer) => { console.log('request'); answer.end(); });
server.once('request', () => setTimeout(() => server.close(), 2500)).listen(${port}, '127.0.0.1');
setInterval(() => {}, 1000);`,
  );
  write('Procfile', 'web: node server.cjs\n');
  write('clusterctl.yaml', `processes: { web: { port: ${port}, ready: { http: /, timeout: 1m } } }`);
  const run = place.run(['start']);
  await run.seen(/not ready any more/);
  expect(run.lines.filter((line) => line.endsWith('| request'))).toHaveLength(1);
});
