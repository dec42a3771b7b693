/** Overlapping runs on the bundled etcd. test/long/races.deep.test.ts has SQL and Redis. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { chaosProject } from './project.ts';

const folder = new URL('../../../examples/chaos/tickets/', import.meta.url);
const example = Object.fromEntries(
  readdirSync(folder).map((name) => [name, readFileSync(new URL(name, folder), 'utf8')]),
);

/** Its only lock is a queue in memory. */
const queued = `const call = async (path, body) =>
  (await fetch(process.env.CLUSTERCTL_ENDPOINTS + '/v3/kv/' + path, { method: 'POST', body: JSON.stringify(body) })).json();
let last = Promise.resolve();
(await import('http')).createServer((_, response) => (last = last.then(async () => {
  const { kvs = [{ value: '' }] } = await call('range', { key: btoa('total') });
  await call('put', { key: btoa('total'), value: btoa(Number(atob(kvs[0].value)) + 1) });
  response.end();
}))).listen(process.env.PORT);`;

/** A rate limiter that reads and then writes, before a sign-up that checks and then creates. */
const limited = `const call = async (path, body) =>
  (await fetch(process.env.CLUSTERCTL_ENDPOINTS + '/v3/kv/' + path, { method: 'POST', body: JSON.stringify(body) })).json();
(await import('http')).createServer(async ({ url }, response) => {
  const { kvs = [{ value: '' }] } = await call('range', { key: btoa('/buckets' + url) });
  await call('put', { key: btoa('/buckets' + url), value: btoa(Number(atob(kvs[0].value)) + 1) });
  const { count } = await call('range', { key: btoa('/users' + url), range_end: btoa('/users' + url + '0') });
  if (!Number(count)) await call('put', { key: btoa('/users' + url + '/' + crypto.randomUUID()), value: btoa('a') });
  response.end();
}).listen(process.env.PORT);`;

describe.concurrent('overlapping runs', () => {
  it('show a double account behind a race in a rate limiter', { tags: 'deep' }, async (context) => {
    const scenario = `cluster: { members: 1, procfile: Procfile }
actions: { add: { http: 'POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID', settleWithin: 1s } }
settle: 0s
explore: { only: [race same] }`;
    const files = {
      ...example,
      'clusterctl.yaml': 'defaults: { ready: port }',
      'tickets.mjs': limited,
      'add.yaml': scenario,
    };
    const { chaos, repeatsElsewhere } = chaosProject(context, files);
    const output = await chaos('explore add.yaml --report report', 1);
    expect(output).toMatch(/1\. lost update.*\/buckets.*2\. done twice.*2 items in \/users/s);
    await repeatsElsewhere('report');
  });

  it('show a holder that stalls, until its write is fenced', async (context) => {
    const env = { APP: '' };
    const { chaos } = chaosProject(context, example, env);
    const output = await chaos('explore explore.yaml', 1);
    expect(output).toContain('✗ lost update when the holder of a lock stalls');
    expect(output).toContain('"POST /v3/kv/range"  ← becomes stale');
    env.APP = 'fixed';
    expect(await chaos('run found', 0)).toContain('the first execution failed (status 409), and the second succeeded');
  });

  it('show a holder that stalls in a single instance', async (context) => {
    const files = { ...example, 'clusterctl.yaml': 'defaults: { ready: port }' };
    expect(await chaosProject(context, files).chaos('run tickets.yaml', 1)).toContain(
      'the same value in /tickets/sold',
    );
  });

  it('draw a race that expect has found', async (context) => {
    const scenario = `cluster: { members: 1, procfile: Procfile }
load: false
actions: { add: { http: 'POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/', settleWithin: 1s } }
expect: { exec: 'export ETCDCTL_ENDPOINTS=$CLUSTERCTL_ENDPOINTS; etcdctl get total -w fields | grep -q "Version. : $(etcdctl get total --print-value-only)$"' }
steps: [{ action: add, overlap: add, under: "call --link 'web>etcd1' --match kv/put --hold-request" }]`;
    const files = { ...example, 'tickets.mjs': queued, 'add.yaml': scenario };
    expect(await chaosProject(context, files).chaos('run add.yaml', 1)).toContain(
      '"POST /v3/kv/range"  ← becomes stale',
    );
  });

  it.for([
    [1, 3, 'nothing overlapped'],
    [2, 1, 'lost update when a second request arrives'],
  ] as const)(
    'do not pass a lock in memory with %i instances',
    { tags: 'deep' },
    async ([replicas, code, text], context) => {
      const files = {
        ...example,
        'tickets.mjs': queued,
        'clusterctl.yaml': `processes: { web: { ready: port, replicas: ${replicas} } }`,
      };
      expect(await chaosProject(context, files).chaos('explore explore.yaml', code)).toContain(text);
    },
  );
});
