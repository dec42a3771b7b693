/** Runs steps, probes and expectations whose cause is taken away. As parallel branches, many share one stack. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { rowsOf, sabotages } from '../../chaos/scenario/sabotages.ts';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';
import { chaosProject } from './project.ts';

const rows = Object.entries(sabotages).map(([key, row]) => ({ key, ...row }));
const clusterctl = join(import.meta.dirname, '../../../bin/clusterctl');

/** A long election timeout keeps the first leader on a busy machine. */
const steady = 'members: 3, fsync: false, flags: { election-timeout: 5000 }';
const names = '{ names: { a: leader, b: follower, c: follower } }';
const stacks = {
  isolated: `cluster: { ${steady}, procfile: Procfile }
settle: 0s
load: { puts: 5/s, gets: 5/s }
probes: { ${rowsOf('probe', 'isolated')
    .map(({ key, yaml }) => `${key}: { ${yaml} }`)
    .join(', ')} }
steps:
  - do: [${names}, { run: touch broken }, { fault: partition --isolate c }, { writes: 3, until: acknowledged }]`,
  leaderless: `cluster: { ${steady} }
load: { puts: 5/s, gets: 5/s }
expect: { ${rows.flatMap((row) => (row.type === 'expect' ? row.yaml : [])).join(', ')} }
steps:
  - do: [${names}, { writes: 1, until: acknowledged }, { fault: kill b }, { fault: pause a }]`,
};

