import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { configJsonSchema, type KnownProcesses, parseConfig } from '../../../src/supervisor/config/parse.ts';
import { portsOf } from '../../../src/supervisor/config/ports.ts';
import { mergeSettings } from '../../../src/supervisor/config/setting-table.ts';
import {
  dependenciesOf,
  ownSettings,
  resolveEndpoint,
  restartPolicy,
} from '../../../src/supervisor/config/settings.ts';
import { resolveReady } from '../../../src/supervisor/ready/setting.ts';

const specs = [
  { name: 'web', entry: 'web' },
  { name: 'api', entry: 'api' },
  { name: 'etcd1', entry: 'etcd' },
  { name: 'etcd2', entry: 'etcd' },
];
const known: KnownProcesses = { entries: ['web', 'api', 'etcd'], specs };

function problems(text: string): string[] {
  return parseConfig('clusterctl.yaml', text, known).problems.map(formatProblem);
}

const hint = '(there are web, api, etcd, etcd1, etcd2)';

describe('clusterctl.yaml', () => {
  it('gives each process the named ports of defaults, before its own ports', () => {
    const { config } = parseConfig(
      'clusterctl.yaml',
      'defaults: { ports: [peer] }\nprocesses: { api: { ports: [admin] } }',
      known,
    );
    expect(portsOf(config, { name: 'api', entry: 'api', instance: 1, port: 5100 }).ports).toEqual({
      peer: 5110,
      admin: 5120,
    });
  });

  it('parses process settings', () => {
    const { config, problems } = parseConfig(
      'clusterctl.yaml',
      `
defaults: { grace: 5s, restart: on-failure }
processes:
  web:
    ready: { http: /health, status: 204, interval: 50ms }
    dependsOn: [api, etcd]
    restart: { initial: 1s, maxRestarts: 3 }
    stopSignal: INT
    env: { LOG: debug, LEVEL: 3, ON: true }
    cwd: sub
    tty: true
  etcd: { grace: 1s }
  etcd2: { grace: 2s, ready: { log: "^up" } }
`,
      known,
    );
    expect(problems).toEqual([]);
    expect(config.defaults).toMatchObject({ graceMs: 5_000, restart: { when: 'on-failure' } });
    expect(ownSettings(config, { name: 'web', entry: 'web' })).toEqual({
      ready: { type: 'http', url: '/health', status: 204, intervalMs: 50 },
      dependsOn: ['api', 'etcd'],
      restart: { initialMs: 1_000, maxRestarts: 3 },
      stopSignal: 'SIGINT',
      signalChildren: null,
      shareData: null,
      graceMs: null,
      host: null,
      env: { LOG: 'debug', LEVEL: '3', ON: 'true' },
      replicas: null,
      port: null,
      ports: {},
      envFiles: [],
      stop: null,
      notData: null,
      keepDetached: null,
      observeContainers: null,
      pidFile: null,
      data: null,
      autostart: null,
      watch: null,
      cwd: 'sub',
      tty: true,
      etcd: { endpoint: null, cacert: null, cert: null, key: null },
    });
    expect(ownSettings(config, { name: 'etcd1', entry: 'etcd' }).graceMs).toBe(1_000);
    expect(ownSettings(config, { name: 'etcd2', entry: 'etcd' })).toMatchObject({
      graceMs: 2_000,
      ready: { type: 'log', pattern: '^up' },
    });
    expect(dependenciesOf(config, { name: 'web', entry: 'web' }, specs)).toEqual(['api', 'etcd1', 'etcd2']);
  });

  it.each([
    ['always', 'restart: { initial: 1s }', { when: 'always', initialMs: 1_000 }],
    ['on-failure', 'restart: { max: 1s }', { when: 'on-failure', maxMs: 1_000 }],
    ['{ when: always, factor: 3 }', 'grace: 1s', { when: 'always', factor: 3 }],
    ['{ initial: 1s }', 'restart: always', { when: 'always', initialMs: 1_000 }],
    ['{ initial: 1s }', 'restart: no', { when: 'no' }],
    ['no', 'restart: { initial: 1s }', { when: 'on-failure', initialMs: 1_000 }],
    ['no', 'restart: {}', { when: 'on-failure' }],
  ])('merges the restart settings of a process with the defaults: %s, %s', (defaults, own, expected) => {
    const text = `defaults: { restart: ${defaults} }\nprocesses: { web: { ${own} } }\n`;
    const { config, problems } = parseConfig('clusterctl.yaml', text, known);
    expect(problems).toEqual([]);
    const all = mergeSettings(config.defaults, ownSettings(config, { name: 'web', entry: 'web' }));
    expect(restartPolicy(all)).toMatchObject(expected);
  });

  it('keeps variables verbatim, from any source', () => {
    const text = `
defaults: { env: &all { VERSION: 1.10, MODE: 0755, ID: 12345678901234567890, ON: TRUE } }
processes: { web: { env: { <<: *all, EXPONENT: 1e3, QUOTED: "1.0" } } }
`;
    const { config, problems } = parseConfig('clusterctl.yaml', text, known);
    expect(problems).toEqual([]);
    const all = { VERSION: '1.10', MODE: '0755', ID: '12345678901234567890', ON: 'TRUE' };
    expect(config.defaults.env).toEqual(all);
    expect(config.processes.get('web')?.env).toEqual({ ...all, EXPONENT: '1e3', QUOTED: '1.0' });
  });

  it('lets the client settings of one etcd override the shared settings', () => {
    const text = `
defaults: { etcd: { cacert: ca.crt, cert: a.crt, key: a.key } }
processes:
  etcd: { etcd: { cert: b.crt, key: b.key } }
  web: { etcd: { endpoint: "http://127.0.0.1:$PORT" } }
`;
    const { config, problems } = parseConfig('clusterctl.yaml', text, known);
    expect(problems).toEqual([]);
    const etcd = mergeSettings(config.defaults, ownSettings(config, { name: 'etcd1', entry: 'etcd' })).etcd;
    expect(etcd).toEqual({ endpoint: null, cacert: 'ca.crt', cert: 'b.crt', key: 'b.key' });
    const web = ownSettings(config, { name: 'web', entry: 'web' }).etcd;
    expect(resolveEndpoint(web, 5_000)).toEqual({ ok: true, value: 'http://127.0.0.1:5000' });
    expect(resolveEndpoint(web, null)).toMatchObject({ ok: false });
  });

  it('may configure instances that only another formation has', () => {
    expect(problems('processes:\n  web.2: { dependsOn: [api.3] }\n')).toEqual([]);
    expect(problems('processes:\n  web.x: {}\n  wbe.2: {}\n')).toHaveLength(2);
  });

  it('may be empty, and may use anchors', () => {
    expect(problems('')).toEqual([]);
    expect(problems('# nothing\n')).toEqual([]);
    expect(problems('processes:\n  web: &x { grace: 1s }\n  api: { <<: *x, cwd: y }\n')).toEqual([]);
  });

  it.each([
    ['processes: {web: {grace: soon}}', '1:26: web.grace: expected a duration such as 150ms, 2s or 1m, at most 24h'],
    ['processes: {web: {grace: 25h}}', '1:26: web.grace: expected a duration such as 150ms, 2s or 1m, at most 24h'],
    ['processes:\n  wbe:\n    grace: 1s', `2:3: there is no process wbe ${hint}`],
    ['processes:\n  web:\n    dependsOn: [api, nosuch]', `3:22: web.dependsOn: there is no process nosuch ${hint}`],
    ['processes:\n  web: {ready: {prot: 80}}', '2:17: web.ready: unknown key prot'],
    [
      'processes:\n  web:\n    retsart: always',
      '3:5: web: unknown key retsart (known are ready, restart, stopSignal, signalChildren, keepDetached, grace, stop, pidFile, autostart, watch, env, envFile, cwd, data, notData, shareData, observeContainers, tty, etcd, dependsOn, replicas, host, port, ports)',
    ],
    [
      'proceses: {}',
      '1:1: unknown key proceses (known are procfile, envFiles, envRules, basePort, recovery, defaults, processes, groups, testHosts, services, clusters, tui, theme, keys)',
    ],
    [
      'processes:\n  web: {restart: sometimes}',
      '2:18: web.restart: expected no, on-failure or always, or how: { when: on-failure, initial: 100ms }',
    ],
    ['processes:\n  web: {restart: {factor: 0.5}}', '2:27: web.restart.factor: expected a number from 1 to 100'],
    ['processes:\n  web: {ready: {port: 0}}', '2:23: web.ready.port: expected a port from 1 to 65535, or $PORT'],
    [
      'processes:\n  web: {ready: {port: 80, log: x}}',
      '2:16: web.ready: expected exactly one of port, http, log, exec',
    ],
    [
      'processes:\n  web: {ready: soon}',
      '2:16: web.ready: expected started, finished, port, or a check such as { http: /health }',
    ],
    [
      'processes:\n  web: {ready: {log: "("}}',
      '2:22: web.ready.log: expected a regular expression in JavaScript syntax',
    ],
    ['processes:\n  web: {stopSignal: STOP}', '2:21: web.stopSignal: expected TERM, INT, HUP, QUIT, USR1 or USR2'],
    ['processes:\n  web: {env: {A: [1]}}', '2:18: web.env.A: expected a string, a number, true or false'],
    ['processes:\n  etcd: {etcd: {cert: a.crt}}', '2:16: etcd.etcd: cert and key must be set together'],
    [
      'processes:\n  etcd: {etcd: {endpoint: "localhost:2379"}}',
      '2:27: etcd.etcd.endpoint: expected an address such as https://127.0.0.1:2379, or unix://localhost:2379',
    ],
    [
      'defaults: {etcd: {endpoint: "http://a:1"}}',
      '1:19: defaults.etcd: unknown key endpoint (known are cacert, cert, key)',
    ],
    ['defaults:\n  grace:\u00a05s', '2:9: a no-break space after the colon (replace it with a plain space)'],
    ['- web', '1:1: expected settings, as in { processes: { web: { restart: on-failure } } }'],
    ['processes:\n  web:\n', '2:3: web: expected settings, as in { restart: on-failure }'],
    [
      'defaults: {dependsOn: [web]}',
      '1:12: defaults: unknown key dependsOn (known are ready, restart, stopSignal, signalChildren, keepDetached, grace, stop, pidFile, autostart, watch, env, envFile, cwd, data, notData, shareData, observeContainers, tty, etcd, ports)',
    ],
    ['processes:\n  web: {\n', '3:1: Flow map in block collection must be sufficiently indented and end with a }'],
    [
      'processes:\n  é: {}\n  ünï: &é {grace: 1}',
      '3:19: ünï.grace: expected a duration such as 150ms, 2s or 1m, at most 24h',
    ],
  ])('reports the error in %j with its position', (text, problem) => {
    expect(problems(text)).toContain(`clusterctl.yaml:${problem}`);
  });

  it('reports all problems at once', () => {
    expect(problems('processes:\n  web: {grace: 1}\n  api:\n    cwd: 7\n').map((line) => line.split(' ')[0])).toEqual([
      'clusterctl.yaml:2:16:',
      'clusterctl.yaml:4:10:',
    ]);
  });

  it('rejects dependency cycles', () => {
    const text = 'processes:\n  web: {dependsOn: [api]}\n  api:\n    dependsOn: [etcd2]\n  etcd: {dependsOn: [web]}\n';
    expect(problems(text)).toEqual([
      'clusterctl.yaml:2:20: web.dependsOn: dependency cycle: web waits for api waits for etcd2 waits for web (remove one of these dependencies)',
    ]);
  });

  it('never throws', async () => {
    const piece = fc.constantFrom(
      'processes',
      'web',
      ':',
      ': ',
      '\n',
      '  ',
      '{',
      '}',
      '[',
      ']',
      '&a',
      '*a',
      '1s',
      '"',
      ', ',
      'port',
      'ports',
      'ready',
      'replicas',
      '<<',
    );
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 20 }), (pieces) => {
        for (const { line, column } of parseConfig('f', pieces.join(''), known).problems) {
          expect(Math.min(line, column)).toBeGreaterThanOrEqual(1);
        }
      }),
      { numRuns: 300 },
    );
  });

  it('has a JSON schema with a description of every setting', () => {
    const schema = JSON.parse(JSON.stringify(configJsonSchema()));
    const settings = schema.properties.processes.additionalProperties.properties;
    expect(Object.keys(settings).sort()).toEqual([
      'autostart',
      'cwd',
      'data',
      'dependsOn',
      'env',
      'envFile',
      'etcd',
      'grace',
      'host',
      'keepDetached',
      'notData',
      'observeContainers',
      'pidFile',
      'port',
      'ports',
      'ready',
      'replicas',
      'restart',
      'shareData',
      'signalChildren',
      'stop',
      'stopSignal',
      'tty',
      'watch',
    ]);
    for (const setting of Object.values(settings)) expect(setting).toHaveProperty('description');
    expect(settings.etcd.dependentRequired).toEqual({ cert: ['key'], key: ['cert'] });
  });
});

