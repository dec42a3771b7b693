/** Every kind of caller calls every kind of server, with both routings, through a client with a preloaded file and one without. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type Development,
  hasDevelopmentServers,
  startDevelopment,
} from '../../support/isolation/development-servers.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { inProject, test } from './test-project.ts';

const greetings = {
  catcher: '220 a Mailpit ESMTP Service ready\r\n',
  docker: '',
  debugger: '',
  shared: '',
  relay: '220 a ESMTP Postfix\r\n',
  daemon: 'HTTP/1.1 400\r\n',
  store: '',
};
const allowed = ['catcher', 'docker', 'debugger', 'shared'];
const forbidden = ['relay', 'daemon'];

/** Each server runs as a program of its name, and prints the marks that it gets. */
const mock = `const [port, greeting] = process.argv.slice(1);
net.createServer((socket) => socket.on('error', () => {}).on('data', (data) => /^MARK/.test(data) && process.stdout.write(data, () => socket.end())).write(greeting))
  .listen(port, '127.0.0.1', () => console.log('ready'));`;

/** A refusal ends the test, so the forbidden calls come last, and the script outlasts the stop signal. */
const callers = {
  process: ['all: sh calls.sh', 'all: { ready: finished }', null],
  'ready check': ['', 'web: { ready: { exec: sh calls.sh, timeout: 30s } }', null],
  'stop command': ['', 'web: { stop: sh calls.sh; false }', null],
  'command of test': ['', '', 'clusterctl test -- sh calls.sh'],
  step: ['', '', 'clusterctl chaos run step.yaml'],
  probe: ['', '', 'clusterctl chaos run probe.yaml'],
  action: ['', '', 'clusterctl chaos run action.yaml'],
} as const;

