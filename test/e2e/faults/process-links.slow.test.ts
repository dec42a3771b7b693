/** Faults on the links of processes that have addresses of their own instead of the tap, through the library, the command line and a scenario. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { until } from '../../support/until.ts';

const dist = fileURLToPath(new URL('../../../dist', import.meta.url));
const program = join(dist, '../bin/clusterctl');
const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-links-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

const withoutTap = { CLUSTERCTL_TAP: 'off' };
const files = {
  'db.cjs': `require('net').createServer((s) => s.on('error', () => {}).pipe(s)).listen(process.env.PORT, '127.0.0.1');`,
  'web.cjs': `(function ask() {
    const s = require('net').connect(process.env.CLUSTERCTL_PORT_DB, '127.0.0.1').end('answered');
    s.on('data', (text) => console.log(String(text))).on('error', (error) => console.log(error.code));
    s.on('close', () => setTimeout(ask, 50));
  })();`,
  Procfile: `db: node ${cwd}/db.cjs\nweb: node ${cwd}/web.cjs\nidle: sleep 1000\n`,
  'cut.yaml': `cluster: { procfile: Procfile }
steps:
  - { fault: partition --link web=db, for: 5s }
  - { fault: heal --all }
  - { fault: delay 100ms --member idle, for: 100ms }
`,
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);

function clusterctl(...words: string[]) {
  return execa(program, words, { cwd, env: { TMPDIR: cwd, ...withoutTap }, reject: false, all: true });
}

it('cuts one named client off under TLS, while another goes on', async () => {
  const cluster = await startCluster({ members: 1, tls: true, links: true });
  onTestFinished(() => cluster.close());
  const put = async (name: string) => {
    const words = ['--endpoints', (await cluster.endpointsOf(name)).join(), 'put', name, 'here'];
    return (await execa(join(dist, 'shims/etcdctl'), words, { env: cluster.env })).stdout;
  };
  const [url = ''] = await cluster.endpointsOf('a');
  expect(await put('a')).toBe('OK');
  const dial = () =>
    new Promise((resolve) => {
      const socket = connect(Number(new URL(url).port), '127.0.0.1', () => resolve(socket.destroy() && 'connected'));
      socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
    });
  await cluster.during(cluster.partition({ links: ['a=etcd'] }, { mode: 'refuse' }), async () => {
    expect([await dial(), await put('b')]).toEqual(['ECONNREFUSED', 'OK']);
  });
  expect(await dial()).toBe('connected');
  await cluster.kill('leader');
  expect(await dial()).toBe('ECONNREFUSED');
  await expect(cluster.endpointsOf('leader')).rejects.toThrow('leader is already the name of a process or role');
});

it('does not call a fault effective while a connection bypasses the relay', async () => {
  const both = `require('net').connect(Number(require('fs').readFileSync('${cwd}/real')), '127.0.0.1', () => require('${cwd}/web.cjs'))`;
  writeFileSync(join(cwd, 'both.cjs'), both);
  writeFileSync(
    join(cwd, 'Both'),
    `db: echo $PORT > ${cwd}/real; node ${cwd}/db.cjs\nweb: until node ${cwd}/both.cjs; do sleep 0.1; done\n`,
  );
  await using cluster = await startCluster({ links: true, procfile: join(cwd, 'Both'), env: withoutTap });
  await until(async () => (await cluster.log('web')).includes('answered'), { everyMs: 50 });
  await expect(cluster.during(cluster.partition({ links: ['web=db'] }), () => {})).rejects.toThrow(
    'web and db have a connection that bypasses the relay',
  );
});

it('resets the connections of a process, but never those of its ready check', async () => {
  const check = `node -e "require('net').connect(process.env.CLUSTERCTL_PORT_DB, '127.0.0.1').end('x').on('data', () => process.exit(0)); process.exitCode = 1"`;
  const options = { links: true, procfile: join(cwd, 'Procfile'), env: withoutTap };
  writeFileSync(join(cwd, 'clusterctl.yaml'), JSON.stringify({ processes: { web: { ready: { exec: check } } } }));
  onTestFinished(() => rmSync(join(cwd, 'clusterctl.yaml')));
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  const run = (...words: string[]) => execa(program, words, { cwd, env: cluster.env });
  await until(async () => (await cluster.log('web')).includes('answered'), { everyMs: 50 });
  await cluster.during(cluster.cutAfter(3, { links: ['db>web'] }), () =>
    until(async () => /^ans$/m.test(await cluster.log('web')), { everyMs: 50 }),
  );
  await cluster.during(cluster.rate(1_000, { member: 'web' }), () => {});
  const { stdout } = await run('fault', 'partition', '--isolate', 'web', '--mode', 'reset');
  expect(stdout).toMatch(/^f3: web is cut off from db, idle \(after \d+ ms\)$/);
  await cluster.restart('web');
  await run('wait', 'web');
});

it('turns the relay on for a scenario, and says why a process that does not use it shows no effect', async () => {
  const { all, exitCode } = await clusterctl('chaos', 'run', 'cut.yaml');
  expect(all).toMatch(/cut: web and db for 5s(?:; no packet is dropped .*)? \(after \d+ ms\)/);
  expect(all).toContain('no connection on these links has passed the relay');
  expect(exitCode).toBe(3);
});
