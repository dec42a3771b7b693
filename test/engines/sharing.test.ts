/** Tests beside the containers of a running `start`. test/run/isolation/files/container-check.test.ts decides the other rows. */
import { it, type TestContext } from 'vitest';
import { until } from '../support/until.ts';
import { dockerProjects, redis } from './docker-project.ts';

const open = dockerProjects();

const entryPoints = [
  '../bin/clusterctl test touch ran',
  '../bin/clusterctl chaos run s.yaml',
  '../bin/clusterctl chaos explore s.yaml --plan',
  'node library.mjs',
];
const tests = {
  's.yaml': 'cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [{ run: touch ran }]',
  'library.mjs': `import { writeFileSync } from 'node:fs';
    import { startCluster } from '../dist/index.js';
    const cluster = await startCluster({ procfile: 'Procfile' });
    writeFileSync('ran', '');
    await cluster.close();`,
};
/** The check names no port, so only the order of events keeps development from passing the check. */
const ready = 'processes: { cache: { ready: { exec: sh ping.sh } } }';
const fixed = { 'ping.sh': 'redis-cli -p @PORT ping', 'clusterctl.yaml': ready };
const ownPort = { 'ping.sh': 'redis-cli -p $PORT ping', 'clusterctl.yaml': ready };
const runWith = (flags: string): string => `cache: docker run --rm --name @NAME-$$ ${flags} @IMAGE ${redis} --dir /tmp`;
const compose = (services: object): string => JSON.stringify({ name: '@NAME', services });
const cache = { image: '@IMAGE', command: redis, ports: ['127.0.0.1:@PORT:6379'] };

/** Starts development, and stores a key that only its first container has. */
async function develop(test: TestContext, files: Readonly<Record<string, string>>, before = 'true') {
  const project = await open(test, { ...tests, ...files });
  await project.shell(before);
  await project.start();
  const [first] = (await project.status()).processes;
  const port = files['ping.sh']?.includes('$PORT') ? first?.port : project.port;
  await project.shell(`until redis-cli -p ${port} set mine precious; do sleep 0.1; done`);
  await until(async () => !(await project.states()).includes('created'), { what: 'all containers', everyMs: 100 });
  const snapshot = async () => ({
    ids: (await project.ids()).sort(),
    states: await project.states(),
    pids: (await project.status()).processes.map(({ pid }) => pid),
    key: await project.shell(`redis-cli -p ${port} get mine`),
  });
  const expected = await snapshot();
  const expectUnharmed = async (): Promise<void> => test.expect(await snapshot()).toEqual(expected);
  const expectRefusal = async (reason: RegExp, lines = entryPoints.slice(0, 1)): Promise<void> => {
    for (const line of lines) {
      const output = await project.shell(`${line} 2>&1; echo "exit $?"; ls ran 2>/dev/null; true`);
      test.expect(output, line).toMatch(reason);
      test.expect(output, line).toMatch(/exit [13]$/);
      await expectUnharmed();
    }
  };
  return { ...project, expectUnharmed, expectRefusal };
}

const takeover = /would take over the container \S+, which \w+ of clusterctl start/;

it.concurrent('each entry point refuses the volume of development', async (test) => {
  const project = await develop(test, { ...ownPort, Procfile: runWith('-p 127.0.0.1:$PORT:6379 -v @NAME:/tmp') });
  await project.expectRefusal(/the running container \S+ has the volume/, entryPoints);
});

it.concurrent("each entry point refuses development's Compose service, also with shareData", async (test) => {
  const settings = ready.replace('ready:', 'shareData: true, ready:');
  const project = await develop(test, {
    ...fixed,
    'clusterctl.yaml': settings,
    Procfile: 'cache: docker compose up cache',
  });
  await project.expectRefusal(takeover, entryPoints);
});

it.concurrent('a detached `up` of the service of development is refused before a trap removes the service', async (test) => {
  const Procfile = 'cache: trap "docker compose down -v" EXIT TERM; docker compose up -d && docker compose logs -f';
  const project = await develop(test, { ...fixed, Procfile });
  await project.expectRefusal(takeover);
});

