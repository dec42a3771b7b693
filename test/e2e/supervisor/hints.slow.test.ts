/** What the supervisor does and says if a project is not set up completely. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { project } from '../supervisor-project.ts';

const { write, run, command, processes } = project();

it('the log has hints for a missing terminal, a wrong port, buffered Python, bash syntax and an unused PATH, and for nothing else', async () => {
  write({
    'quiet.py': 'echo started >&2; exec sleep 100',
    'loud.py': 'echo /dev/tty is fine; exec sleep 100',
    '.env': 'PATH=./bin:$PATH\nPYTHONUNBUFFERED=',
    Procfile: `venv: echo '/bin/sh: 1: source: not found' >&2\nloud: sh loud.py\nquiet: sh quiet.py\nask: read x < /dev/tty\nweb: node -e "net.createServer().listen(0, '127.0.0.1')"`,
    'clusterctl.yaml': 'processes: { web: { ready: port } }',
  });
  const started = run('start', '-b', 'auto');
  await started.seen(/ask \| hint: the program needs a terminal: set tty: true/);
  await started.seen(/quiet \| hint: Python buffers .* PYTHONUNBUFFERED=1/);
  await started.seen(/web \| hint: the process listens on port (\d+), but .* set port: \1 /);
  await started.seen(/venv \| hint: entries run in \/bin\/sh, which is not bash: write `\. \.\/FILE`/);
  expect(started.stderr).toContain('warning: .env:1: PATH is not used');
  expect(started.lines.filter((line) => line.includes('hint:'))).toHaveLength(4);
});

it('start --detach gives the hint of the process that has failed', async () => {
  write({ Procfile: 'ask: read x < /dev/tty', 'clusterctl.yaml': 'defaults: { ready: { log: never } }' });
  expect(await command('start', '--detach')).toEqual(['', expect.stringMatching(/hint for ask: .*tty: true/), 1]);
});

describe('a service whose variable is not set', () => {
  const files = {
    Procfile: 'web: sleep 100\nmailer: echo "port=$MAIL_PORT"; sleep 100\ndigest: sleep 100',
    'clusterctl.yaml': `basePort: none
services: { mail: { env: MAIL_PORT } }
processes: { mailer: { dependsOn: [mail], ready: { log: port= } }, digest: { dependsOn: [mailer] } }`,
  };

  it.each(['reload', 'restart'])('blocks only its dependents, until %s reads the variable', async (change) => {
    const server = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    write(files);
    try {
      expect(await command('start', '--detach')).toEqual([
        expect.stringContaining('1 process is ready'),
        expect.stringContaining('warning: mailer is waiting for mail (MAIL_PORT is not set)'),
        0,
      ]);
      expect((await processes()).map(({ ready }) => ready)).toEqual([true, false, false]);
      write({ '.env': `MAIL_PORT=${port}` });
      await command(change);
      expect((await command('wait'))[2]).toBe(0);
    } finally {
      await command('stop');
    }
    expect((await command('logs', 'mailer'))[0].match(/port=\d*|terminated/g)).toEqual([`port=${port}`, 'terminated']);
  });

  it('fails a test at once if a process depends on it', async () => {
    write(files);
    expect(await command('test', 'true')).toEqual(['', expect.stringContaining('mailer is waiting for mail'), 1]);
  });

  it.each(['run', 'explore'])('is an error for chaos %s, even if nothing depends on it', async (verb) => {
    write({
      Procfile: 'web: sleep 100',
      'clusterctl.yaml': 'services: { mail: { env: MAIL_PORT } }',
      'a.yaml': 'cluster: { procfile: Procfile }\nprobes: { up: { exec: "true" } }\nsteps: [{ wait: 1s }]',
    });
    const [, stderr, code] = await command('chaos', verb, 'a.yaml');
    expect([stderr, code]).toEqual([expect.stringContaining('services.mail: MAIL_PORT is not set'), 2]);
  });
});
