/** A workload from end to end. workloads.slow.test.ts has the other kinds, faults and clients. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';

const files = {
  Procfile: 'web: node web.cjs',
  'clusterctl.yaml': 'defaults: { ready: port }',
  'web.cjs': `let visits = 0;
    require('node:http').createServer((request, response) => {
      if (request.method === 'GET') return response.end(String(visits));
      visits++;
      response.writeHead(302, { Location: '/' }).end();
    }).listen(process.env.PORT, '127.0.0.1');`,
};

it('passes a counter that redirects each POST to its page, and has the counts in the report', async (test) => {
  const scenario = `load:
  workload: counter
  nodes: web
  http: { add: "POST http://127.0.0.1:$NODE_PORT/", read: "GET http://127.0.0.1:$NODE_PORT/" }
steps: [{ fault: pause web, for: 100ms }]
settle: 0s
expect: { linearizable: true, lostWrites: 0 }`;
  const { cwd, run } = scenarioFolder(test, files, scenario);
  expect(await run()).toMatch(/passed +counter: [^[\n]*\n.*exit 0$/s);
  expect(readFileSync(join(cwd, 'evidence/report.html'), 'utf8')).toMatch(
    /writes: [1-9]\d* before, \d+ during, [1-9]\d* after/,
  );
});
