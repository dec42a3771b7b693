// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findStack } from '../../../src/cli/init/set-up.ts';
import type { Stack } from '../../../src/cli/init/stack.ts';

function stackOf(files: Readonly<Record<string, string | null>>): Stack {
  const previous = process.cwd();
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-init-'));
  process.chdir(folder);
  try {
    for (const [name, content] of Object.entries({ Procfile: 'web: serve', ...files })) {
      if (content === null) continue;
      mkdirSync(dirname(name), { recursive: true });
      writeFileSync(name, content);
    }
    const stack = findStack();
    if (!stack.ok) throw new Error(JSON.stringify(stack.error));
    return stack.value;
  } finally {
    process.chdir(previous);
    rmSync(folder, { recursive: true });
  }
}

describe('Rails', () => {
  const database = (...lines: string[]) => ({
    'config/database.yml': `shared: &shared
  adapter: postgresql
  pool: <%= busy? ? 9 : 3 %>
development:
  <<: *shared
  ${lines.join('\n  ')}
production: { host: localhost, port: 1 }`,
  });

  it.each([
    [['host: localhost', 'port: 5440'], 'localhost:5440', /^$/],
    [['host: <%= ENV.fetch("H") { "127.0.0.1" } %>', "port: <%= ENV['P'] || 5441 %>"], 'localhost:5441', /^$/],
    [['url: postgres://shop:secret@localhost:5442/shop'], 'localhost:5442', /^$/],
    [['primary: { adapter: trilogy, host: 127.0.0.1 }'], 'localhost:3306', /^$/],
    [["host: <%= ENV['H'] %>"], 'localhost:5432', /unix socket/],
    [['host: <%= Settings.host %>'], undefined, /cannot read/],
    [['host: db.example.com'], undefined, /^$/],
    [['adapter: sqlite3'], undefined, /^$/],
  ])('reads the database from %j', (lines, db, note) => {
    const { project, notCarriedOver } = stackOf(database(...lines));
    expect(project.services).toEqual({ db });
    expect(notCarriedOver.join()).toMatch(note);
  });

  it('prefers a variable to its default', () => {
    const files = { ...database("port: <%= ENV.fetch('DB_PORT', 5432) %>"), '.env': 'DB_PORT=5440' };
    expect(stackOf(files).project.services).toEqual({ db: { env: 'DB_PORT' } });
  });

  it("declares Sidekiq's default Redis, unless the project has another", () => {
    const Procfile = 'jobs: bundle exec sidekiq';
    expect(stackOf({ Procfile }).project.services).toEqual({ cache: 'localhost:6379' });
    expect(stackOf({ Procfile, '.env': 'REDIS_URL=redis://example.com' }).project.services).toEqual({});
    expect(stackOf({ Procfile: `${Procfile}\nredis: redis-server` }).project.services).toEqual({});
  });
});

it("declares the servers in Django's settings, without their passwords", () => {
  const stack = stackOf({
    'manage.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')",
    'shop/settings.py': `DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "OPTIONS": {"connect_timeout": 2},
        # "HOST": "db.example.com",
        "HOST": config("DB_HOST", default="localhost"),
        "PORT": int(os.environ.get("DB_PORT", 5440)),
    }
}
BROKER_URL = 'redis://:secret@127.0.0.1:6380/1'`,
  });
  expect(stack.project.services).toEqual({ db: 'localhost:5440', cache: 'localhost:6380' });
  expect(JSON.stringify(stack)).not.toContain('secret');
});

it("reads the last assignment of Django's DATABASES", () => {
  const stack = stackOf({
    'manage.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')",
    'shop/settings.py': `DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3'}}
DATABASES={'default':{'ENGINE':'django.db.backends.postgresql','HOST':'127.0.0.1','PORT':'5440'}}`,
  });
  expect(stack.project.services).toEqual({ db: 'localhost:5440' });
});

it('reads the Procfile that bin/dev names', () => {
  const stack = stackOf({ 'Procfile.local': 'local: serve', 'bin/dev': 'exec foreman start -f ./Procfile.local' });
  expect(stack).toMatchObject({ project: { procfile: 'Procfile.local' }, processes: [{ name: 'local' }] });
});

