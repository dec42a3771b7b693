/** Process faults and link faults on entries that run containers. */
import { it } from 'vitest';
import { z } from 'zod';
import { importImage } from '../support/containers/images.ts';
import { freePorts } from '../support/machine/ports.ts';
import { programOnPath, realProgram } from '../support/real-etcd/real-etcd.ts';
import { dockerProjects, neverReconnects, redis } from './docker-project.ts';

const open = dockerProjects();
const ping = 'redis-cli -p @PORT ping';
const slowly = { timeout: 30_000, interval: 300 };
const stack = (command: string) => ({
  Procfile: `cache: ${command}\nweb: node web.cjs`,
  'web.cjs': neverReconnects,
  'clusterctl.yaml': `processes: { cache: { ready: { exec: ${ping} } }, web: { dependsOn: [cache], ready: port } }`,
});
const scenario = (fault: string) => `
cluster: { procfile: Procfile }
probes: { page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/", outage: < 2s } }
steps: [{ fault: ${fault}, for: 500ms }]`;

it.concurrent.for([
  ['kill cache', 'docker compose up cache'],
  ['kill cache', `docker run --rm --name @NAME -p @PORT:6379 @IMAGE ${redis}`],
  ['partition --link web=cache --mode reset', 'docker compose up cache'],
  [
    'partition --link web=cache --mode reset',
    `docker run --rm --name @NAME --network host @IMAGE ${redis} --port @PORT`,
  ],
] as const)('no false pass: %s fails an application that never reconnects to %s', async ([fault, command], test) => {
  const project = await open(test, { ...stack(command), 's.yaml': scenario(fault) });
  test.expect(await project.attempt('chaos run s.yaml --fail-fast')).toMatch(/^Cause: probe page.*exit 1$/ms);
  test.expect(await project.states()).not.toContain('running');
});

it.concurrent('stale-primary keeps a connection to a container read-only after the heal', async (test) => {
  const project = await open(test, {
    Procfile:
      'cache: docker compose up cache\nweb: while :; do redis-cli -p @PORT -r -1 -i 0.05 incr n >> web.out; done',
    'clusterctl.yaml': `processes: { cache: { ready: { exec: ${ping} } }, web: { dependsOn: [cache] } }`,
  });
  const lastResponses = () => project.shell('grep . web.out | tail -n 2');
  await project.clusterctl('start --links --detach');
  await test.expect.poll(lastResponses).toMatch(/^\d+\n\d+$/);
  test.expect(await project.clusterctl('fault stale-primary --link web=cache')).toMatch(/\(after \d+ ms\)/);
  test.expect(await project.clusterctl('fault heal all')).toContain('1 connection became read-only (1 still open)');
  await project.shell(': > web.out');
  await test.expect.poll(lastResponses).toMatch(/^READONLY .*\nREADONLY /);
  test.expect(await project.shell('redis-cli -p @PORT set other 1')).toBe('OK');
});

