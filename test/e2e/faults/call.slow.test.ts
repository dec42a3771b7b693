/** Faults at a call on a running stack, from the command line and from the library. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FaultRun } from '../../support/faults/fault-run.ts';

const files = {
  Procfile: 'api: node api.cjs\nweb: node web.cjs\n',
  'clusterctl.yaml': 'defaults: { ready: port, cwd: . }\n',
  'api.cjs': `let count = 0;
    require('http').createServer((_, response) => response.end(String(++count))).listen(process.env.PORT, '127.0.0.1');`,
  'web.cjs': `require('http').createServer(async (_, response) => {
      const called = await fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_API, { method: 'POST' }).catch(() => null);
      response.end(called?.ok ? 'call ' + (await called.text()) : String(called?.status ?? 'lost'));
    }).listen(process.env.PORT, '127.0.0.1');`,
};

it('fails one call, and lets the next one pass', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-call-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const run = await FaultRun.start({ procfile: join(folder, 'Procfile'), links: true });
  onTestFinished(() => run.close());
  const web = (await run.status()).processes.find(({ name }) => name === 'web');
  const request = async () => (await fetch(`http://127.0.0.1:${web?.port}`)).text();
  expect(await request()).toBe('call 1');

  await run.do('call', '--link', 'web>api', '--status', '503');
  expect([await request(), await request()]).toEqual(['503', 'call 2']);
  await run.cluster.heal();

  await run.cluster.fault("call --link 'web>api' --lose-response");
  expect([await request(), await request()]).toEqual(['lost', 'call 4']);
});
