/** What a test gets for each server that its files name or its processes call. Only mocks listen, and no process starts. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { isQualifier, noticeText } from '../../../src/base/notices/notice.ts';
import { qualifierLine } from '../../../src/base/notices/qualifier.ts';
import { answers } from '../../../src/base/system/bind.ts';
import { system } from '../../../src/base/system/system.ts';
import { headlessOptions } from '../../../src/run/headless.ts';
import { PrivateServers } from '../../../src/run/isolation/private-servers.ts';
import { Preloads } from '../../../src/run/isolation/routing/preloads.ts';
import { Listeners } from '../../../src/run/isolation/servers/listeners.ts';
import { firstResponse } from '../../../src/run/isolation/servers/sockets.ts';
import type { RunOptions } from '../../../src/run/options.ts';
import { planRun } from '../../../src/run/project/plan.ts';
import { unrelayedCaller } from '../../../src/supervisor/participant.ts';
import type { SupervisedProcess } from '../../../src/supervisor/process/process.ts';
import { freePorts } from '../../support/machine/ports.ts';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

interface Project {
  /** In all texts, `@UP` is the port of a server that sends `greeting`, and `@DOWN` a closed port. */
  readonly dotenv?: string;
  /** A second env file, which the user has typed. */
  readonly typed?: string;
  readonly config?: string;
  readonly procfile?: string;
  readonly greeting?: string;
  /** The option `env` of the library. */
  readonly env?: Readonly<Record<string, string>>;
  readonly options?: Partial<RunOptions>;
  readonly hasTap?: false;
}

async function provide(project: Project) {
  const { dotenv = '', typed, config = '{}', procfile = 'web: node web.js', greeting = 'HTTP/1.1 400' } = project;
  const [up = 0, down = 0] = await freePorts(2);
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .write(greeting),
  );
  await once(server.listen(up, '127.0.0.1'), 'listening');
  // The mock is a server of this process, which would make it the test's own.
  vi.spyOn(Listeners.prototype, 'ownershipOf').mockImplementation(async ({ port }) =>
    port === up ? 'outside' : 'absent',
  );
  vi.spyOn(Listeners.prototype, 'ownershipOfOldPorts').mockResolvedValue(() => 'outside');
  // The preloaded files exist only in a build.
  vi.spyOn(Preloads, 'open').mockResolvedValue({ variablesFor: () => ({}) } as unknown as Preloads);
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const notices: string[] = [];
  onTestFinished(async () => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  const filled = (text: string) => text.replaceAll('@UP', `${up}`).replaceAll('@DOWN', `${down}`);
  const files = {
    '.env': dotenv,
    typed: typed ?? '',
    'clusterctl.yaml': `envFiles: [.env]\n${config === '{}' ? '' : config}`,
    Procfile: procfile,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), filled(text));
  const variables = Object.fromEntries(Object.entries(project.env ?? {}).map(([name, value]) => [name, filled(value)]));
  const options = {
    ...headlessOptions({ procfile: join(folder, 'Procfile'), stateDir: '', variables, callerPid: process.pid }),
    ...(typed !== undefined && { envFiles: [[join(folder, 'typed')]], hasTypedEnvFiles: true }),
    ...project.options,
  };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const plan = await planRun(options, { report: () => {}, checkKeys: () => [] });
  if (!plan.ok) throw new Error('the project is invalid');
  const tap = project.hasTap === false ? null : { commandLauncher: [], redirectsSockets: true };
  const servers = await PrivateServers.open(plan.value, { tap, relay: null, remote: [] }, (notice) =>
    notices.push(isQualifier(notice) ? qualifierLine(notice) : noticeText(notice)),
  );
  onTestFinished(() => servers.close());
  const web = { spec: { name: 'web' }, isDown: true } as SupervisedProcess;
  servers.attach({
    processes: () => [web],
    participants: () => [],
    copyText: () => null,
    publishServices: async () => {},
    ownFolder() {},
    isEnding: () => false,
  });
  const provided = await servers.provide(plan.value, []);
  return {
    servers,
    up,
    down,
    plan: plan.value,
    notices,
    refusal: provided.ok ? null : notices.join('\n'),
    call: (caller = 'web') => servers.judgeCall(caller, { host: '127.0.0.1', port: up }),
  };
}