it('does not treat a formation in bin/dev as a variable', () => {
  const { notCarriedOver } = stackOf({ 'bin/dev': 'exec foreman start -m all=1,worker=0' });
  expect(notCarriedOver).toEqual([expect.stringContaining('-m is not applied')]);
});

it('does not declare the application of a Compose file as a service', () => {
  const compose = 'services: { app: { image: "node:20", ports: ["3000:3000"] }, db: { ports: ["5440:5432"] } }';
  expect(stackOf({ 'compose.yaml': compose }).project.services).toEqual({ db: 'localhost:5440' });
});

it('notes a dev script that the Procfile does not run', () => {
  const files = { 'package.json': '{ "scripts": { "dev": "nodemon" } }' };
  expect(stackOf(files).notCarriedOver).toEqual([expect.stringContaining('dev is not run')]);
  expect(stackOf({ ...files, Procfile: 'web: npm run dev' }).notCarriedOver).toEqual([]);
});

it.each([
  ['{}', ['node server.js']],
  [null, ['node server.js']],
  ['{"scripts":{"prestart":"tsc"}}', ['npm start']],
  ['{"scripts":{"dev":"vite"}}', ['npm run dev']],
])('runs server.js as npm does, with the package.json %s', (manifest, commands) => {
  const { processes } = stackOf({ Procfile: null, 'server.js': '', 'package.json': manifest });
  expect(processes.map(({ command }) => command)).toEqual(commands);
});

it.each([
  [{ '.overmind.env': 'OVERMIND_PORT=3100' }, 3100],
  [{ '.overmind.env': 'OVERMIND_PORT=3100', '.env': 'OVERMIND_PORT=3200\nPORT=3300' }, 3200],
  [{ 'bin/dev': 'export OVERMIND_PORT=3100\novermind start' }, 3100],
  [{ '.env': 'OVERMIND_PORT=3100', 'bin/dev': 'overmind start -p 3400' }, 3400],
  [{ '.env': 'OVERMIND_PORT=3100', 'bin/dev': 'PORT=3000 foreman start' }, 3000],
])('takes the base port from %j', (files, basePort) => {
  expect(stackOf(files).project.basePort).toBe(basePort);
});

it('reads the Procfile that OVERMIND_PROCFILE names, and notes the other settings of overmind', () => {
  const stack = stackOf({
    '.env': 'OVERMIND_PROCFILE=./Procfile.local\nOVERMIND_FORMATION=a=2',
    'Procfile.local': 'a: b',
  });
  expect(stack.project.procfile).toBe('Procfile.local');
  expect(stack.notCarriedOver.join()).toContain('OVERMIND_FORMATION');
});

describe('a project without a Procfile', () => {
  const dev = (script: string | string[]) => JSON.stringify({ scripts: { dev: script } });
  const web = 'web: npm run dev';
  const laravel = dev([
    'Composer\\Config::disableProcessTimeout',
    'npx concurrently -c "#93c5fd,#c4b5fd" "php artisan serve" "php artisan queue:listen" "npm run dev" --names=server,queue,vite --kill-others',
  ]);

  it.each<[string, Record<string, string>, string[], RegExp]>([
    [
      'Django in a subfolder',
      { 'shop/manage.py': '' },
      ['shop: python3 -u manage.py runserver $PORT', web],
      /web now gets PORT/,
    ],
    ['a Node back end', { 'server/package.json': dev('node .') }, [web, 'server: npm run dev'], /^$/],
    ['an unknown back end', { 'backend/pyproject.toml': '' }, [web], /^backend.pyproject.toml: left out/],
    ['an invalid back end', { 'api/package.json': '{' }, [web], /^api.package.json: left out/],
    ['a nested back end', { 'backend/src/manage.py': '' }, [web], /^backend.src.manage.py: left out/],
    [
      'a Composer script that cannot be split',
      { 'composer.json': laravel, 'package.json': '{}' },
      ['dev: composer run-script --timeout=0 dev'],
      /dev stays one entry/,
    ],
    ['a tool', { 'seed/main.go': '' }, [web], /add `seed: cd seed && go run .`/],
    ['an example', { 'example/manage.py': '' }, [web], /^$/],
    [
      'a script that starts the back end',
      { 'package.json': dev('vite & api/manage.py runserver'), 'api/manage.py': '' },
      [web],
      /left out/,
    ],
    ['a workspace', { 'package.json': dev('turbo dev'), 'apps/api/package.json': dev('node .') }, [web], /^$/],
    [
      "Laravel's dev script",
      { artisan: '', 'composer.json': laravel },
      ['server: php artisan serve --port=$PORT', 'queue: php artisan queue:listen', 'vite: npm run dev'],
      /^composer.json: .*--exit-on-any/,
    ],
    [
      'another Composer script',
      { 'composer.json': dev('@php -S localhost:8080') },
      ['dev: composer run-script --timeout=0 dev'],
      /^package.json: left out/,
    ],
    ['an invalid composer.json', { 'composer.json': '{' }, [web], /^composer.json: not read/],
  ])('gets entries or notes for a front end and %s', (_, files, entries, note) => {
    const { processes, notCarriedOver } = stackOf({ Procfile: null, 'package.json': dev('vite'), ...files });
    expect(processes.map(({ name, command }) => `${name}: ${command}`)).toEqual(entries);
    expect(notCarriedOver.join('\n')).toMatch(note);
  });
});

