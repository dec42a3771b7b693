/** `clusterctl chaos`, as people and CI systems use it: scenarios that pass, fail, find nothing out, and are interrupted. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { Run } from '../supervisor-harness.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
const installation = { folder, bin, remove: () => rmSync(folder, { recursive: true, force: true }) };
const temporary = join(folder, 'tmp');

beforeAll(() => {
  mkdirSync(join(folder, 'run'));
  mkdirSync(temporary);
});
afterAll(() => installation.remove());

/** Starts `clusterctl chaos WORDS…`. What the command leaves behind is in `temporary`. */
function chaos(...args: readonly string[]): Run {
  return new Run(installation, { cwd: folder, args: ['chaos', ...args], env: { TMPDIR: temporary } });
}

function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return name;
}

function resultIn(report: string): ScenarioResult {
  return JSON.parse(readFileSync(join(folder, report, 'result.json'), 'utf8'));
}

/** An application that answers on the port that it has written down. */
const app = `
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1', () => {
  writeFileSync('port', String(server.address().port));
});`;

describe('clusterctl chaos run', () => {
  it('breaks a cluster under load, and says what it has found out', async () => {
    write('app.mjs', app);
    const file = write(
      'loss.yaml',
      `run: node app.mjs
load: { puts: 50/s, gets: 50/s, watchers: 1 }
steps:
  - { fault: partition --isolate leader, for: 6s, expect: { majority: accepts, minority: refuses } }
  - { wait: caught-up }
  - { etcdctl: member list }
expect:
  lostWrites: 0
  watches: true
  leaderless: < 20s
  command: curl --fail --silent http://127.0.0.1:$(cat port)
cluster: { recovery: fast }
`,
    );
    const run = chaos('run', file, '--seed', '7', '--report', 'report', '--junit', 'out.xml');
    const { code } = await run.ended;
    expect([code, run.stderr], run.stdout.toString()).toEqual([0, '']);
    const { outcome, seed, members, steps, checks } = resultIn('report');
    expect([outcome, seed, members]).toEqual(['passed', 7, ['etcd1', 'etcd2', 'etcd3']]);
    expect(steps.map(({ text, line }) => [text, line])).toEqual([
      ['fault partition --isolate leader --for 6s', 4],
      ['wait caught-up', 5],
      ['etcdctl member list', 6],
    ]);
    expect(steps[0]?.detail).toMatch(
      /^etcd\d is cut off from .*; etcd\d, etcd\d accept writes( \(after .*\))?; etcd\d refuses writes$/,
    );
    expect(checks.map(({ name }) => name)).toEqual(expect.arrayContaining(['lost writes', 'watches', 'leaderless']));
    expect(readFileSync(join(folder, 'out.xml'), 'utf8')).toContain('<testsuite ');
    expect(readdirSync(join(folder, 'report'))).toEqual(expect.arrayContaining(['history.jsonl', 'scenario.yaml']));
    expect(readdirSync(temporary)).toEqual([]);
  });

  it('runs the application as a process beside a Procfile and generated members, after the setup', async () => {
    write(
      'server.mjs',
      `import { createServer } from 'node:http';
process.stdin.on('end', () => process.exit(3)).resume();
console.log(process.env.HOSTS === process.env.CLUSTERCTL_ENDPOINTS, process.env.VERSION);
createServer(({ url }, response) => response.writeHead(url === '/' ? 302 : 200, { location: '/in' }).end()).listen(process.env.PORT);`,
    );
    write(
      'Procfile.beside',
      'worker: test -e set-up && etcdctl get config --endpoints $CLUSTERCTL_ENDPOINTS && exec sleep 1000',
    );
    const text = `cluster: { members: 3, flags: { snapshot-count: 77 } }
setup: [{ etcdctl: put config v1 }, { run: touch set-up }]
run:
  command: exec node server.mjs
  env: { HOSTS: $CLUSTERCTL_ENDPOINTS, VERSION: 1.10 }
  ready: http://localhost:$PORT/
load: false
steps: [{ fault: restart app }, { fault: pause worker.1 }]
expect: { http: { http://localhost:$CLUSTERCTL_PORT_APP/: 200, http://localhost:$PORT/in: 200 } }`;
    const flags = ['--members', '1', '-f', 'Procfile.beside', '-m', 'all=1', '--report', 'beside'];
    const run = chaos('run', write('beside.yaml', text), ...flags);
    expect([(await run.ended).code, run.stderr], run.stdout.toString()).toEqual([0, '']);
    expect(resultIn('beside').members).toEqual(['etcd1']);
    const log = (name: string) => readFileSync(join(folder, 'beside/logs', `${name}.log`), 'utf8');
    expect([log('app'), log('worker.1')]).toEqual(['true 1.10\ntrue 1.10\n', 'config\nv1\n']);
    expect(log('etcd1')).toContain('"snapshot-count":77');
  });

  it('breaks the processes of a Procfile without any etcd', async () => {
    write('Procfile.plain', 'web: exec sleep 1000');
    const steps =
      'steps: [{ fault: kill random }, { fault: heal --all }, { wait: caught-up }, { fault: rolling-restart }]';
    const run = chaos(
      'run',
      write('plain.yaml', `cluster: { procfile: Procfile.plain }\n${steps}`),
      '--report',
      'plain',
    );
    expect((await run.ended).code, run.stdout.toString() + run.stderr).toBe(0);
    expect(resultIn('plain').checks).toMatchObject([{ name: 'recovery', detail: 'all processes are ready' }]);
  });

  it('fails an application that was down during a fault, although the application answers before and after', async () => {
    write(
      'probed.mjs',
      `import { createServer } from 'node:http';
console.log('\\x1b[31mFATAL\\x1b[m <b>');
createServer((_, response) => response.end()).listen(process.env.PORT);`,
    );
    const text = `cluster: { members: 1 }
run: { command: exec node probed.mjs, ready: http://localhost:$PORT/ }
load: false
probes:
  health: { http: "http://localhost:$CLUSTERCTL_PORT_APP/", outage: < 300ms }
  port: { tcp: localhost:$PORT }
  audit: { command: test -n "$CLUSTERCTL_ENDPOINTS" }
  fatal: { never: ^FATAL, in: app }
steps: [{ fault: pause app, for: 4s }] # longer than the stalls of a busy machine
settle: 500ms
expect: { http: { http://localhost:$PORT/: 200 } }`;
    const run = chaos('run', write('probed.yaml', text), '--report', 'probed');
    expect([(await run.ended).code, run.stderr], run.stdout.toString()).toEqual([1, '']);
    expect(resultIn('probed').checks.slice(1)).toMatchObject([
      { name: 'http http://localhost:$PORT/', outcome: 'passed' },
      { name: 'probe health', outcome: 'failed', detail: expect.stringContaining('more than 300 ms') },
      { name: 'probe port', outcome: 'passed' },
      { name: 'probe audit', outcome: 'passed' },
      { name: 'probe fatal', outcome: 'failed', detail: expect.stringMatching(/^app printed at .*: FATAL <b>$/) },
    ]);
    expect(run.stdout.toString()).toMatch(
      /\nThe last line of app:\n {4}FATAL <b>\n\nFailure: .*\n(?: {2}.*\n)+failed; .*\nCause: probe health: .*\n {4}during fault pause app.*\n$/,
    );
    const page = readFileSync(join(folder, 'probed/report.html'), 'utf8');
    expect(page).toMatch(
      />Faults<.*>health<.*"found".*>app<.*"paused".*Latency of probe health.*FATAL &lt;b&gt;<\/pre>/s,
    );
  });

  it('does not let the first step overtake the first answer of a probe', async () => {
    write('Procfile.asked', 'web: exec sleep 1000');
    const text = `cluster: { procfile: Procfile.asked }
probes: { slow: { command: test -e asked || sleep 0.5; touch asked } }
steps: [{ run: test -e asked }]`;
    const run = chaos('run', write('asked.yaml', text), '--report', 'overtaken');
    expect((await run.ended).code, run.stdout.toString() + run.stderr).toBe(0);
  });

  it('shows the process that cannot start, however many others print, and passes no probe', async () => {
    mkdirSync(join(folder, 'broken'));
    const others = ['a', 'b', 'c'].map((name) => `${name}: echo up; exec sleep 1000\n`).join('');
    write('broken/Procfile', `${others}web: echo no web.js; exit 1`);
    const settings = 'defaults: { ready: { log: ^up } }\nprocesses: { web: { dependsOn: [a, b, c] } }';
    write('broken/clusterctl.yaml', settings);
    const text = 'cluster: { procfile: Procfile }\nprobes: { calm: { never: panic } }\nsteps: [{ wait: 1h }]';
    const run = chaos('run', write('broken/s.yaml', text), '--report', 'unstarted');
    expect((await run.ended).code, run.stdout.toString() + run.stderr).toBe(3);
    const { checks, output } = resultIn('unstarted');
    expect.soft(output?.[0]).toEqual({ name: 'web', lines: ['no web.js'] });
    expect
      .soft(checks[0]?.detail)
      .toMatch(/be ready \(it runs in \/.*, not beside the Procfile; .*cwd.*\): no web\.js$/);
    expect.soft(checks[1]).toMatchObject({ name: 'probe calm', outcome: 'inconclusive' });
  });

  it('begins the last lines with the process that a failed probe has asked', async () => {
    write('Procfile.noisy', ['a', 'b', 'c', 'web'].map((name) => `${name}: echo ${name}; exec sleep 1000`).join('\n'));
    const text = `cluster: { procfile: Procfile.noisy, readyWithin: 3s }
probes: { page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/" } }
steps: [{ run: "true" }]`;
    const run = chaos('run', write('noisy.yaml', text), '--report', 'noisy');
    expect((await run.ended).code, run.stdout.toString() + run.stderr).toBe(1);
    expect(resultIn('noisy').output?.map(({ name }) => name)).toEqual(['web', 'a', 'b']);
  });

  it('names the limit when the application is not ready in time', async () => {
    const app = 'run: { command: sleep 1000, ready: "http://localhost:$PORT/", readyWithin: 100ms }';
    const run = chaos(
      'run',
      write('unready.yaml', `${app}\nsteps: [{ wait: 1h }]`),
      '--members',
      '1',
      '--report',
      'unready',
    );
    expect((await run.ended).code, run.stderr).toBe(3);
    const detail = expect.stringMatching(/^gave up after 0\.1 s: .*localhost:\d+.*run\.readyWithin/);
    expect(resultIn('unready').checks).toMatchObject([{ name: 'application', detail }]);
  });

  it('exits 1 if the application ends early, and keeps the evidence', async () => {
    const file = write(
      'crash.yaml',
      'cluster: { members: 1 }\nrun: echo out of luck; exit 4\nload: false\nsteps: [{ wait: 1h }]',
    );
    const run = chaos('run', file, '--output', 'json');
    const { code } = await run.ended;
    expect(code, run.stderr).toBe(1);
    const { outcome, scenarios } = JSON.parse(run.stdout.toString());
    expect(outcome).toBe('failed');
    const detail = 'echo out of luck; exit 4 exited with code 4 before the end: out of luck';
    expect(scenarios[0].checks).toContainEqual(
      expect.objectContaining({ name: 'application', outcome: 'failed', detail }),
    );
    const [kept = ''] = readdirSync(temporary);
    expect(existsSync(join(temporary, kept, 'logs', 'etcd1.log'))).toBe(true);
    expect(existsSync(join(temporary, kept, 'data'))).toBe(true);
    rmSync(join(temporary, kept), { recursive: true });
  });

  it('exits 1 if a process of the Procfile crashes, and counts the processes that come back', async () => {
    mkdirSync(join(folder, 'crashing'));
    write(
      'crashing/Procfile',
      `etcd: etcd
task: true
flaky: test -e crashing/once || { touch crashing/once; exit 3; }; exec sleep 1000
worker: until test -e crashing/now; do sleep 0.1; done; echo no space; exit 1`,
    );
    write('crashing/clusterctl.yaml', 'processes: { flaky: { restart: on-failure } }');
    const text = 'cluster: { procfile: Procfile }\nload: false\nsteps: [{ run: touch now }, { wait: 1h }]';
    const run = chaos('run', write('crashing/s.yaml', text), '--report', 'crashed');
    expect((await run.ended).code, run.stdout.toString() + run.stderr).toBe(1);
    expect(resultIn('crashed').checks.map(({ name, outcome, detail }) => [name, outcome, detail])).toEqual([
      ['recovery', 'passed', 'all members have caught up'],
      ['process flaky', 'passed', 'flaky was restarted once, last after it exited with code 3'],
      ['process worker', 'failed', 'worker exited with code 1 before the end: no space'],
    ]);
  });

  it('exits 1 if the application ends after the last step', async () => {
    // The load is told to end when the cluster has recovered. The load then lets the application crash.
    write(
      'load.sh',
      `echo '{"version":1}' > "$CLUSTERCTL_HISTORY"
echo '{"type":"get","client":1,"call":1,"return":2,"outcome":"ok","key":"x","value":null}' >> "$CLUSTERCTL_HISTORY"
trap 'echo > crash; while kill -0 $(cat pid); do sleep 0.1; done; exit' TERM
echo > loading
while :; do sleep 0.1; done`,
    );
    const file = write(
      'late-crash.yaml',
      `cluster: { members: 1 }
run: echo $$ > pid; until test -e crash; do sleep 0.1; done; exit 4
load: { command: exec sh load.sh }
steps: [{ run: until test -e loading; do sleep 0.1; done }]`,
    );
    const run = chaos('run', file, '--report', 'late-crash');
    expect((await run.ended).code, run.stdout.toString()).toBe(1);
    expect(resultIn('late-crash').checks).toContainEqual(
      expect.objectContaining({ name: 'application', outcome: 'failed' }),
    );
  });

  it('has a verdict even if the data of the members cannot be kept', async () => {
    const text = 'cluster: { members: 1 }\nrun: echo mine > unkept/data; exit 4\nload: false\nsteps: [{ wait: 1h }]';
    const run = chaos('run', write('unkept.yaml', text), '--report', 'unkept', '--junit', 'unkept.xml');
    expect((await run.ended).code, run.stderr).toBe(1);
    expect(run.stderr).toMatch(/^clusterctl: hint: cannot copy the data directories into the evidence: .+\n$/);
    expect(resultIn('unkept').outcome).toBe('failed');
    expect(existsSync(join(folder, 'unkept.xml'))).toBe(true);
    expect(readFileSync(join(folder, 'unkept', 'data'), 'utf8')).toBe('mine\n');
  });

  it('has the results of all scenarios, even if one scenario cannot begin', async () => {
    write('Gone', 'etcd: etcd');
    const files = [
      write('fails.yaml', 'cluster: { members: 1 }\nload: false\nsteps: [{ run: rm Gone; exit 5 }]'),
      write('gone.yaml', 'cluster: { procfile: Gone }\nsteps: [{ wait: 1s }]'),
      write('passes.yaml', 'cluster: { members: 1 }\nload: false\nsteps: [{ run: "true" }]'),
    ];
    const run = chaos('run', ...files, '--output', 'json', '--report', 'new/all', '--junit', 'new/junit/chaos.xml');
    expect((await run.ended).code, run.stderr).toBe(1);
    expect(run.stderr).toMatch(/^clusterctl: .*Gone: no such file: .*\n$/);
    const { outcome, scenarios }: { outcome: string; scenarios: ScenarioResult[] } = JSON.parse(run.stdout.toString());
    expect(outcome).toBe('failed');
    expect(scenarios.map((one) => [one.name, one.outcome])).toEqual([
      ['fails', 'failed'],
      ['gone', 'inconclusive'],
      ['passes', 'passed'],
    ]);
    expect(scenarios[1]?.checks).toMatchObject([
      { name: 'run', detail: expect.stringContaining('Gone: no such file') },
    ]);
    expect(readFileSync(join(folder, 'new/junit/chaos.xml'), 'utf8').match(/<testsuite /g)).toHaveLength(3);
    const summaries = readdirSync(join(folder, 'new/all')).map((name) =>
      existsSync(join(folder, 'new/all', name, 'summary.md')),
    );
    expect(summaries).toEqual([true, true, true]);
  });

  it('keeps its verdict if the file for CI systems cannot be written', async () => {
    mkdirSync(join(folder, 'taken.xml'));
    const file = write('quick.yaml', 'cluster: { members: 1 }\nload: false\nsteps: [{ run: "true" }]');
    const run = chaos('run', file, '--junit', 'taken.xml');
    expect((await run.ended).code).toBe(0);
    expect(run.stderr).toBe('clusterctl: hint: cannot write the JUnit report taken.xml: is a directory\n');
  });

  it('has the results of the scenarios that were done when it is interrupted, and the crash that it has seen', async () => {
    const first = write('first.yaml', 'cluster: { members: 1 }\nload: false\nsteps: [{ run: "true" }]');
    write(
      'crash.sh',
      `kill -KILL "$("${join(import.meta.dirname, '../../../bin/clusterctl')}" status --json | node -p 'JSON.parse(fs.readFileSync(0)).processes[0].pid')"`,
    );
    const second = write(
      'second.yaml',
      'cluster: { members: 1 }\nload: false\nsteps: [{ run: sh crash.sh }, { wait: 1h }]',
    );
    const run = chaos('run', first, second, '--junit', 'some.xml', '--report', 'some');
    await run.seen(/failed +process etcd1/);
    run.child.kill('SIGTERM');
    expect((await run.ended).code).toBe(143);
    const xml = readFileSync(join(folder, 'some.xml'), 'utf8');
    expect(xml.match(/<testsuite .*? errors="\d"/g)?.map((suite) => suite.slice(-2, -1))).toEqual(['0', '1']);
    expect(xml.match(/<failure .*/g)).toEqual([expect.stringContaining('SIGKILL')]);
  });

  it('is written with the report while a cancelled run still waits for a process to stop', async () => {
    mkdirSync(join(folder, 'stubborn'));
    write('stubborn/Procfile', `web: trap '' TERM INT; touch up; exec sleep 1000`);
    write('stubborn/clusterctl.yaml', 'processes: { web: { grace: 1h, ready: { exec: test -e up } } }');
    const file = write('stubborn/s.yaml', 'cluster: { procfile: Procfile }\nsteps: [{ run: "true" }, { wait: 1h }]');
    const run = chaos('run', file, '--report', 'cancelled', '--junit', 'cancelled.xml');
    await run.seen(/run true/);
    run.child.kill('SIGINT');
    await expect.poll(() => existsSync(join(folder, 'cancelled/report.html')), { timeout: 20_000 }).toBe(true);
    expect(readFileSync(join(folder, 'cancelled.xml'), 'utf8')).toContain('interrupted');
    expect((await run.endBy('SIGTERM')).code).toBe(130);
    await expect.poll(() => [...run.survivors(), ...readdirSync(temporary)], { timeout: 20_000 }).toEqual([]);
  });

  it('deletes nothing in a folder that somebody else uses', async () => {
    mkdirSync(join(folder, 'project/data'), { recursive: true });
    writeFileSync(join(folder, 'project/data/mine'), '');
    const run = chaos('run', write('any.yaml', 'steps: [{ wait: 1s }]'), '--report', 'project');
    expect((await run.ended).code).toBe(2);
    expect(run.stderr).toBe(
      'clusterctl: project has files that are not from an earlier run: data: choose another --report\n',
    );
    expect(readdirSync(join(folder, 'project'), { recursive: true })).toEqual(['data', join('data', 'mine')]);
  });

  it('expects what must hold during a fault only once the fault is active', async () => {
    // The second fault has to wait for a leader, which takes longer than the fault lasts.
    const steps = `steps:
  - parallel: [{ fault: kill etcd1, for: 3s }, { fault: kill etcd2, for: 3s }]
  - { fault: partition --isolate leader, for: 2s, expect: { minority: refuses } }`;
    const run = chaos(
      'run',
      write('later.yaml', `load: false\nacceptWarnings: [missed-overlap]\n${steps}`),
      '--report',
      'later',
    );
    expect((await run.ended).code, run.stdout.toString()).toBe(0);
    expect(resultIn('later').steps.at(-1)?.detail).toMatch(/etcd\d refuses writes$/);
  });

  it('exits 2 before anything runs if a scenario names a process that the run does not have', async () => {
    const run = chaos('run', write('typo.yaml', 'steps: [{ fault: kill leeder }]'));
    expect([(await run.ended).code, run.stdout.toString()]).toEqual([2, '']);
    expect(run.stderr).toMatch(/^clusterctl: typo\.yaml:1:18: there is no process leeder /);
  });

  it('exits 3 if a fault cannot take effect', async () => {
    const steps = 'steps: [{ fault: resume etcd1 }, { run: touch never }]';
    const run = chaos(
      'run',
      write('alone.yaml', `cluster: { members: 1 }\nload: false\n${steps}`),
      '--report',
      'alone',
    );
    expect((await run.ended).code, run.stderr).toBe(3);
    expect(resultIn('alone').steps).toMatchObject([{ outcome: 'inconclusive', line: 3 }]);
    expect(existsSync(join(folder, 'never'))).toBe(false);
  });

  it('ends at once when it is interrupted while the cluster starts', async () => {
    writeFileSync(join(folder, 'Procfile'), 'slow: echo waiting; exec sleep 1000\n');
    writeFileSync(join(folder, 'clusterctl.yaml'), 'processes: { slow: { ready: { log: never } } }\n');
    const run = chaos(
      'run',
      write('slow.yaml', 'cluster: { procfile: Procfile, readyWithin: 1h }\nsteps: [{ wait: 1h }]'),
      '--report',
      'slow',
    );
    const log = join(folder, 'slow/logs/slow.log');
    await vi.waitFor(() => expect(readFileSync(log, 'utf8')).toContain('waiting'), { timeout: 10_000 });
    run.child.kill('SIGINT');
    expect((await run.ended).code).toBe(130);
    rmSync(join(folder, 'clusterctl.yaml'));
  });

  it.each([
    ['SIGINT', 130],
    ['SIGKILL', null],
  ] as const)('leaves nothing running after %s', async (signal, expected) => {
    const text = `cluster: { members: 1 }
run: sleep 1000
load: false
steps: [{ fault: pause leader }, { wait: 1h }]`;
    const run = chaos('run', write('interrupted.yaml', text));
    await run.seen(/fault pause leader: etcd1 is paused/);
    run.child.kill(signal);
    expect((await run.ended).code).toBe(expected);
    await vi.waitFor(() => expect([...run.survivors(), ...readdirSync(temporary)]).toEqual([]), { timeout: 10_000 });
  });
});