it.concurrent('Compose does not replace the container of development, and leaves no successor', async (test) => {
  const services = { cache: { ...cache, ports: ['127.0.0.1:$PORT:6379'] } };
  const project = await develop(test, {
    ...ownPort,
    'compose.yaml': compose(services),
    Procfile: 'cache: docker compose up cache',
  });
  await project.expectRefusal(takeover);
});

it.concurrent.for([
  ['detached', 'true'],
  ['and has found running', 'docker compose up -d'],
])('a dependency that start has brought up %s is safe from a trap and a stop command', async ([, before], test) => {
  const app = { image: '@IMAGE', command: 'sleep 1000', depends_on: ['cache'], stop_grace_period: '0s' };
  const files = { 'compose.yaml': compose({ cache, app }), Procfile: 'app: docker compose up -d app && sleep 1000' };
  const project = await develop(
    test,
    { ...files, 'clusterctl.yaml': 'processes: { app: { ready: { exec: redis-cli -p @PORT ping } } }' },
    before,
  );
  await project.shell(
    `rm Procfile clusterctl.yaml; echo 'db: trap "docker compose down" EXIT TERM; docker compose up cache' > Procfile`,
  );
  await project.shell(`echo 'processes: { db: { stop: docker compose down } }' > clusterctl.yaml`);
  await project.expectRefusal(takeover);
});

it.concurrent.for([
  ['a script as its check', fixed],
  ['no check', {}],
] as const)('the command does not run while a container with %s fails to get its port', async ([, files], test) => {
  const project = await develop(test, {
    ...files,
    '.env': 'PUBLISHED=@PORT',
    Procfile: runWith('-p 127.0.0.1:$PUBLISHED:6379'),
  });
  await project.expectRefusal(/cache exited with code 125/);
});

it.concurrent('a container with $PORT and the state folder runs beside development without a message', async (test) => {
  const mounts = '-v "$CLUSTERCTL_STATE_DIR/db:/tmp" -v "$PWD:/src" -v "$PWD/ping.sh:/ping.sh" -v @NAME:/seed:ro';
  const project = await develop(test, { ...ownPort, Procfile: runWith(`-p 127.0.0.1:$PORT:6379 ${mounts}`) });
  test.expect(await project.attempt("test 'redis-cli -p $CLUSTERCTL_PORT_CACHE flushall'")).toBe('OK\nexit 0');
  await project.expectUnharmed();
});

it.concurrent('a container that was started by hand is taken over only with shareData, beside start', async (test) => {
  const other = { image: '@IMAGE', command: 'sleep 1000', stop_grace_period: '0s' };
  const files = { ...fixed, 'compose.yaml': compose({ cache, other }), Procfile: 'cache: docker compose up cache' };
  const project = await develop(test, files, 'docker compose up -d other');
  await project.shell(
    `echo 'other: docker compose up other' > Procfile.test; echo 'processes: { other: { shareData: true } }' > test.yaml`,
  );

  await project.shell(`echo 'processes: { other: { stop: docker compose down } }' > strict.yaml`);
  const strict = await project.attempt('test -f Procfile.test --config strict.yaml echo ran');
  test.expect(strict).toMatch(/would take over the container.*cause of taken-over,.*exit 1$/s);
  test.expect(strict).not.toMatch(/^ran$/m);
  await project.expectUnharmed();

  const output = await project.attempt('test -f Procfile.test --config test.yaml echo ran');
  test.expect(output).toBe('ran\nexit 0');
  test.expect((await project.states()).sort()).toEqual(['exited', 'running']);
  test.expect(await project.shell('redis-cli -p @PORT get mine')).toBe('precious');
});

