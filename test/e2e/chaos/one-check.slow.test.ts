/** Ready checks, probes, `expect` and the search use one check. */
import { expect, it } from 'vitest';
import { newAuthority } from '../../../src/base/certificates/authority.ts';
import { chaosProject } from './project.ts';

it.concurrent('a URL with a self-signed certificate and a redirect passes everywhere', async (test) => {
  const { cert, key } = newAuthority('ca', Date.now(), Date.now() + 600_000).issue('server', ['127.0.0.1']);
  const url = '"https://127.0.0.1:$CLUSTERCTL_PORT_WEB/"';
  const { chaos } = chaosProject(test, {
    Procfile: 'web: node web.cjs',
    'web.cjs': `require('https').createServer(${JSON.stringify({ cert, key })}, ({ url }, response) =>
      response.writeHead(url === '/' ? 302 : 200, { location: '/login' }).end(url)).listen(process.env.PORT, '127.0.0.1')`,
    'clusterctl.yaml': 'defaults: { ready: { http: "https://127.0.0.1:$PORT/", contains: login } }',
    'a.yaml': `cluster: { procfile: Procfile }
probes: { page: { http: ${url}, outage: < 20s }, web: { ready: web, outage: < 20s } }
steps: [{ wait: 1ms, expect: { http: ${url}, contains: login, port: $CLUSTERCTL_PORT_WEB } }]
expect: { http: { ${url}: 200 } }`,
    'typo.yaml': 'cluster: { procfile: Procfile }\nprobes: { a: { ready: wbe } }',
  });
  await chaos('run a.yaml', 0);
  expect(await chaos('lint typo.yaml', 2)).toMatch(/typo.yaml:2:23: wbe is not a single process.*there are web/);
});

it.concurrent('the search runs a ready command in the environment of its process', async (test) => {
  const { chaos } = chaosProject(test, {
    Procfile: 'db: sleep 600\nweb: sleep 600',
    'web.env': 'DB_PORT=$CLUSTERCTL_PORT_DB',
    'clusterctl.yaml': `processes: { web: { envFile: web.env, ready: { exec: 'test "$DB_PORT" -gt 0' } } }`,
    'a.yaml': 'cluster: { procfile: Procfile }\nexplore: { only: [kill web], hold: 100ms }',
  });
  expect(await chaos('explore a.yaml --plan', 0)).toMatch(/probes: web\n.*kill web --for 100ms/s);
});