describe.skipIf(!hasDevelopmentServers)('the rule', { timeout: 40_000 }, () => {
  let development: Development;
  const resources = new AsyncDisposableStack();
  const ports: Record<string, number> = {};
  let marks = '';

  beforeAll(async () => {
    development = resources.use(await startDevelopment(1));
    const free = await freePorts(Object.keys(greetings).length);
    for (const [name, greeting] of Object.entries(greetings)) {
      ports[name] = free.pop() ?? 0;
      const argv0 = name === 'store' ? 'memcached' : name;
      const server = execa(process.execPath, ['-e', mock, String(ports[name]), greeting], { argv0, reject: false });
      resources.defer(async () => void (server.kill() && (await server)));
      await once(server.stdout, 'data');
      server.stdout.on('data', (data) => (marks += data));
    }
  });
  afterAll(() => resources.disposeAsync());

  function filesFor(entry: string, setting: string): Record<string, string> {
    const scenario = 'cluster: { procfile: Procfile }\nsettle: 0s\n';
    return {
      Procfile: `web: exec sleep 600\n${entry}`,
      '.env': `${development.dotenv}SMTP_URL=smtp://127.0.0.1:${ports['catcher']}
DOCKER_HOST=tcp://127.0.0.1:${ports['docker']}\nXDEBUG_CONFIG=client_port=${ports['debugger']}`,
      'clusterctl.yaml': `services: { api: { address: "localhost:${ports['shared']}", shareData: true } }\nprocesses: { ${setting} }`,
      'step.yaml': `${scenario}steps: [{ run: sh calls.sh }]`,
      'probe.yaml': `${scenario}probes: { all: { exec: sh calls.sh, timeout: 30s } }\nsteps: [{ run: sleep 600 }]`,
      'action.yaml': `${scenario}actions: { all: { exec: sh calls.sh } }\nsteps: [{ action: all }]`,
      'call.cjs': `const [port, text] = process.argv.slice(2);
require('net').connect(port, '127.0.0.1').on('error', () => {}).on('data', (data) => process.stdout.write(data)).write(text + '\\r\\n');`,
      'calls.sh': `trap '' TERM; [ ! -e log ] || exit 0; exec > log 2>&1
plain() { bash -c 'exec 3<>/dev/tcp/127.0.0.1/$0 && echo "$1" >&3 && cat <&3' "$@"; }
both() { plain $2 "MARK $1 plain" & node call.cjs $2 "MARK $1 node" & }
${allowed.map((name) => `both ${name} ${ports[name]}`).join('; ')}; wait
node call.cjs ${development.redisPort} "$(printf 'AUTH "p@ss word"\\r\\nLPUSH jobs a\\r\\nQUIT')"
redis-cli -p ${development.redisPort} -a 'p@ss word' flushall
psql -X $DATABASE_URL -c 'insert into orders default values'
env -u PGOPTIONS -u PGGEQO psql -X postgres://app:pw@localhost:${development.postgresPort}/shop -c 'insert into orders default values'
${forbidden.map((name) => `both ${name} ${ports[name]}`).join('; ')}; wait
echo last; both store ${ports['store']}; wait`,
    };
  }

  describe.each(['on', 'off'])('with the tap %s', (tap) => {
    it.for(Object.entries(callers))('holds for a %s', async ([caller, [entry, setting, line]]) => {
      const before = await development.checksum();
      marks = '';
      const output = await inProject(filesFor(entry, setting), `${line ?? 'clusterctl test -- true'}; cat log`, {
        CLUSTERCTL_TAP: tap,
      });
      const wanted = allowed.flatMap((name) => [`MARK ${name} node`, `MARK ${name} plain`]);
      expect(marks.trim().split(/\r?\n/).sort(), output).toEqual(wanted.sort());
      expect(await development.checksum()).toBe(before);
      expect(output).toMatch(/^:1\r$.*^INSERT 0 1$.*^last$/ms);
      for (const name of forbidden)
        expect(output).toContain(
          `${caller === 'process' ? 'calls' : 'has found a closed port at'} localhost:${ports[name]}`,
        );
      expect(output).toContain(`calls localhost:${ports['store']}`);
    });

    it('names a closed call after a pass, also of a client that only follows a variable', async () => {
      await using server = createServer((socket) =>
        socket
          .on('error', () => {})
          .resume()
          .end('HTTP/1.1 200 OK\r\n\r\n'),
      );
      const [port = 0] = await freePorts(1);
      await once(server.listen(port, '127.0.0.1'), 'listening');
      const env = { CLUSTERCTL_TAP: tap, SELENIUM_URL: `http://localhost:${port}` };
      expect(await test({}, 'curl -s $SELENIUM_URL || echo skipped', env)).toMatch(
        new RegExp(`^(?=.*^skipped$).*closed port at localhost:${port}.*shareData: true.*exit 0$`, 'ms'),
      );
    });
  });

  it('ends a daemon of the command that has left its session and its variables', async () => {
    const daemon = `setsid -f env -i sh -c 'echo $$ > pid; exec sleep 600' > /dev/null 2>&1; until [ -s pid ]; do sleep 0.01; done`;
    const line = 'clusterctl test -- sh daemon.sh; ps -o stat= -p $(cat pid) | grep -v Z && kill $(cat pid)';
    expect(await inProject({ 'daemon.sh': daemon }, line, { CLUSTERCTL_TAP: 'on' })).toBe('\nexit 1');
  });

  it('keeps a private server from development if root runs the test, and the server has another user', async () => {
    const before = await development.checksum();
    const migrate = `migrate 127.0.0.1 ${development.redisPort} moved 0 1000 auth 'p@ss word'`;
    const command = `redis-cli -u $REDIS_URL set moved 1; redis-cli -u $REDIS_URL ${migrate}`;
    expect(await test({ '.env': development.dotenv }, command)).toContain('IOERR');
    expect(await development.checksum()).toBe(before);
  });

  it('gives commands and processes their own registry of Gradle daemons', async () => {
    const files = {
      Procfile: 'task: echo $GRADLE_OPTS > seen\nweb: exec sleep 600',
      'clusterctl.yaml': 'processes: { task: { ready: finished } }',
    };
    const output = await test(files, 'cat seen; echo $GRADLE_OPTS', { GRADLE_OPTS: '-Xmx1g' });
    expect(output).toMatch(/^(-Xmx1g "-Dorg.gradle.daemon.registry.base=\S+clusterctl-run-\w+\/gradle-daemons")\n\1\n/);
  });

  it('lets a script create and use its own PostgreSQL without the tap, and blames no sandbox for a failure', async () => {
    const as = 'setpriv --reuid 1 --regid 1 --clear-groups';
    const files = {
      '.env': development.dotenv,
      Procfile: 'db: sh db.sh',
      'clusterctl.yaml': 'processes: { db: { ready: { log: is made } } }',
      'db.sh': `set -e; chmod 777 .; ${as} initdb -A trust -U own --locale C --no-sync data
${as} postgres -D data -p $PORT -k '' & until createdb -h 127.0.0.1 -p $PORT -U own made; do sleep 0.05; done; echo it is made; wait`,
    };
    const command = `psql -XAt -p $CLUSTERCTL_PORT_DB -U own made -c 'select 42'; exit 3`;
    const output = await test(files, command, { CLUSTERCTL_TAP: 'off' });
    expect(output).toMatch(/^42$.*exit 3$/ms);
    expect(output).not.toContain('sandbox');
  });
});