it('gives the command of test the scheme that belongs to a moved host and port, and no other variable of the files', async () => {
  const dotenv = 'REDIS_PREFIX=redis://\nREDIS_HOST=localhost\nREDIS_PORT=@DOWN\nREDIS_PASSWORD=a\nAPI_PREFIX=https://';
  const variables = (await provide({ dotenv, hasTap: false })).servers.variablesFor({}, 'test');
  expect(variables).toMatchObject({ REDIS_PREFIX: 'redis://', REDIS_HOST: '127.0.0.1' });
  expect(Object.keys(variables).filter((name) => /PASSWORD|API/.test(name))).toEqual([]);
});

describe('a test is refused before its start', () => {
  it.for<[string, Project, RegExp]>([
    [
      'another store without the tap',
      { dotenv: 'DB=mongodb://localhost:@UP/shop', hasTap: false },
      /\(DB\): only PostgreSQL/,
    ],
    [
      'its variable in an entry',
      { config: 'processes: { web: { env: { Q: "amqp://localhost:@UP" } } }', hasTap: false },
      /\(Q\)/,
    ],
    ['its assignment in a command', { procfile: 'web: Q=amqp://localhost:@UP node web.js', hasTap: false }, /\(Q\)/],
    [
      'a verified certificate',
      { dotenv: 'DB=postgres://localhost:@UP/shop?sslmode=verify-full' },
      /use sslmode=require/,
    ],
    ['several hosts', { dotenv: 'DB=postgres://localhost:@UP,localhost:@DOWN/shop' }, /lists several hosts/],
    ['Redis with TLS', { dotenv: 'R=rediss://localhost:@UP' }, /no TLS.*no-private-server/s],
    ['a URL that cannot be read', { dotenv: 'DB=postgres://localhost:99999/shop' }, /cannot be read/],
    [
      'a down service with a dependent',
      { config: 'services: { db: @DOWN }\nprocesses: { web: { dependsOn: [db] } }' },
      /it is down, and web/,
    ],
    [
      'an unset password',
      { dotenv: 'R=redis://localhost:@UP', config: 'services: { r: { env: R, password: $NOWHERE } }' },
      /password refers to/,
    ],
    ['another machine', { dotenv: 'SMTP_HOST=192.0.2.1' }, /testHosts: \["192.0.2.1"\].*other-host/s],
    [
      'another port of a shared machine',
      { dotenv: 'Q=amqp://192.0.2.1\nDB=mysql://192.0.2.1', config: 'services: { q: { env: Q, shareData: true } }' },
      /^[^\n]*\n {2}192.0.2.1 \(DB\)[^\n]*\n {2}If/,
    ],
  ])('for %s', async ([, project, reason]) => {
    expect((await provide(project)).refusal).toMatch(reason);
  });

  it('for an undeclared machine, whatever the variable of CI says', async () => {
    vi.stubEnv('CLUSTERCTL_SHARE_DATA', '1');
    const project = { dotenv: 'DB=mongodb://localhost:@UP\nQ=amqp://192.0.2.1', config: 'services: { q: { env: Q } }' };
    expect((await provide(project)).refusal).toBeNull();
    expect((await provide({ dotenv: project.dotenv })).refusal).toContain('192.0.2.1 (Q)');
  });

  it('with one setting that lets it run, also for two stores of a kind', async () => {
    const dotenv = 'A=mongodb://localhost:@UP/shop\nB=mongodb://localhost:99999/shop';
    const [, setting = ''] =
      /put into clusterctl.yaml (.*)\.$/m.exec((await provide({ dotenv, hasTap: false })).refusal ?? '') ?? [];
    expect(parse(setting)).toMatchObject({
      services: { mongodb: { shareData: true }, 'mongodb-2': { shareData: true } },
    });
  });
});

