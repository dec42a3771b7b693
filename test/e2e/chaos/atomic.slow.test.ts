/** The check `atomic` on a shop whose store speaks HTTP. test/chaos/verdict has its decisions, and test/long/sweep.deep.test.ts real databases. */

import { describe, expect, it, type TestContext } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { chaosProject } from './project.ts';

const [storePort] = await freePorts(1);
const store = `require('http').createServer((q, r) => q.resume().on('end', () => r.end())).listen(process.env.PORT);`;

/** It has no ready check, and chooses its own port. */
const web = `const call = (path, body, method = 'POST') =>
  fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_STORE + path, { method, body });
const [drafts, delays] = [new Set(), [1600]];
const actions = {
  order: async (id) => { await call('/orders', id); await call('/items', id); },
  create: async (id) => { await call('/drafts', id); await call('/orders', id); drafts.add(id); },
  remove: (id) => drafts.delete(id) ? call('/orders/' + id, undefined, 'DELETE') : Promise.reject(),
  cold: async (id) => { actions.poll ??= setInterval(actions.read, 200); await call('/orders', id); setTimeout(() => call('/invoices').catch(() => {}), delays.pop() ?? 0); },
  read: () => call('/prices', undefined, 'GET'),
};
require('fs').appendFileSync('starts.log', 'x');
console.log('an error of the start', 'x'.repeat(require('fs').statSync('starts.log').size));
require('http').createServer(({ url }, response) => {
  const [, name, id] = url.split('/');
  actions[name](id).then(() => response.end(), () => { console.log('the store is gone'); response.writeHead(500).end(); });
}).listen(0, '127.0.0.1');`;

function shop(context: TestContext, action: string, rest: string, keys = 'atomic: true') {
  return chaosProject(context, {
    Procfile: 'store: node store.cjs\nweb: node web.cjs\n',
    'clusterctl.yaml': `basePort: none\nprocesses: { store: { port: ${storePort}, ready: port } }`,
    'store.cjs': store,
    'web.cjs': web,
    'order.mjs': `await fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_WEB + '/order/1');`,
    'create.mjs': `await fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_WEB + '/create/' + process.env.CLUSTERCTL_ACTION_ID);`,
    'shop.yaml': `cluster: { procfile: Procfile }
actions:
  ${action}: { http: 'POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/${action}/$CLUSTERCTL_ACTION_ID', ${keys}, settleWithin: 1s }
${rest}`,
  });
}

const loss = (what: string) => `call --link web>store --match orders --lose-${what}`;
const trial = (action: string, what: string) => `steps: [{ action: ${action}, under: ${loss(what)} }]`;

describe('an atomic action', () => {
  it('gets one finding on one stack, with the log of its trial, when two writes lack a transaction', async (context) => {
    const only = 'explore: { only: [call --lose-response, call --lose-request] }';
    const { chaos, read, repeatsElsewhere } = shop(context, 'order', `settle: 0s\n${only}`);
    expect(await chaos('explore shop.yaml --report report', 1)).toMatch(
      /POST \/orders\n +✗ unsafe gap {2}\S+ {2}missing \S/s,
    );
    const { findings }: Exploration = JSON.parse(read('report/result.json'));
    expect(findings).toMatchObject([
      {
        title: 'half done when web loses the response to call 1 of order: store "POST /orders"',
        failures: 3,
        accept: 'atomic: { mayLose: ["POST /items"] }',
        log: [{ name: 'web', lines: ['the store is gone'] }],
      },
    ]);
    expect(read('starts.log')).toBe('xx');
    expect(read('report/report.html')).toContain('missing: POST /items');
    expect(read('report/report.html')).toMatch(/Node [\d.]+(, as root)?; link faults: /);
    await repeatsElsewhere('report');
    const [, ofTrial = ''] = /clusterctl chaos (run .*)/.exec(read('report/trial-1/summary.md')) ?? [];
    expect(await chaos(ofTrial, 1)).toContain('half done');
  });

  it('is judged under a fault of another step', async (context) => {
    const { chaos } = shop(context, 'order', `settle: 0s\nsteps: [{ fault: ${loss('response')} }, { action: order }]`);
    expect(await chaos('run shop.yaml', 1)).toContain('half done');
  });

  it('runs prepare with its id, without faults and unjudged', async (context) => {
    const { chaos } = shop(
      context,
      'remove',
      `settle: 0s\n${trial('remove', 'request')}`,
      'atomic: true, prepare: node create.mjs',
    );
    expect(await chaos('run shop.yaml', 0)).toMatch(
      /remove failed \(status 500\).*all or nothing of: DELETE \S+ deleted(?!,)/s,
    );
  });

  it('does not take the late first job of a worker for background work', async (context) => {
    expect(await shop(context, 'cold', 'explore: { only: [call] }').chaos('explore shop.yaml --plan', 0)).toContain(
      'all or nothing: POST /orders, POST /invoices',
    );
  });
});

describe('--action', () => {
  it('finds the port that only its script names', async (context) => {
    const { chaos } = shop(context, 'order', '');
    expect(await chaos('explore --plan --action node\torder.mjs', 0)).toContain('2 calls to store, with 2 commits');
  });

  it('is refused when its command has an unset variable', async (context) => {
    const { chaos } = shop(context, 'order', '');
    expect(await chaos('explore --action ./a$CLUSTERCTL_PORT_API', 2)).toContain('$CLUSTERCTL_PORT_API is not set');
  });

  it('becomes a valid file with chaos init, also when it is repeated', async (context) => {
    const { chaos, read } = shop(context, 'order', '');
    await chaos('init run/two.yaml --action ./a --action ./b --accept audit', 0);
    expect(read('run/two.yaml')).toMatch(/exec: .\/a\n.*accept: \[ audit \].*exec: .\/b\n/s);
    await chaos('lint run/two.yaml', 0);
  });
});
