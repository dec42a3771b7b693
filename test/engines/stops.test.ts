/** Which containers an entry owns, and how stops reach them. */
import { it } from 'vitest';
import { pressedAgain } from '../e2e/supervisor-harness.ts';
import { programOnPath } from '../support/real-etcd/real-etcd.ts';
import { dockerProjects, redis } from './docker-project.ts';

const open = dockerProjects();
const deaf = 'docker run --rm --name @NAME @IMAGE sleep 1000';

it.concurrent('a restart replaces a container that ignores SIGTERM, and a stop leaves nothing', async (test) => {
  const project = await open(test, { Procfile: `side: ${deaf}`, 'clusterctl.yaml': 'defaults: { grace: 1s }' });
  await project.start();
  await project.untilStates('running');
  const first = await project.ids();
  await project.clusterctl('restart side');
  await project.untilStates('running');
  test.expect(await project.ids()).not.toEqual(first);
  test.expect(await project.clusterctl('logs')).toContain(`and container ${project.name}`);
  await project.clusterctl('stop');
  test.expect([await project.states(), project.leftovers()]).toEqual([[], []]);
});

it.concurrent('a container that outlives its client is stopped gracefully, and kept', async (test) => {
  const project = await open(test, {
    Procfile: 'cache: sh cache.sh',
    'cache.sh': `docker run --sig-proxy=false --restart always --name @NAME @IMAGE ${redis}`,
    // SIGHUP ends every version of the client. Docker 28 outlasts SIGTERM.
    'clusterctl.yaml': 'defaults: { grace: 1h, stopSignal: HUP, ready: { log: Ready to accept } }',
  });
  await project.start();
  await project.clusterctl('stop');
  test.expect(await project.shell('docker inspect -f "{{.State.Status}} {{.State.ExitCode}}" @NAME')).toBe('exited 0');
});

it.concurrent.for([
  ['', 'exited 0'],
  ['stopSignal: TERM, ', 'exited 137'],
])('a container that outlasts SIGTERM gets the stop signal of its image: { %s}', async ([setting, state], test) => {
  const project = await open(test, {
    Procfile: `db: docker run --stop-signal SIGINT --name @NAME @IMAGE sh -c 'trap "exit 0" INT; echo up; sleep 1000 & wait'`,
    'clusterctl.yaml': `defaults: { ${setting}grace: 8s, ready: { log: up } }`,
  });
  await project.start();
  await project.clusterctl('stop');
  test.expect(await project.shell('docker inspect -f "{{.State.Status}} {{.State.ExitCode}}" @NAME')).toBe(state);
});

it.concurrent.for(['a second Ctrl-C', 'the death of the supervisor'])('no container survives %s', async (how, test) => {
  const project = await open(test, {
    Procfile: `side: ${deaf}\ncache: docker compose up cache`,
    'clusterctl.yaml': 'defaults: { grace: 1h }',
  });
  const pid = Number(/supervisor (\d+)/.exec(await project.start('2>&1'))?.[1]);
  await project.untilStates('running', 'running');
  if (how === 'a second Ctrl-C') {
    process.kill(pid, 'SIGINT');
    await project.untilStates('exited', 'running');
    await pressedAgain();
    process.kill(pid, 'SIGINT');
  } else {
    await project.clusterctl('fault pause side');
    process.kill(pid, 'SIGKILL');
  }
  await project.untilStates('exited');
});

it.concurrent("containers that are started detached, or only followed, stay the user's", async (test) => {
  const project = await open(test, {
    Procfile: [
      'detached: docker run -d --name @NAME-own @IMAGE sleep 1000 && docker attach --sig-proxy=false @NAME-own',
      'logs: docker compose logs -f cache',
      'attach: docker compose attach --no-stdin --sig-proxy=false cache',
      'exec: docker compose exec -T cache sh -c "echo entered; sleep 1000"',
    ].join('\n'),
    'clusterctl.yaml': 'processes: { logs: { port: @PORT, ready: { log: Ready } }, exec: { ready: { log: entered } } }',
  });
  await project.shell('docker compose up -d');
  await project.start();
  await project.untilStates('running', 'running');
  test.expect(await project.attempt('fault kill logs')).toMatch(/would miss the server of logs.*exit 1/s);
  await project.clusterctl('fault kill exec');
  await project.clusterctl('stop');
  test.expect(await project.states()).toEqual(['running', 'running']);
});

