import { mkdirSync, readdirSync, realpathSync, writeFileSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { socketPath } from '../../../src/supervisor/control/path.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { serveFakeMember } from '../../support/member/served-member.ts';
import { type Run, workplace } from '../supervisor-harness.ts';

const procfile = `web: trap "echo bye; exit 0" TERM; echo web up; while :; do sleep 0.05; done
db: echo db up; exec sleep 60
`;

const place = workplace(
  'SIGTERM',
  () => {},
  () => expect(sockets()).toEqual([]),
);
let cwd: string;
beforeEach(() => {
  cwd = place.cwd;
  writeFileSync(join(cwd, 'Procfile'), procfile);
});

function sockets(): string[] {
  return readdirSync(join(place.installation.folder, 'run'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.sock'),
  );
}

/** Sends a text to the only supervisor, and returns what it answers. */
function ask(text: string): Promise<string> {
  return new Promise((resolve) => {
    let answer = '';
    const socket = createConnection(join(place.installation.folder, 'run', sockets()[0] ?? ''), () =>
      socket.write(text),
    );
    socket.on('error', () => {});
    socket.on('close', () => resolve(answer));
    socket.on('data', (chunk) => {
      answer += String(chunk);
      socket.end();
    });
  });
}

/** Runs one command, and returns its standard output, standard error and exit code. */
async function command(args: readonly string[], folder = cwd): Promise<[string, string, number | null]> {
  const run = place.run(args, {}, folder);
  const { code } = await run.ended;
  return [run.stdout.toString(), run.stderr, code];
}

async function started(...flags: string[]): Promise<Run> {
  const run = place.run([...flags, 'start']);
  await run.seen(/web up/);
  await run.seen(/db up/);
  return run;
}

describe('clusterctl run, from another terminal', () => {
  it('starts what was left out at the start, and goes on with it after a reload', async () => {
    const supervisor = place.run(['start', 'web']);
    await supervisor.seen(/web up/);
    expect(await command(['run', 'start', 'nosuch'])).toEqual(['', 'clusterctl: unknown name: nosuch\n', 1]);
    expect(await command(['run', 'start', 'db'])).toEqual(['', '', 0]);
    await supervisor.seen(/db up/);
    expect(await command(['run', 'reload'])).toEqual(['', '', 0]);
    expect(await command(['run', 'status'])).toEqual(['*web\n*db\n', '', 0]);
    const formed = place.run(['-m', 'web=1', '-p', '7', 'start']);
    await formed.seen(/web up/);
    expect(await command(['-p', '7', 'run', 'start', 'db'])).toEqual(['', '', 0]);
    expect(await command(['-p', '7', 'run', 'status'])).toEqual(['*web.1\n*db.1\n', '', 0]);
  });

  it('reloads a Procfile that came from standard input, and starts what was left out', async () => {
    const supervisor = place.run(['-p', '7', '-f', '-', 'start', 'web'], {}, cwd, procfile);
    await supervisor.seen(/web up/);
    expect(await command(['-p', '7', 'run', 'start', 'db'])).toEqual(['', '', 0]);
    expect(await command(['-p', '7', 'run', 'reload'])).toEqual(['', '', 0]);
    expect(await command(['-p', '7', 'run', 'status'])).toEqual(['*web\n*db\n', '', 0]);
  });

  it('prints and does what goreman prints and does', async () => {
    const supervisor = await started();
    expect(await command(['run', 'list'])).toEqual(['web\ndb\n', '', 0]);
    expect(await command(['run', 'status'])).toEqual(['*web\n*db\n', '', 0]);
    expect(await command(['run', 'stop', 'web'])).toEqual(['', '', 0]);
    expect(await command(['run', 'status'])).toEqual([' web\n*db\n', '', 0]);
    expect(supervisor.lines.slice(-2)).toEqual(['web | bye', 'web | exited with code 0']);
    expect(await command(['run', 'start', 'web'])).toEqual(['', '', 0]);
    expect(await command(['run', 'restart', 'db', 'web'])).toEqual(['', '', 0]);
    expect(await command(['run', 'status'])).toEqual(['*web\n*db\n', '', 0]);
    expect(await command(['run', 'stop', 'nosuch'])).toEqual([
      '',
      expect.stringMatching(/^clusterctl: unknown proc: nosuch \(processes: .+\)\n$/),
      1,
    ]);
    expect(await command(['run', 'start', 'nosuch'])).toEqual(['', 'clusterctl: unknown name: nosuch\n', 1]);
    expect(await command(['run', 'restart-all'])).toEqual(['', '', 0]);
    expect(await command(['run', 'stop-all'])).toEqual(['', '', 0]);
    expect((await supervisor.ended).code).toBe(0);
  });

  it('says the last words of a process before it starts it again', async () => {
    const supervisor = await started();
    await command(['run', 'restart', 'web']);
    await supervisor.seen(/exited with code 0[\s\S]*web up/);
    expect(supervisor.lines.filter((line) => line.startsWith('web')).slice(-4)).toEqual([
      'web | bye',
      'web | exited with code 0',
      'web | Starting web on port 5000',
      'web | web up',
    ]);
  });

  it('ends the run when it stops the last process', async () => {
    const supervisor = await started();
    expect(await command(['run', 'stop', 'web', 'db'])).toEqual(['', expect.stringContaining('the run has ended'), 0]);
    expect((await supervisor.ended).code).toBe(0);
  });

  it('shows the only supervisor from anywhere, and says whose it is', async () => {
    const elsewhere = join(cwd, 'elsewhere');
    mkdirSync(join(elsewhere, '.git'), { recursive: true }); // another project
    expect((await command(['run', 'status'], elsewhere))[1]).toContain('no supervisor runs');
    const { child } = await started();
    const [output, note, code] = await command(['run', 'status'], elsewhere);
    expect([output, code]).toEqual(['*web\n*db\n', 0]);
    expect(note).toBe(
      `clusterctl: nothing runs here: showing ${join(realpathSync(cwd), 'Procfile')} (process ${child.pid})\n`,
    );
    expect((await command(['logs', '-n', '1'], elsewhere))[1]).toBe(note);
    const another = place.run(['run', 'status'], { CLUSTERCTL_RUN: elsewhere }, elsewhere);
    expect((await another.ended).code).toBe(1);
    expect(await command(['-f', join(cwd, 'Procfile'), 'run', 'status'], elsewhere)).toEqual(['*web\n*db\n', '', 0]);
  });

  it('changes no run but the one of this folder, or the one that is named', async () => {
    const elsewhere = join(cwd, 'elsewhere');
    mkdirSync(join(elsewhere, '.git'), { recursive: true }); // another project
    const supervisor = await started();
    for (const words of [
      ['run', 'stop-all'],
      ['run', 'restart', 'web'],
      ['fault', 'kill', 'web'],
    ]) {
      const [output, complaint, code] = await command(words, elsewhere);
      expect([output, code]).toEqual(['', 1]);
      expect(complaint).toContain(
        `no supervisor runs ${join(realpathSync(elsewhere), 'Procfile')}; to select another run`,
      );
    }
    expect((await command(['wait', '--timeout', '100ms'], elsewhere))[2]).toBe(124);
    expect((await command(['run', 'list']))[0]).toBe('web\ndb\n');
    // The flags printed in the error message select the run.
    const [, complaint] = await command(['run', 'stop-all'], elsewhere);
    const chosen = /\n {2}(-f \S+) {3}\(process/.exec(complaint)?.[1]?.split(' ') ?? [];
    expect(await command(['run', 'stop-all', ...chosen], elsewhere)).toEqual(['', '', 0]);
    expect((await supervisor.ended).code).toBe(0);
  });

  it("tells supervisors apart by goreman's -p", async () => {
    await started('-p', '23117');
    expect(await command(['-p', '23117', 'run', 'list'])).toEqual(['web\ndb\n', '', 0]);
    // The flag also works after the command, as the list of runs elsewhere and `start --detach` print it.
    expect(await command(['run', 'list', '-p', '23117'])).toEqual(['web\ndb\n', '', 0]);
    expect((await command(['-p', '23118', 'run', 'list']))[1]).toContain('no supervisor runs -p 23118');
  });

  it("takes goreman's own port for no name at all", async () => {
    await started();
    expect(await command(['-p', '8555', 'run', 'list'])).toEqual(['web\ndb\n', '', 0]);
  });

  it('says who runs a Procfile already', async () => {
    const first = await started();
    const second = place.run(['start', 'db']);
    await second.seen(/db up/);
    expect(second.stderr).toContain(`Procfile is run by process ${first.child.pid} already`);
    expect((await command(['run', 'list']))[0]).toBe('web\ndb\n');
  });

  it('takes over the socket of a supervisor that was killed', async () => {
    const killed = await started();
    killed.child.kill('SIGKILL');
    await new Promise((resolve) => killed.child.once('exit', resolve));
    expect((await command(['run', 'list']))[1]).toContain('no supervisor runs');
    expect(sockets().length).toBe(1);
    await started();
    expect((await command(['run', 'list']))[0]).toBe('web\ndb\n');
  });

  it('does not wait for ever for a supervisor that is stopped', async () => {
    const first = await started();
    first.child.kill('SIGSTOP');
    const [, complaint, code] = await command(['run', 'list']);
    first.child.kill('SIGCONT');
    expect([complaint, code]).toEqual([expect.stringContaining('does not respond: if it is suspended'), 1]);
  });

  it('has no socket if none is wanted', async () => {
    await started('-rpc-server=false');
    expect(sockets()).toEqual([]);
  });
});

describe('clusterctl status', () => {
  it('tells what runs, since when, and how it ended', async () => {
    const supervisor = await started();
    await command(['run', 'restart', 'db']);
    await command(['run', 'stop', 'web']);
    const status = JSON.parse((await command(['status', '--json']))[0]);
    expect(status).toMatchObject({
      version: 1,
      pid: supervisor.child.pid,
      source: join(cwd, 'Procfile'),
      processes: [
        { name: 'web', state: 'stopped', pid: null, port: 5000, uptimeMs: null, restarts: 0, exit: { code: 0 } },
        { name: 'db', state: 'running', port: 5100, restarts: 1, exit: { code: null, signal: 'SIGTERM' } },
      ],
    });
    const table = (await command(['status']))[0].split('\n');
    expect(table[0]).toMatch(/^NAME +STATE +READY +PID +PORT +UPTIME +RESTARTS +LAST EXIT$/);
    expect(table[1]).toMatch(/^web +stopped +no +- +- +- +0 +exited with code 0$/);
  });
});

describe('clusterctl wait', () => {
  it('waits for a supervisor, for its processes, and for their end', async () => {
    const waiting = command(['wait', '--timeout', '20s']);
    await started();
    expect(await waiting).toEqual(['', '', 0]);
    expect(await command(['wait', '--for=exit', '--timeout', '100ms'])).toEqual([
      '',
      'clusterctl: gave up waiting: web is running\n',
      124,
    ]);
    const ended = command(['wait', '--for=exit', 'web']);
    await command(['run', 'stop', 'web']);
    expect(await ended).toEqual(['', '', 0]);
    expect((await command(['wait', '--timeout=0s']))[1]).toContain('gave up waiting: web is stopped');
    expect(await command(['wait', 'nosuch'])).toEqual([
      '',
      expect.stringMatching(/^clusterctl: unknown proc: nosuch \(processes: .+\)\n$/),
      1,
    ]);
  });

  it('does not wait for a leader where this run has no cluster', async () => {
    await started();
    expect(await command(['wait', '--for=leader'])).toEqual([
      '',
      expect.stringContaining('this run has no cluster'),
      1,
    ]);
  });

  it('knows a member that is named and has a leader by its health', async () => {
    const { member, address, close } = await serveFakeMember();
    member.leader = 0n;
    const url = `http://${address}`;
    writeFileSync(
      join(place.installation.folder, 'dist/etcd.js'),
      'setInterval(() => {}, 1000); console.log("member up")',
    );
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const listen = `--listen-client-urls ${client} --listen-peer-urls ${peer}`;
    writeFileSync(join(cwd, 'Procfile'), `e: etcd --name x --advertise-client-urls ${url} ${listen}\n`);
    await place.run(['start']).seen(/member up/);
    expect(await command(['wait', '--for=leader', '-t', '0', 'e'])).toEqual([
      '',
      `clusterctl: gave up waiting: e: ${url} does not know a leader\n`,
      124,
    ]);
    member.leader = member.memberId;
    expect(await command(['wait', '--for=leader', '--timeout', '20s', 'e'])).toEqual(['', '', 0]);
    await close();
  });
});

describe('the control socket', () => {
  it('answers nonsense with an error, and outlives a flood', async () => {
    await started();
    expect(await ask('hello\n')).toBe('{"ok":false,"error":"a request is one line of JSON"}\n');
    expect(await ask('{"command":"fly"}\n')).toBe(
      '{"ok":false,"error":"unknown command fly","code":"unknown-command"}\n',
    );
    expect(await ask('{"command":"stop","names":["nosuch"]}\n')).toContain('"code":"unknown-process"');
    expect(await ask('{"command":"stop","names":[1]}\n')).toBe('{"ok":false,"error":"names are strings"}\n');
    expect(await ask('x'.repeat(1024 * 1024))).toBe('');
    expect((await command(['run', 'status']))[0]).toBe('*web\n*db\n');
  });

  it('takes a fault in words, and as JSON', async () => {
    await started();
    const fault = async (request: object) =>
      JSON.parse(await ask(`${JSON.stringify({ command: 'fault', ...request })}\n`));
    expect(await fault({ words: ['pause', 'web'] })).toMatchObject({ fault: { faults: [{ command: 'pause web' }] } });
    const paused = await fault({ fault: { type: 'pause', target: 'db', forMs: 60_000 }, words: ['list'] });
    expect(paused).toMatchObject({ ok: true, fault: { faults: [{ command: 'pause db --for 1m0s' }] } });
    expect(await fault({ fault: { type: 'pause' } })).toMatchObject({
      error: expect.stringContaining('fault.target: '),
    });
    expect(await fault({ fault: { type: 'heal', ids: 'all' } })).toMatchObject({ ok: true });
  });

  it('shows and stops the run of another release, and says to restart it for anything else', async () => {
    const folder = join(place.installation.folder, 'run', 'clusterctl');
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const file = join(cwd, 'Procfile');
    const status = { version: 1, release: '0.0.1', pid: 2 ** 22 - 1, source: file, faults: [], processes: [] };
    const requests = new Set<string>();
    const other = createServer((socket) => {
      socket.on('data', (line) => {
        requests.add(JSON.parse(String(line)).command);
        socket.end(`${JSON.stringify({ ok: true, status })}\n`);
      });
    });
    await new Promise<void>((resolve) => other.listen(socketPath(folder, { type: 'procfile', file }), resolve));
    for (const words of ['fault pause web', 'restart web', 'exec true', 'wait', 'events', 'attach'])
      expect(await command(words.split(' ')), words).toEqual([
        '',
        expect.stringMatching(/runs clusterctl 0\.0\.1.*start it again/),
        1,
      ]);
    expect([...requests]).toEqual(['status']);
    for (const word of ['status', 'stop']) expect((await command([word]))[2], word).toBe(0);
    expect(requests).toContain('stop-all');
    await new Promise((resolve) => other.close(resolve));
  });
});

describe('clusterctl exec, and run with any other word', () => {
  it('runs one command with the variables of the env file, and passes its exit code on', async () => {
    writeFileSync(join(cwd, '.env'), 'A=1\n');
    writeFileSync(join(cwd, 'Procfile'), 'job: echo A is $A; exit 5\n');
    expect(await command(['run', 'echo', 'a  b', '$A', '-f'])).toEqual(['a  b $A -f\n', '', 0]);
    expect(await command(['exec', 'echo $A; exit 7'])).toEqual(['1\n', '', 7]);
    expect(await command(['run', 'job'])).toEqual(['A is 1\n', '', 5]);
    expect(await command(['exec', 'list'])).toMatchObject([expect.anything(), expect.stringContaining('list'), 127]);
    expect(await command(['exec', 'kill -9 $$'])).toEqual(['', '', 137]);
    expect(await command(['exec', '/no/such/program', 'x'])).toMatchObject([
      '',
      expect.stringContaining('command not found'),
      127,
    ]);
    expect((await command(['run']))[2]).toBe(2);
    expect((await command(['run', 'stop']))[2]).toBe(2);
  });
});