describe('a call', () => {
  it.for<[string, Project]>([
    ['a server that nothing names', {}],
    ['another store', { dotenv: 'DB=mongodb://localhost:@UP/shop' }],
    ['a store in a variable of any name', { dotenv: 'SUPABASE_URL=http://localhost:@UP' }],
    ['a named mail relay', { dotenv: 'SMTP_URL=smtp://localhost:@UP', greeting: '220 mailpit ESMTP Postfix\r\n' }],
    ['a mail server that only greets', { greeting: '220 ready\r\n' }],
    ['a service', { config: 'services: { api: @UP }' }],
    ['a service of a typed -e', { typed: 'Q=amqp://localhost:@UP', config: 'services: { q: { env: Q } }' }],
    [
      'a server that a typed -e and the files of start name',
      { dotenv: 'API=http://localhost:@UP', typed: 'Q=amqp://localhost:@UP' },
    ],
    ['a server whose consent is in an env file', { dotenv: 'CLUSTERCTL_SHARE_DATA=1' }],
  ])('to %s is refused, with a setting that allows it', async ([, project]) => {
    const { refusal, call, notices, up } = await provide(project);
    expect([refusal, await call()]).toEqual([null, { type: 'refuse' }]);
    const [, setting = ''] =
      /^.*web calls .*\n.*put into clusterctl.yaml (.*)\.\n.*\[undeclared-server\]$/.exec(notices.join()) ?? [];
    const config = setting.replace(`:${up}`, ':@UP');
    expect(await (await provide({ ...project, config })).call()).toEqual({ type: 'direct' });
  });

  it.for<[string, Project]>([
    ['under start', { dotenv: 'DB=mongodb://localhost:@UP', options: { isIsolated: false } }],
    ['beside only etcd', { dotenv: 'DB=mongodb://localhost:@UP', procfile: 'etcd: etcd' }],
    ['to a server of a typed -e', { typed: 'DB=postgres://localhost:@UP' }],
    ['to a server in env of the library', { env: { MOCK_PORT: '@UP' } }],
    ['to a named mail catcher', { dotenv: 'SMTP_HOST=localhost\nSMTP_PORT=@UP', greeting: '220 a ESMTP MailHog\r\n' }],
    ['to a mail catcher that greets', { greeting: '220 a Mailpit ESMTP Service ready\r\n' }],
    ['to Docker', { dotenv: 'DOCKER_HOST=tcp://localhost:@UP' }],
    ["to the JVM's debugger", { dotenv: 'JAVA_TOOL_OPTIONS=-agentlib:jdwp=transport=dt_socket,address=127.0.0.1:@UP' }],
    ['to the debugger in a command', { procfile: 'web: python -m debugpy --connect @UP web.py' }],
    ['to a proxy', { dotenv: 'https_proxy=http://127.0.0.1:@UP' }],
  ])('%s is made', async ([, project]) => {
    const { refusal, call } = await provide(project);
    expect([refusal, await call()]).toEqual([null, { type: 'direct' }]);
  });

  it('of a command to a server that is no store finds a closed port, and is named with a setting that allows it', async () => {
    const { call, notices, up } = await provide({});
    expect(await call(unrelayedCaller)).toEqual({ type: 'refuse' });
    const [, setting = ''] =
      /^hint: .*closed port.*\n.*put into clusterctl.yaml (.*)\. \[closed-call\]$/.exec(notices.join()) ?? [];
    const allowed = await provide({ config: setting.replace(`:${up}`, ':@UP') });
    expect(await allowed.call(unrelayedCaller)).toEqual({ type: 'direct' });
  });

  it.for([
    ['+PONG\r\n', 'redis'],
    ['N', 'postgres'],
  ])('to a server that responds with %j goes to a replacement, which is a service', async ([greeting = '', name]) => {
    const { call, up, servers } = await provide({ greeting });
    const verdict = await call();
    expect(verdict).toMatchObject({ type: 'port', service: `${name}-${up}` });
    expect([servers.services(true), servers.services(false)]).toMatchObject([
      [],
      [{ name: `${name}-${up}`, isPrivate: true }],
    ]);
  });
});

