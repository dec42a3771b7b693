/** What the sweep must see, or admit that it does not. test/chaos/verdict/searches.test.ts has the rules on a virtual clock. */
import { describe, expect, it, type TestContext } from 'vitest';
import { whyNoTap } from '../../support/faults/tap.ts';
import { chaosProject } from './project.ts';

const pay = `const { env } = process, fs = require('fs'), charges = [];
fs.mkdirSync(env.CLUSTERCTL_STATE_DIR, { recursive: true });
fs.writeFileSync(env.CLUSTERCTL_STATE_DIR + '/port', env.PORT);
const serve = (address) => require('http').createServer({ keepAliveTimeout: 0 }, ({ method, url }, response) => {
  if (method === 'POST') charges.push(url);
  response.end(charges.filter((other) => other === url).length > 1 ? 'twice' : 'correct');
}).listen(address);
serve(env.CLUSTERCTL_STATE_DIR + '/pay.sock');
serve(env.PORT);`;

/** `order` is the body of an async function, which can call `send(method, address)`. */
function project(test: TestContext, order: string, explore: string, env: Readonly<Record<string, string>> = {}) {
  const files = {
    Procfile: 'pay: node pay.cjs\nweb: node web.cjs',
    'clusterctl.yaml': 'defaults: { ready: port }',
    'pay.cjs': pay,
    'web.cjs': `const { env } = process, http = require('http'), agent = new http.Agent({ keepAlive: true });
http.createServer(({ url: path }, response) => {
  const send = (method, address = { port: env.CLUSTERCTL_PORT_PAY }) => new Promise((resolve, reject) =>
    http.request({ host: '127.0.0.1', method, path, agent, ...address }, (reply) => reply.resume().on('end', resolve)).on('error', reject).end());
  (async () => { ${order} })().then(() => response.end(), () => response.writeHead(500).end());
}).listen(env.PORT);`,
    'a.yaml': `cluster: { procfile: Procfile }
actions: { order: { http: "POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID", settleWithin: 3s } }
expect: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_PAY/$CLUSTERCTL_ACTION_ID", contains: correct }
settle: 100ms
explore: { ${explore} }`,
  };
  return chaosProject(test, files, env);
}

describe.concurrent('the sweep', { tags: 'deep', timeout: 240_000 }, () => {
  it('does not pass beside a connection that bypasses the relay, and names a misspelled pattern (unmatched-pattern)', async (test) => {
    const order = `await send('POST', { port: +require('fs').readFileSync(env.CLUSTERCTL_STATE_DIR + '/port') });`;
    const output = await project(test, order, 'only: [call], except: [call pya]', { CLUSTERCTL_TAP: 'off' }).chaos(
      'explore a.yaml',
      3,
    );
    expect(output).toMatch(/web has a connection to pay that bypasses the relay.*"call pay"/);
    expect(output).toContain('no planned trial matches call pya: did you mean call pay?');
  });

  it.skipIf(whyNoTap !== null)(`does not pass beside a unix socket${whyNoTap ?? ''}`, async (test) => {
    const order = `await send('GET'); await send('POST', { socketPath: env.CLUSTERCTL_STATE_DIR + '/pay.sock' });`;
    expect(await project(test, order, 'only: [call --lose-request]').chaos('explore a.yaml', 3)).toContain(
      'web reaches pay at the unix socket',
    );
  });
});
