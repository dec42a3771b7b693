/**
 * Measures two waits beside their floors: from a fresh clone to a build that runs, and the end of a scenario after a long partition.
 * The first case downloads the packages into an empty cache.
 *
 *   npm run bench -- waits [--clusterctl CHECKOUT]
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { programOf } from './support/search.ts';

const { values } = parseArgs({ options: { clusterctl: { type: 'string', default: '.' } } });
using folder = mkdtempDisposableSync(join(tmpdir(), 'clusterctl-bench-'));

/** Prints the elapsed time and the CPU time of a line for bash, with those of its children. */
async function time(title: string, line: string, cwd: string): Promise<void> {
  const env = { TIMEFORMAT: '%R %U %S', npm_config_cache: join(cwd, 'npm-cache') };
  const { stderr } = await execa('bash', ['-c', `time { ${line}; } > /dev/null 2>&1`], { cwd, env });
  const [elapsed = 0, user = 0, system = 0] = stderr.split(' ').map(Number);
  console.log(`${title}: ${elapsed.toFixed(1)} s, with ${(user + system).toFixed(1)} s of CPU`);
}

for (const script of ['prestart', 'pretest']) {
  const clone = join(folder.path, script);
  await execa('git', ['clone', '--quiet', resolve(values.clusterctl), clone]);
  await time(`install and build for npm ${script.slice('pre'.length)}`, `npm run ${script}`, clone);
}

const application = `const members = process.env.CLUSTERCTL_ENDPOINTS.split(',');
const put = (member) => fetch(member + '/v3/kv/put', { method: 'POST', body: '{"key":"aw=="}', signal: AbortSignal.timeout(1000) });
require('node:http').createServer((_, response) =>
  Promise.any(members.map(put)).then(() => response.end(), () => response.writeHead(503).end()),
).listen(process.env.PORT, '127.0.0.1');`;
writeFileSync(join(folder.path, 'app.cjs'), application);
writeFileSync(
  join(folder.path, 'cut.yaml'),
  `run: node app.cjs
probes: { save: { http: "http://127.0.0.1:$PORT/", outage: 10s } }
steps: [{ fault: partition --isolate follower, for: 25s }]`,
);
await time(
  'a passing scenario with a partition of 25 s, whose floor is 30 s with the default settle',
  `'${programOf(values.clusterctl)}' chaos run cut.yaml`,
  folder.path,
);
