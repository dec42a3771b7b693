import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { parseScenario, scenarioJsonSchema } from '../../../src/chaos/scenario/parse.ts';
import type { Scenario } from '../../../src/chaos/scenario/scenario.ts';

const examples = new URL('../../../examples/chaos/', import.meta.url);

function parsed(text: string): Scenario {
  const scenario = parseScenario('chaos/a.yaml', text);
  if (!scenario.ok) throw new Error(scenario.error.map(formatProblem).join('\n'));
  return scenario.value;
}

function problems(text: string): readonly string[] {
  const scenario = parseScenario('a.yaml', text);
  return scenario.ok ? [] : scenario.error.map(formatProblem);
}

describe('a probe', () => {
  const withProbe = (probe: string) => `probes:\n  a: { ${probe} }\nsteps: [{ wait: 1s }]`;

  it.each([
    ['port: $PORT', { type: 'port', port: '$PORT' }],
    ['tcp: localhost:80', { type: 'port', port: '80' }],
    ['exec: ./audit', { type: 'exec', command: './audit' }],
    ['http: /a, contains: 1.10', { type: 'http', url: 'http://localhost:$PORT/a', status: 200, contains: '1.10' }],
  ])('reads { %s } as expect does', (keys, check) => {
    const scenario = parsed(`${withProbe(`${keys}, interval: 1s`)}\nexpect: { ${keys} }`);
    expect(scenario).toMatchObject({ probes: [{ check, everyMs: 1_000 }], expect: { checks: [check] } });
  });

  it('has its limits, and a timeout that leaves room for its latency', () => {
    const { probes } = parsed(withProbe('tcp: localhost:1, outage: < 3s, good: 99.5%, latency: p99 < 4s'));
    const limits = { outageMs: 3_000, goodPercent: 99.5, latency: { ms: 4_000, percentile: 99 } };
    expect(probes).toMatchObject([{ name: 'a', everyMs: 100, timeoutMs: 8_000, limits }]);
  });

  it.each([
    ['outage: < 3s', '2:3: probes.a: a probe needs one of http, port, exec, ready, never'],
    ['tcp: localhost:1, command: b', '2:26: probes.a: tcp and command cannot be combined in one probe'],
    ['never: b, outage: 1s', '2:18: probes.a: outage does not apply to never'],
    ['never: "("', '2:15: probes.a.never: expected a regular expression'],
    ['command: b, outgae: 1s', '2:20: probes.a: unknown key outgae (known are http,'],
    ['command: b, good: 0%', '2:26: probes.a.good: expected a percentage'],
    ['command: b, good: > 99%', '2:26: good is a minimum, written without >'],
    ['command: b, every: 0s', '2:20: probes.a: every must be at least 10ms'],
    ['command: b, timeout: 1s, latency: 1s', '2:20: probes.a: timeout must be longer than latency'],
  ])('cannot be { %s }', (probe, problem) => {
    expect(problems(withProbe(probe))).toEqual([expect.stringContaining(`a.yaml:${problem}`)]);
  });
});

