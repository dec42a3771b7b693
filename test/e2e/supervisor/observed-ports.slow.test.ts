/** Where processes listen, and which servers can make them ready. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { project } from '../supervisor-project.ts';

const { write, run, command, processes } = project();

async function serve(port: number): Promise<Server> {
  const server = createServer((_, response) => response.end()).listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return server;
}

it('shows the port of a child process instead of the unused PORT', async () => {
  const [base = 0, port = 0] = await freePorts(2);
  write({
    Procfile: 'web: node server.cjs | cat\nworker: sleep 100',
    'server.cjs': `require('net').createServer().listen(${port}, '127.0.0.1', () => console.log('listening'))`,
  });
  await run('start', `--base-port=${base}`).seen(/listening/);
  expect(await processes()).toMatchObject([
    { port: base, listening: [{ host: 'localhost', port }] },
    { listening: [] },
  ]);
  expect((await command('status'))[0]).toMatch(
    new RegExp(`web +running +yes +\\d+ +${port} .*\nworker +running +yes +\\d+ +- `),
  );
});

it.each(['port', '{ http: / }', '{ exec: "true $PORT" }'])(
  'passes the check %s with a later server outside the run, but not with an earlier one',
  async (check) => {
    const [port = 0] = await freePorts(1);
    const earlier = await serve(port);
    write({
      Procfile: 'db: sleep 100\nseed: echo seeded',
      'clusterctl.yaml': `processes: { db: { ready: ${check} }, seed: { dependsOn: [db] } }`,
    });
    const started = run('start', `--base-port=${port}`);
    await started.seen(new RegExp(`port ${port} was already in use by process ${process.pid}`));
    await once(earlier, 'connection');
    expect(await processes()).toMatchObject([{ ready: false, listening: [] }, { state: 'waiting' }]);
    earlier.close();
    await serve(port);
    await started.seen(/seeded/);
    expect((await processes())[0]).toMatchObject({ ready: true, listening: [{ port }] });
  },
);

it('accepts a running container, unless docker compose fails on its port', async () => {
  const [port = 0] = await freePorts(1);
  await serve(port);
  write({
    Procfile: 'db: sh docker compose up db\nscript: sh db.sh\nclash: sh docker compose up clash\nseed: echo seeded',
    docker: 'test $3 = db || { sleep 0.2; exit 1; }; sleep 100 & wait',
    'db.sh': 'sh docker compose up db',
    'clusterctl.yaml': `defaults: { ready: { port: ${port} } }\nprocesses: { seed: { ready: finished, dependsOn: [db, script] } }`,
  });
  const started = run('start', '--set-ports=false');
  await started.seen(/seeded/);
  await started.seen(/clash \| exited with code 1/);
  expect(started.stdout.toString()).not.toMatch(/clash \| ready/);
});