it.concurrent('pause, kill, stop and restart act on the container, whatever its restart policy', async (test) => {
  const project = await open(test, stack('docker compose up cache'));
  const startedAt = () => project.shell('docker inspect -f {{.State.StartedAt}} @NAME-cache-1');
  await project.start();
  for (const [fault, state] of Object.entries({ pause: 'paused', kill: 'exited', stop: 'exited' })) {
    test.expect(await project.clusterctl(`fault ${fault} cache`)).toMatch(/\(after \d+ ms\)/);
    test.expect(await project.states()).toEqual([state]);
    await test.expect(project.shell(`timeout 1 ${ping}`)).rejects.toThrow();
    await project.clusterctl('fault heal all');
    await test.expect.poll(() => project.shell(ping)).toBe('PONG');
  }
  const before = await startedAt();
  await project.clusterctl('fault restart cache');
  await project.untilStates('running');
  test.expect(await startedAt()).not.toBe(before);
  for (const fault of ['throttle cache 20%', 'limit cache --files', 'kill cache --lose-unsynced'])
    test.expect(await project.attempt(`fault ${fault}`)).toMatch(/would hit only Docker's client.*exit 1/s);
  test.expect(await project.clusterctl('fault pause cache')).toContain('cache is paused with its containers');
  await project.clusterctl('stop');
  test.expect(await project.shell('docker inspect -f {{.State.ExitCode}} @NAME-cache-1')).toBe('0');
});

it.concurrent('status has the port that the engine has chosen, and not the usage of the client', async (test) => {
  const project = await open(test, {
    Procfile: `cache: docker run --rm --name @NAME -p 127.0.0.1::6379 @IMAGE ${redis}\nworker: sleep 1000`,
    'clusterctl.yaml': 'processes: { cache: { ready: { log: Ready to accept } } }',
  });
  await project.start();
  const port = Number((await project.shell('docker port @NAME 6379')).split(':')[1]);
  await test.expect.poll(async () => (await project.status()).processes[0]).toMatchObject({ listening: [{ port }] });
  const usage = z.object({ processes: z.array(z.object({ rssBytes: z.number().nullable() })) });
  const { processes } = usage.parse(JSON.parse(await project.clusterctl('status --cluster --json')));
  test.expect(processes).toEqual([{ rssBytes: null }, { rssBytes: test.expect.any(Number) }]);
});

it.concurrent.for(['context', '--host'])(
  'no false pass: a fault waits for a client that is slow at %s',
  async (word, test) => {
    const project = await open(test, {
      Procfile: 'cache: docker compose up cache',
      docker: `#!/bin/sh\n[ "$1" != ${word} ] || sleep 4\nexec ${programOnPath('docker')} "$@"`,
    });
    await project.shell('docker compose up -d && mkdir slow && install docker slow');
    await project.shell('PATH=$PWD/slow:$PATH ../bin/clusterctl start --detach --base-port auto --exit-on-stop=false');
    if (word === '--host')
      test.expect(await project.attempt('fault throttle cache 20%')).toContain("only Docker's client");
    await project.clusterctl('fault kill cache');
    test.expect(await project.states()).toEqual(['exited']);
  },
);

it.concurrent('no false pass: a kill that misses the server of the ready check fails, beside a container of the entry', async (test) => {
  const project = await open(test, {
    ...stack('docker compose up -d && docker run --rm --name @NAME @IMAGE sleep 1000'),
    's.yaml': scenario('kill cache'),
  });
  test.expect(await project.attempt('chaos run s.yaml')).toMatch(/has missed the server of cache.*^inconclusive/ms);
});

it.concurrent('no false pass: a fault fails if the check of an idle entry that has used Docker still passes', async (test) => {
  const worker = `require('net').connect(process.env.REDIS_PORT, '127.0.0.1', () => console.log('connected'))`;
  const project = await open(test, {
    Procfile: 'cache: docker compose up -d && sleep 1000\nworker: docker ps && node worker.cjs',
    'worker.cjs': worker,
    'ping.sh': ping,
    'clusterctl.yaml': 'defaults: { ready: { exec: sh ping.sh } }\nprocesses: { worker: { dependsOn: [cache] } }',
  });
  await project.start();
  await test.expect.poll(() => project.clusterctl('logs worker'), slowly).toContain('connected');
  test.expect(await project.attempt('fault pause worker')).toMatch(/exit 0$/);
  test
    .expect(await project.attempt('fault kill cache'))
    .toMatch(/has missed the server of cache: its ready check still passes.*exit 1/s);
});

const byLog = 'processes: { cache: { ready: { log: Ready to accept } } }';

it.concurrent('no false pass: compose up owns the successor of its container, and compose logs does not', async (test) => {
  const project = await open(test, {
    Procfile: 'cache: docker compose up\nlogs: docker compose logs -f',
    'clusterctl.yaml':
      'processes: { cache: { ready: { log: Ready to } }, logs: { dependsOn: [cache], ready: { log: Ready to } } }',
  });
  const pid = Number(/supervisor (\d+)/.exec(await project.start('2>&1'))?.[1]);
  await project.shell('docker compose up -d --force-recreate');
  await test.expect.poll(() => project.clusterctl('logs cache'), slowly).toMatch(/Ready to accept.*Ready to accept/s);
  await project.clusterctl('fault kill logs');
  test.expect(await project.states()).toEqual(['running']);
  await project.clusterctl('fault pause cache');
  test.expect(await project.states()).toEqual(['paused']);
  process.kill(pid, 'SIGKILL');
  await project.untilStates('exited');
});

it.concurrent('the published port is known after each restart by a restart policy', async (test) => {
  const cache = { image: '@IMAGE', command: redis, ports: ['127.0.0.1::6379'], restart: 'always' };
  const project = await open(test, {
    Procfile: 'cache: docker compose up',
    'compose.yaml': JSON.stringify({ name: '@NAME', services: { cache } }),
    'clusterctl.yaml': byLog,
  });
  const published = async () => Number((await project.shell('docker port @NAME-cache-1 6379')).split(':')[1]);
  // After a restart, Compose shows only the lines since `StartedAt`, which the engine may set after Redis is ready.
  const starts = async () => (await project.shell('docker logs @NAME-cache-1')).match(/Ready to accept/g)?.length;
  await project.start();
  for (const count of [2, 3]) {
    await project.shell(`redis-cli -p ${await published()} shutdown nosave`);
    await test.expect.poll(starts, slowly).toBeGreaterThanOrEqual(count);
    const listening = [{ port: await published() }];
    await test.expect.poll(async () => (await project.status()).processes[0]).toMatchObject({ listening });
  }
});

it.concurrent.for([
  `docker run -d --name @NAME @IMAGE ${redis} && docker logs -f @NAME`,
  'docker compose up -d && docker compose logs -f',
])('no false pass: faults on an entry that only follows a container are refused: %s', async (command, test) => {
  const project = await open(test, { Procfile: `cache: ${command}`, 'clusterctl.yaml': byLog });
  await project.start();
  for (const fault of ['pause', 'kill'])
    test.expect(await project.attempt(`fault ${fault} cache`)).toMatch(/which cache only follows.*exit 1/s);
});

it.concurrent('an entry with a server of its own takes faults, although it follows a container', async (test) => {
  const project = await open(test, {
    Procfile: 'web: docker compose up -d && { docker compose logs -f & node web.cjs; }',
    'web.cjs': neverReconnects,
    'clusterctl.yaml': 'defaults: { ready: port }',
  });
  await project.start();
  await test.expect.poll(() => project.clusterctl('logs web'), slowly).toContain('Ready to accept');
  await project.clusterctl('fault kill web');
  test.expect(await project.states()).toEqual(['running']);
});

it.concurrent('no false pass: faults on a client that bypasses the shim are refused', async (test) => {
  const project = await open(test, {
    Procfile: `side: ${programOnPath('docker')} run --rm --init --name @NAME @IMAGE sleep 1000`,
  });
  await project.start();
  await project.untilStates('running');
  test.expect(await project.attempt('fault kill side')).toMatch(/would hit only docker.*exit 1/s);
});

it.concurrent('the kill of a leader in a container causes an election', async (test) => {
  await importImage('etcd-member', [realProgram('etcd') ?? 'etcd']);
  const urls = (await freePorts(6)).map((port) => `http://127.0.0.1:${port}`);
  const members = ['e1', 'e2', 'e3'].map((name, at) => ({ name, client: urls[at], peer: urls[at + 3] }));
  const lines = members.map(
    ({ name, client, peer }) =>
      `${name}: docker run --rm --name @NAME-${name} --network host -v @NAME-${name}:/data etcd-member etcd --name ${name} --data-dir /data` +
      ` --listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer}` +
      ` --initial-cluster ${members.map((member) => `${member.name}=${member.peer}`)}`,
  );
  const processes = Object.fromEntries(members.map(({ name, client }) => [name, { etcd: { endpoint: client } }]));
  const settings = { defaults: { grace: '1s' }, processes };
  const project = await open(test, { Procfile: lines.join('\n'), 'clusterctl.yaml': JSON.stringify(settings) });
  await project.start();
  for (const fault of ['kill', 'pause']) {
    await project.clusterctl(`fault ${fault} leader`);
    await project.clusterctl('wait --for new-leader --timeout 60s');
    await project.clusterctl('fault heal all');
    await project.clusterctl('wait --for caught-up --timeout 60s');
  }
  await project.clusterctl('stop');
  test.expect(await project.states()).toEqual([]);
});