it.for([
  ['phpstorm', 'direct'],
  ['redis-server', 'port'],
])("a call to %s at Xdebug's port is %s", async ([command = '', type]) => {
  const { servers } = await provide({});
  vi.mocked(Listeners.prototype.ownershipOf).mockResolvedValue('outside');
  vi.spyOn(system, 'portHolder').mockReturnValue({ pid: 1, command });
  expect(await servers.judgeCall('web', { host: '127.0.0.1', port: 9003 })).toMatchObject({ type });
});

it('without the tap, a variable of any name gets a replacement, whose first call ends the test', async () => {
  const { servers, plan, up, notices } = await provide({
    dotenv: 'SUPABASE_URL=http://localhost:@UP/a',
    hasTap: false,
  });
  const spec = { name: 'web', command: 'web', env: plan.environment, endpoint: null, ready: { type: 'started' } };
  const { env } = await servers.lead(spec as Parameters<typeof servers.lead>[0], false);
  const port = Number(new URL(env['SUPABASE_URL'] ?? '').port);
  expect(port).not.toBe(up);
  await answers('127.0.0.1', port);
  await vi.waitFor(() => expect(notices.join()).toContain(`calls localhost:${up}`), { timeout: 30_000 });
});

it.for<[string, Project]>([
  ['runs', { dotenv: 'DB=mysql://localhost:@DOWN', procfile: 'db: mysqld' }],
  ['names', { dotenv: 'DB=mysql://localhost:@DOWN', procfile: 'db: ./serve @DOWN' }],
  ['declares', { dotenv: 'DB=mysql://localhost:@DOWN', config: 'processes: { web: { port: @DOWN } }' }],
])('an address that an entry %s stays', async ([, project]) => {
  expect((await provide(project)).servers.variablesFor({}, 'library')).not.toHaveProperty('DB');
});

it('without the tap, a server that is down gets a closed port, also in the variables that a command lacks', async () => {
  const { servers, down } = await provide({ dotenv: 'DB=mysql://app@localhost:@DOWN/shop\nDB_PORT=@DOWN\nOTHER=1' });
  const { DB, DB_PORT: port, OTHER } = servers.variablesFor({}, 'library');
  expect([DB, OTHER]).toEqual([`mysql://app@127.0.0.1:${port}/shop`, undefined]);
  expect(Number(port)).not.toBe(down);
  expect(servers.failureHints()).toMatchObject([{ code: 'closed-port' }]);
});

it("without the tap, a closed port leads to the test's own server, and never to one of development", async () => {
  const { servers, down, notices } = await provide({ dotenv: 'R=redis://127.0.0.1:@DOWN', hasTap: false });
  const port = Number(new URL(servers.variablesFor({}, 'library')['R'] ?? '').port);
  const greeting = () => firstResponse({ host: '127.0.0.1', port }, Buffer.alloc(0), AbortSignal.timeout(30_000));
  expect(await answers('127.0.0.1', port)).toBe(false);
  await using server = createServer((socket) => socket.on('error', () => {}).end('own'));
  vi.mocked(Listeners.prototype.ownershipOf).mockResolvedValue('own');
  await once(server.listen(down, '127.0.0.1'), 'listening');
  await vi.waitFor(async () => expect(await greeting()).toBe('own'), { timeout: 30_000 });
  expect(servers.failureHints()).toEqual([]);

  vi.mocked(Listeners.prototype.ownershipOf).mockResolvedValue('new');
  expect([await greeting(), notices.join()]).toEqual(['', expect.stringContaining('[closed-call]')]);
});

it('without the tap, a call to a port that was down is judged again once a server of development listens there', async () => {
  const { down } = await provide({ hasTap: false });
  const opened = vi.mocked(Preloads.open).mock.lastCall?.[1];
  const call = () => opened?.('web', { host: '127.0.0.1', port: down });
  expect(await call()).toEqual({ type: 'direct' });
  vi.mocked(Listeners.prototype.ownershipOf).mockResolvedValue('outside');
  expect(await call()).toEqual({ type: 'refuse' });
});