describe('clusterctl chaos init and lint', () => {
  it('begin with a scenario without mistakes', async () => {
    const init = chaos('init', 'mine.yaml', '--from', 'leader-loss');
    expect((await init.ended).code, init.stderr).toBe(0);
    const lint = chaos('lint', 'mine.yaml');
    await lint.ended;
    expect([lint.stdout.toString(), lint.stderr]).toEqual(['mine.yaml: ok\n', '']);
    expect(JSON.parse(readFileSync(join(folder, 'chaos.schema.json'), 'utf8'))).toHaveProperty('properties.steps');
    const again = chaos('init', 'mine.yaml');
    expect([(await again.ended).code, again.stderr]).toEqual([
      1,
      'clusterctl: mine.yaml already exists: pass another name, or remove it\n',
    ]);
  });

  it('begin with an application and its scenario, in a new folder', async () => {
    const init = chaos('init', 'my locks', '--from', 'two-holders');
    expect((await init.ended).code, init.stderr).toBe(0);
    expect(init.stdout.toString()).toBe(
      "my locks is written; clusterctl chaos run 'my locks/two-holders.yaml' runs it\nclusterctl chaos explore 'my locks/explore.yaml' searches for its bug\n",
    );
    expect(readdirSync(join(folder, 'my locks'))).toEqual(expect.arrayContaining(['buggy.mjs', 'chaos.schema.json']));
    expect(readFileSync(join(folder, 'my locks/two-holders.yaml'), 'utf8')).toContain('$schema=./chaos.schema.json');
    const lint = chaos('lint', 'my locks/two-holders.yaml');
    expect([(await lint.ended).code, lint.stderr]).toEqual([0, '']);
    const again = chaos('init', 'my locks', '--from', 'black-hole');
    expect([(await again.ended).code, again.stderr]).toEqual([
      1,
      'clusterctl: my locks already exists: pass another name, or remove it\n',
    ]);
  });

  it('say where the mistake is', async () => {
    const lint = chaos('lint', write('wrong.yaml', 'steps:\n  - { fault: kill }\n'));
    const { code } = await lint.ended;
    const expected =
      'clusterctl: wrong.yaml:2:14: fault kill: missing target: a process name, or leader, follower or random\n';
    expect([code, lint.stderr]).toEqual([2, expected]);
  });
});