describe('a ready check', () => {
  const parse = (keys: string) => parseConfig('f', `defaults: { ready: { ${keys} } }`, known);

  it.each([
    ['tcp: "localhost:$PORT", every: 1s', { type: 'port', port: '$PORT', intervalMs: 1_000 }],
    ['command: ./up', { type: 'exec', command: './up' }],
    ['http: /, contains: 1.10', { type: 'http', url: '/', status: 200, contains: '1.10' }],
  ])('accepts the keys of a probe: %s', (keys, expected) => {
    expect(parse(keys).config.defaults.ready).toEqual(expected);
  });

  it.each([
    ['exec: a, command: b', 'another spelling of exec'],
    ['port: 1, interval: 1s, every: 2s', 'another spelling of interval'],
    ['port: 1, contains: a', 'this needs http'],
  ])('refuses %s', (keys, message) => {
    expect(parse(keys).problems).toMatchObject([{ message: expect.stringContaining(message) }]);
  });

  it('has the PORT of its instance', () => {
    const timing = { intervalMs: 100, timeoutMs: 1_000 };
    expect(resolveReady({ type: 'port', port: '$PORT' }, 5100)).toEqual({
      ok: true,
      value: { type: 'port', port: 5100, ...timing },
    });
    expect(resolveReady({ type: 'http', url: '/h', status: 200 }, 5100)).toEqual({
      ok: true,
      value: {
        type: 'http',
        url: 'http://127.0.0.1:5100/h',
        otherUrl: 'http://[::1]:5100/h',
        status: 200,
        ...timing,
      },
    });
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is the shell's.
    expect(resolveReady({ type: 'http', url: 'http://x:${PORT}/$PORTS', status: 200 }, 1)).toMatchObject({
      value: { url: 'http://x:1/$PORTS' },
    });
    expect(resolveReady({ type: 'port', port: '$PORT' }, null).ok).toBe(false);
    expect(resolveReady({ type: 'port', port: '80' }, null)).toMatchObject({ ok: true, value: { port: 80 } });
  });

  it('is refused if its address is unusable', () => {
    const tooHigh = { ok: false, error: 'ready: the PORT is 70000, expected 1 to 65535' };
    expect(resolveReady({ type: 'port', port: '$PORT' }, 70_000)).toEqual(tooHigh);
    const noAddress = { ok: false, error: 'ready: http://127.0.0.1:70000/h is not a valid URL' };
    expect(resolveReady({ type: 'http', url: '/h', status: 200 }, 70_000)).toEqual(noAddress);
    const text = 'processes: { web: { ready: { http: "http://localhost:$WEB_PORT/health" } } }';
    expect(parseConfig('clusterctl.yaml', text, known, () => []).problems).toMatchObject([
      { message: expect.stringContaining('expected an address such as http://127.0.0.1:$PORT/health') },
    ]);
  });
});

describe('keys of the dashboard', () => {
  it('are validated by the caller, and errors have positions', () => {
    const text = 'theme: dark\nkeys:\n  kil: x\n  pause: [p, y]\n  stop: z\n';
    const { config, problems } = parseConfig('clusterctl.yaml', text, known, (keys) => {
      expect(keys).toEqual({ kil: 'x', pause: ['p', 'y'], stop: 'z' });
      return [
        { name: 'kil', index: null, target: 'key', message: 'unknown action kil', hint: 'known are kill' },
        { name: 'pause', index: 1, target: 'value', message: 'y is taken' },
        { name: 'stop', index: null, target: 'value', message: 'z is no key' },
      ];
    });
    expect(config.dashboard.keys).toEqual({});
    expect(problems.map(formatProblem)).toEqual([
      'clusterctl.yaml:3:3: keys: unknown action kil (known are kill)',
      'clusterctl.yaml:4:14: keys: y is taken',
      'clusterctl.yaml:5:9: keys: z is no key',
    ]);
  });
});
