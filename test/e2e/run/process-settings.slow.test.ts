/** Replicas, ports, groups and variables of `clusterctl.yaml`, in every command that reads the file. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { project } from '../supervisor-project.ts';

const here = project();
const { write, run, command, processes } = here;
const states = async () => (await processes()).map(({ name, state }) => `${name} ${state}`);
const printed = async (...flags: string[]) =>
  (await command('start', '--prefix=false', '--base-port', '7300', ...flags))[0].trimEnd().split('\n').sort();

it('gives replicas their ports, in a run and in an export', async () => {
  write({
    Procfile: 'db: echo $PS $PORT $PORT_PEER $PORT_ADMIN\nweb: echo web $PORT $CLUSTERCTL_PORT_DB_2_PEER\n',
    'clusterctl.yaml': 'processes: { db: { replicas: 2, ports: { peer: auto, admin: 7900 } }, web: { port: 7800 } }',
  });
  expect(await printed()).toEqual(['db.1 7300 7310 7900', 'db.2 7301 7311 7901', 'web 7800 7311']);
  expect(await printed('-m', 'db=1')).toEqual(['db.1 7300 7310 7900']);
  await command('export', 'supervisord', 'out', '--log', 'log');
  expect(readFileSync(join(here.cwd, 'out/app.conf'), 'utf8')).toMatch(/PORT_ADMIN="7901"[\s\S]*PORT="7800"/);
  expect((await command('export', 'compose', 'out', '--image', 'shop'))[1]).toContain('cannot reach a single one');
  expect(readFileSync(join(here.cwd, 'out/compose.yaml'), 'utf8')).toMatch(/replicas: 2[\s\S]*::5010[\s\S]*7800:7800/);
});

it.each([
  ['processes: { a: { port: 5100 } }', 'PORT of a and PORT of b would both be 5100'],
  ['processes: { a: { port: 65535, replicas: 2 } }', 'PORT of a.2 would be 65536'],
  ['processes: { a.2: { replicas: 2 } }', 'a.2 is a single instance'],
  ['groups: { a: [b], c: [d] }', /a is a process[\s\S]*groups.c: there is no process d/],
])('refuses %s, also in clusterctl.yml', async (text, message) => {
  write({ Procfile: 'a: true\nb: true\n', 'clusterctl.yml': text });
  expect(await command('check')).toEqual(['', expect.stringMatching(message), 2]);
});

it('test waits for a named port, and refuses a fixed one that another program has', async () => {
  write({
    Procfile: `web: exec node -e 'net.createServer().listen(process.env.PORT_ADMIN, "127.0.0.1")'\n`,
    'clusterctl.yaml': 'processes: { web: { ports: [admin], ready: { port: $PORT_ADMIN } } }',
  });
  expect((await command('test', 'echo $((CLUSTERCTL_PORT_WEB_ADMIN - CLUSTERCTL_PORT_WEB))'))[0]).toBe('10\n');
  const [port] = await freePorts(1);
  const other = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  write({ 'clusterctl.yaml': `processes: { web: { port: ${port}, ready: port } }` });
  expect(await command('test', 'true')).toEqual(['', expect.stringContaining(`fixed port ${port} is in use`), 1]);
});

it('gives exec in a subfolder the variables of the project', async () => {
  write({ Procfile: 'web: true\n', '.env': 'A=1\n', 'src/main.c': '' });
  expect(await command('exec', '-d', 'src', 'echo $A *')).toEqual(['1 main.c\n', '', 0]);
});

it('takes a group wherever it takes its processes', async () => {
  write({
    Procfile: 'db: sleep 100\ncache: sleep 100\nweb: sleep 100\n',
    'clusterctl.yaml': 'groups: { data: [db, cache], front: [web] }\nprocesses: { web: { dependsOn: [data] } }',
  });
  await run('start', 'data', '--exit-on-stop=false').seen(/Starting cache/);
  await command('run', 'stop', 'data');
  expect(await states()).toEqual(['db stopped', 'cache stopped']);
  await command('run', 'start', 'front');
  await expect.poll(states).toEqual(['db running', 'cache running', 'web running']);
});

it.each(['goreman', 'foreman'])(
  'fills in our variables in all files by the rules of %s, unless they are quoted',
  async (rules) => {
    write({
      Procfile: 'db: true\napi: echo "$SHARED $URL $PW $KEPT $SLIP" $CLUSTERCTL_PORT_BD\n',
      '.env': 'SHARED=at:$PORT\n',
      'api.env': `URL=db:\${CLUSTERCTL_PORT_DB}/app\nPW='a$PORT$PW'\n`,
      'clusterctl.yaml': `processes: { api: { port: 7800, envFile: [api.env, { path: none.env, optional: true }],
      env: { KEPT: \\$PORT, SLIP: $PORT_X } } }`,
    });
    expect(await printed('--env-rules', rules)).toEqual(['at:7800 db:7300/app a$PORT$PW $PORT $PORT_X']);
    const unset = /\$CLUSTERCTL_PORT_BD in the command has no value[\s\S]*\$PORT_X in SLIP has no value/;
    const results = await Promise.all([command('exec', 'api'), command('start'), command('check')]);
    for (const [, output] of results) expect(output).toMatch(unset);
    expect(results[0][0]).toMatch(/^at:7800 \S+ a\$PORT\$PW \$PORT /);
  },
);
