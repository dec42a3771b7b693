import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';

const scenario = (action: string) =>
  `settle: 100ms\nactions: { order: { exec: '${action}' } }\nsteps: [{ action: order }]`;
const curl = 'curl -fsS -m 3 127.0.0.1:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID';
const Procfile = 'web: exec node web.cjs $PORT';

it('an action waits for the PORT of a process that opens another port first', async (context) => {
  // The delay is longer than that after which a process counts as having chosen its own port.
  const web = `require('net').createServer().listen(0, '127.0.0.1');
    setTimeout(() => require('http').createServer((_, response) => response.end()).listen(process.argv[2]), 7000);`;
  expect(await scenarioFolder(context, { Procfile, 'web.cjs': web }, scenario(curl)).run()).toMatch(/exit 0$/);
});

it('a first execution is shown and repeated with a new id while the application starts', async (context) => {
  const web = `const ids = new Set();
    require('http').createServer(({ url }, response) => response.writeHead([404, 503][ids.add(url).size - 1] ?? 200).end()).listen(process.argv[2]);`;
  const output = await scenarioFolder(context, { Procfile, 'web.cjs': web }, scenario(curl)).run();
  expect(output).toMatch(/404.*may still be starting.*exit 0$/s);
});

it('a rejected session points to the guide, and evidence lacks the cookie', async (context) => {
  const web = `require('http').createServer(({ headers }, response) => {
    console.log('got', headers.cookie, headers['x-csrf-token']);
    response.writeHead(422).end();
  }).listen(process.argv[2]);`;
  const script = `${curl} -b 'theme=dark; _shop=live-session-value' -H 'X-CSRF-Token: live-token-value'`;
  const folder = scenarioFolder(context, { Procfile, 'web.cjs': web, 'order.sh': script }, scenario('sh order.sh'));
  expect(await folder.run()).toMatch(/Forms and\s+logins.*exit 1$/s);
  const evidence = execFileSync('grep', ['-rh', '', 'evidence'], { cwd: folder.cwd, encoding: 'utf8' });
  expect([evidence.includes('got theme=dark'), /live-\w+-value/.test(evidence)]).toEqual([true, false]);
});
