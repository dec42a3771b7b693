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
  it('of a process is in neither the scenarios nor the reports of a search', { tags: 'deep' }, async (test) => {
    const scenario = 'cluster: { procfile: Procfile }\nexplore: { only: [kill web], except: [all], hold: 1s }';
    const { chaos, folder, read } = chaosProject(test, { ...application, 'a.yaml': scenario });
    const output = await chaos('explore a.yaml --jobs 1 --json --out out/found --report out/report', 1);
    expect(read('out/found/web-1.yaml')).toContain('ready: worker');
    expect(output).not.toContain(marker);
    expect(filesWithMarker(join(folder, 'out'))).toEqual([]);
  });

  it('that the application logs and returns in any encoding is nowhere in the evidence', async (test) => {
    const { chaos, folder, read } = chaosProject(test, {
      Procfile: 'api: node api.cjs\nweb: node web.cjs',
      '.env': `PAYMENT_API_KEY='${marker}/"a'\nDB_URL=db://ann:${marker}-b@db`,
      'clusterctl.yaml': `defaults: { ready: port }\nprocesses: { web: { env: { TOKEN: ${marker}-c } } }`,
      'api.cjs': `require('http').createServer((_, response) => response.end()).listen(process.env.PORT);`,
      'web.cjs': `const { PAYMENT_API_KEY: key, DB_URL, TOKEN, PORT, CLUSTERCTL_PORT_API } = process.env;
const forms = [key, encodeURIComponent(key), JSON.stringify(key), btoa('me:' + key), new URL(DB_URL).password, TOKEN];
let error = '';
require('http').createServer(async (_, response) => {
  await fetch('http://127.0.0.1:' + CLUSTERCTL_PORT_API).catch(() => console.log((error = 'error ' + forms.join(' '))));
  response.writeHead(error ? 500 : 200).end(error);
}).listen(PORT);`,
      'a.yaml': `cluster: { procfile: Procfile }
actions: { pay: { http: "POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", settleWithin: 1s } }
explore: { only: [call --lose-response] }`,
    });
    const outputs = [
      await chaos('explore a.yaml --jobs 1 --out out/found --report out/search --junit out/search.xml', 1),
      await chaos('run out/found --report out/run --junit out/run.xml', 1),
    ];
    for (const output of [...outputs, read('out/search/summary.md')]) {
      expect(output).toMatch(/error \*{3} \*{3} "\*{3}" bWU6\*{3} \*{3} \*{3}/);
      expect(output).not.toContain(marker);
    }
    expect(filesWithMarker(join(folder, 'out'))).toEqual([]);
  });

  it('of a scenario is not in the evidence of a failed run', async (test) => {
    const url = `http://ann:${marker}@127.0.0.1:$CLUSTERCTL_PORT_WEB/`;
    const scenario = `cluster: { procfile: Procfile, members: 1, auth: { password: ${marker} } }
probes: { page: { http: "${url}", status: 204, invariant: true } }
steps: [{ run: "true postgres://ann:${marker}@localhost/db" }]
expect: { http: { "${url}": 200 } }`;
    const { chaos, folder } = chaosProject(test, { ...application, 'a.yaml': scenario });
    const output = await chaos('run a.yaml --report out', 1);
    expect(output).toContain('http://ann:***@');
    expect(output).not.toContain(marker);
    expect(filesWithMarker(join(folder, 'out'))).toEqual([]);
  });
});
