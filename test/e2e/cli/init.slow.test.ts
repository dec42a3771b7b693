/** `clusterctl init` in projects of several kinds. */

import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { project } from '../supervisor-project.ts';

const here = project();
const read = (file: string) => readFileSync(join(here.cwd, file), 'utf8');
const init = async () => JSON.parse((await here.command('init', '--json'))[0]);

it('writes a stack that does what process-compose.yaml says', async () => {
  here.write({
    '.env': 'WHO=world\n',
    'process-compose.yaml': `processes:
  prepare:
    command: |
      # It's a script.
      for PORT in a b; do
        printf $$PORT >> made
      done
  greet:
    command: '[[ -f made ]] && echo "$$TEXT $(cat made) {{.PC_REPLICA_NUM}}"'
    environment: ['TEXT="hello" \${WHO}']
    replicas: 2
    depends_on: { prepare: { condition: process_completed_successfully } }
`,
  });
  expect(await init()).toMatchObject({
    written: ['Procfile', 'clusterctl.yaml', 'clusterctl.schema.json'],
    notCarriedOver: [],
    missing: [],
  });
  const [output, errors] = await here.command('start');
  expect(errors).toBe('');
  for (const replica of [0, 1]) expect(output).toContain(`| "hello" world ab ${replica}\n`);
});

it('overwrites nothing, and says which Procfile to start', async () => {
  const files = { Procfile: 'web: production\n', 'Procfile.dev': 'release: true\n', 'clusterctl.yml': '# mine\n' };
  here.write(files);
  const [output] = await here.command('init');
  expect(output).toMatch(/clusterctl.yml exists already.*finished.*Next: clusterctl start -f Procfile.dev\n$/s);
  expect(Object.fromEntries(readdirSync(here.cwd).map((file) => [file, read(file)]))).toEqual(files);
});

it('keeps start from running a release entry, which runs when it is named', async () => {
  here.write({ Procfile: 'web: echo up\nrelease: : > .env\n', '.env': 'SECRET=1\n' });
  await init();
  expect((await here.command('start'))[0]).toContain('web | up');
  expect(read('.env')).toBe('SECRET=1\n');
  await here.command('start', 'release');
  expect(read('.env')).toBe('');
});

it('keeps restart from repeating the release entry, and from warning about another one-off entry', async () => {
  here.write({ Procfile: 'web: exec sleep 600\nassets: true\nrelease: echo ran >> releases\n' });
  await init();
  const run = here.run('start');
  await run.seen(/assets \| exited/);
  await here.command('run', 'start', 'release');
  await run.seen(/release \| exited/);
  expect(await here.command('restart')).toEqual([expect.any(String), '', 0]);
  expect(read('releases')).toBe('ran\n');
});

it('runs Procfile.dev itself, on the port of .env', async () => {
  const [port] = await freePorts(1);
  here.write({ 'Procfile.dev': 'web: echo old\n', '.env': `PORT=${port}\n` });
  expect((await init()).written).toEqual(['clusterctl.yaml', 'clusterctl.schema.json']);
  here.write({ 'Procfile.dev': 'web: echo got $PORT\n' });
  expect((await here.command('start'))[0]).toContain(`got ${port}`);
});

it('leaves env files and the port to an application that loads them itself', async () => {
  const dev = `node --env-file=.env --env-file=.env.local -p "process.env.SHOP + ' ' + process.env.PORT"`;
  here.write({
    'package.json': JSON.stringify({ scripts: { dev } }),
    '.env': 'SHOP=shared\nPORT=1\n',
    '.env.local': 'SHOP=mine\n',
  });
  await init();
  expect((await here.command('start'))[0]).toContain('mine 1\n');
  expect((await here.command('exec', 'echo "[$SHOP]"'))[0]).toBe('[]\n');
});

it('declares services without their passwords', async () => {
  here.write({
    'manage.py': '',
    '.env': 'DATABASE_URL=postgres://shop:hunter2@localhost/shop\n',
    'compose.yaml': 'services: { redis: { ports: ["6380:6379"], environment: [PASSWORD=hunter2] } }',
  });
  const result = await init();
  expect(result.notCarriedOver).toEqual([expect.stringContaining('docker compose up')]);
  expect(read('clusterctl.yaml')).toContain('redis: localhost:6380\n  db: { env: DATABASE_URL, envFile: [ .env ] }');
  expect(read('clusterctl.yaml') + JSON.stringify(result)).not.toContain('hunter2');
});

it("does not declare the application's own Compose port as a service", async () => {
  here.write({
    Procfile: 'web: true\n',
    'go.mod': 'module example.com/acme/letters\n',
    'compose.yaml':
      'services: { app: { image: acme/letters, ports: ["9000:9000"] }, db: { image: postgres, ports: ["5432:5432"] } }',
  });
  expect((await init()).services).toEqual(['db']);
});

it('finds applications in subfolders', async () => {
  here.write({
    'api/manage.py': '',
    'apps/shop/package.json': '{"scripts":{"dev":"vite --port 4321"}}',
    'pnpm-lock.yaml': '',
  });
  await init();
  expect(read('Procfile')).toBe('api: python3 -u manage.py runserver $PORT\nshop: pnpm run dev\n');
  expect(read('clusterctl.yaml')).toContain('  shop:\n    cwd: apps/shop\n    port: 4321\n');
});

it('lists what is missing, but not what a command may make', async () => {
  here.write({
    'Procfile.dev': 'a: cd gone && env A="b c" no-such-tool\nb: ./script\nc: sh make.sh && ./made\nd: etcd\n',
    script: '#!/usr/bin/env no-such-tool\n',
    '.env.example': '',
  });
  chmodSync(join(here.cwd, 'script'), 0o755);
  expect((await init()).missing).toEqual([
    'the folder gone (for a)',
    'the program no-such-tool (for a, b)',
    '.env: copy .env.example, and fill it in',
  ]);
});

it.each([
  ['notes.txt', '', 'found nothing to run', 1],
  ['package.json', '{"scripts":', 'package.json: expected a JSON object', 2],
  ['mprocs.yaml', 'procs: [a]', 'mprocs.yaml:1:8: procs: expected processes', 2],
])('writes nothing beside a useless %s', async (file, content, error, code) => {
  here.write({ [file]: content });
  expect(await here.command('init')).toEqual(['', expect.stringContaining(error), code]);
  expect(readdirSync(here.cwd)).toEqual([file]);
});
