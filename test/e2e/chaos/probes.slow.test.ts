/** Probes that write, and the wait for their first success. */
import { describe, expect, it, type TestContext } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { chaosProject } from './project.ts';

/** Responds with 503 to the first REFUSED requests, then with 201 to a POST of a new id, and else with 409. */
const web = `const ids = new Set();
let requests = 0;
require('http').createServer(async (request, response) => {
  const { id } = JSON.parse((await request.toArray()).join(''));
  if (++requests <= Number(process.env.REFUSED)) return response.writeHead(503).end();
  const isNew = request.method === 'POST' && request.headers['x-id'] === id && /^\\d{9}$/.test(id) && !ids.has(id);
  ids.add(id);
  response.writeHead(isNew ? 201 : 409).end(id);
}).listen(process.env.PORT, '127.0.0.1');`;

const probes = `probes:
  order:
    http: POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/orders
    headers: { X-Id: $CLUSTERCTL_ACTION_ID }
    body: { id: $CLUSTERCTL_ACTION_ID }
    contains: $CLUSTERCTL_ACTION_ID
    timeout: 30s`;

async function run(context: TestContext, readyWithin: string, refused: number, code: number): Promise<ScenarioResult> {
  const files = {
    Procfile: 'web: node web.cjs\n',
    'web.cjs': web,
    's.yaml': `cluster: { procfile: Procfile, readyWithin: ${readyWithin} }\n${probes}\nsettle: 0s\nsteps: [{ wait: 500ms }]`,
  };
  const started = chaosProject(context, files, { REFUSED: String(refused) }).start('run s.yaml --json');
  expect((await started.ended).code, `${started.stdout}${started.stderr}`).toBe(code);
  return JSON.parse(String(started.stdout)).scenarios[0];
}

/** Shows the last value that its watch has seen. With RESUMES, a new watch begins after that one, and otherwise now. */
const watcher = `const http = require('http');
let [value, revision] = ['', 0];
(function watch() {
  const request = { create_request: { key: btoa('colour'), start_revision: process.env.RESUMES ? revision + 1 : 0 } };
  http
    .request(process.env.CLUSTERCTL_ENDPOINTS + '/v3/watch', { method: 'POST' }, (response) =>
      require('readline').createInterface(response.on('error', () => {})).on('error', () => {}).on('line', (line) => {
        for (const { kv } of JSON.parse(line).result?.events ?? []) [value, revision] = [atob(kv.value), Number(kv.mod_revision)];
      }),
    )
    .on('error', () => {})
    .on('close', () => setTimeout(watch, 200))
    .end(JSON.stringify(request));
})();
http.createServer((_, response) => response.end(value)).listen(process.env.PORT, '127.0.0.1');`;

const missedChange = `cluster: { members: 1 }
run: node watcher.cjs
probes:
  fresh: { put: colour, value: "red $CLUSTERCTL_ACTION_ID", http: /, contains: red, outage: 6s }
steps: [{ fault: partition --link app=etcd --mode refuse, for: 1s }, { wait: recovered }]
settle: 0s`;

describe.concurrent('a probe', () => {
  it('with put fails for a watch that misses a change, and passes one that resumes', async (context) => {
    const files = { 'watcher.cjs': watcher, 's.yaml': missedChange };
    const failed = await chaosProject(context, files, { GITHUB_ACTIONS: 'true' }).chaos('run s.yaml', 1);
    expect(failed).toMatch(
      /^Cause: probe fresh: .* the last change of colour has not arrived: the check shows "red \d{9}"/m,
    );
    expect(failed.match(/^::error .*?::/gm)).toEqual([expect.stringContaining('s.yaml,line=4,')]);
    // The step's line and the cause have the same clock.
    const [faultS, fromS] = [/([\d.]+) s {2}passed +fault/, /^Cause: .* from ([\d.]+) s/m].map((at) =>
      Number(at.exec(failed)?.[1]),
    );
    expect(Math.abs(Number(faultS) - Number(fromS))).toBeLessThan(1);

    const passed = await chaosProject(context, files, { RESUMES: '1' }).chaos('run s.yaml', 0);
    expect(passed.match(/lost writes/g)).toEqual(['lost writes']);
    expect(passed).toMatch(/passed +etcd itself, under the built-in load: .*lost writes/);
  });

  it('writes with a new id in each attempt, and is judged from its first success on', async (context) => {
    const { probes: [probe] = [] } = await run(context, '1m', 5, 0);
    expect(probe?.bad).toEqual([]);
    expect(probe?.responses?.good).toBeGreaterThan(1);
  });

  it('fails, and no step begins, if it does not succeed within readyWithin', async (context) => {
    const { steps, checks } = await run(context, '3s', 1e9, 1);
    expect(steps).toEqual([]);
    expect(checks).toMatchObject([
      { kind: 'probe', outcome: 'failed', detail: expect.stringMatching(/^no success within 3 s, .*readyWithin/) },
    ]);
  });
});
