/** Projects for the tests of upgrades and routine operations. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll } from 'vitest';

export const root = join(import.meta.dirname, '../../..');

/** Asks the members for their list, and writes through a learner if it lists one. With APP=gives-up, it never works again after an error. */
export const client = `import { createServer } from 'node:http';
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

/** Call this at the top of a test file. The projects are removed after its tests. */
export function operationProjects() {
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

  return { project, etcdProject };
}
