/** `clusterctl chaos explore` on clients of etcd: what it learns, when its faults begin, and what a second search knows. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import type { Exploration } from '../../../src/chaos/search/result.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** It is ready before it watches, and exits when its watch breaks. */
const lateWatcher = `
console.log('started');
setTimeout(function watch() {
  require('http')
    .request(process.env.CLUSTERCTL_ENDPOINTS + '/v3/watch', { method: 'POST' }, (response) => response.resume().on('close', () => process.exit(1)))
    .on('error', () => setTimeout(watch, 100))
    .end(JSON.stringify({ create_request: { key: btoa('colour') } }));
}, 500);`;

function project(run: string, explore: string) {
  const cwd = mkdtempSync(join(folder, 'app-'));
  writeFileSync(join(cwd, 'app.cjs'), lateWatcher);
  writeFileSync(
    join(cwd, 'app.yaml'),
    `cluster: { members: 1 }\nload: false\nsettle: 0s\nrun: ${run}\nexplore: ${explore}\n`,
  );
  const chaos = (...words: string[]) =>
    execa(bin, ['chaos', ...words], { cwd, env: { TMPDIR: folder, CLUSTERCTL_RECOVERY: '' }, reject: false });
  const search = async (...flags: string[]): Promise<Exploration> =>
    JSON.parse((await chaos('explore', 'app.yaml', '--json', '--jobs', '1', ...flags)).stdout);
  return { cwd, chaos, search };
}

describe.concurrent('a search of a client of etcd', { timeout: 240_000 }, () => {
  it('reads a lock and its TTL from gRPC', async () => {
    const command = 'etcdctl --endpoints $CLUSTERCTL_ENDPOINTS lock --ttl 3 job';
    const { learned, trials } = await project(
      `{ command: ${command}, ready: { log: job/ } }`,
      '{ only: [kill] }',
    ).search('--plan');
    expect(learned).toMatch(/app renews a lease \(TTL 3 s\).* lock/);
    expect(trials).toContainEqual({ phase: 'single', faults: 'kill all --for 13s, then wait 5s', essential: true });
  });

  it('waits for a late watch, ends at --max-findings, and names a known scenario', { tags: 'deep' }, async () => {
    const { cwd, chaos, search } = project(
      '{ command: node app.cjs, ready: { log: started } }',
      '{ only: [kill all] }',
    );
    const first = await search('--max-findings', '1');
    expect(first.findings).toMatchObject([{ faults: 'kill all --for 1s', failures: 3, file: 'found/app-1.yaml' }]);
    expect(first.summary).toContain('ended by --max-findings');
    expect((await chaos('run', 'found', '--fail-fast')).stdout).toMatch(
      /(?:during|after) fault kill all --for 1s, which/,
    );

    const file = join(cwd, 'found/app-1.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replace('for: 1s', 'for: 900ms'));
    expect(await search('--max-findings', '1')).toMatchObject({ outcome: 'failed', findings: [{ isKnown: true }] });
    expect(readdirSync(join(cwd, 'found'))).toEqual(['app-1.yaml']);
  });
});