describe.concurrent('a sabotaged scenario', { timeout: 180_000 }, () => {
  it.for(['isolated', 'leaderless'] as const)('passes no row of the stack %s', async (stack, context) => {
    const branches = rowsOf('step', stack);
    const head = [...stacks[stack].split('\n'), '  - parallel:'];
    const { chaos, read } = chaosProject(context, {
      's.yaml': [...head, ...branches.map(({ yaml }) => `      - { ${yaml} }`)].join('\n'),
      ...(stack === 'isolated' && {
        Procfile: 'etcd: etcd\nmute: echo panic; exec sleep 1000\ndormant: exec sleep 1000\n',
        'clusterctl.yaml': 'processes: { mute: { ready: { exec: test ! -e broken } }, dormant: { autostart: false } }',
      }),
    });
    await chaos('run s.yaml --report evidence', 1);

    const { steps, checks, warnings = [] }: ScenarioResult = JSON.parse(read('evidence/result.json'));
    for (const [index, { key, reason }] of branches.entries()) {
      const line = head.length + index + 1;
      const result = steps.find((step) => step.line === line && step.outcome !== 'passed');
      // The code of these warnings is empty-check.
      const warning = warnings.find((text) => text.startsWith(`s.yaml:${line}:`));
      context.expect.soft(result?.detail ?? warning ?? 'passed', key).toMatch(reason);
    }

    const unpassed = checks.filter(({ outcome }) => outcome !== 'passed');
    for (const { key, reason } of rowsOf('probe', stack))
      context.expect.soft(unpassed.find(({ subject }) => subject === key)?.detail ?? 'passed', key).toMatch(reason);
    for (const row of rows)
      if (row.type === 'expect' && stack === 'leaderless')
        context.expect.soft(unpassed.map(({ name }) => name).join(), row.key).toMatch(row.reason);
  });

  it('steps that pass without their cause get a warning or a hint in the run and its reports', async (context) => {
    const { chaos, read } = chaosProject(context, {
      Procfile: 'etcd: etcd\nweb: exec sleep 1000\ndb: exec sleep 1000\n',
      's.yaml': `awaitCalls: [web]
probes: { calm: { never: panic } }
steps:
  - run: "set +e; false; true"
  - wait: 1ms
  - run: sh -c 'sleep 1000 &'
  - run: sleep 1000 & kill $!
  - run: ${clusterctl} restart leader
  - { wait: new-leader, within: 1m }
  - wait: new-leader
  - run: echo no process has matched
  - wait: new-leader
  - wait: 1ms
  - run: ${clusterctl} fault partition --link web=db && ${clusterctl} fault heal --all 2> healed
  - run: ${clusterctl} stop db
  - fault: kill web
  - wait: recovered
cluster: { procfile: Procfile, members: 1, readyWithin: 25s }
fair: true
load: false
settle: 0s`,
    });
    const output = await chaos('run s.yaml --report evidence', 3);

    const expected = [
      /s.yaml:6:.* background process/,
      /s.yaml:12:.* same election as before the command in line 11/,
      /s.yaml:1:.* web has neither made nor received a call/,
      /partition .* without an observed effect/,
    ];
    for (const text of [output, ...['junit.xml', 'summary.md', 'report.html'].map((file) => read(`evidence/${file}`))])
      for (const warning of expected) expect(text).toMatch(warning);
    expect(output.match(/clusterctl: s.yaml:\d.*(?:warning|hint):/g)).toHaveLength(expected.length - 1);
    for (const code of ['reused-election', 'silent-process', 'background-process'])
      expect(read('evidence/summary.md')).toContain(code);
    expect(read('healed')).toContain('without an observed effect');
    expect(read('evidence/result.json')).toContain('`kill web` still keeps web down; db is still stopped');
  });

  it.for([
    ['a step', 'steps: [{ run: "echo lost; false; true" }]'],
    ['a check', 'probes: { audit: { exec: "echo lost; false; true", invariant: true } }\nsteps: [{ wait: 1ms }]'],
    ['an action', 'actions: { buy: { exec: "echo lost; false; true" } }\nsteps: [{ action: buy }]'],
  ])('%s stops at its first failed command', async ([, scenario], context) => {
    const { run } = scenarioFolder(context, { Procfile: 'web: exec sleep 1000' }, `settle: 0s\n${scenario}`);
    context.expect(await run()).toMatch(/lost.* set \+e.*exit [13]$/s);
  });

  it.runIf(process.platform === 'linux')('a cut that a unix socket bypasses is no pass', async (context) => {
    const files = {
      Procfile: 'db: node db.cjs\nweb: node web.cjs\n',
      'clusterctl.yaml': 'processes: { db: { ready: port }, web: { ready: { log: connected }, dependsOn: [db] } }',
      'db.cjs': `const serve = () => require('net').createServer((socket) => socket.on('error', () => {}).pipe(socket));
        serve().listen('db.sock', () => serve().listen(process.env.PORT, '127.0.0.1'));`,
      'web.cjs': `const { connect } = require('net');
        const tcp = connect(process.env.CLUSTERCTL_PORT_DB, '127.0.0.1').on('error', () => {});
        tcp.once('data', () => connect('db.sock', () => console.log('connected')).on('error', () => {})).resume();
        setInterval(() => tcp.write('ping'), 50);`,
    };
    const { run } = scenarioFolder(context, files, 'settle: 0s\nsteps: [{ fault: partition --link web=db, for: 1s }]');
    context
      .expect(await run())
      .toMatch(/Cause: warning partial-fault: s.yaml:3: web still reaches db at the unix socket.*exit 3$/s);
  });

  it('a failed etcdctl in the setup fails the run, and skips the steps', async (context) => {
    const { chaos, read } = chaosProject(context, {
      's.yaml': `cluster: { members: 1 }
load: false
setup:
  - etcdctl: "txn <<E\\n\\nput a hello\\n\\n\\nE"
  - etcdctl: get a | grep -q hello
  - etcdctl: get a && echo --endpoints > ran
  - etcdctl: lease revoke 1 || echo handled >> ran
  - etcdctl: lease revoke 1 && true
steps: [{ wait: 1ms }]`,
    });
    await chaos('run s.yaml --report evidence', 1);

    const { steps }: ScenarioResult = JSON.parse(read('evidence/result.json'));
    expect(steps.map(({ outcome }) => outcome)).toEqual(['passed', 'passed', 'passed', 'passed', 'failed']);
    expect(read('ran')).toBe('--endpoints\nhandled\n');
  });
});