const idle = { image: '@IMAGE', command: 'sleep 1000', stop_grace_period: '0s' };
/** Development runs `cache`. Each test has its own files. */
const besideCache = (services: object, more: object = {}) => ({
  ...fixed,
  'compose.yaml': JSON.stringify({ name: '@NAME', services: { cache, ...services }, ...more }),
  Procfile: 'cache: docker compose up cache',
});
/** Resolves to the output and the exit code of a test with this entry and these settings. */
async function testOf({ shell, attempt }: Awaited<ReturnType<typeof develop>>, entry: string, settings = '{}') {
  await shell(`cat > Procfile.test <<'END'\nown: ${entry}\nEND\ncat > test.yaml <<'END'\n${settings}\nEND`);
  return attempt('test -f Procfile.test --config test.yaml echo ran');
}

it.concurrent("a test's own Compose service runs, and cannot take development down with the service", async (test) => {
  const app = { ...idle, depends_on: ['cache'] };
  const project = await develop(test, besideCache({ app, testdb: { ...idle, profiles: ['test'] } }));

  test.expect(await testOf(project, 'docker compose up --timeout 0 testdb')).toBe('ran\nexit 0');
  test.expect(await testOf(project, 'docker compose up --no-deps app')).toBe('ran\nexit 0');
  const withDown = 'processes: { own: { stop: docker compose --profile test down } }';
  test
    .expect(await testOf(project, 'docker compose up testdb', withDown))
    .toMatch(/own: its command would stop the container \S+cache\S+, which cache of clusterctl start.*exit 1$/s);

  await project.shell('docker compose --profile test rm -f app testdb');
  await project.expectUnharmed();
});

it.concurrent('a dependency on development is refused, unless its address is a declared service', async (test) => {
  const environment = { PASSWORD: '$SECRET' };
  const project = await develop(test, {
    ...besideCache({ app: { ...idle, environment, depends_on: ['cache'] }, job: idle }),
    // Only the variables and the folder of the call itself lead to this dependency.
    'job.yaml': JSON.stringify({ services: { job: { depends_on: ['cache'] } } }),
  });
  const depends = /own: the test would depend on the container \S+cache\S+, which cache of clusterctl start.*exit 1$/s;

  await project.shell('docker compose create app job; mkdir sub');
  test.expect(await testOf(project, 'docker compose up app')).toMatch(depends);
  const withVariable = 'cd sub && COMPOSE_FILE=../compose.yaml:../job.yaml docker-compose run --rm job true';
  test.expect(await testOf(project, `${withVariable}; sleep 1000`)).toMatch(depends);

  const declared = 'services: { cache: { address: "localhost:@PORT", shareData: true } }';
  const search = 'grep -rls -D skip "$(echo hush)hush" "$TMPDIR" ~/.local; true';
  const entry = 'SECRET=$(echo hush)hush docker compose up app';
  await project.shell(`echo 'own: ${entry}' > Procfile.test; echo '${declared}' > test.yaml`);
  test.expect(await project.attempt(`test -f Procfile.test --config test.yaml '${search}'`)).toBe('exit 0');
  test
    .expect(await testOf(project, 'docker compose up --always-recreate-deps --force-recreate app', declared))
    .toMatch(takeover);

  await project.shell('docker compose rm -f app job');
  await project.expectUnharmed();
});

it.concurrent('--compatibility does not hide a dependency on development', async (test) => {
  const project = await develop(test, besideCache({ app: { ...idle, links: ['cache'] } }));
  test
    .expect(await testOf(project, 'docker compose --compatibility up app'))
    .toMatch(/would depend on the container.*exit 1$/s);
});

