/** `clusterctl chaos explore` on a web process with a store, from the first run to a scenario that tells the bug from its fix. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';
import { Run } from '../supervisor-harness.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
const installation = { folder, bin, remove: () => rmSync(folder, { recursive: true, force: true }) };
mkdirSync(join(folder, 'run'));
afterAll(() => installation.remove());

const application = {
  Procfile: 'store: node store.cjs\nweb: node web.cjs\n',
  'clusterctl.yaml': 'processes:\n  store: { ready: port }\n  web: { dependsOn: [store], ready: { http: / } }\n',
  'store.cjs': `require('net').createServer((socket) => socket.on('error', () => {}).write('hello')).listen(process.env.PORT, '127.0.0.1');`,
  'web.cjs': `
const { BUG, PORT, CLUSTERCTL_PORT_STORE } = process.env;
let status = 503;
function connect() {
  const socket = require('net').connect(CLUSTERCTL_PORT_STORE, '127.0.0.1').on('error', () => {});
  socket.on('data', () => (status = 200)).on('close', () => {
    status = 503;
    console.log('store has closed the connection');
    if (BUG === 'crash') process.exit(1);
    if (BUG !== 'gives up') setTimeout(connect, 50);
  });
}
if (BUG === 'lock') {
  const fs = require('fs');
  try {
    fs.mkdirSync('lock');
  } finally {
    fs.mkdirSync('starts/' + process.pid, { recursive: true });
  }
  process.on('SIGTERM', () => process.exit(fs.rmdirSync('lock')));
  // The first start is alone. The second keeps the lock until the third has tried to take it.
  const start = () => (fs.readdirSync('starts').length === 2 ? setTimeout(start, 50) : connect());
  start();
} else connect();
require('http').createServer((_, response) => response.writeHead(status).end()).listen(PORT, '127.0.0.1');`,
};

const shop = `cluster: { procfile: Procfile }
settle: 100ms
probes:
  page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/", outage: < 3s }
explore: { only: [kill store], except: [kill all], hold: 2900ms }
`;

function project(scenario = shop) {
  const cwd = mkdtempSync(join(folder, 'shop-'));
  for (const [name, text] of Object.entries({ ...application, 'shop.yaml': scenario }))
    writeFileSync(join(cwd, name), text);
  return {
    cwd,
    read: (file: string) => readFileSync(join(cwd, file), 'utf8'),
    chaos: (words: string, bug = '') =>
      new Run(installation, { cwd, args: ['chaos', ...words.split(' ')], env: { TMPDIR: folder, BUG: bug } }),
  };
}

async function exitsWith(code: number, run: Run): Promise<Run> {
  expect((await run.ended).code, `${run.stdout}${run.stderr}`).toBe(code);
  return run;
}

describe.concurrent('clusterctl chaos explore', { timeout: 240_000 }, () => {
  it('writes a scenario that fails with the bug, and passes without it', async () => {
    const { chaos, read } = project();
    const run = await exitsWith(
      1,
      chaos('explore shop.yaml --jobs 1 --json --report report --junit junit.xml', 'gives up'),
    );
    const { findings, learned }: Exploration = JSON.parse(run.stdout.toString());
    expect(learned).toBe('web calls store');
    expect(findings).toMatchObject([
      {
        title: 'page stays down after store is killed',
        repeated: true,
        file: 'found/page-1.yaml',
        detail: expect.stringMatching(/^never came back/),
        response: '503',
        log: [{ name: 'web', lines: ['store has closed the connection'] }],
      },
    ]);
    expect(read('found/page-1.yaml')).toMatch(/^# page stays down after store is killed\.\n/);
    expect(read('report/report.html')).toContain('page stays down after store is killed');
    expect(read('junit.xml')).toContain(': clusterctl chaos run report/found/page-1.yaml');
    await Promise.all([
      exitsWith(1, chaos('run report/found/page-1.yaml --fail-fast', 'gives up')),
      exitsWith(0, chaos('run found/page-1.yaml')),
    ]);
  });

  it('excuses an outage for as long as the store is away, unless the probe demands more', async () => {
    const fair = `${shop}fair: true\nsteps: [{ fault: kill store, for: 8s }]\n`;
    await exitsWith(0, project(fair).chaos('run shop.yaml'));
    await exitsWith(1, project(fair.replace('< 3s', '< 3s, needs: [web]')).chaos('run shop.yaml --fail-fast'));
  });

  it('keeps what it has found at Ctrl-C, and leaves no process', async ({ expect }) => {
    const { chaos, cwd, read } = project(shop.replace('kill store', 'kill store, restart web'));
    const run = chaos('explore shop.yaml --jobs 2 --report report', 'crash');
    await run.seen(/✗ web crashes when a call fails/);
    expect((await run.endBy('SIGINT')).code).toBe(130);
    expect(readdirSync(join(cwd, 'found'))).toEqual(['web-1.yaml']);
    expect(JSON.parse(read('report/result.json'))).toMatchObject({ outcome: 'failed' });
    await expect.poll(() => run.survivors(), { timeout: 10_000 }).toEqual([]);
  });

  it('runs one trial at a time if two copies disturb each other', { tags: 'deep' }, async () => {
    const run = project().chaos('explore shop.yaml --jobs 2', 'lock');
    await run.seen(/one trial runs at a time: two copies/);
    expect((await run.endBy('SIGINT')).code).toBe(130);
  });

  it('plans from the Procfile alone, with its ready checks as probes', async () => {
    const { stdout } = await exitsWith(0, project().chaos('explore --plan'));
    expect(stdout.toString()).toMatch(
      /probes: store, web\n.*web calls store\..*single {2}partition --link web=store --for 12s\n/s,
    );
  });

  it.each([
    [
      'explore shop.yaml',
      shop.replace('kill store', 'kill stor'),
      'shop.yaml:5:19: explore.only: stor is not a fault or a process',
    ],
    ['explore shop.yaml', shop.replace('< 3s', '< 3s, needs: [db]'), 'there is no process or cluster db'],
    ['explore shop.yaml --endpoints http://127.0.0.1:0', shop, 'does not run on a remote cluster'],
    ['explore shop.yaml --out Procfile/found', shop, 'cannot prepare the folders'],
    ['explore shop.yaml --shard 6/5', shop, 'expected a shard from 1/N to N/N'],
    ['run shop.yaml', `${shop}steps: [{ fault: kill store, idle: 1s }]`, 'idle requires a fault that ends'],
    ['run shop.yaml', shop, 'shop.yaml has no steps'],
  ])('refuses %s (%#)', async (words, scenario, message) => {
    expect((await exitsWith(2, project(scenario).chaos(words))).stderr).toContain(message);
  });
});