it("uses a project's .venv, and declares the mail server of EMAIL_PORT", () => {
  const stack = stackOf({ Procfile: null, 'manage.py': '', '.venv/bin/python': '', '.env': 'EMAIL_PORT=1025' });
  expect(stack.processes[0]?.command).toBe('.venv/bin/python -u manage.py runserver $PORT');
  expect(stack.project.services).toMatchObject({ email: { env: 'EMAIL_PORT' } });
});

describe('envRules', () => {
  it.each<[Record<string, string>, string | undefined]>([
    [{ '.env': 'log-level=1' }, 'compose'],
    [{ '.env.example': 'log-level=1' }, 'compose'],
    [{ '.env': 'A=1', '.env.example': 'log-level=1' }, undefined],
    [{ '.env': 'host=db\nA=${host}${NOT_SET:-x}${PATH}\nB=${NOT_SET:?}' }, undefined],
    [{ '.env': "A=1\nB=${A}$PORT\nC='${x:-y}'\nD=pa$word\nE=$NOT_SET" }, undefined],
    [{ '.env': 'A=$(date)' }, undefined],
    [{ '.env': 'log-level=1\nB=${x/y/z}' }, undefined],
    [{}, undefined],
  ])('for %j is %s', (files, rules) => {
    expect(stackOf(files).project.envRules).toBe(rules);
  });

  it('applies to the port and the services that init finds', () => {
    const { project } = stackOf({ '.env': 'PORT=${WEB_PORT:-3100}\nREDIS_URL=redis://${REDIS:-localhost}:6380' });
    expect(project).toMatchObject({ basePort: 3100, services: { cache: { env: 'REDIS_URL' } } });
  });

  it("keeps the last of foreman's files the winner", () => {
    const files = { 'bin/dev': 'foreman start -e a,b', a: 'A=${NOT_SET:-x}', b: 'A=2' };
    expect(stackOf(files).project).toMatchObject({ envRules: undefined, envFiles: ['a', 'b'] });
  });

  it("is foreman's for a list that the default rules would refuse as reversed", () => {
    const files = { 'bin/dev': 'foreman start -e .env.defaults,.env', '.env.defaults': 'A=1', '.env': 'A=2' };
    expect(stackOf(files).project).toMatchObject({ envRules: 'foreman', envFiles: ['.env.defaults', '.env'] });
  });

  it('comes with a note that names the other variables which the rules change', () => {
    const { notCarriedOver } = stackOf({ '.env': 'log-level=1\nPASSWORD=pa$hunter2\nEMPTY= # hunter2\nSAME=1' });
    expect(notCarriedOver).toContainEqual(expect.stringContaining('also changes PASSWORD, EMPTY:'));
    expect(notCarriedOver.join()).not.toContain('hunter2');
  });
});

it("runs a Go program from its module's folder", () => {
  const { processes } = stackOf({ Procfile: null, 'go.mod': 'module shop', 'cmd/main.go': '' });
  expect(processes).toEqual([{ name: 'cmd', command: 'go run ./cmd', settings: { watch: ['**/*.go'] } }]);
  expect(stackOf({ Procfile: null, 'api/go.mod': 'module shop', 'api/main.go': '' }).processes).toMatchObject([
    { command: 'go run .', settings: { cwd: 'api' } },
  ]);
});

