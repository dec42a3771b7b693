/** Actions and the sweep, with real processes for each kind of fault. test/chaos/verdict has the verdicts on a virtual clock. */

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, type TestContext } from 'vitest';
import { chaosProject } from './project.ts';

const store = `import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
// The connection must stay open from one step to the next, to be silenced.
createServer({ keepAliveTimeout: 60_000 }, async (request, response) => {
  for await (const chunk of request) appendFileSync('rows', chunk + '\\n');
  response.end();
}).listen(process.env.PORT);`;

const web = `import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
const bug = process.argv[2];
const save = (body) => fetch('http://127.0.0.1:' + process.env.CLUSTERCTL_PORT_STORE + '/rows' + (bug === 'token' ? '/' + process.env.API_TOKEN : ''), { method: 'POST', body });
let failedId = null;
createServer(async (request, response) => {
  const { id } = await json(request);
  try {
    if (request.headers['x-user'] !== 'bob') throw new Error('refused');
    if (bug === 'resends' && failedId) await save(failedId);
    await save(id).catch((error) => {
      if (bug !== 'retries') throw error;
      console.error('retrying after an error: ' + error.message);
      return save(id);
    });
    response.writeHead(201).end();
  } catch (error) {
    failedId = id;
    if (bug === 'crashes') throw error;
    response.writeHead(500).end();
  }
}).listen(process.env.PORT);`;

function project(context: TestContext, bug: string, rest: string) {
  return chaosProject(context, {
    Procfile: `store: node store.mjs\nweb: node web.mjs ${bug}\n`,
    'clusterctl.yaml': 'defaults: { ready: { port: $PORT } }',
    '.env': 'API_TOKEN=onlylettershere',
    'store.mjs': store,
    'web.mjs': web,
    'audit.sh': `if sort rows | uniq -d | grep -q .; then echo stored twice $API_TOKEN db://ann:s3cret@db; exit 1; fi
[ $CLUSTERCTL_ACTION_OUTCOME != succeeded ] || grep -q $CLUSTERCTL_ACTION_ID rows || { echo not stored; exit 1; }`,
    'shop.yaml': `cluster: { procfile: Procfile }
actions:
  save:
    http: POST http://localhost:$CLUSTERCTL_PORT_WEB/
    headers: { X-User: bob }
    body: { id: $CLUSTERCTL_ACTION_ID }
    timeout: 5s
    settleWithin: 1s
expect: { command: sh audit.sh }
settle: 100ms
${rest}`,
  });
}

describe('a trial', () => {
  it.for([
    ['none', '--kill-caller', 0, 'and works again'],
    ['none', "--before 'kill store'", 0, 'save failed (status 500), and works again'],
    ['token', '--match commit --lose-request', 3, 'the calls were: web>store "POST /rows/:id"'],
    ['crashes', '--lose-response', 1, 'web exited with code 1'],
  ] as const)('with the bug "%s" under %s exits with %i', async ([bug, flags, code, text], context) => {
    const { chaos } = project(context, bug, `steps: [{ action: save, under: call --link web=store ${flags} }]`);
    expect(await chaos('run shop.yaml', code)).toContain(text);
  });
});

it('checks the id of a faulted action again in the end', async (context) => {
  const { chaos, folder } = project(
    context,
    'resends',
    'steps: [{ action: save, under: call --link web=store --lose-response }]',
  );
  writeFileSync(
    join(folder, 'audit.sh'),
    '[ $(grep -c $CLUSTERCTL_ACTION_ID rows) -le 1 ] || { echo stored twice; exit 1; }',
  );
  expect(await chaos('run shop.yaml', 1)).toContain('stored twice');
});

it('fails an action that hangs on a silenced connection', async (context) => {
  const steps = 'steps: [{ action: save }, { fault: silence --link web=store }, { action: save }]';
  expect(await project(context, 'none', steps).chaos('run shop.yaml', 1)).toContain('hangs: not done within 5 s');
});

describe('the sweep', { timeout: 240_000 }, () => {
  it('sweeps a command, shows the cause and the log, and keeps its password out of the finding', {
    tags: 'deep',
  }, async (context) => {
    const { chaos, read, folder } = project(context, 'retries', '');
    writeFileSync(
      join(folder, 'save.mjs'),
      `const { CLUSTERCTL_PORT_WEB: port, CLUSTERCTL_ACTION_ID: id } = process.env;
const request = { method: 'POST', headers: { 'X-User': 'bob' }, body: JSON.stringify({ id }) };
process.exit(process.argv[3] === 's3cret' && (await fetch('http://localhost:' + port, request)).ok ? 0 : 1);`,
    );
    writeFileSync(
      join(folder, 'shop.yaml'),
      `cluster: { procfile: Procfile }
setup: [{ run: rm -f rows }]
actions: { save: { command: node save.mjs --password s3cret, settleWithin: 1s } }
expect: { command: sh audit.sh }
settle: 100ms
explore: { only: [call] }`,
    );
    const output = await chaos('explore shop.yaml --report report', 1);
    expect(output).toMatch(/^1\. .* found\/save-1.yaml\n.*stored twice/m);
    expect(output).toMatch(/response to call 1 of save: store "POST \/rows" +3 of 3/);
    expect(output).toMatch(/^Tried 1 of \d faults at calls\.\nNot tried: \d skipped after a finding\./m);
    expect(output).toContain('retrying after an error');
    // The title stands in the line of the finding, and in the list of things to fix.
    expect(output.match(/response to call 1 of save/g)).toHaveLength(2);
    expect(read('report/report.html')).toContain('class="hit">1. POST /rows (response lost)');
    expect(readdirSync(join(folder, 'found'))).toEqual(['save-1.yaml']);
    expect(read('found/save-1.yaml')).not.toMatch(/s3cret|stored twice/);
    expect(output + read('report/result.json')).not.toMatch(/s3cret|onlylettershere/);
    expect(await chaos('run found', 1)).toContain('stored twice');
  });

  it('kills no caller while the action writes a file of the project', async (context) => {
    const plan = await project(context, 'none', 'explore: { only: [call] }').chaos('explore shop.yaml --plan', 0);
    expect(plan).toMatch(/under call .* --lose-response/);
    expect(plan).not.toMatch(/under call .* --kill-caller/);
  });
});

it('lint finds unknown actions, and unknown processes in nested faults', async (context) => {
  const steps = "steps: [{ action: load }, { action: save, under: call --link web=store --before 'kill db' }]";
  expect(await project(context, 'none', steps).chaos('lint shop.yaml', 2)).toMatch(/no action load.*no process db/s);
});
