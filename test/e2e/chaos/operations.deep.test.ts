/** An upgrade that loses data, and the routine operations of a search. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';
import { client, operationProjects, root } from './operation-projects.ts';

const { project, etcdProject } = operationProjects();

describe.concurrent('operations', { timeout: 400_000 }, () => {
  it('each version of the example passes alone, and the upgrade loses data', async () => {
    const { cwd, chaos } = project({});
    cpSync(join(root, 'examples/chaos/new-format'), cwd, { recursive: true });
    expect((await chaos('run version-1.yaml version-2.yaml')).exitCode).toBe(0);
    expect((await chaos('run new-format.yaml')).stdout).toMatch(/^Cause: lost elements/m);
    expect((await chaos('run new-format.yaml --repeat 2', { APP: 'fixed' })).stdout).toMatch(/\n2 runs: 2 passed$/);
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
});