it.each([
  ['SHOP_db__port=5544', 'SHOP_db__port'],
  ['POSTGRES_PORT=5544', 'POSTGRES_PORT'],
  ['DATABASE_URL=postgres://localhost:5544/shop', 'DATABASE_URL'],
])('prefers the port of %s to that of Compose', (line, env) => {
  const compose = 'services: { db: { ports: ["5432:5432"] }, cache: { ports: ["6379:6379"] } }';
  const { services } = stackOf({ '.env': line, 'compose.yaml': compose }).project;
  expect(services).toEqual({ db: { env }, cache: 'localhost:6379' });
});

it('does not enable the release entry of a Procfile for Heroku, and says how to run it once', () => {
  const { processes, notCarriedOver } = stackOf({ Procfile: 'web: serve\nrelease: : > .env' });
  expect(processes.map(({ settings }) => settings)).toEqual([{}, { autostart: false, ready: 'finished' }]);
  expect(notCarriedOver).toContainEqual(
    expect.stringMatching(/^Procfile: release .*clusterctl start release, or .* run start release$/),
  );
});

describe('the program of a framework', () => {
  const commandsOf = (files: Readonly<Record<string, string>>) =>
    stackOf({ Procfile: null, ...files }).processes.map(({ name, command }) => `${name}: ${command}`);
  const goMain = 'package main';

  it.each([
    [{ 'main.py': 'service = FastAPI()' }, 'python3 -m uvicorn main:service'],
    [
      { 'app/main.py': 'from app.api import router\napp = FastAPI()', 'uv.lock': '' },
      'uv run python -m uvicorn app.main:app',
    ],
    [{ 'app/main.py': 'import routes\napp: FastAPI = FastAPI()' }, 'python3 -m uvicorn main:app --app-dir app'],
    [{ 'src/app/main.py': 'from .core import make\napp = make(1)' }, 'python3 -m uvicorn app.main:app --app-dir src'],
    [{ 'src/web/main.py': 'from ..core import make\napp = make()' }, 'python3 -m uvicorn src.web.main:app'],
    [
      { 'tests/main.py': 'app = FastAPI()', 'a/b/__init__.py': '', 'a/b/app.py': 'app = FastAPI()' },
      'python3 -m uvicorn b.app:app --app-dir a',
    ],
  ])('runs FastAPI from %j', (files, command) => {
    expect(commandsOf({ 'requirements.txt': 'fastapi', ...files })).toEqual([`api: ${command} --port $PORT`]);
  });

  it('runs Spring Boot at its port, and declares its database without the password', () => {
    const stack = stackOf({
      Procfile: null,
      mvnw: '',
      'pom.xml': '<artifactId>spring-boot-maven-plugin</artifactId>',
      'src/main/resources/application.properties':
        'server.port=9090\nspring.datasource.url=jdbc:mysql://${MYSQL_HOST:localhost}:3307/shop\nspring.datasource.password=secret',
    });
    expect(stack.processes.map(({ command }) => command)).toEqual(['SERVER_PORT=$PORT sh mvnw spring-boot:run']);
    expect(stack.project).toMatchObject({ basePort: 9090, services: { db: 'localhost:3307' } });
    expect(commandsOf({ 'build.gradle.kts': 'id("org.springframework.boot") version "4"' })).toEqual([
      'spring: SERVER_PORT=$PORT gradle bootRun --no-daemon',
    ]);
  });

  it("runs the server among Go's commands, names the others, and runs no client of tests", () => {
    const others = { 'go.mod': 'module example.test/shop/v2', 'cmd/migrate/main.go': goMain, 'e2e/main.go': goMain };
    expect(commandsOf({ ...others, 'cmd/shop/shop.go': goMain })).toEqual(['shop: go run ./cmd/shop']);
    expect(commandsOf({ ...others, 'cmd/api/main.go': goMain })).toEqual(['api: go run ./cmd/api']);
    expect(stackOf({ Procfile: null, ...others })).toMatchObject({
      processes: [],
      notCarriedOver: [expect.stringContaining('add `migrate: go run ./cmd/migrate`')],
    });
  });
});

it('takes the scheme of a URL for no address', () => {
  const { services } = stackOf({ '.env': 'REDIS_PREFIX=redis://\nREDIS_PORT=6379' }).project;
  expect(services).toEqual({ cache: { env: 'REDIS_PORT' } });
});
