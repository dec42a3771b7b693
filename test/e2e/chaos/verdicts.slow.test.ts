/** A scenario passes only if the application has survived, and fails only if it has not. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';

const db = 'db: exec sleep 1000\n';
/** Returns a line for the shell that waits for a file. */
const untilThere = (file: string) => `until test -e ${file}; do sleep 0.1; done`;
const web = {
  Procfile: `${db}web: exec node web.cjs`,
  'clusterctl.yaml': 'processes: { web: { ready: port } }',
  'web.cjs': `require('http').createServer((_, response) => {
    const isDown = require('fs').existsSync('down');
    response.writeHead(isDown ? 503 : 200).end();
  }).listen(process.env.PORT);`,
};
const page = '"http://localhost:$CLUSTERCTL_PORT_WEB/"';

describe.concurrent('a forbidden line', () => {
  const scenario = `probes: { calm: { never: FATAL, in: app } }\nsteps: [{ run: ${untilThere('printed')} }]`;

  it.for([
    `python3 -c 'import time; print("FATAL"); open("printed", "w"); time.sleep(1000)'`,
    `perl -e 'print "FATAL\\n"; open F, ">printed"; sleep 1000'`,
  ])('does not stay in the buffer of %s', async (command, test) => {
    const { run } = scenarioFolder(test, { Procfile: `app: ${command}` }, scenario);
    expect(await run()).toMatch(/Cause: probe calm: app printed .*: FATAL\nexit 1$/);
  });

  it('counts if the process writes it only as it ends', async (test) => {
    const Procfile = `app: trap 'printf FATAL; exit' TERM; touch printed; ${untilThere('never')}`;
    expect(await scenarioFolder(test, { Procfile }, scenario).run()).toMatch(
      /Cause: probe calm: app printed during shutdown: FATAL\nexit 1$/,
    );
  });
});

describe.concurrent('a process', () => {
  it('has ended even with 0, unless it is a task', async (test) => {
    const files = {
      Procfile: `migrate: true\nworker: ${untilThere('give-up')}`,
      'clusterctl.yaml': 'processes: { migrate: { ready: finished } }',
    };
    const output = await scenarioFolder(test, files, 'steps: [{ run: touch give-up }, { wait: 30s }]').run();
    expect(output).toMatch(
      /Cause: process worker: worker exited with code 0 before the end .*ready: finished.*\nexit 1$/,
    );
    expect(output).not.toContain('migrate');
  });

  it('has time to crash after the last heal', async (test) => {
    const Procfile = `${db}worker: ${untilThere('healed')}; sleep 1; exit 7`;
    const steps = 'settle: 30s\nsteps: [{ fault: pause db }, { fault: heal --all }, { run: touch healed }]';
    expect(await scenarioFolder(test, { Procfile }, steps).run()).toMatch(
      /Cause: process worker: .*code 7.*\n +after fault pause db, which began .* before the failure and ended .* before the failure\nexit 1$/,
    );
  });

  it('is watched beyond a short settle after a fault has restarted it', async (test) => {
    const files = {
      Procfile: 'worker: if test -e started; then sleep 1.5; exit 7; fi; touch started; exec sleep 1000',
      'clusterctl.yaml': 'defaults: { restart: { when: always, maxRestarts: 1 } }',
    };
    const steps = `settle: 100ms\nsteps: [{ run: ${untilThere('started')} }, { fault: kill worker }]`;
    const output = await scenarioFolder(test, files, steps).run();
    expect(output).toMatch(/Cause: process worker: .*code 7.*exit 1$/s);
    expect(output).not.toMatch(/passed +recovery/);
  });

  it('has crashed even if its file watcher keeps running', async (test) => {
    const files = {
      Procfile: 'worker: exec node --watch worker.cjs',
      'worker.cjs': `setInterval(() => { if (require('fs').existsSync('crash')) throw new Error('lost db'); }, 50);`,
    };
    expect(await scenarioFolder(test, files, 'steps: [{ run: touch crash }, { wait: 30s }]').run()).toMatch(
      /Cause: process worker: worker crashed under node --watch .*lost db.*exit 1$/s,
    );
  });

  it('shares its variables with steps, probes and checks', async (test) => {
    const files = {
      Procfile: 'web: sh show.sh > new; mv new seen; exec sleep 1000',
      '.env': 'A=file',
      'clusterctl.yaml': 'defaults: { env: { B: $CLUSTERCTL_STATE_DIR/b } }',
      // The PATH of a process begins with the shims of etcd and Docker.
      'show.sh': 'set -u; echo "$A $B $CLUSTERCTL_STATE_DIR $PATH" | sed "s|[^ :]*clusterctl-shims-[^:]*:||g"',
      'same.sh': `${untilThere('seen')}; test -s seen && sh show.sh | diff seen -`,
    };
    const scenario =
      'probes: { same: { command: sh same.sh } }\nsteps: [{ run: sh same.sh }]\nexpect: { command: sh same.sh }';
    expect(await scenarioFolder(test, files, scenario).run()).toMatch(/exit 0$/);
  });

  it('fails the run with an assertion from an earlier start', async (test) => {
    const report = { assert_type: 'always', message: 'adds up', hit: true, must_hit: true, condition: false };
    const files = {
      Procfile: 'app: cat line > $ANTITHESIS_SDK_LOCAL_OUTPUT; echo > line; touch written; exec sleep 1000',
      line: JSON.stringify({ antithesis_assert: { ...report, location: { file: 'bank.go', begin_line: 7 } } }),
    };
    const steps = `settle: 0s\nsteps: [{ run: ${untilThere('written')} }, { fault: restart app }]`;
    expect(await scenarioFolder(test, files, steps).run()).toMatch(
      /Cause: assertion adds up: app found it false at bank.go:7\n.*\nexit 1$/,
    );
  });
});

