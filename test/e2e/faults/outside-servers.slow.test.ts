/** A process fault does not claim to have hit a server that is outside its entry. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { project } from '../supervisor-project.ts';

const { write, run, command } = project();
const server = `require('http').createServer((_, response) => response.end()).listen(process.argv[2], '127.0.0.1')`;

/** Starts the entry `db`, and then a server of this process, as a service manager would. Resolves when `db` is ready. */
async function startBeside(db: string, settings: string, port: number, respond: RequestListener = (_, to) => to.end()) {
  write({
    Procfile: `db: echo launched; ${db}\nafter: echo running; sleep 100`,
    'server.cjs': server,
    'clusterctl.yaml': `processes: { db: ${settings}, after: { dependsOn: [db] } }`,
  });
  const started = run('start', '--base-port=auto');
  await started.seen(/launched/);
  const outside = createServer(respond).listen(port, '127.0.0.1');
  onTestFinished(() => void outside.close().closeAllConnections());
  await once(outside, 'listening');
  await started.seen(/\| running/);
}

it.each(['{ port: @ }', '{ ready: { port: @ } }', '{ ready: { exec: "true -p @" } }'])(
  'no false pass: faults are refused if another program has the port of %s',
  async (settings) => {
    const [port = 0] = await freePorts(1);
    await startBeside('sleep 100', settings.replace('@', String(port)), port);
    for (const fault of ['kill db', 'pause db', 'stop db', 'restart db', 'rolling-restart', 'throttle db 20%'])
      expect(await command('fault', ...fault.split(' '))).toEqual([
        '',
        expect.stringContaining(`would miss the server of db: port ${port} is in use by process ${process.pid}`),
        1,
      ]);
    expect((await command('timeline'))[0]).not.toContain('db');
  },
);

it('no false pass: a kill does not count if the entry has only another port', async () => {
  const [port = 0, metrics = 0] = await freePorts(2);
  await startBeside(`node server.cjs ${metrics}`, `{ port: ${port}, ready: { http: / } }`, port);
  await expect.poll(() => fetch(`http://127.0.0.1:${metrics}`)).toBeDefined();
  expect(await command('fault', 'kill', 'db')).toEqual(['', expect.stringContaining('has missed the server of db'), 1]);
});

it('no false pass: faults on Podman are refused, although its client has the port', async () => {
  const [port = 0] = await freePorts(1);
  write({
    Procfile: `db: node podman.cjs ${port}`,
    'podman.cjs': `process.title = 'podman run db'; ${server}`,
    'clusterctl.yaml': `processes: { db: { ready: { port: ${port} } } }`,
  });
  await run('start', '--base-port=auto').seen(/ready/);
  expect(await command('fault', 'kill', 'db')).toEqual(['', expect.stringContaining('would hit only podman'), 1]);
});

it('kills and pauses a server behind a forwarder', async () => {
  const [port = 0, own = 0] = await freePorts(2);
  await startBeside(`node server.cjs ${own}`, `{ port: ${port}, ready: { http: / } }`, port, (_, response) => {
    fetch(`http://127.0.0.1:${own}`).then(
      () => response.end(),
      () => response.writeHead(502).end(),
    );
  });
  for (const fault of ['pause', 'kill']) {
    expect((await command('fault', fault, 'db'))[0]).toMatch(/\(after \d+ ms\)/);
    await command('fault', 'heal', 'all');
  }
});

it('kills a worker that ignores its PORT, which another program has', async () => {
  const [port = 0] = await freePorts(1);
  await startBeside('sleep 100', `{ env: { PORT: "${port}" } }`, port);
  expect((await command('fault', 'kill', 'db'))[0]).toMatch(/\(after \d+ ms\)/);
});

it('kills a replica whose sibling has the shared port', async () => {
  const [port = 0] = await freePorts(1);
  write({
    Procfile: `web: node server.cjs ${port}`,
    'server.cjs': `${server}.on('error', () => setInterval(() => {}, 1000))`,
    'clusterctl.yaml': `processes: { web: { replicas: 2, ready: { port: ${port} } } }`,
  });
  await run('start', '--base-port=auto').seen(/ready/);
  for (const name of ['web.2', 'web.1']) expect((await command('fault', 'pause', name))[0]).toMatch(/\(after \d+ ms\)/);
});
