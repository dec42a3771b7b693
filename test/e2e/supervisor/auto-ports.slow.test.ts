/** `--base-port auto`, and `basePort` in clusterctl.yaml. */
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { reserveBasePort } from '../../../src/supervisor/ports/checkout-ports.ts';
import { project } from '../supervisor-project.ts';

const place = project();
const { write, run, command } = place;

function checkout(name: string): void {
  write({
    [`${name}/Procfile`]: 'db: node db.cjs\nseed: node seed.cjs',
    [`${name}/db.cjs`]: `require('http').createServer((_, response) => response.end('${name}')).listen(process.env.PORT, '127.0.0.1')`,
    [`${name}/seed.cjs`]: `fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_DB).then(async (response) => console.log('reached', await response.text()))`,
    [`${name}/clusterctl.yaml`]: 'basePort: auto\nprocesses: { db: { ready: port }, seed: { dependsOn: [db] } }',
  });
}

async function start(name: string) {
  const started = run('start', '-d', name);
  await started.seen(new RegExp(`reached ${name}`));
  return { started, port: Number(/Starting db on port (\d+)/.exec(started.stdout.toString())?.[1]) };
}

it('runs two checkouts side by side, and keeps their ports until one is taken', async () => {
  checkout('first');
  checkout('second');
  const [first, second] = await Promise.all([start('first'), start('second')]);
  expect(first.port).not.toBe(second.port);
  await run('start', '-d', 'first', 'seed').seen(new RegExp(`Starting seed on port ${first.port + 100}`));
  await second.started.endBy('SIGTERM');

  const squatter = createServer().listen(second.port, '127.0.0.1');
  onTestFinished(() => void squatter.close());
  await once(squatter, 'listening');
  const moved = await start('second');
  expect(moved.started.stderr).toMatch(new RegExp(`port ${second.port} is in use by .* is now ${moved.port}`));
  await moved.started.endBy('SIGTERM');
  squatter.close();
  expect((await start('second')).port).toBe(moved.port);
});

it.each([
  ['3000', [], /PORT=3000\./],
  ['none', [], /PORT=\./],
  ['none', ['-b', '4000'], /PORT=4000\./],
  ['3000', ['-b', 'auto'], /PORT=[12]\d\d01\./],
])('applies basePort: %s with the flags %j', async (basePort, flags, expected) => {
  write({ Procfile: 'web: echo "PORT=$PORT."', 'clusterctl.yaml': `basePort: ${basePort}` });
  expect((await command('start', ...flags))[0]).toMatch(expected);
});

it('exports the default ports in place of auto, with a warning', async () => {
  write({ Procfile: 'web: serve', 'clusterctl.yaml': 'basePort: auto' });
  expect((await command('export', 'supervisord', 'out'))[1]).toContain('the export uses 5000');
  expect(readFileSync(join(place.cwd, 'out/app.conf'), 'utf8')).toContain('5000');
});

it('reads stored reservations, avoids their ranges, and fails if running checkouts leave no range', async () => {
  const folder = join(place.cwd, 'ports');
  mkdirSync(folder);
  const store = (lastPort: number, pids: number[]) =>
    writeFileSync(
      join(folder, 'other.json'),
      JSON.stringify({ procfile: join(place.cwd, 'other'), basePort: 13_001, lastPort, pids }),
    );
  const reserve = (name: string) =>
    reserveBasePort({ procfile: join(place.cwd, name), offsets: [0], fixedPorts: [] }, folder, expect.unreachable);
  store(27_001, []);
  expect(await reserve('a')).toEqual({ ok: true, value: expect.toSatisfy((port: number) => port > 27_001) });
  store(27_999, []);
  expect(await reserve('b')).toMatchObject({ ok: true });
  store(27_999, [process.pid]);
  expect(await reserve('c')).toEqual({ ok: false, error: expect.stringContaining('no free range') });
});

it('moves the literal port of a web server, and says what else to change', async () => {
  write({
    Procfile: 'web: echo rails server -p 3000\ncache: true --port 6379',
    '.env': 'API_URL=http://user:secret@localhost:3000',
  });
  const [stdout, stderr] = await command('start', '-b', 'auto');
  expect(stdout).toMatch(/rails server -p [12]\d\d01/);
  expect(stderr).toContain('API_URL still names port 3000: write $CLUSTERCTL_PORT_WEB');
  expect(stderr).toContain('cache has port 6379 in every checkout');
  expect(stderr).not.toContain('secret');
  expect((await command('start'))[0]).toContain('rails server -p 3000');
});

it.each(['8000', '$PORT'])('names the configuration files that have the old port of runserver %s', async (port) => {
  write({
    Procfile: `web: echo manage.py runserver ${port}`,
    'clusterctl.yaml': 'basePort: 8000',
    'vite.config.js':
      "// localhost:8000\nexport default { proxy: { '/api': 'http://localhost:8000', '/ws': 'ws://localhost:8000' } };",
    'front/.env.local': 'API=http://user:secret@127.0.0.1:8000',
    'front/package.json': '{"timeout":8000,"homepage":"http://example.com:8000"}',
    'node_modules/a/a.config.js': 'localhost:8000',
  });
  const [, stderr] = await command('start', '-b', 'auto');
  expect(stderr.match(/\S+(?= still names port 8000: .*CLUSTERCTL_PORT_WEB)/g)).toEqual([
    'vite.config.js:2',
    'front/.env.local:1',
  ]);
  expect(stderr).not.toContain('secret');
});
