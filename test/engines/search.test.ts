/** The search and the judge on entries that run containers: calls, the user's data, and the files that a container loses. */
import { it } from 'vitest';
import { dockerProjects, redis } from './docker-project.ts';

const open = dockerProjects();

/** `/` responds with 200 if the key `schema` exists. `/order` makes two writes without a transaction. */
const application = `
  const send = (line) => new Promise((resolve, reject) => {
    const socket = require('net').connect(process.env.REDIS_PORT, '127.0.0.1');
    const words = line.split(' ').map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n');
    socket.on('error', reject).on('close', reject).on('data', (reply) => { resolve(String(reply)); socket.end(); });
    socket.write('*' + words.length + '\\r\\n' + words.join(''));
  });
  const routes = {
    '/': async () => (await send('EXISTS schema')).startsWith(':1') || Promise.reject(),
    '/order': async () => { await send('INCR orders'); await send('DECR stock'); },
  };
  require('http').createServer((request, response) =>
    routes[request.url]().then(() => 200, () => 500).then((status) => response.writeHead(status).end()),
  ).listen(process.env.PORT);`;

const stack = (flags: string, scenario: string) => ({
  Procfile: [
    `cache: docker run --name @NAME -p @PORT:6379 ${flags} @IMAGE ${redis} --dir /tmp --appendonly yes --appendfsync always`,
    'migrate: redis-cli -p @PORT set schema 1',
    'web: node web.cjs',
  ].join('\n'),
  'web.cjs': application,
  'clusterctl.yaml': `processes:
    cache: { ready: { exec: redis-cli -p @PORT ping } }
    migrate: { dependsOn: [cache], ready: finished }
    web: { dependsOn: [migrate], ready: port }`,
  's.yaml': `cluster: { procfile: Procfile }\n${scenario}`,
});
const probe = 'probes: { page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/", outage: < 4s } }';
const kill = `${probe}\nsteps: [{ fault: kill cache, for: 200ms }]`;
const inStateDir = '--rm -v "$CLUSTERCTL_STATE_DIR/data/cache:/tmp"';

it.concurrent.for([
  ['--rm', /--rm removes the files of container/],
  ['--tmpfs /tmp', /loses the files in its tmpfs/],
  ['', /has been replaced by one without its files/],
] as const)('the application is not blamed for the files that docker run %s loses', async ([flags, loss], test) => {
  const files = stack(flags, kill);
  const project = await open(test, {
    ...files,
    Procfile: files.Procfile.replace('docker', 'docker rm -f @NAME; docker'),
  });
  const output = await project.attempt('chaos run s.yaml');
  test.expect(output).toMatch(loss);
  test.expect(output).toMatch(/^inconclusive/m);
});

it.concurrent('a container keeps its data in the state folder, which is removed although root owns it', async (test) => {
  const project = await open(test, stack(inStateDir, kill.replace('4s', '1m')));
  test.expect(await project.attempt('chaos run s.yaml')).toMatch(/exit 0$/);
  test.expect([await project.states(), project.leftovers()]).toEqual([[], []]);
});

it.concurrent.for([
  ['', /share container t\w+/],
  ['--rm -v @NAME:/tmp', /share volume t\w+/],
  ['--rm -v "$PWD/kept:/tmp"', /share .*folder \S+\/kept/],
] as const)('the search protects the data of docker run %s', async ([flags, shared], test) => {
  const project = await open(test, stack(flags, probe));
  const output = await project.attempt('chaos explore s.yaml --plan');
  test.expect(output).toMatch(shared);
  test.expect(output).toContain('kill spares cache');
});

it.concurrent('the search finds a half-done action at a call to a container, and leaves nothing', async (test) => {
  const action = `actions: { order: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/order", atomic: true } }\nexplore: { only: [call] }`;
  const project = await open(test, stack(inStateDir, action));
  const output = await project.attempt('chaos explore s.yaml --for 3m --max-findings 1');
  test.expect(output).toMatch(/what the containers of cache call gets no faults.*(?:missing +|never )stock.*exit 1$/s);
  test.expect(output).not.toMatch(/no call was seen|spares/);
  test.expect([await project.states(), project.leftovers()]).toEqual([[], []]);
});