it.concurrent.for(['docker compose', 'docker-compose'])(
  '%s up owns a container that it finds running',
  async (compose, test) => {
    const project = await open(test, {
      Procfile: `cache: ${compose} up cache`,
      'clusterctl.yaml': 'defaults: { ready: { port: @PORT } }',
    });
    await project.shell('docker compose up -d');
    await project.start();
    await project.clusterctl('fault kill cache');
    test.expect(await project.states()).toEqual(['exited']);
  },
);

it.concurrent('only the client gets another socket, and its input passes', async (test) => {
  const project = await open(test, {
    Procfile:
      'task: echo "host=$DOCKER_HOST" | docker run -i --rm --name @NAME -e DOCKER_HOST @IMAGE sh -c \'cat; echo "inner=$DOCKER_HOST"; exit 7\'',
  });
  test.expect(await project.attempt('start')).toMatch(/host=\n.*inner=\n.*exited with code 7/s);
});

it.concurrent('a container on a terminal ends with the run, although its client passes no signal on', async (test) => {
  const project = await open(test, {
    Procfile: `cache: docker run -it --rm --name @NAME @IMAGE ${redis}`,
    'clusterctl.yaml': 'defaults: { tty: true, grace: 1h, ready: { log: Ready to accept } }',
  });
  await project.start();
  await project.clusterctl('stop');
  test.expect(await project.states()).toEqual([]);
});

it.concurrent('docker run -it without a terminal gets a hint', async (test) => {
  const project = await open(test, { Procfile: 'shell: docker run -it --rm @IMAGE sh' });
  test.expect(await project.attempt('start')).toContain('hint: the program needs a terminal: set tty: true');
});

it.concurrent('two Compose entries create the network of their project once', async (test) => {
  const service = { image: '@IMAGE', command: 'sleep 1000', stop_signal: 'SIGKILL' };
  const project = await open(test, {
    Procfile: 'one: docker compose up one\ntwo: docker compose up two',
    'compose.yaml': JSON.stringify({ name: '@NAME', services: { one: service, two: service } }),
  });
  await project.start();
  await project.untilStates('running', 'running');
  test
    .expect(await project.shell('docker network ls --filter name=@NAME --format {{.Name}}'))
    .toBe(`${project.name}_default`);
});

it.concurrent('a stop removes the container that an interrupted run --rm has created, and no other', async (test) => {
  const project = await open(test, {
    Procfile: 'side: docker create --rm --name @NAME-kept @IMAGE true && docker run',
    'clusterctl.yaml': 'defaults: { ready: { log: created } }',
    // No signal can be aimed between the real client's requests, so this one stays there.
    docker: `#!/bin/sh\n[ "$3" = run ] && exec node create.cjs "\${2#unix://}"\nexec ${programOnPath('docker')} "$@"`,
    'create.cjs': `
      const options = { socketPath: process.argv[2], method: 'POST', path: '/containers/create?name=@NAME-run' };
      require('http')
        .request({ ...options, headers: { 'Content-Type': 'application/json' } }, () => console.log('created'))
        .end(JSON.stringify({ Image: '@IMAGE', Cmd: ['true'], HostConfig: { AutoRemove: true } }));
      setInterval(() => {}, 1000);`,
  });
  await project.shell('mkdir client && install docker client');
  await project.shell('PATH=$PWD/client:$PATH ../bin/clusterctl start --detach --base-port auto');
  test.expect(await project.states()).toEqual(['created', 'created']);
  await project.clusterctl('stop');
  test.expect(await project.shell('docker ps -a --filter name=@NAME --format {{.Names}}')).toBe(`${project.name}-kept`);
});

