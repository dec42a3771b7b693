/** Upgrades of any process, the routine operations of a search, and runs that end when their verdict is known. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';

const root = join(import.meta.dirname, '../../..');
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function project(files: Readonly<Record<string, string>>) {
  const cwd = mkdtempSync(join(folder, 'app-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const chaos = (words: string, env = {}) =>
    execa(join(root, 'bin/clusterctl'), ['chaos', ...words.split(' ')], {
      cwd,
      env: { TMPDIR: folder, ...env },
      reject: false,
    });
  return { cwd, chaos };
}

/** Asks the members for their list, and writes through a learner if it lists one. With APP=gives-up, it never works again after an error. */
const client = `import { createServer } from 'node:http';
async function call(urls, path, body) {
  for (const url of urls) try {
    const response = await fetch(url + '/v3/' + path, { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(700) });
    if (response.ok) return await response.json();
  } catch {}
}
const seeds = process.env.CLUSTERCTL_ENDPOINTS.split(',');
let isBroken = false;
createServer(async ({ url }, response) => {
  const { members = [] } = (await call(seeds, 'cluster/member/list', {})) ?? {};
  const learners = members.filter((member) => member.isLearner).flatMap((member) => member.clientURLs ?? []);
  const isWritten = await call(learners.length > 0 ? learners : seeds, 'kv/put', { key: 'aw==', value: 'dg==' });
  isBroken ||= !isWritten && process.env.APP === 'gives-up';
  response.writeHead(isWritten && (!isBroken || url === '/ready') ? 200 : 503).end();
}).listen(process.env.PORT, '127.0.0.1');`;

const etcdProject = (members: number, rest: string) =>
  project({
    'app.mjs': client,
    Procfile: 'etcd: etcd\napp: node app.mjs\n',
    'clusterctl.yaml': 'processes: { app: { ready: { http: /ready } } }',
    's.yaml': `cluster: { members: ${members}, procfile: Procfile }
load: false
probes: { write: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_APP/", outage: < 4s } }
${rest}`,
  });

describe.concurrent('operations', { timeout: 400_000 }, () => {
  it('each version of the example passes alone, and the upgrade loses data', async () => {
    const { cwd, chaos } = project({});
    cpSync(join(root, 'examples/chaos/new-format'), cwd, { recursive: true });
    expect((await chaos('run version-1.yaml version-2.yaml')).exitCode).toBe(0);
    expect((await chaos('run new-format.yaml')).stdout).toMatch(/^Cause: lost elements/m);
    expect((await chaos('run new-format.yaml --repeat 2', { APP: 'fixed' })).stdout).toMatch(/\n2 runs: 2 passed$/);
  });

  it('a variable holds for later starts of its process alone, and the evidence masks a secret', async () => {
    const { cwd, chaos } = project({
      Procfile: 'web: echo $PS $VERSION $(expr "$API_TOKEN" : ".*") >> starts; echo up; exec sleep 1000\n',
      'clusterctl.yaml': 'processes: { web: { replicas: 2, ready: { log: up }, env: { VERSION: "1" } } }',
      's.yaml': `cluster: { procfile: Procfile }
settle: 0s
steps:
  - { fault: restart web.2 --env VERSION=2 --env=API_TOKEN=0123456789abcdef --env 'DB_PASS=a 012345' }
  - { wait: recovered }
  - { fault: kill all:web, for: 100ms }
  - { wait: recovered }`,
    });
    const { stdout, exitCode } = await chaos('run s.yaml --report report');
    expect(exitCode, stdout).toBe(0);
    const starts = readFileSync(join(cwd, 'starts'), 'utf8').trim().split('\n').sort();
    expect(starts).toEqual(['web.1 1 0', 'web.1 1 0', 'web.2 1 0', 'web.2 2 16', 'web.2 2 16']);
    const { stdout: leaks } = await execa('grep', ['-rlE', '0123456789abcdef|a 012345', 'report'], {
      cwd,
      reject: false,
    });
    expect([leaks, stdout.includes('012345')]).toEqual(['', false]);
  });

  it('the routine operations find a client that takes a learner for an endpoint, and blame only the replacement', async () => {
    const { chaos } = etcdProject(3, 'explore: { only: [operations] }');
    const { findings, summary, trials }: Exploration = JSON.parse(
      (await chaos('explore s.yaml --for 5m --max-findings 1 --json')).stdout,
    );
    expect(findings, `${summary} ${trials[0]?.detail}`).toMatchObject([
      {
        title: 'write fails when etcd1 is replaced through a learner',
        faults: 'replace etcd1 --learner --promote-after 6s',
        detail: expect.not.stringContaining('in the end'),
      },
    ]);
  });

  it('a server that begins to listen during a fault is not taken for one outside the run', async () => {
    const { chaos } = project({
      Procfile: `kv: exec node -e "http.createServer().listen(process.env.PORT)"\n`,
      'clusterctl.yaml': 'processes: { kv: { replicas: 3, ready: port } }',
      's.yaml':
        'cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [{ repeat: 6, do: [{ fault: restart kv.2 }, { fault: rolling-restart kv }] }]',
    });
    const { stdout, stderr, exitCode } = await chaos('run s.yaml');
    expect(exitCode, stdout + stderr).toBe(0);
    expect(stdout).not.toContain('would miss');
  });

  it('a search says why it has not tried the restore, and has its counts only in the report', async () => {
    const { cwd, chaos } = etcdProject(1, 'explore: { only: [restore, compact] }');
    writeFileSync(
      join(cwd, 'app.mjs'),
      client.replace("'kv/put', { key: 'aw==', value: 'dg==' }", "'kv/range', { key: 'aw==' }"),
    );
    const { stdout } = await chaos('explore s.yaml --for 2m --report report');
    expect(stdout).toMatch(/^restore was not tried: .*nothing was written/m);
    expect(stdout).toMatch(/^Checked: recovery; [^[]*$/m);
    expect(readFileSync(join(cwd, 'report/report.html'), 'utf8')).toContain('checked: recovery [ready processes');
  });

  it('a scenario does not wait for the recovery of a probe that is down for good', async () => {
    const steps = '[{ fault: partition --link app=etcd --mode refuse, for: 1s }, { wait: recovered, within: 1h }]';
    const { stdout } = await etcdProject(1, `fair: true\nsteps: ${steps}`).chaos('run s.yaml', { APP: 'gives-up' });
    expect(stdout).toMatch(/^Cause: probe write: never came back/m);
    expect(stdout).toMatch(/passed +recovery/);
  });
});
