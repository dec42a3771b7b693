/** What a scenario says about the clients of etcd, from their real connections. */
import { describe, expect, it } from 'vitest';
import { chaosProject } from './project.ts';

const serve = `(await import('node:http')).createServer((_, response) => response.end(value)).listen(process.env.PORT, '127.0.0.1');`;
/** Connects to all members, and watches through the last one without requiring a leader. */
const watcher = `const urls = process.env.CLUSTERCTL_ENDPOINTS.split(',');
let value = 'none';
for (const url of urls) setInterval(() => fetch(url + '/version').then((response) => response.text(), () => {}), 200);
const watch = await fetch(urls[2] + '/v3/watch', { method: 'POST', body: JSON.stringify({ createRequest: { key: btoa('colour') } }) });
const events = watch.body[Symbol.asyncIterator]();
await events.next();
${serve}
for await (const _ of events) value = 'changed';`;

describe.concurrent('a scenario', () => {
  it('hits the member with the watch of a client that connects to all, and says so in the cause', async (context) => {
    const scenario = `run: { command: node watcher.mjs, ready: "http://127.0.0.1:$PORT/" }
load: false
steps:
  - { fault: "partition --isolate used-by:app" }
  - { etcdctl: put colour green, on: majority, expect: { http: "http://127.0.0.1:$PORT/", contains: changed }, within: 2s }`;
    const output = await chaosProject(context, { 'watcher.mjs': watcher, 's.yaml': scenario }).chaos('run s.yaml', 1);

    expect(output).toMatch(/during fault partition --isolate etcd3, .*; app had its watch on etcd3/);
  });

  it('lists the calls that a fault has seen but not hit', async (context) => {
    const scenario = `run: { command: node watcher.mjs, ready: "http://127.0.0.1:$PORT/" }
load: false
settle: 0s
steps: [{ fault: "call --link app>etcd --match Range --lose-request", for: 2s }]`;
    const output = await chaosProject(context, { 'watcher.mjs': watcher, 's.yaml': scenario }).chaos('run s.yaml', 3);

    expect(output).toMatch(/no call was hit: .*; the calls were: "GET \/version" ×\d+/);
  });

  it('names the process that has not called etcd if a probe never succeeds', async (context) => {
    const files = {
      Procfile: 'etcd: etcd\nwatcher: node caller.mjs\nlost: sleep 1000\n',
      'clusterctl.yaml': 'processes: { watcher: { ready: port, dependsOn: [etcd] } }',
      'caller.mjs': `const value = await (await fetch(process.env.CLUSTERCTL_ENDPOINTS.split(',')[0] + '/version')).text();\n${serve}`,
      's.yaml': `cluster: { procfile: Procfile, readyWithin: 15s }\nload: false\nprobes: { never: { exec: "false" } }\nsteps: [{ wait: 1s }]`,
    };
    const output = await chaosProject(context, files).chaos('run s.yaml', 1);

    expect(output).toMatch(/no success within .*\); lost has not called etcd/);
  });
});
