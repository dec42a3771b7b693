/** Services outside the run in `dependsOn`, `status`, reloads and scenarios. */
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';
import { echoClient, echoProject, echoService } from '../../support/faults/echo-service.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { until } from '../../support/until.ts';

it("dependsOn waits for a service and logs why, a restart does not wait, and status shows the service's state", async () => {
  const db = await echoService();
  db.close();
  const address = `127.0.0.1:${db.port}`;
  const procfile = echoProject(
    `services: { db: { address: ${address}, shareData: true } }\nprocesses: { web: { dependsOn: [db] } }`,
  );
  const marker = join(dirname(procfile), 'started');
  appendFileSync(procfile, `last: touch ${marker}; exec sleep 600\n`);
  const starting = FaultRun.start({ procfile, env: { DB_URL: `redis://${address}` } });
  await until(() => existsSync(marker));
  const upMs = Date.now();
  await db.listen();
  await using run = await starting;
  expect(run.log('web')).toContain(`waiting for db at ${address} (connection refused)`);
  expect(Date.parse((await run.status()).processes[0]?.startedAt ?? '')).toBeGreaterThanOrEqual(upMs);
  expect((await run.command('status')).stdout).toMatch(new RegExp(`db +up +${address}`));
  expect((await run.command('restart', 'db')).stderr).toContain('db is a service outside the run');
  expect((await run.command('wait', 'db', 'web', '--timeout', '30s')).stderr).toBe('');
  db.close();
  expect((await run.command('wait', 'db', '--timeout', '100ms')).stderr).toContain('is down: connection refused');
  expect((await run.command('status')).stdout).toMatch(/db +down .*connection refused/);
  await run.cluster.restart('web');
  expect((await run.status()).processes[0]).toMatchObject({ state: 'running', restarts: 1 });
});

it.each(['auto', 'off'])('with the tap %s, status prints the lines that declare a called address', async (tap) => {
  const db = await echoService();
  const procfile = echoProject('{}');
  const env = { CLUSTERCTL_TAP: tap, CLUSTERCTL_SHARE_DATA: '1', DB_URL: `redis://127.0.0.1:${db.port}` };
  await using run = await FaultRun.start({ procfile, links: true, env });
  await until(() => db.heard('web', 0) && db.heard('worker', 0));
  const { stdout } = await run.command('status');
  const lines = stdout.slice(stdout.indexOf('services:'));
  expect(lines).toContain(`port-${db.port}: { env: DB_URL }  # localhost:${db.port}, called by w`);

  writeFileSync(join(dirname(procfile), 'clusterctl.yaml'), lines);
  await run.command('reload');
  await run.cluster.restart('web');
  const restartedMs = Date.now();
  await until(() => db.heard('web', restartedMs));
  await run.inject('partition', '--link', `web=port-${db.port}`);
  expect((await run.command('status')).stdout).not.toContain('services:');
});

it('a fault is not effective while another connection bypasses the relay', async () => {
  const db = await echoService();
  const url = `redis://127.0.0.1:${db.port}`;
  const procfile = echoProject('services: { db: { env: DB_URL, shareData: true } }');
  const client = `node ${dirname(procfile)}/client.cjs`;
  writeFileSync(procfile, `web: ${client} relayed & DB_URL=${url} ${client} direct\n`);
  await using run = await FaultRun.start({ procfile, links: true, env: { CLUSTERCTL_TAP: 'off', DB_URL: url } });
  await until(() => db.heard('relayed', 0) && db.heard('direct', 0));
  expect(await run.do('partition', '--link', 'web=db')).toMatchObject({
    faults: [{ effectiveMs: null }],
    hint: expect.stringContaining('bypasses the relay: the process must take the address from DB_URL'),
  });
});

it('a scenario turns on the relay for a service, and its evidence has no password', async (context) => {
  const db = await echoService();
  const files = {
    // The first line of the client has the password.
    Procfile: 'web: node client.cjs web | { read url; cat; }\n',
    'client.cjs': echoClient,
    'app.env': `DB_URL=redis://:hunter2@127.0.0.1:${db.port}\n`,
    'clusterctl.yaml':
      'services: { db: { env: DB_URL, shareData: true } }\ndefaults: { envFile: app.env, ready: { log: ^web } }',
  };
  const { cwd, run } = scenarioFolder(
    context,
    files,
    'settle: 100ms\nacceptWarnings: [idle-cut]\nsteps: [{ fault: partition --link web=db }]',
  );
  expect(await run()).toMatch(/exit 0$/);
  const evidence = readdirSync(join(cwd, 'evidence'), { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? readFileSync(join(entry.parentPath, entry.name), 'utf8') : []))
    .join();
  expect(evidence).toContain('"type":"service"');
  expect(evidence).not.toContain('hunter2');
  expect(await scenarioFolder(context, files, 'steps: [{ fault: pause db }]').run()).toMatch(
    /closest fault.*\nexit 2$/s,
  );
});
