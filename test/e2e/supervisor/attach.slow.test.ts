import { once } from 'node:events';
import { appendFileSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { beforeEach, describe, expect, it } from 'vitest';
import { type Run, workplace } from '../supervisor-harness.ts';

const place = workplace();
let cwd: string;
beforeEach(() => {
  cwd = place.cwd;
});

function clusterctl(args: readonly string[], env: Readonly<Record<string, string>> = {}): Run {
  return place.run(args, env);
}

describe('clusterctl attach', () => {
  it('follows what a supervisor says, and Ctrl-C leaves that running', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo one; read x < fifo; echo two; exec sleep 60\nb: exec sleep 60\n');
    execaSync('mkfifo', [join(cwd, 'fifo')]);
    const supervisor = clusterctl(['start']);
    await supervisor.seen(/one/);
    const attached = clusterctl(['attach', 'a']);
    await attached.seen(/one/);
    writeFileSync(join(cwd, 'fifo'), 'go\n');
    await attached.seen(/two/);
    expect(attached.lines).toEqual(['a | Starting a on port 5000', 'a | one', 'a | two']);
    expect(await attached.endBy('SIGINT')).toMatchObject({ code: 0, signal: null });
    const status = clusterctl(['run', 'status']);
    expect(await status.ended).toEqual({ code: 0, signal: null });
    expect(status.lines).toEqual(['*a', '*b']);
  });

  it('shows the last words of a supervisor and ends with it', async () => {
    writeFileSync(join(cwd, 'Procfile'), "a: trap 'echo bye; exit 3' INT; echo up; while :; do sleep 0.1; done\n");
    const supervisor = clusterctl(['start']);
    await supervisor.seen(/up/);
    const attached = clusterctl(['attach']);
    await attached.seen(/up/);
    // Runs attach in a shell, and resolves when it has printed a line.
    const inShell = async (line: string) => {
      const shell = execa('sh', ['-c', line, place.installation.bin], {
        cwd,
        env: { XDG_RUNTIME_DIR: join(place.installation.folder, 'run') },
      });
      await once(shell.stdout, 'data');
      return { shell };
    };
    const piped = await inShell('echo hi | { "$0" attach a; cat; }');
    const empty = await inShell('"$0" attach a </dev/null');
    await supervisor.endBy('SIGINT');
    // The input is left for the rest of the script.
    expect(await piped.shell).toMatchObject({
      stdout: expect.stringMatching(/\nhi$/),
      stderr: 'clusterctl: standard input is not sent to a, because it is not a terminal',
    });
    expect((await empty.shell).stderr).toBe('');
    expect(await attached.ended).toEqual({ code: 0, signal: null });
    expect(attached.lines.slice(-2)).toEqual(['a | bye', 'a | exited with code 3']);
  });

  it('says what it cannot follow', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo up; exec sleep 60\n');
    const none = clusterctl(['attach']);
    expect((await none.ended).code).toBe(1);
    expect(none.stderr).toContain('clusterctl: no supervisor runs');
    const supervisor = clusterctl(['start', '--history=false']);
    await supervisor.seen(/up/);
    const unknown = clusterctl(['attach', 'nosuch']);
    expect((await unknown.ended).code).toBe(1);
    expect(unknown.stderr).toMatch(/^clusterctl: unknown proc: nosuch \(processes: .+\)\n$/);
    const logs = clusterctl(['logs']);
    expect((await logs.ended).code).toBe(1);
    expect(logs.stderr).toContain(`process ${supervisor.child.pid} keeps no log history: clusterctl attach shows`);
  });

  it('shows what is said from now on where no history is kept', async () => {
    const output = join(cwd, 'said');
    writeFileSync(output, '');
    writeFileSync(join(cwd, 'Procfile'), 'a: echo up; exec tail -f said\nb: while :; do echo more; sleep 0.05; done\n');
    const supervisor = clusterctl(['start', '--history=false']);
    await supervisor.seen(/up/);
    const attached = clusterctl(['attach', 'a']);
    const all = clusterctl(['attach']);
    await all.seen(/b \| more/);
    // It does not show what was printed before it began to follow.
    await expect
      .poll(() => {
        appendFileSync(output, 'one\n');
        return attached.lines;
      })
      .toContain('a | one');
    appendFileSync(output, Buffer.concat([Buffer.from([0xff, 0x80]), Buffer.from(' bytes\n')]));
    await attached.seen(/bytes/);
    const json = clusterctl(['attach', '--output', 'ndjson', 'b']);
    await json.seen(/"stream":"stdout","line":"more"\}\n/);
    await supervisor.endBy('SIGINT');
    expect((await attached.ended).code).toBe(0);
    expect((await all.ended).code).toBe(0);
    expect(attached.stderr).toMatch(/^clusterctl: process \d+ keeps no log history: earlier output is not shown\n$/);
    expect(attached.stdout.includes(Buffer.from([0xff, 0x80, 0x20]))).toBe(true);
    expect(attached.lines.filter((line) => line.startsWith('b'))).toEqual([]);
    expect(attached.lines.at(-1)).toBe('a | terminated by SIGINT');
  });
});