describe('a scenario', () => {
  it('parses a complete example', () => {
    const scenario = parsed(`
cluster: { members: 3 }
run: npm run app                     # the application under test; gets CLUSTERCTL_ENDPOINTS
load: { puts: 50/s, watchers: 3 }
steps:
  - repeat: 5
    do:
      - { fault: kill leader, for: 3s }
      - { wait: new-leader, within: 5s }
  - { fault: partition --isolate leader, for: 5s, expect: { majority: accepts, minority: refuses } }
expect: { lostWrites: 0, linearizable: true, leaderless: < 3s, http: { http://localhost:3000/health: 200 } }
`);
    expect(scenario).toMatchObject({
      name: 'a',
      seed: null,
      cluster: { members: 3 },
      app: { command: 'npm run app', ready: null },
      load: { type: 'plan', plan: { puts: 50, gets: 0, watchers: 3 } },
      expect: {
        leaderless: [{ cluster: null, limitMs: 3000 }],
        writeGapMs: null,
        checks: [{ type: 'http', url: 'http://localhost:3000/health', status: 200 }],
      },
    });
    expect(scenario.expect.promises).toEqual(
      new Map([
        ['lostWrites', true],
        ['linearizable', true],
      ]),
    );
    const [loop, partition] = scenario.steps;
    expect(loop).toMatchObject({ line: 6, action: { type: 'repeat', times: 5, steps: [{ line: 8 }, { line: 9 }] } });
    expect(partition).toMatchObject({
      line: 10,
      action: { type: 'fault', text: 'partition --isolate leader', time: { minMs: 5000, maxMs: 5000 } },
      expect: { majority: 'accepts', minority: 'refuses' },
    });
  });

  it('passes variables to the application as they were typed', () => {
    const { app } = parsed('run: { command: a, env: { V: 1.10, M: 0755, B: True } }\nsteps: [{ wait: 1s }]');
    expect(app?.env).toEqual({ V: '1.10', M: '0755', B: 'True' });
  });

  it.each([
    ['{}', true],
    ['{ http: { http://localhost:3000/: 200 } }', false],
    ['{ command: curl 127.0.0.1:3000 }', false],
    ['{ http: { http://localhost:9090/: 200, http://localhost:$PORT/: 200 } }', true],
  ])('gives the application a PORT, unless it is expected at its default port: %s', (expected, hasPort) => {
    expect(parsed(`run: a\nsteps: [{ wait: 1s }]\nexpect: ${expected}`).app?.hasPort).toBe(hasPort);
  });

  it('accepts faults in command-line syntax', () => {
    const [step] = parsed(`steps: [{ fault: "partition --link 'leader>follower' --for 2s --mode drop" }]`).steps;
    expect(step?.action).toEqual({
      type: 'fault',
      command: expect.objectContaining({ type: 'partition', mode: 'drop', forMs: 2000 }),
      text: expect.stringContaining("--link 'leader>follower'"),
      time: { minMs: 2000, maxMs: 2000 },
    });
  });

  it.each([
    ['', 'a.yaml:1:1: steps: expected a list of steps, as in [{ fault: kill leader }]'],
    ['steps: [{ fault: explode leader }]', /^a\.yaml:1:18: fault: unknown command explode; expected one of kill, /],
    [
      'steps:\n  - fault: kill leader\n    wait: 3s',
      'a.yaml:3:5: fault and wait cannot be combined in one step (split it into two list items)',
    ],
    ['steps: [{ for: 3s }]', /^a\.yaml:1:9: a step needs one of fault, wait, run, /],
    ['steps: [{ wait: 3s, for: 3s }]', 'a.yaml:1:21: for belongs to fault, writes, not to wait'],
    [
      'steps: [{ fault: compact, for: 3s }]',
      'a.yaml:1:27: fault compact is instantaneous and takes no duration (leave out for)',
    ],
    [
      'steps: [{ wait: new-leadr }]',
      /^a\.yaml:1:17: wait: expected leader, new-leader, caught-up, healed, recovered, or a duration/,
    ],
    ['procfile: P\nsteps: [{ wait: 1s }]', /unknown key procfile \(procfile is a key below cluster; known are name, /],
    ['steps: [{ wait: 5s..1s }]', /^a\.yaml:1:17: wait: expected leader/],
    ['steps: [{ fault: kill leader, fro: 3s }]', /^a\.yaml:1:31: unknown key fro \(known are fault, for, /],
    ['steps: [{ repeat: 2, do: [{ fault: kill }] }]', /^a\.yaml:1:36: fault kill: missing target/],
    ['cluster: { members: 12 }\nsteps: [{ wait: 1s }]', 'a.yaml:1:21: cluster.members: expected a number from 1 to 9'],
    ['load: { puts: fast }\nsteps: [{ wait: 1s }]', 'a.yaml:1:15: load.puts: expected a rate such as 50/s'],
    [
      'load: { keys: 5 }\nsteps: [{ wait: 1s }]',
      /^a\.yaml:1:7: load: no operation has a rate above 0 \(name operations/,
    ],
    [
      'expect: { leaderless: soon }\nsteps: [{ wait: 1s }]',
      'a.yaml:1:23: expect.leaderless: expected a limit such as < 3s',
    ],
    ['run: { command: a, readyWithin: 1s }\nsteps: [{ wait: 1s }]', /^a\.yaml:1:20: run\.readyWithin: this requires/],
    ['setup: [{ fault: kill }]\nsteps: [{ wait: 1s }]', /^a\.yaml:1:18: fault kill: missing target/],
    [
      'load: false\nsteps: [{ wait: 1s }]\nexpect: { watches: false, lostWrites: 0 }',
      'a.yaml:3:27: expect.lostWrites: this requires a load (remove either lostWrites or load: false)',
    ],
    [
      'steps: [{ wait: 1s }]\nexpect: { majority: accepts, minority: refuses }',
      'a.yaml:2:30: expect.minority: there is no minority at the end, because all faults are healed (expect this in a step, while a fault lasts)',
    ],
    ['load: false\nsteps: [{ wait: 1s }]\nexpect: { writeGap: < 3s }', /expect\.writeGap: this requires a load/],
    [
      'steps: [{ fault: partition --halves a,b, for: 3s }]',
      /^a\.yaml:1:39: unknown key b .*put quotes around words with a comma/,
    ],
    ['steps: [{ wait: 1s,fro: 3s }]', /^a\.yaml:1:20: unknown key fro \(known are /],
    ['steps:\n  - fault: kill leader\n      for: 3s', /^a\.yaml:3:7: this line is indented too far/],
    [
      'steps: [{ wait: 1s }]\nexpect:\n  leaderless: > 3s',
      'a.yaml:3:15: a limit is a maximum, so > is not allowed (write < 3s)',
    ],
    [
      'cluster: { flags: { --debug: true } }\nsteps: [{ wait: 1s }]',
      'a.yaml:1:21: cluster.flags: leave out the dashes before debug',
    ],
    [
      'steps: [{ fault: partition —isolate a }]',
      'a.yaml:1:18: —isolate begins with a typographic dash (type --isolate)',
    ],
    ['steps: [{ repeat: 9999, do: [{ repeat: 9999, do: [{ wait: 1s }] }] }]', /more than 10000 steps/],
  ])('locates the error in %j', (text, expected) => {
    expect(problems(text)).toEqual([typeof expected === 'string' ? expected : expect.stringMatching(expected)]);
  });
});

describe('examples/chaos', () => {
  const files = readdirSync(examples).filter((file) => file.endsWith('.yaml'));

  it.each(files)('%s is a scenario', (file) => {
    expect(problems(readFileSync(new URL(file, examples), 'utf8'))).toEqual([]);
  });

  it('has the schema that editors use, which `clusterctl chaos init` writes', () => {
    const schema: unknown = JSON.parse(readFileSync(new URL('chaos.schema.json', examples), 'utf8'));
    expect(schema).toEqual(JSON.parse(JSON.stringify(scenarioJsonSchema())));
  });
});

it('does not let wait: healed time out while a fault with for still lasts, unless within says so', () => {
  const scenario = parseScenario('a.yaml', 'steps: [{ wait: healed }, { wait: healed, within: 10s }]');
  expect(scenario.ok && scenario.value.steps.map(({ action }) => 'afterFaults' in action)).toEqual([true, false]);
});

describe('the keys of a check', () => {
  it.each([
    ['http://localhost:3000/', { type: 'http', status: 200 }, false],
    ['/health', { type: 'http', url: '/health' }, true],
    ['port', { type: 'port', port: '$PORT' }, true],
    ['{ tcp: 3000, every: 1s }', { type: 'port', port: '3000', intervalMs: 1_000 }, false],
    ['{ http: /, contains: 1.10 }', { contains: '1.10' }, true],
    ['{ log: listening }', { type: 'log', pattern: 'listening' }, true],
  ])('apply to run.ready: %s', (text, ready, hasPort) => {
    expect(parsed(`run: { command: a, ready: ${text} }`).app).toMatchObject({ ready, hasPort });
  });

  it('apply to each check of expect', () => {
    const timing = { intervalMs: 1_000, timeoutMs: 5_000 };
    expect(parsed('run: a\nexpect: { http: /, exec: b, interval: 1s, timeout: 5s }').expect.checks).toMatchObject([
      timing,
      timing,
    ]);
  });

  it.each([
    ['run: a\nexpect: { majority: accepts, timeout: 1s }', 'expect.timeout: this requires http, port or exec'],
    ['run: a\nexpect: { exec: b, interval: 0s }', 'expect.interval: expected at least 10ms'],
    ['run: { command: a, ready: { port: 1, intervall: 1s } }', 'unknown key intervall'],
    ['run: { command: a, ready: finished }', 'run.ready: expected a URL'],
  ])('are validated in %s', (text, message) => {
    expect(problems(text).join()).toContain(message);
  });
});

it.each([
  ['ids: same', 'ids and stall require overlap'],
  ['overlap: a', 'overlap requires one fault that holds one call'],
  ['overlap: a, under: call --link web=db --close', 'overlap requires one fault that holds one call'],
])('refuses an action step with %s', (keys, message) => {
  expect(parseScenario('a.yaml', `actions: { a: { exec: a } }\nsteps: [{ action: a, ${keys} }]`)).toMatchObject({
    error: [{ message }],
  });
});
