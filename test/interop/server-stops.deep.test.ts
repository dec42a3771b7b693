/** Real servers that have work in progress stop as their manuals describe. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync, renameSync } from 'node:fs';
import { connect } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { commandForms, StoppedRun, ways } from '../support/clusters/ways-to-stop.ts';
import { until } from '../support/until.ts';

const python = '/usr/bin/python3';
const versions = '/usr/lib/postgresql';
const postgres = existsSync(versions) ? join(versions, readdirSync(versions).at(-1) ?? '', 'bin') : '';
const hasServers = spawnSync('which', [`${postgres}/initdb`, 'nginx', 'gunicorn', 'celery']).status === 0;
const asUser = process.getuid?.() === 0 ? 'setpriv --reuid 65534 --regid 65534 --clear-groups' : '';
const asMacos = fileURLToPath(new URL('../macos/run.sh', import.meta.url));

const files = {
  'work.py': `import pathlib, time, celery
def work(name):
    pathlib.Path(name + '.started').write_text('yes')
    while not pathlib.Path('release').exists(): time.sleep(0.05)
    time.sleep(1)
def web(environ, respond):
    work('request')
    respond('200 OK', [])
    return [b'finished']
app = celery.Celery(broker='filesystem://')
app.conf.update(broker_transport_options={'data_folder_in': 'queue', 'data_folder_out': 'sent'}, worker_enable_remote_control=False)
for name in ['queue', 'sent']: pathlib.Path(name).mkdir(exist_ok=True)
@app.task
def task():
    work('task')
    pathlib.Path('task.finished').write_text('yes')
`,
  'nginx.conf': `daemon off; pid nginx.pid; error_log nginx.log notice; events {}
http { access_log off; server { listen unix:nginx.sock; location / { proxy_pass http://unix:web.sock; } } }`,
};
const commands = {
  db: `${asUser} ${postgres}/postgres -D data -k . --listen_addresses= --fsync=off`,
  web: 'gunicorn -b unix:web.sock --error-logfile web.log work:web',
  proxy: 'nginx -p . -e nginx.log -c nginx.conf',
  worker: `${python} -m celery -A work worker -c 1`,
};
const forms = Object.values(commandForms);
const cases = Object.entries(ways)
  .filter(([name]) => ['restart', 'SIGTERM', 'Ctrl-C'].includes(name))
  .flatMap(([name, way]) => ['Linux', 'macOS'].map((system) => ({ name, way, system })));

for (const [row, { name, way, system }] of cases.entries())
  it(`PostgreSQL, nginx, gunicorn and Celery stop cleanly after ${name} on ${system}`, async ({ skip }) => {
    skip(!hasServers, 'needs postgresql, nginx-light, gunicorn and celery');
    const entries = Object.entries(commands).map(([entry, command], column) => [
      entry,
      {
        command: forms[(row + column) % forms.length]?.(command),
        grace: '2m',
        dependsOn: entry === 'db' ? ['init'] : [],
      },
    ]);
    const init = { command: `[ -d data ] || ${asUser} ${postgres}/initdb -N -U app -A trust data`, ready: 'finished' };
    const run = new StoppedRun(
      way,
      { init, ...Object.fromEntries(entries) },
      files,
      system === 'macOS' ? [asMacos] : [],
    );
    const { cwd } = run;
    chmodSync(cwd, 0o777);
    onTestFinished(() => run.write({ release: '' }));
    await run.until(() => run.read('data/postmaster.pid').includes('ready') && run.read('nginx.pid') !== '');
    await run.until(() => run.read('web.log').includes('Booting worker'));

    const client = spawn(`${postgres}/psql`, ['-XAt', '-h', join(cwd, 'data'), '-U', 'app', 'postgres']);
    onTestFinished(() => void client.kill());
    client.stdin.write('select 1;\n');
    await once(client.stdout, 'data');
    const request = connect(join(cwd, 'nginx.sock'));
    request.write('GET / HTTP/1.0\r\n\r\n');
    const response = text(request);
    execFileSync(python, ['-m', 'celery', '-A', 'work', 'call', 'work.task'], { cwd });
    // Celery's worker crashes on a message whose file is still being written.
    for (const file of readdirSync(join(cwd, 'sent'))) renameSync(join(cwd, 'sent', file), join(cwd, 'queue', file));
    await run.until(() => run.read('request.started') !== '' && run.read('task.started') !== '');

    const stopped = way.stop(run);
    await run.until(
      () => run.read('web.log').includes('Handling signal') && run.read('nginx.log').includes('received'),
    );
    run.write({ release: '' });
    expect(await response).toMatch(/200 OK.*finished/s);
    await run.until(() => run.read('task.finished') !== '');
    await run.until(() => run.screen.includes('database system is shut down'));
    await stopped;
  });

/** Each listens on the socket `server.sock`. Resque is missing, because Debian does not package it. */
const listeningServers = {
  nginx: 'nginx -p . -e nginx.log -c silent.conf',
  gunicorn: 'gunicorn -b unix:server.sock work:web',
  unicorn: 'unicorn -l unix:server.sock',
  'php-fpm8.2': 'php-fpm8.2 -R -F -p . -y fpm.conf',
  uwsgi: 'uwsgi --plugin python3 --master --http-socket server.sock --socket-timeout 600 --module work:web',
  mariadbd: `mkdir -p data && mariadbd --no-defaults --user=${userInfo().username} --datadir=$PWD/data --socket=$PWD/server.sock --skip-networking --skip-grant-tables --innodb-log-file-size=8M`,
  erl: `erl -noshell -eval 'spawn(fun() -> gen_tcp:listen(0, [{ifaddr, {local, "server.sock"}}]), timer:sleep(infinity) end).'`,
};
const readyLines: Readonly<Record<string, string>> = {
  gunicorn: 'Booting worker',
  unicorn: 'worker=0 ready',
  uwsgi: 'spawned uWSGI worker',
  mariadbd: 'ready for connections',
};
const configurations = {
  'silent.conf': 'daemon off; pid nginx.pid; events {} http { access_log off; server { listen unix:server.sock; } }',
  'config.ru': 'run ->(_) { [200, {}, []] }',
  'fpm.conf':
    '[global]\nerror_log=fpm.log\nprocess_control_timeout=600\n[www]\nlisten=server.sock\npm=static\npm.max_children=1\n',
};

it.for(Object.entries(listeningServers))(
  'Ctrl-C stops %s without SIGKILL, although a connection is open',
  async ([program, command], { skip }) => {
    skip(spawnSync('which', [program]).status !== 0, `needs ${program}`);
    const way = ways['Ctrl-C'] ?? expect.unreachable();
    const run = new StoppedRun(way, { server: { command } }, { ...files, ...configurations });
    // A server may lose a signal while it loads its application.
    await run.until(() => new RegExp(readyLines[program] ?? '').test(run.screen));
    // The file of a socket exists before its server listens.
    const connection = await until(
      () => {
        const socket = connect(join(run.cwd, 'server.sock')).on('error', () => {});
        return once(socket, 'connect').then(
          () => socket,
          () => null,
        );
      },
      { everyMs: 20 },
    );
    onTestFinished(() => void connection.destroy());
    await way.stop(run);
    await run.until(() => /server.*\| .*(?:exited with code|terminated by)/.test(run.screen));
    expect(run.screen).not.toContain('SIGKILL');
  },
);