describe('control over TCP', () => {
  it('obeys who has the token, on a loopback address only', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo up; exec sleep 60\n');
    const file = join(cwd, 'token');
    const supervisor = clusterctl(['start', '--control=false', '--control-tcp', '0', '--control-token-file', file]);
    await supervisor.seen(/up/);
    const [, port = ''] = /--control-tcp 127\.0\.0\.1:(\d+) /.exec(supervisor.stderr) ?? [];
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const token = readFileSync(file, 'utf8').trim();

    const status = clusterctl(['run', 'status', '--control-tcp', port], { CLUSTERCTL_TOKEN: token });
    expect(await status.ended).toEqual({ code: 0, signal: null });
    expect(status.lines).toEqual(['*a']);
    const logs = clusterctl(['logs', '--control-tcp', port, '-n', '1'], { CLUSTERCTL_TOKEN: token });
    expect(await logs.ended).toEqual({ code: 0, signal: null });
    expect(logs.lines).toEqual(['a | up']);
    const wrong = clusterctl(['run', 'status', '--control-tcp', port], { CLUSTERCTL_TOKEN: 'guess' });
    expect((await wrong.ended).code).toBe(1);
    expect(wrong.stderr).toContain(`127.0.0.1:${port}: the token is wrong or missing`);
    expect(await talk(Number(port), '{"command":"stop-all"}\n{"command":"status"}\n')).toBe(
      '{"ok":false,"error":"the token is wrong or missing"}\n',
    );
    const stop = clusterctl(['run', 'stop', 'a', `--control-tcp=localhost:${port}`, '--control-token-file', file]);
    expect(await stop.ended).toEqual({ code: 0, signal: null });
    expect((await supervisor.ended).code).toBe(0);

    const world = clusterctl(['start', '--control-tcp', '0.0.0.0:1']);
    expect((await world.ended).code).toBe(2);
    expect(world.stderr).toContain('0.0.0.0 is not a loopback address such as 127.0.0.1');
    writeFileSync(join(cwd, 'open'), 'secret\n', { mode: 0o644 });
    const open = clusterctl(['status', '--control-tcp', port, '--control-token-file', 'open']);
    expect((await open.ended).code).toBe(1);
    expect(open.stderr).toContain('is readable by other users: run chmod 600 on it');
  });

  it('finds the token of a run in the state folder of this folder', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo up; exec sleep 60\n');
    const supervisor = clusterctl(['start', '--state-dir', '.clusterctl', '--control-tcp', '0']);
    await supervisor.seen(/up/);
    const [, port = ''] = /--control-tcp 127\.0\.0\.1:(\d+) /.exec(supervisor.stderr) ?? [];
    const list = clusterctl(['run', 'list', '--control-tcp', port]);
    expect(await list.ended).toEqual({ code: 0, signal: null });
    expect(list.lines).toEqual(['a']);
  });

  it('has a token of its own for each run', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: true\n');
    const tokens = new Set<string>();
    for (const _ of [1, 2]) {
      const run = clusterctl(['start', '--control-tcp', '0']);
      await run.ended;
      const [, file = ''] = /--control-token-file (\S+)/.exec(run.stderr) ?? [];
      tokens.add(readFileSync(file, 'utf8'));
    }
    expect(tokens.size).toBe(2);
  });
});

/** Sends the words, and returns everything that the other side sends until it closes the connection. */
function talk(port: number, words: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = createConnection(port, '127.0.0.1', () => socket.write(words));
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => {
      text += chunk;
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(text));
  });
}
