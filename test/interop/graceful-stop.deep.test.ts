/** Covers every pair of a way to stop, a form of command, a terminal or pipes, a shell, and an operating system. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { commandForms, expectGracefulStop, StoppedRun, ways } from '../support/clusters/ways-to-stop.ts';

const python = '/usr/bin/python3';
const succeeds = (file: string, ...args: string[]) => spawnSync(file, args).status === 0;
const canMount = succeeds('unshare', '-m', 'true');
const hasRq = succeeds(python, '-c', 'import rq') && succeeds('redis-server', '--version');

/** Makes a shell /bin/sh, in a private mount namespace. */
const withShell = (shell: string) => [
  'unshare',
  '-m',
  'sh',
  '-c',
  `mount --bind /bin/${shell} /bin/sh && exec "$@"`,
  'sh',
];
const asMacos = fileURLToPath(new URL('../macos/run.sh', import.meta.url));

const rqFiles = {
  'jobs.py': `import pathlib, time
def work(name):
    pathlib.Path(name + '.started').write_text('yes')
    while not pathlib.Path(name + '.stopping').exists(): time.sleep(0.05)
    time.sleep(1)
    print('finishing', flush=True)
`,
  'worker.py': `import pathlib, sys, redis, rq
name = sys.argv[1]
class Worker(rq.Worker):
    def handle_warm_shutdown_request(self):
        super().handle_warm_shutdown_request()
        pathlib.Path(name + '.stopping').touch()
connection = redis.Redis(unix_socket_path='redis.sock')
queue = rq.Queue(name, connection=connection)
if not pathlib.Path(name + '.started').exists():
    connection.set('unsaved-key', 1)
    queue.enqueue('jobs.work', name)
Worker([queue], connection=connection).work()
`,
};
const redis = 'redis-server --port 0 --unixsocket redis.sock --rdbcompression no';

for (const [row, [name, way]] of Object.entries(ways).entries()) {
  for (const [column, shell] of ['dash', 'bash'].entries()) {
    const isMacos = (row + column) % 2 === 1;
    it(`workers finish their jobs after ${name}, under ${shell} on ${isMacos ? 'macOS' : 'Linux'}`, async ({
      skip,
    }) => {
      skip(!canMount, 'needs the right to make a mount namespace');
      const prefix = [...withShell(shell), ...(isMacos ? [asMacos] : [])];
      await expectGracefulStop(way, (index) => (index + column + Math.floor(row / 2)) % 2 === 0, prefix);
    });
  }

  it(`Redis saves its keys, and RQ finishes its jobs, after ${name}`, async ({ skip }) => {
    skip(!hasRq, 'needs redis-server and python3-rq');
    const forms = Object.entries(commandForms);
    const workers = forms.map(([queue, form], index) => [
      queue,
      { command: form(`${python} worker.py ${queue}`), tty: (index + row) % 2 === 0, dependsOn: ['redis'] },
    ]);
    const command = forms[row % forms.length]?.[1](redis) ?? redis;
    const entries = {
      redis: { command, tty: row >= forms.length, ready: { log: '[Rr]eady to accept' } },
      ...Object.fromEntries(workers),
    };
    const run = new StoppedRun(way, entries, rqFiles);
    await run.until(() => forms.every(([queue]) => run.read(`${queue}.started`) !== ''));
    await way.stop(run);
    await run.until(() => run.read('dump.rdb') !== '');
    const keys = ['unsaved-key', ...forms.map(([queue]) => `rq:finished:${queue}`)];
    expect(keys.filter((key) => !run.read('dump.rdb').includes(key))).toEqual([]);
  });
}
