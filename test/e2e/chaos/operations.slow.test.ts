/** Upgrades of any process, and runs that end when their verdict is known. operations.deep.test.ts has the searches. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { operationProjects } from './operation-projects.ts';

const { project, etcdProject } = operationProjects();

describe.concurrent('operations', { timeout: 400_000 }, () => {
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

  it('a scenario does not wait for the recovery of a probe that is down for good', async () => {
    const steps = '[{ fault: partition --link app=etcd --mode refuse, for: 1s }, { wait: recovered, within: 1h }]';
    const { stdout } = await etcdProject(1, `fair: true\nsteps: ${steps}`).chaos('run s.yaml', { APP: 'gives-up' });
    expect(stdout).toMatch(/^Cause: probe write: never came back/m);
    expect(stdout).toMatch(/passed +recovery/);
  });
});