const trapping = (trap: string) => ({
  image: '@IMAGE',
  command: ['sh', '-c', `trap '${trap}' TERM; echo serving; sleep 1000 & wait`],
});
const composeFile = (services: object) => JSON.stringify({ name: '@NAME', services });
const exitCode = 'docker inspect -f {{.State.ExitCode}}';

it.concurrent.for([
  ['docker compose up db', '', '0', /the stop timeout of container \S+ ends in 5\d s/],
  [
    `docker run --stop-timeout 60 --name @NAME-db-1 @IMAGE sh -c "${trapping('sleep 13; exit 0').command[2]}"`,
    '',
    '0',
    /the stop timeout of container \S+ ends in 5\d s/,
  ],
  ['docker compose up db', '--grace 3', '137', /its grace period ends in [01] s/],
] as const)('a container gets its own stop timeout, unless a grace period is set: %s %s', async (row, test) => {
  const [command, flags, code, announcement] = row;
  const project = await open(test, {
    Procfile: `db: ${command}`,
    'compose.yaml': composeFile({ db: { ...trapping('sleep 13; exit 0'), stop_grace_period: '60s' } }),
    'clusterctl.yaml': 'defaults: { ready: { log: serving } }',
  });
  await project.start(flags);
  await project.clusterctl('stop');
  test.expect(await project.shell(`${exitCode} @NAME-db-1`)).toBe(code);
  test.expect(await project.clusterctl('logs')).toMatch(announcement);
});

it.concurrent('a dependency gets its whole stop timeout after its dependent, and a second Ctrl-C kills', async (test) => {
  const project = await open(test, {
    Procfile: 'stack: docker compose up',
    'compose.yaml': composeFile({
      db: { ...trapping('echo flushing; sleep 1000'), stop_grace_period: '1h' },
      app: { ...trapping('sleep 1000'), depends_on: ['db'] },
    }),
    'clusterctl.yaml': 'defaults: { ready: { log: "app-1 .*serving" } }',
  });
  const pid = Number(/supervisor (\d+)/.exec(await project.start('2>&1'))?.[1]);
  process.kill(pid, 'SIGINT');
  await test.expect
    .poll(() => project.shell('docker logs @NAME-db-1'), { timeout: 60_000, interval: 500 })
    .toContain('flushing');
  process.kill(pid, 'SIGINT');
  await project.untilStates('exited', 'exited');
});

it.concurrent.for([
  ['as it is', 'docker compose up'],
  ['in a script that goes on', 'docker compose up; echo failed; sleep 1000'],
  ['recreated', 'docker compose up --force-recreate'],
])("a compose up that fails leaves the user's database running: %s", async ([, command], test) => {
  const project = await open(test, {
    Procfile: `stack: ${command}`,
    'compose.yaml': composeFile({
      db: trapping('exit 0'),
      mail: { image: '@IMAGE', command: 'no-such-program', depends_on: ['db'] },
    }),
    'clusterctl.yaml': 'defaults: { ready: { log: "^failed" } }',
  });
  await project.shell('docker compose up -d db');
  if (command?.includes('sleep')) await project.start().then(() => project.clusterctl('stop'));
  else await project.attempt('start');
  test.expect(await project.clusterctl('logs')).toContain('no-such-program');
  test.expect(await project.shell('docker inspect -f {{.State.Status}} @NAME-db-1')).toBe('running');
});

it.concurrent('two Compose entries create the dependency that they share once', async (test) => {
  const dependent = { ...trapping('exit 0'), depends_on: ['db'] };
  const project = await open(test, {
    Procfile: 'api: docker compose up api\njobs: docker-compose up jobs',
    'compose.yaml': composeFile({ db: trapping('exit 0'), api: dependent, jobs: dependent }),
    'clusterctl.yaml': 'defaults: { ready: { log: serving } }',
  });
  await project.start();
  test.expect(await project.states()).toEqual(['running', 'running', 'running']);
});
