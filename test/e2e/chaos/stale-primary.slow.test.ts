/** Scenarios with `stale-primary` on a Redis that is a process of the run. */
import { describe, expect, it, type TestContext } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { programOnPath } from '../../support/real-etcd/real-etcd.ts';
import { chaosProject } from './project.ts';

/**
 * Keeps one connection, and connects again for the first request after a reset. With HALF, every second request succeeds
 * without that connection. With LIES, a refused write is reported as a success. A request that meets the reset must fail: if it hung, the probe's timeout would outlast the fault.
 */
const web = `let socket = null;
const connect = () => {
  const own = require('net').connect(process.env.CLUSTERCTL_PORT_CACHE, '127.0.0.1');
  return own.on('error', () => {}).on('close', () => socket === own && (socket = null));
};
const write = (done) => {
  const own = (socket ??= connect());
  const fail = () => done(500);
  own.once('close', fail).once('data', (data) => {
    own.off('close', fail);
    const isRefused = String(data).startsWith('-READONLY');
    if (isRefused && process.env.MENDED) own.destroy();
    done(isRefused && !process.env.LIES ? 500 : 200);
  }).write('*2\\r\\n$4\\r\\nincr\\r\\n$1\\r\\nn\\r\\n');
};
let requests = 0;
const serve = (done) => (process.env.HALF && ++requests % 2 ? done(200) : write(done));
const server = require('http').createServer((_, response) => serve((status) => response.writeHead(status).end()));
write(() => server.listen(process.env.PORT));`;

const probes = 'probes: { order: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", outage: 6s } }';
const fault = 'stale-primary --link web=cache';

async function projectOf(context: TestContext, scenario: string, env = {}) {
  const [cachePort, webPort] = await freePorts(2);
  const files = {
    Procfile: "cache: redis-server --bind 127.0.0.1 --port $PORT --save ''\nweb: node web.cjs\n",
    'clusterctl.yaml': `processes: { cache: { port: ${cachePort}, ready: port }, web: { port: ${webPort}, ready: port, dependsOn: [cache] } }`,
    'web.cjs': web,
    's.yaml': `cluster: { procfile: Procfile }\n${scenario}`,
  };
  return chaosProject(context, files, env);
}

async function run(context: TestContext, scenario: string, code: number, env = {}): Promise<ScenarioResult> {
  const started = (await projectOf(context, scenario, env)).start('run s.yaml --json');
  expect((await started.ended).code, `${started.stdout}${started.stderr}`).toBe(code);
  return JSON.parse(String(started.stdout)).scenarios[0];
}

describe.skipIf(programOnPath('redis-server') === null)('stale-primary (needs redis-server)', () => {
  it('fails a client that keeps its connection, and reports the connection and its error', async (context) => {
    const { faults, checks } = await run(context, `${probes}\nsteps: [{ fault: ${fault}, for: 2s }]`, 1);
    expect(checks.filter(({ outcome }) => outcome === 'failed')).toMatchObject([{ kind: 'probe' }]);
    const error = "READONLY You can't write against a read only replica.";
    expect(faults).toMatchObject([{ aftermath: { readOnly: { connections: 1, open: 1, error } } }]);
  });

  it('fails a client whose pool stays partly read-only, although each outage is short', async (context) => {
    const scenario = `${probes.replace('6s', '3s')}\nsteps: [{ fault: ${fault}, for: 1s }]`;
    const { checks } = await run(context, scenario, 1, { HALF: '1' });
    expect(checks.filter(({ outcome }) => outcome === 'failed')).toMatchObject([
      { detail: expect.stringContaining('web has kept a read-only connection to cache') },
    ]);
  });

  it('passes a mended client, also as the last step without a duration', async (context) => {
    const { faults } = await run(context, `${probes}\nsteps: [{ fault: ${fault} }]`, 0, { MENDED: '1' });
    expect(faults?.[0]?.aftermath?.readOnly.connections).toBeGreaterThan(1);
  });

  it('is inconclusive if the client does not connect again', async (context) => {
    const { steps } = await run(context, `settle: 0s\nsteps: [{ fault: ${fault}, for: 300ms }]`, 3);
    expect(steps[0]?.detail).toContain('no connection was made read-only: the application has not connected again');
  });

  it('fails a search of an action, whose scenario passes once the client is mended', {
    timeout: 180_000,
  }, async (context) => {
    const scenario =
      'actions: { order: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", atomic: true, settleWithin: 2s } }';
    const { chaos, read, repeatsElsewhere } = await projectOf(context, scenario);
    const output = await chaos(
      'explore s.yaml --only stale-primary --for 2m --max-findings 1 --jobs 1 --report report',
      1,
    );
    expect(output).toMatch(
      /1\. web keeps a read-only connection .*more than 2 s.*managed failover\n {2}cache {3}✗ order stays down\n/s,
    );
    await repeatsElsewhere('report');
    const found = read('found/stale-primary-cache-1.yaml');
    expect(found).toContain('{ action: order, recovers: true }');
    const mended = await projectOf(context, found.replace(/^(?:cluster|cwd): .*\n/gm, ''), { MENDED: '1' });
    expect(await mended.chaos('run s.yaml', 0)).toContain(' times in a row');
  });

  it('fails a search of an action that reports success for a write which the old primary has refused', {
    timeout: 180_000,
  }, async (context) => {
    const scenario =
      'actions: { order: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", atomic: true, settleWithin: 2s } }';
    const { chaos } = await projectOf(context, scenario, { MENDED: '1', LIES: '1' });
    const output = await chaos('explore s.yaml --only stale-primary --for 2m --max-findings 1 --jobs 1', 1);
    expect(output).toMatch(/1\. .*reported but not done.*managed failover\n {2}cache {3}✗ /s);
  });

  it('a fair scenario without faults reports the protocol of the link, and its writes', async (context) => {
    const { topology } = await run(context, `fair: true\n${probes}\nsteps: [{ wait: recovered }]`, 0);
    expect(topology?.calls).toMatchObject([{ caller: 'web', server: 'cache', protocol: 'redis', hasWritten: true }]);
  });
});
