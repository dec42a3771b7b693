/** Actions that are commands: with several requests, without any, or with data that the relay cannot see. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it, type TestContext } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { chaosProject } from './project.ts';

/** Each segment of a path is a write to the store. */
const web = `require('http').createServer(async ({ url }, response) => {
  try {
    if (url === '/sqlite') require('fs').writeFileSync('app.db', 'SQLite format 3\\0');
    else if (url === '/careless') globalThis.isStored = await fetch(process.env.STORE_URL + '/orders', { method: 'POST' }).catch(() => false);
    else if (url === '/verify') response.statusCode = isStored ? 200 : 404;
    else for (const table of url.slice(1).split('/')) await fetch(process.env.STORE_URL + '/' + table, { method: 'POST' });
  } catch { response.statusCode = 500; }
  response.end();
}).listen(process.env.PORT, '127.0.0.1');`;

const post = (...urls: readonly string[]) => urls.map((url) => `curl -fsS -X POST ${url}`).join(' && ');
const site = '127.0.0.1:$CLUSTERCTL_PORT_WEB';

async function shop(context: TestContext, command: string, env: Readonly<Record<string, string>> = {}) {
  const [storePort, webPort] = await freePorts(2);
  const store = createServer((_, response) => response.end()).listen(storePort, '127.0.0.1');
  context.onTestFinished(() => void store.close());
  await once(store, 'listening');
  const files = {
    Procfile: 'web: node web.cjs\n',
    'web.cjs': web,
    'clusterctl.yaml': `services: { store: { env: STORE_URL, shareData: true } }\nprocesses: { web: { port: ${webPort}, ready: port } }`,
    'shop.yaml': `cluster: { procfile: Procfile }
actions: { buy: { exec: '${command}', atomic: true, settleWithin: 300ms } }
settle: 0s
explore: { only: [call --lose-request] }`,
  };
  return chaosProject(context, files, {
    ...env,
    STORE_URL: `http://127.0.0.1:${storePort}`,
    FIXED: `127.0.0.1:${webPort}`,
  });
}

describe.concurrent.each([{}, { CLUSTERCTL_TAP: 'off' }])('with the variables %j', (env) => {
  it('each request of a command is judged by itself', async (context) => {
    const { chaos } = await shop(context, post(`${site}/carts`, `${site}/orders/items`), env);
    const output = await chaos('explore shop.yaml', 1);
    expect(output).toContain('writes POST /orders in store, but never POST /items in store');
    expect(output).toMatch(/POST \/carts\n {2}call \d to store: POST \/orders\n +✗ unsafe gap/);
  });

  it('a command that drives no process is the caller', async (context) => {
    const { chaos } = await shop(context, post('$STORE_URL/orders', '$STORE_URL/items'), env);
    expect(await chaos('explore shop.yaml', 1)).toContain('half done when action-command loses the request of call 2');
    await chaos('run found', 1);
  });
});

describe.concurrent('a search', () => {
  it('passes a command that makes one write itself', async (context) => {
    await (await shop(context, post('$STORE_URL/orders'))).chaos('explore shop.yaml', 0);
  });

  it('asks if a request has reported a write that the next request misses', async (context) => {
    const { chaos } = await shop(context, post(`${site}/careless`, `${site}/verify`));
    expect(await chaos('explore shop.yaml', 3)).toContain(
      'missing POST /orders, but its request got a status of success',
    );
  });

  it('lists the writes of a command that also drives a process as unchecked', async (context) => {
    const { chaos } = await shop(context, post('$STORE_URL/users', `${site}/orders`));
    expect(await chaos('explore shop.yaml', 0)).toContain("unchecked: the command's own writes to POST /users");
  });

  it('asks if it cannot observe the requests', async (context) => {
    const { chaos } = await shop(context, post('$FIXED/carts', '$FIXED/orders'), { CLUSTERCTL_TAP: 'off' });
    expect(await chaos('explore shop.yaml', 3)).toContain('requests cannot be told apart');
  });

  it('stops at an SQLite file that is opened for each request', async (context) => {
    const { chaos } = await shop(context, post(`${site}/sqlite`));
    expect(await chaos('explore shop.yaml', 3)).toContain(
      'nothing can be judged, because the writes to the SQLite database app.db',
    );
  });
});
