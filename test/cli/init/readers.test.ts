import { describe, expect, it } from 'vitest';
import { fromMprocs } from '../../../src/cli/init/mprocs.ts';
import { fromScripts } from '../../../src/cli/init/package-scripts.ts';
import { fromProcessCompose } from '../../../src/cli/init/process-compose.ts';
import { configText, procfileText } from '../../../src/cli/init/texts.ts';
import { parseConfig } from '../../../src/supervisor/config/parse.ts';

/** Converts a file, and checks that clusterctl accepts the result. */
function converted(read: typeof fromMprocs, content: string) {
  const stack = read('in.yaml', content);
  if (!stack.ok) throw new Error(JSON.stringify(stack.error));
  const { processes } = stack.value;
  const entries = processes.map(({ name }) => name);
  const known = { entries, specs: entries.map((name) => ({ name, entry: name })) };
  expect(parseConfig('out.yaml', configText(stack.value), known).problems).toEqual([]);
  const settings = Object.fromEntries(processes.map((entry) => [entry.name, entry.settings]));
  return { ...stack.value, procfile: procfileText(stack.value), settings };
}

describe('process-compose.yaml', () => {
  it('keeps order, checks, restarts and groups', () => {
    const stack = converted(
      fromProcessCompose,
      `
x-shared: &shared { namespace: api }
environment: [VERSION=1.10]
vars: { AT: 8080 }
processes:
  db: { command: db, ready_log_line: up (v1), shutdown: { signal: 2, parent_only: true, timeout_seconds: 3 } }
  db:migrate: { command: migrate, depends_on: { db: { condition: process_log_ready } } }
  api:
    <<: *shared
    command: serve {{.AT}}
    working_dir: back
    env_file: own.env
    replicas: 2
    depends_on: { db:migrate: { condition: process_completed_successfully } }
    readiness_probe: { http_get: { port: "{{.AT}}", path: health } }
    availability: { restart: on_failure, max_restarts: 3 }
`,
    );
    expect(stack.procfile).toBe(
      `db: db\ndb-migrate: migrate\napi: export PC_REPLICA_NUM=$((\${PS##*.} - 1)); serve 8080\n`,
    );
    expect(stack.settings).toMatchObject({
      db: {
        env: { PC_PROC_NAME: 'db', PC_REPLICA_NUM: '0' },
        ready: { log: String.raw`up \(v1\)` },
        stopSignal: 'INT',
        signalChildren: false,
        grace: '3s',
      },
      'db-migrate': { dependsOn: ['db'], ready: 'finished' },
      api: {
        cwd: 'back',
        envFile: 'back/own.env',
        replicas: 2,
        dependsOn: ['db-migrate'],
        ready: { http: 'http://127.0.0.1:8080/health' },
        port: 8080,
        restart: { when: 'on-failure', maxRestarts: 3 },
      },
    });
    expect(stack).toMatchObject({
      defaults: { env: { VERSION: '1.10' } },
      groups: { 'api-2': ['api'] },
      notCarriedOver: [],
    });
  });

  it('keeps long delays and bash, and notes changes in waiting and precedence', () => {
    const stack = converted(
      fromProcessCompose,
      `environment: ["DB=$OTHER"]
processes:
  hourly: { command: trap bye SIGTERM, availability: { restart: always, backoff_seconds: 3600, max_restarts: 5 } }
  store: { command: store, is_daemon: true, shutdown: { command: stop } }
  app: { command: app, env_file: own.env, depends_on: { store: { condition: process_started } } }
`,
    );
    expect(stack.procfile).toContain('hourly: bash -c');
    expect(stack.settings['hourly']?.restart).toMatchObject({ initial: '3600s', max: '3600s' });
    expect(stack.notCarriedOver).toEqual([
      'in.yaml:5: processes.app.env_file: the global DB now wins over this file',
      'in.yaml:5: processes.app.depends_on.store: now waits until the command of store has exited',
    ]);
  });

  it('lists every dropped setting with its line', () => {
    const { notCarriedOver } = converted(
      fromProcessCompose,
      `processes:
  empty:
  web:
    command: web {{or .A 1}}
    replicas: many
    liveness_probe: { exec: { command: alive } }
    depends_on: { empty: {} }
    shutdown: { signal: 9 }
`,
    );
    expect(notCarriedOver).toEqual([
      'in.yaml:2: processes.empty: it has no command',
      'in.yaml:3: processes.web: the template {{or .A 1}} in its command',
      'in.yaml:3: processes.web: it does not wait for empty, which has no command here',
      expect.stringContaining('in.yaml:3: processes.web: stopSignal cannot be 9'),
      'in.yaml:5: processes.web.replicas',
      'in.yaml:6: processes.web.liveness_probe',
    ]);
  });
});

it('carries over each form of a process in mprocs.yaml', () => {
  const stack = converted(
    fromMprocs,
    `procs:
  my app: one
  my-app: [echo, two words]
  all: { cmd: [three], cwd: <CONFIG_DIR>/x, env: { A: 1.10, B: null }, add_path: bin, deps: [my app], stop: SIGINT }
  keys: { shell: four, autostart: false, autorestart: true, stop: { send-keys: [q] } }
`,
  );
  expect(stack.procfile).toBe("my-app: one\nmy-app-2: echo 'two words'\nall-2: unset B; three\nkeys: four\n");
  expect(stack.settings).toMatchObject({
    'all-2': { cwd: './x', env: { A: '1.10', PATH: '$PATH:bin' }, dependsOn: ['my-app'], stopSignal: 'SIGINT' },
    keys: { autostart: false, restart: 'on-failure' },
  });
  expect(stack.notCarriedOver).toEqual([
    'in.yaml:5: procs.keys.stop',
    expect.stringContaining('procs.keys.autorestart'),
  ]);
});

describe('package.json', () => {
  const parts = ['api: npm run dev:api', 'ui: npm run dev:ui'];
  const whole = ['web: npm run dev'];

  it.each<[Record<string, string>, string[]]>([
    [{}, parts],
    [{ 'dev:all': 'concurrently npm:dev:api npm:dev:ui', 'dev:other': 'd' }, parts],
    [{ 'dev:reset': 'drop', 'dev:db:fill': 'd' }, parts],
    [{ dev: 'run-p dev:*', 'dev:db:reset': 'drop' }, parts],
    [{ dev: 'concurrently "npm:dev:*(!ui)"' }, whole],
    [{ dev: 'vite' }, whole],
    [{ dev: 'concurrently -k -c red,blue "npm:dev:*"' }, parts],
    [{ dev: 'npm-run-all --parallel dev:api dev:ui' }, parts],
    [{ dev: 'concurrently --names=a,b "npm run dev:api" "tsc -w"' }, ['a: npm run dev:api', 'b: tsc -w']],
    [{ dev: 'npm-run-all dev:api dev:ui' }, whole],
    [{ dev: 'run-p dev:* && echo end' }, whole],
    [{ dev: 'concurrently -m 1 npm:dev:*' }, whole],
    [{ dev: 'run-p dev:*', predev: 'generate' }, whole],
  ])('with the scripts %j runs %j', (more, lines) => {
    const scripts = new Map(Object.entries({ start: 'a', 'dev:api': 'b', 'dev:ui': 'c', ...more }));
    expect(fromScripts(scripts, 'npm').processes.map(({ name, command }) => `${name}: ${command}`)).toEqual(lines);
  });
});