describe.concurrent('the expectation of a fault', () => {
  const expecting = (status: number) => `expect: { http: { ${page}: ${status} } }`;

  it.for([
    ['its time is up', 'for: 8s, ', ''],
    ['a step heals it', '', ', { fault: heal --all }'],
    ['the run heals it', '', ''],
  ])('is asked again before %s', async ([, time, later], test) => {
    const steps = `steps: [{ fault: pause db, ${time}${expecting(200)} }, { run: touch down }${later}]`;
    expect(await scenarioFolder(test, web, steps).run()).toMatch(
      /Cause: fault pause db.*met at first, but not later in the fault: answers with 503.*\n +during fault pause db.*\nexit 1$/,
    );
  });

  it.for([`{ run: touch down, ${expecting(503)} }`, '{ fault: kill web }'])('gives way to %s', async (later, test) => {
    const steps = `settle: 0s\nsteps: [{ fault: pause db, ${expecting(200)} }, ${later}]`;
    expect(await scenarioFolder(test, web, steps).run()).toMatch(/exit 0$/);
  });
});

describe.concurrent('a run', () => {
  it('keeps a last fault until a probe can fail, and names only that fault in the cause', async (test) => {
    const scenario = `probes: { page: { http: ${page}, outage: < 3s } }
settle: 0s
steps: [{ fault: pause db }, { fault: heal --all }, { wait: 1s }, { fault: pause web }]`;
    const { run, lint, cwd } = scenarioFolder(test, web, scenario);
    expect(await lint()).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('s.yaml:4: warning: the last fault has no `for`'),
    });
    expect(await run()).toMatch(/\nCause: probe page: down for .*\n +during fault pause web, which began .*\nexit 1$/);
    for (const file of ['summary.md', 'junit.xml', 'report.html'])
      expect(readFileSync(join(cwd, 'evidence', file), 'utf8')).toContain('during fault pause web');
  });

  it('is inconclusive if the machine stood still during a time limit', async (test) => {
    // The parent of the step is the runner. The first second lets it set its timer.
    const steps = 'steps: [{ run: sleep 1; kill -STOP $PPID; sleep 4; kill -CONT $PPID; sleep 1000, within: 4s }]';
    expect(await scenarioFolder(test, { Procfile: db }, steps).run()).toMatch(
      /Cause: .*not done within 4000 ms .*; but the machine stood still for .*\nexit 3$/,
    );
  });

  it('goes on until it fails, past a round that is inconclusive', async (test) => {
    const files = {
      Procfile: 'db: test -e tried || { touch tried; exit 1; }; echo up; exec sleep 1000',
      'clusterctl.yaml': 'processes: { db: { ready: { log: up } } }',
    };
    const output = await scenarioFolder(test, files, 'steps: [{ run: "false" }]').run('--until-fail');
    expect(output.match(/^(?:\w+;|exit \d)/gm)).toEqual(['inconclusive;', 'failed;', 'exit 1']);
  });

  it('repeats a scenario with rounds until it fails, with the same seed', async (test) => {
    const scenario = 'seed: 7\nrounds: 3\nsteps: [{ run: test ! -e tried && touch tried }]';
    const output = await scenarioFolder(test, { Procfile: db }, scenario).run();
    expect(output.match(/with seed \d+$|^\w+;|^\d runs.*|^exit \d/gm)).toEqual([
      'with seed 7',
      'passed;',
      'with seed 7',
      'failed;',
      '2 runs: 1 passed, 1 failed',
      'exit 1',
    ]);
  });

  it('ends with the cause of an earlier round, and the total', async (test) => {
    const { run } = scenarioFolder(test, { Procfile: db }, 'steps: [{ run: test -e tried || ! touch tried }]');
    expect(await run('--repeat=2', '--seed=1')).toMatch(
      /\npassed.*\n\nFailure: .*\n(?: {2}.*\n)+\ns.yaml with seed 1: failed\nCause: run test .*\n+2 runs: .*\nexit 1$/,
    );
  });
});