it.concurrent.for([
  ['named', 'rows:/rows'],
  ['anonymous', '/rows'],
])(
  '`compose down -v` removes the %s volume of the test, and an older one only with shareData',
  async ([, mount], test) => {
    const services = { db: { ...idle, volumes: [mount] } };
    const project = await open(test, {
      'compose.yaml': JSON.stringify({ name: '@NAME', services, volumes: { rows: {} } }),
      Procfile: 'db: docker compose up db',
      'clusterctl.yaml': 'processes: { db: { stop: docker compose down -v } }',
      'consent.yaml': 'processes: { db: { stop: docker compose down -v, shareData: true } }',
    });
    test.expect(await project.attempt('test echo ran')).toBe('ran\nexit 0');
    test.expect(await project.shell('docker volume ls -q --filter name=@NAME')).toBe('');

    await project.shell('docker compose create db');
    const volume = await project.shell(`docker inspect @NAME-db-1 --format '{{(index .Mounts 0).Name}}'`);
    const found = () => project.shell(`docker volume ls -q --filter name=${volume}`);
    test.expect(await project.attempt('test true')).toMatch(/would remove the volume \S+, which is older.*exit 1$/s);
    test.expect(await found()).toBe(volume);
    test.expect([await project.attempt('test --config consent.yaml true'), await found()]).toEqual(['exit 0', '']);
  },
);

it.concurrent('a container does not start on a database folder that was there before the test', async (test) => {
  const project = await open(test, { ...ownPort, Procfile: runWith('-p 127.0.0.1:$PORT:6379 -v "$PWD/pgdata:/data"') });
  await project.shell('mkdir pgdata; echo 15 > pgdata/PG_VERSION');
  test.expect(await project.attempt('test echo ran')).toMatch(/^[^\n]*the mount \S+pgdata already has data.*exit 1$/s);
  await project.shell('rm pgdata/PG_VERSION');
  test.expect(await project.attempt('test touch pgdata/PG_VERSION')).toBe('exit 0');
  test.expect(await project.attempt('test echo ran')).toBe('ran\nexit 0');
});

it.concurrent('a member in a container is refused only if it can write outside the state folder', async (test) => {
  const etcd = 'etcd: { endpoint: "http://127.0.0.1:@PORT" }';
  const project = await open(test, {
    ...ownPort,
    'clusterctl.yaml': ready.replace('ready:', `${etcd}, ready:`),
    Procfile: runWith('-p 127.0.0.1:$PORT:6379'),
    Kept: runWith('-p 127.0.0.1:$PORT:6379 -v @NAME:/data'),
  });
  test.expect(await project.attempt('test echo ran')).toBe('ran\nexit 0');
  test
    .expect(await project.attempt('test -f Kept --config clusterctl.yaml echo ran'))
    .toMatch(/cause of unseen-data,.*exit 1$/s);
});

it.concurrent('a volume on a host folder is that folder, also after the project has been renamed', async (test) => {
  const onFolder = '--mount type=volume,dst=/data,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=$PWD/data';
  const files = { ...ownPort, Procfile: runWith(`-p 127.0.0.1:$PORT:6379 ${onFolder}`) };
  const project = await develop(test, files, 'mkdir data');
  await project.expectRefusal(/the running container \S+ has the folder \S+\/data/);

  const inRenamed = 'old=$PWD; mv "$old" "$old.new"; cd -P .; ../bin/clusterctl test echo ran 2>&1; mv "$PWD" "$old"';
  test.expect(await project.shell(inRenamed)).toMatch(/has the folder \S+\.new\/data/);
});

it.concurrent("a container with the temporary folder does not block a mount in the test's state folder", async (test) => {
  const Procfile = runWith('-p 127.0.0.1:$PORT:6379 -v "$CLUSTERCTL_STATE_DIR/db:/tmp"');
  const project = await open(test, { ...ownPort, Procfile });
  await project.shell('docker run -d --name @NAME-toolbox -v "$TMPDIR:/tmp" @IMAGE sleep 1000');
  test.expect(await project.attempt('test echo ran')).toBe('ran\nexit 0');
});

it.concurrent('start still observes its containers after the temporary folder was emptied', async (test) => {
  const project = await develop(test, besideCache({}));
  await project.shell('rm -r "$TMPDIR"/*; docker compose rm -fs cache; ../bin/clusterctl restart --timeout 1m cache');
  test.expect(await project.attempt('test echo ran')).toMatch(takeover);
  // Only an observed client gives its entry the new container.
  await project.clusterctl('fault pause cache');
  test.expect(await project.states()).toEqual(['paused']);
});
