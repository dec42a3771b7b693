/** Secrets stay out of the files that people commit or upload. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { chaosProject } from './project.ts';

const marker = 'marker-7f3a91';

/** `web` cannot start a second time, because its lock file is still there. */
const application = {
  Procfile: 'web: node web.cjs\nworker: sleep 600',
  'web.cjs': `require('fs').writeFileSync(process.env.CLUSTERCTL_STATE_DIR + '/web.lock', '', { flag: 'wx' });
require('http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');`,
  '.env': `SHARED=${marker}`,
  'worker.env': `PASSWORD=${marker}`,
  'clusterctl.yaml': `processes:
  web: { ready: { http: "http://ann:${marker}@127.0.0.1:$PORT/" } }
  worker: { envFile: worker.env, env: { TOKEN: ${marker} }, ready: { exec: 'test "$PASSWORD" = "$SHARED"' } }`,
};

function filesWithMarker(folder: string): readonly string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
  return paths.filter((path) => statSync(path).isFile() && readFileSync(path).includes(marker));
}

describe.concurrent('a secret', { timeout: 240_000 }, () => {
  it('of a process is in neither the scenarios nor the reports of a search', async (test) => {
    const scenario = 'cluster: { procfile: Procfile }\nexplore: { only: [kill web], except: [all], hold: 1s }';
    const { chaos, folder, read } = chaosProject(test, { ...application, 'a.yaml': scenario });
    const output = await chaos('explore a.yaml --jobs 1 --json --out out/found --report out/report', 1);
    expect(read('out/found/web-1.yaml')).toContain('ready: worker');
    expect(output).not.toContain(marker);
    expect(filesWithMarker(join(folder, 'out'))).toEqual([]);
  });

  it('of a scenario is not in the evidence of a failed run', async (test) => {
    const url = `http://ann:${marker}@127.0.0.1:$CLUSTERCTL_PORT_WEB/`;
    const scenario = `cluster: { procfile: Procfile, members: 1, auth: { password: ${marker} } }
probes: { page: { http: "${url}", status: 204 } }
steps: [{ run: "true postgres://ann:${marker}@localhost/db" }]
expect: { http: { "${url}": 200 } }`;
    const { chaos, folder } = chaosProject(test, { ...application, 'a.yaml': scenario });
    const output = await chaos('run a.yaml --report out', 1);
    expect(output).toContain('http://ann:***@');
    expect(output).not.toContain(marker);
    expect(filesWithMarker(join(folder, 'out'))).toEqual([]);
  });
});
