/** A run passes only on evidence, and a fault excuses only unavailability. */
import { describe, expect, it, type TestContext } from 'vitest';
import { chaosProject } from './project.ts';

/** `web` always asks the first instance of `db`. The path chooses what it does without a response. */
const web = `require('http').createServer(({ url }, response) => {
  const signal = AbortSignal.timeout(url === '/quick' ? 1500 : 60000);
  const request = require('http').get({ host: '127.0.0.1', port: process.env.CLUSTERCTL_PORT_DB, agent: false, signal });
  request.on('response', (answer) => answer.resume() && response.end('alice'));
  request.on('error', () => response.headersSent || response.writeHead(url === '/lies' ? 200 : 503).end('bob'));
}).listen(process.env.PORT, '127.0.0.1');`;

function shop(test: TestContext, probes: Readonly<Record<string, string>>, rest: string, replicas = 1) {
  const lines = Object.entries(probes).map(([name, keys]) => `  ${name}: { ${keys} }`);
  return chaosProject(test, {
    Procfile: 'db: node db.cjs\nweb: node web.cjs',
    'db.cjs': `require('http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1')`,
    'web.cjs': web,
    'clusterctl.yaml': `defaults: { ready: port }\nprocesses: { db: { replicas: ${replicas} } }`,
    'a.yaml': ['cluster: { procfile: Procfile }', 'settle: 100ms', 'probes:', ...lines, rest].join('\n'),
  });
}

const page = (path: string) => `http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/${path}", contains: alice`;
const untilWritten = (file: string) => `{ run: until test -s ${file}; do sleep 0.05; done }`;
const fair = (fault: string) => `fair: true\nsteps: [{ fault: ${fault} }]`;

describe.concurrent('a run', { timeout: 180_000 }, () => {
  it.for([
    ['fails if a process crashes for ever', 99, 1, /Cause: process worker: still crashes/],
    ['passes if a process stops crashing', 4, 0, /passed +process worker: .*restarts: 2; seconds of uptime/],
  ] as const)('%s', async ([, goodStart, code, expected], test) => {
    const { chaos, read } = chaosProject(test, {
      Procfile: `worker: echo >> starts; case $(grep -c '' starts) in 1|${goodStart}) exec sleep 600;; esac; sleep 1; exit 1`,
      'clusterctl.yaml': 'defaults: { restart: { max: 1s, maxRestarts: 99 } }',
      'a.yaml': `cluster: { procfile: Procfile }\nsteps: [${untilWritten('starts')}, { fault: kill worker }]`,
    });
    expect((await chaos('run a.yaml --junit junit.xml', code)) + read('junit.xml')).toMatch(expected);
  });

  it('fails an invariant on a wrong answer, and quotes those of other probes', async (test) => {
    const probes = {
      strict: `${page('lies')}, invariant: true`,
      lax: page('lies'),
      honest: `${page('')}, invariant: true, timeout: 20s`,
      rare: `${page('')}, every: 1h, timeout: 20s`,
    };
    const { chaos, read } = shop(test, probes, fair('kill db.1, for: 2s'));
    const output = await chaos('run a.yaml --junit junit.xml', 1);
    expect(output).toMatch(/failed +probe strict: \d+ of \d+ answers were wrong/);
    expect(output).toMatch(/passed +probe honest: [^[]*$/m);
    expect(output).toMatch(/probe lax: \d+ failed attempts tolerated, .*; set invariant: true.*\n.*"bob"/);
    expect(output).toMatch(/inconclusive +probe rare: too little evidence: no attempts during kill db/);
    expect(read('junit.xml')).toMatch(/passed probe honest: .*good answers: \d+ before/);
  });

  it('lets an audit skip attempts with exit code 75, but not the last ones', async (test) => {
    const audit = (file: string) =>
      `command: if test -e ${file}; then echo >> ${file}.skipped; exit 75; fi, invariant: true`;
    const steps = `steps: [{ run: touch a b }, ${untilWritten('a.skipped')}, { run: rm a }]`;
    const output = await shop(test, { a: audit('a'), b: audit('b') }, steps).chaos('run a.yaml', 1);
    expect(output).toMatch(/passed +probe a: .*excuse.*\n.*failed +probe b: .*code 75/);
  });

  it('requires an error in time under a cut', async (test) => {
    const probes = { hangs: `${page('')}, latency: < 3s`, quick: `${page('quick')}, latency: < 3s` };
    const output = await shop(test, probes, fair('partition --link web=db, for: 6s')).chaos('run a.yaml', 1);
    expect(output).toMatch(/failed +probe hangs: the slowest answer.*\n.*passed +probe quick/);
  });

  it('does not excuse an outage while one of two replicas works', async (test) => {
    const { chaos } = shop(test, { page: `${page('')}, outage: < 1s` }, fair('kill db.1, for: 4s'), 2);
    expect(await chaos('run a.yaml', 1)).toContain('Cause: probe page: down for');
  });

  it('of the search finds a wrong answer, and quotes the excused ones', { tags: 'deep' }, async (test) => {
    const probes = { lax: `${page('lies')}, every: 20ms`, strict: `${page('lies')}, invariant: true, every: 400ms` };
    const { chaos } = shop(test, probes, 'explore: { only: [kill db], except: [all], hold: 1s }');
    const output = await chaos('explore a.yaml --jobs 1', 1);
    expect(output).toContain('strict gets a wrong answer when db.1 is killed');
    expect(output).toMatch(/probe lax: \d+ failed attempts? tolerated/);
  });
});
