/** `chaos explore` with stale connections, slow starts, workers, shared files and servers outside the run. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { chaosProject } from './project.ts';

function application(web: string, explore: string) {
  return {
    Procfile: 'db: node db.cjs\nweb: node web.cjs',
    'clusterctl.yaml': 'processes: { db: { ready: port }, web: { ready: port, dependsOn: [db] } }',
    'db.cjs': `require('net').createServer((socket) => socket.on('error', () => {})).listen(process.env.PORT, '127.0.0.1');`,
    'web.cjs': `const connect = (port = process.env.CLUSTERCTL_PORT_DB) =>
  require('net').connect(port, '127.0.0.1').on('error', () => {}).resume();
let isUp = () => true;
${web}
require('http').createServer((_, response) => response.writeHead(isUp() ? 200 : 500).end()).listen(process.env.PORT, '127.0.0.1');`,
    'a.yaml': `cluster: { procfile: Procfile }
probes: { page: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/" } }
explore: { ${explore}, hold: 1s }`,
  };
}

describe.concurrent('clusterctl chaos explore', { timeout: 240_000 }, () => {
  it('judges the first request after a restart in an idle period', async (test) => {
    const web = 'let db = connect(); isUp = () => !db.destroyed || !(db = connect());';
    const { chaos, read } = chaosProject(test, application(web, 'only: [restart db]'));
    expect(await chaos('explore a.yaml --jobs 1', 1)).toContain(
      '✗ page fails when db is restarted while the application is idle',
    );
    expect(read('found/page-1.yaml')).toContain('idle: 1s');
  });

  it('shows the last lines of the application if the run without faults fails', async (test) => {
    const files = application("isUp = () => console.log('cannot reach the database');", 'only: [db]');
    const { chaos, read } = chaosProject(test, files);
    const lines = /lines? of web:\s+cannot reach the database/;
    expect(await chaos('explore a.yaml --report out', 1)).toMatch(lines);
    expect(read('out/summary.md')).toMatch(lines);
    expect(read('out/report.html')).toMatch(lines);
  });

  it('warns of a cut only if its link is idle', async (test) => {
    const files = application(
      "const db = connect(); connect(process.env.CLUSTERCTL_PORT_IDLE); isUp = () => db.write('x');",
      'only: [db]',
    );
    files.Procfile += '\nidle: node db.cjs';
    files['clusterctl.yaml'] = 'defaults: { ready: port }\nprocesses: { web: { dependsOn: [db, idle] } }';
    files['a.yaml'] +=
      '\nsettle: 1s\nsteps: [{ fault: partition --link web=db }, { fault: partition --link web=idle }]';
    const { chaos, read } = chaosProject(test, files);
    await chaos('run a.yaml --report out', 3);
    const { warnings }: { warnings: readonly string[] } = JSON.parse(read('out/result.json'));
    expect(warnings.join('\n').match(/no TCP data passed between \w+ and \w+/g)).toEqual([
      'no TCP data passed between idle and web',
    ]);
  });

  it('names a service that is down when a process does not start', async (test) => {
    const files = application('process.exit(1);', 'only: [db]');
    const [port] = await freePorts(1);
    files['clusterctl.yaml'] += `\nservices: { mail: { address: ${port}, shareData: true } }`;
    expect(await chaosProject(test, files).chaos('explore a.yaml', 3)).toContain(
      `the service mail at localhost:${port} is down`,
    );
  });

  it('waits for a worker without a ready check, and points to needs when it is killed', async (test) => {
    const { chaos, read } = chaosProject(test, {
      ...application('', 'only: [kill worker], except: [all]'),
      Procfile: 'web: node web.cjs\nworker: sleep 2; exec node worker.cjs',
      'clusterctl.yaml': 'processes: { web: { ready: port }, worker: { dependsOn: [web] } }',
      'worker.cjs': `require('http').get('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_WEB + '/jobs');`,
      'web.cjs': `let worker;
require('http').createServer(({ url, socket }, response) => {
  if (url === '/jobs') worker = socket;
  else response.writeHead(worker?.destroyed ? 503 : 200).end();
}).listen(process.env.PORT, '127.0.0.1');`,
    });
    expect(await chaos('explore a.yaml --jobs 1', 1)).toMatch(
      /worker is killed {2}3 of 3.*set needs: \[web, worker\]/s,
    );
    expect(read('found/page-1.yaml')).toContain('awaitCalls: [ worker ]');
  });

  it('points to explore.except when a latency limit forbids a timely error', async (test) => {
    const files = application('', 'only: [delay db]');
    files['db.cjs'] =
      `require('http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');`;
    // The first fetch loads Node's HTTP client, which can exceed the timeout on a busy machine.
    files['web.cjs'] = `const db = 'http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_DB;
const server = require('http').createServer((_, response) => {
  fetch(db, { signal: AbortSignal.timeout(300) }).then(() => response.end(), () => response.writeHead(503).end());
});
fetch(db).then(() => server.listen(process.env.PORT, '127.0.0.1'));`;
    files['a.yaml'] = files['a.yaml'].replace('/" }', '/", latency: 2s }');
    expect(await chaosProject(test, files).chaos('explore a.yaml --jobs 1', 1)).toContain(
      'add "delay db" to explore.except',
    );
  });

  it('starts no second copy of an application with a data file, and does not kill its owner', async (test) => {
    const web = `const fs = require('fs');
fs.writeSync(fs.openSync('shop.db', 'a'), 'started;');
fs.writeFileSync('web.log', 'started');`;
    const { chaos, read } = chaosProject(test, application(web, 'only: [web]'));
    const output = await chaos('explore a.yaml --jobs 2 --for 1ms --report out', 3);
    expect(output).toMatch(/do no real work.*one trial runs at a time, because they share shop\.db\n/s);
    expect(read('shop.db')).toBe('started;');
    expect(read('out/report.html')).toContain('web is killed: it could damage data');
  });

  it('does not pass if an undeclared server is called, also if notData allows its use', async (test) => {
    const server = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
    test.onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const { chaos } = chaosProject(
      test,
      application(`connect(${port});`, `only: [pause db], notData: ["localhost:${port}"]`),
    );
    const output = await chaos('explore a.yaml --for 20s', 3);
    expect(output).toContain(`explore: { except: ["localhost:${port}"] }`);
    expect(output).toContain(`no faults on localhost:${port} (undeclared)`);
  });
});
