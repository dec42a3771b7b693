/** The shortest run with a fault at a call. actions.slow.test.ts has the other faults, and whole sweeps. */
import { expect, it } from 'vitest';
import { chaosProject } from './project.ts';

const store = `import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
createServer(async (request, response) => {
  for await (const chunk of request) appendFileSync('rows', chunk + '\\n');
  response.end();
}).listen(process.env.PORT);`;

const web = `import { createServer } from 'node:http';
const save = (body) => fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_STORE + '/rows', { method: 'POST', body });
createServer(async ({ url }, response) => {
  const { status } = await save(url).catch(() => save(url)).catch(() => ({ status: 500 }));
  response.writeHead(status).end();
}).listen(process.env.PORT);`;

it('finds a duplicate write after a lost response, and fails', async (context) => {
  const { chaos } = chaosProject(context, {
    Procfile: 'store: node store.mjs\nweb: node web.mjs\n',
    'clusterctl.yaml': 'defaults: { ready: { port: $PORT } }',
    'store.mjs': store,
    'web.mjs': web,
    'audit.sh': '[ $(grep -c $CLUSTERCTL_ACTION_ID rows) -le 1 ] || { echo stored twice; exit 1; }',
    'shop.yaml': `cluster: { procfile: Procfile }
actions: { save: { http: 'POST http://localhost:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID', settleWithin: 1s } }
expect: { command: sh audit.sh }
settle: 100ms
steps: [{ action: save, under: call --link web=store --match /rows --lose-response }]`,
  });
  expect(await chaos('run shop.yaml', 1)).toContain('stored twice');
});
