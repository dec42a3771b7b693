/** The built command. What it makes of the collected Procfiles is compared in goreman.slow.test.ts and foreman.slow.test.ts. */

import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { beforeEach, describe, expect, it } from 'vitest';
import { defaultGraceMs } from '../../../src/run/options.ts';
import { freeClientPort, freePorts } from '../../support/ports.ts';
import { isLinux, isRunning, setsid } from '../../support/processes.ts';
import { type Run, workplace } from '../supervisor-harness.ts';

const cases = new URL('../../testdata/procfile/', import.meta.url).pathname;
const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));

const place = workplace('SIGKILL', (run) => {
  expect(run.survivors()).toEqual([]);
});
let cwd: string;
beforeEach(() => {
  cwd = place.cwd;
});

function clusterctl(...args: string[]): Run {
  return runIn({}, ...args);
}

function runIn(env: Record<string, string>, ...args: string[]): Run {
  return place.run(args, env);
}

function procfile(text: string): void {
  writeFileSync(join(cwd, 'Procfile'), text);
}

function startCase(name: string, ...args: string[]): Run {
  return clusterctl('start', '-f', join(cases, name, 'Procfile'), ...args);
}

describe('clusterctl start', () => {
  it('runs all entries, and ends when they have ended', async () => {
    const run = startCase('01-simple');
    expect(await run.ended).toEqual({ code: 0, signal: null });
    // Only the lines of one process have an order.
    expect(run.lines.toSorted((x, y) => x.charCodeAt(0) - y.charCodeAt(0))).toEqual([
      'a | Starting a on port 5000',
      'a | hello from a',
      'a | exited with code 0',
      'bb | Starting bb on port 5100',
      'bb | hello from bb',
      'bb | exited with code 0',
    ]);
    expect(run.stdout.toString()).toMatch(/^\d\d:\d\d:\d\d {2}a \| Starting a on port 5000\n/);
  });

  it('tears no line of a flood', async () => {
    procfile(
      `${[0, 1, 2].map((at) => `p${at}: seq -f 'line %.0f of p${at} abcdefghijklmnopqrstuvwxyz' 1 20000`).join('\n')}\n`,
    );
    const run = clusterctl('start', '-logtime=false');
    await run.ended;
    for (const at of [0, 1, 2]) {
      const lines = run.lines.filter((line) => line.startsWith(`p${at} | line`));
      expect(lines.length).toBe(20_000);
      lines.forEach((line, index) => {
        if (line !== `p${at} | line ${index + 1} of p${at} abcdefghijklmnopqrstuvwxyz`)
          throw new Error(`torn: ${line}`);
      });
    }
  });

  it('shows questions before they are answered, lets watchers keep their standard input, and takes more than ten entries', async () => {
    const watcher = "process.stdin.on('end', () => process.exit(3)).resume(); console.log('watching')";
    const more = Array.from({ length: 11 }, (_, at) => `p${at}: echo ${at}; sleep 60\n`).join('');
    procfile(`ask: printf 'Overwrite? '; sleep 60\njs: "${process.execPath}" -e "${watcher}"\n${more}`);
    const run = clusterctl('start', '--color=always', '--set-ports=false');
    await run.seen(/js \|.*watching/);
    await run.seen(/Overwrite\? /);
    expect((await run.endBy('SIGINT')).code).toBe(0);
    expect(run.stdout.toString()).toContain('terminated by SIGINT');
    expect(run.stdout.toString()).not.toContain('exited with code 3');
    expect(run.stderr).toBe('');
  });

  it('ends all when one has ended, if it is told to', async () => {
    procfile('done: echo done\nweb: sleep 60\n');
    const run = clusterctl('start', '--exit-on-any');
    expect((await run.ended).code).toBe(0);
    expect(run.lines).toEqual(expect.arrayContaining(['done | exited with code 0', 'web | terminated by SIGTERM']));
  });

  it('ends all at once on Ctrl-C, with code 0', async () => {
    const run = startCase('21-term');
    await run.seen(/up/);
    const { code, tookMs } = await run.endBy('SIGINT');
    expect(code).toBe(0);
    expect(tookMs).toBeLessThan(defaultGraceMs);
    expect(run.lines).toEqual(
      expect.arrayContaining(['a | got int', 'a | exited with code 0', 'b | terminated by SIGINT']),
    );
  });

  it('passes SIGTERM on as it does Ctrl-C, each as itself', async () => {
    const run = startCase('22-int');
    await run.seen(/up/);
    expect((await run.endBy('SIGTERM')).code).toBe(0);
    expect(run.lines).toContain('a | got term');
  });

  it('kills what ignores the signals when the grace period is over', async () => {
    const run = startCase('10-stubborn', '--grace', '1s');
    await run.seen(/(?:\| ready\n[\s\S]*){3}/);
    const { code, tookMs } = await run.endBy('SIGINT');
    expect(code).toBe(0);
    expect(tookMs).toBeGreaterThan(950);
    expect(tookMs).toBeLessThan(defaultGraceMs);
    expect(run.lines.filter((line) => line.endsWith('terminated by SIGKILL')).length).toBe(3);
  });

  it('kills at once on the second Ctrl-C', async () => {
    const run = startCase('23-int-twice');
    await run.seen(/(?:\| ready\n[\s\S]*){2}/);
    const { code, tookMs } = await run.endBy('SIGINT', 'SIGINT');
    expect(code).toBe(0);
    expect(tookMs).toBeLessThan(defaultGraceMs);
  });

  it('leaves no background job and no process that made its own session', async () => {
    const run = startCase('11-orphan');
    await run.seen(/up/);
    // The other entry says nothing. A signal that arrives while its shell still starts jobs misses some of them.
    const sleeps = () => run.survivors().filter((line) => /^\d+ sleep 97\d/.test(line));
    // macOS hides the environment of its own programs.
    if (isLinux) await expect.poll(() => sleeps().length).toBe(4);
    const { tookMs } = await run.endBy('SIGINT');
    expect(tookMs).toBeLessThan(defaultGraceMs);
    expect(run.survivors()).toEqual([]);
  });

  it('leaves nothing when it is killed itself', async () => {
    const stray = `${setsid} node -e 'console.log("up"); setInterval(Date, 1e3)'`;
    procfile(`a: ${stray} & sleep 972\nb: (sleep 973 & sleep 974) & echo up; exec sleep 975\n`);
    const run = clusterctl('start');
    await run.seen(/(?:\| up\n[\s\S]*){2}/);
    run.child.kill('SIGKILL');
    await run.ended; // the pipes close when the last process that holds them has ended
    await expect.poll(() => run.survivors(), { timeout: 20_000 }).toEqual([]);
  });

  // Commands that run Node have sockets, others have pipes.
  it.skipIf(!isLinux).each([
    ['SIGINT', 'sleep 977'],
    ['SIGKILL', 'sleep 977'],
    ['SIGINT', 'node -e "setInterval(() => {}, 1e9)"'],
    ['SIGKILL', 'node -e "setInterval(() => {}, 1e9)"'],
  ] as const)(
    'leaves no daemon that has wiped its environment (needs Linux), ended by %s, beside %s',
    async (signal, beside) => {
      procfile(`a: env -i setsid sh -c 'echo pid $$; exec sleep 976' & exec ${beside}\n`);
      const run = clusterctl('start');
      await run.seen(/pid \d+/);
      const pid = /pid (\d+)/.exec(run.stdout.toString())?.[1] ?? '';
      run.child.kill(signal);
      await run.ended;
      // The guard looks through all processes of the machine, twice.
      await expect.poll(() => isRunning(Number(pid)), { timeout: 20_000 }).toBe(false);
    },
  );

  it('does not wait for a guard that is suspended', async () => {
    procfile('web: echo up; exec sleep 60\n');
    const run = clusterctl('start');
    await run.seen(/web \| up/);
    const { guardPid } = run;
    process.kill(guardPid, 'SIGSTOP');
    expect(await run.endBy('SIGINT')).toMatchObject({ code: 0 });
    expect(isRunning(guardPid)).toBe(false);
  });

  it('runs on when the folder of its log history is removed', async () => {
    procfile('web: trap "exit 0" INT; while :; do seq 1 2000; sleep 0.01; done\n');
    const run = runIn({ XDG_STATE_HOME: join(cwd, 'state') }, 'start', '--history-size', '64K');
    await run.seen(/2000/);
    rmSync(join(cwd, 'state'), { recursive: true });
    await run.complained(/warning: the log history of web ends here: \S+: no such file or directory/);
    expect(await run.endBy('SIGINT')).toMatchObject({ code: 0 });
  });

  it('runs without a history and a control where no folders can be made', async () => {
    procfile('web: echo up\n');
    const run = runIn({ XDG_STATE_HOME: '/proc/none', XDG_RUNTIME_DIR: '/proc/none' }, 'start');
    expect(await run.ended).toEqual({ code: 0, signal: null });
    expect(run.stderr).toMatch(/no log history: \S+: no such file or directory/);
    expect(run.stderr).toMatch(/no remote control: \S+: no such file or directory/);
  });

  it('does not wait for a pipe that a stray process holds open', async () => {
    const run = startCase('20-pipeheld');
    const startMs = performance.now();
    await run.ended;
    expect(performance.now() - startMs).toBeLessThan(4_000);
    expect(run.lines).toContain('d | done');
  });

  it('lets the others live when one fails, and says so', async () => {
    procfile('ok: exec sleep 30\nbad: exit 3\n');
    const run = clusterctl('start');
    await run.seen(/bad \| exited with code 3/);
    expect((await run.endBy('SIGINT')).code).toBe(0);
    expect(run.lines).toContain('ok | terminated by SIGINT');
  });

  it('ends all when one fails, if told so, with code 1', async () => {
    const run = startCase('05-exit3', '-exit-on-error', '--set-ports=false');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toBe('clusterctl: bad exited with code 3\n');
  });

  it('exits with the code of its processes, if told so', async () => {
    procfile('a: exit 3\nb: sleep 0.3; exit 5\n');
    const [first, max] = [clusterctl('start', '--exit-code=first'), clusterctl('start', '--exit-code', 'max')];
    expect(await Promise.all([first.ended, max.ended])).toMatchObject([{ code: 3 }, { code: 5 }]);
  });

  it.each([
    ['INT', 'a | got int'],
    ['TERM', 'a | got term'],
    ['same', 'a | got int'],
  ])('stops with %s, if told so', async (signal, words) => {
    const run = startCase('22-int', '--stop-signal', signal);
    await run.seen(/up/);
    expect((await run.endBy('SIGINT')).code).toBe(0);
    expect(run.lines).toContain(words);
  });

  it('stays when all have ended, if told so', async () => {
    procfile('a: true\n');
    const run = clusterctl('start', '--exit-on-stop=false');
    await run.seen(/exited with code 0/);
    expect((await run.endBy('SIGINT')).code).toBe(0);
  });

  it('leaves variables to the shell', async () => {
    procfile(`x: echo 1:$FOO 2:\${FOO} 4:'$FOO' 5:\\$FOO 6:$FOOBAR 7:"$FOO" 8:$PORT\n`);
    const run = runIn({ FOO: 'foo' }, 'start', '-b', '7000');
    await run.ended;
    expect(run.lines).toContain('x | 1:foo 2:foo 4:$FOO 5:$FOO 6: 7:foo 8:7000');
  });

  it('explains what every process really gets', async () => {
    procfile('p: true\nq: true\n');
    writeFileSync(join(cwd, '.env'), 'A=file\nPORT=7000\nPS=x\n');
    writeFileSync(join(cwd, 'clusterctl.yaml'), 'processes: { q: { env: { A: own } } }\n');
    const [foreman, without] = [
      clusterctl('env', '--explain', '--env-rules=foreman'),
      clusterctl('env', '--explain', '--set-ports=false'),
    ];
    await Promise.all([foreman.ended, without.ended]);
    const ofA = '.env:1: A="file" (used, but by q: clusterctl.yaml has it)';
    const [ofPS, own] = ['.env:3: PS="x" (not used: each process has its own)', 'clusterctl.yaml: A="own" (used by q)'];
    expect(foreman.lines).toEqual([ofA, '.env:2: PORT="7000" (used as --base-port)', ofPS, own]);
    expect(without.lines).toEqual([ofA, '.env:2: PORT="7000" (used)', ofPS, own]);
  });

  it('adds what env files say, and stops at one that it cannot read', async () => {
    procfile('p: echo A=$A Z=$Z PORT=$PORT\n');
    writeFileSync(join(cwd, '.env'), 'A="from file"\nZ=file\nPORT=7000\n');
    const [goreman, foreman, explained] = [
      runIn({ Z: 'parent' }, 'start'),
      runIn({ Z: 'parent' }, 'start', '--env-rules=foreman'),
      runIn({ Z: 'parent' }, 'env', '--explain'),
    ];
    await Promise.all([goreman, foreman, explained].map((run) => run.ended));
    expect(goreman.lines).toContain('p | A=from file Z=parent PORT=5000');
    expect(foreman.lines).toContain('p | A=from file Z=file PORT=7000');
    expect(explained.lines).toEqual([
      '.env:1: A="from file" (used)',
      '.env:2: Z="file" (not used: the environment has it)',
      '.env:3: PORT="7000" (not used: each process has its own, from --base-port on)',
    ]);

    writeFileSync(join(cwd, '.env'), 'A="open\n');
    const broken = clusterctl('start');
    expect(await broken.ended).toMatchObject({ code: 2 });
    expect(broken.stderr).toBe('clusterctl: .env:1:3: unterminated string in the value of A (add a ")\n');
    const missing = clusterctl('start', '-env', 'nosuch');
    expect(await missing.ended).toMatchObject({ code: 1 });
    expect(missing.stderr).toContain('clusterctl: nosuch: cannot read this env file');
  });

  it('colours when told to, not in a pipe', async () => {
    procfile('a: echo x\n');
    const [plain, forced, flag, off] = [
      clusterctl('start'),
      runIn({ FORCE_COLOR: '1' }, 'start'),
      runIn({ NO_COLOR: '1' }, 'start', '--color'),
      runIn({ FORCE_COLOR: '1' }, 'start', '--color=never'),
    ];
    await Promise.all([plain, forced, flag, off].map((run) => run.ended));
    expect(plain.stdout.includes('\x1b')).toBe(false);
    expect(off.stdout.includes('\x1b')).toBe(false);
    expect(forced.stdout.toString().replaceAll('\x1b', 'ESC')).toMatch(/ESC\[32m\d\d:\d\d:\d\d a \| ESC\[mx\n/);
    expect(flag.stdout.includes('\x1b[32m')).toBe(true);
  });

  it('speaks JSON to programs', async () => {
    procfile('a: echo out; echo err >&2; exit 3\n');
    const run = clusterctl('start', '--output', 'ndjson');
    await run.ended;
    const records = run.lines.map((line) => JSON.parse(line));
    const pid = expect.any(Number);
    expect(records[0]).toMatchObject({ process: 'a', event: 'starting', text: 'Starting a on port 5000' });
    expect(records).toContainEqual(expect.objectContaining({ process: 'a', pid, stream: 'stdout', line: 'out' }));
    expect(records).toContainEqual(expect.objectContaining({ process: 'a', pid, stream: 'stderr', line: 'err' }));
    expect(records.at(-1)).toMatchObject({ event: 'exited', code: 3, signal: null });
  });

  it('ends its processes when nobody reads its output any more', async () => {
    procfile('a: while :; do echo tick; sleep 0.1; done\nb: exec sleep 60\n');
    const run = clusterctl('start');
    await run.seen(/tick/);
    run.child.stdout?.destroy();
    expect((await run.ended).code).toBe(0);
  });

  it.skipIf(!isLinux)('runs on when the disk under its output is full (needs /dev/full)', async () => {
    procfile('a: echo up; sleep 0.3; echo on > went\n');
    const env = { PATH: process.env['PATH'], XDG_RUNTIME_DIR: cwd, XDG_STATE_HOME: join(cwd, 'state') };
    const options = { cwd, env, extendEnv: false };
    const output = execaSync('/bin/sh', ['-c', '"$0" start 2>&1 >/dev/full', place.installation.bin], options);
    expect(output.stdout).toContain('clusterctl: warning: cannot write to standard output: no space left on device');
    expect(readFileSync(join(cwd, 'went'), 'utf8')).toBe('on\n');
    const program = 'rm went; "$0" start >/dev/full 2>&1; test -e went';
    execaSync('/bin/sh', ['-c', program, place.installation.bin], options);
  });

  it('loses nothing of what a Node program prints right before process.exit()', async () => {
    const program = `console.log('0123456789\\n'.repeat(14_000) + 'why'); process.exit(3)`;
    writeFileSync(join(cwd, 'out.mjs'), program);
    procfile('a: node out.mjs\n');
    const run = clusterctl('start');
    await run.ended;
    expect(run.lines.slice(-2)).toEqual(['a | why', 'a | exited with code 3']);
  });

  it('does not slow its processes while its output is stuck', async () => {
    procfile('a: echo up; head -c 12000000 /dev/zero | tr "\\0" "z" | fold -w 99; echo finished; echo > done\n');
    const run = clusterctl('start', '--history=false', '--timestamps=false');
    await run.seen(/up/);
    run.child.stdout?.pause();
    await expect.poll(() => existsSync(join(cwd, 'done')), { timeout: 20_000 }).toBe(true);
    run.child.stdout?.resume();
    await run.ended;
    expect(run.stdout.toString().match(/z/g)?.length).toBe(12_000_000);
    expect(run.lines.at(-2)).toMatch(/zfinished$/);
  });

  it('waits for a reader that pauses, such as a pager, when all has ended', async () => {
    procfile('a: seq 1 100000; echo > done\n');
    const run = clusterctl('start', '--history=false');
    await run.seen(/a \| 1\n/);
    run.child.stdout?.pause();
    await expect.poll(() => existsSync(join(cwd, 'done')), { timeout: 20_000 }).toBe(true);
    const exited = new Promise((resolve) => run.child.once('exit', () => resolve('has ended')));
    // A terminal that takes nothing gets a second.
    const pause = new Promise((resolve) => setTimeout(resolve, 1_300, 'waits'));
    expect(await Promise.race([exited, pause])).toBe('waits');
    run.child.stdout?.resume();
    await run.ended;
    expect(run.lines.slice(-2)).toEqual(['a | 100000', 'a | exited with code 0']);
  });

  it('ends soon after `clusterctl stop` if nobody reads its output', async () => {
    procfile('a: echo up; seq 1 300000; echo > done; exec sleep 60\n');
    const run = clusterctl('start', '--history=false');
    await run.seen(/a \| up\n/);
    run.child.stdout?.pause();
    await expect.poll(() => existsSync(join(cwd, 'done')), { timeout: 20_000 }).toBe(true);
    const exited = new Promise((resolve) => run.child.once('exit', () => resolve('has ended')));
    // `stop` itself gives up after 5 s.
    expect((await clusterctl('stop').ended).code).toBe(0);
    expect(await Promise.race([exited, new Promise((resolve) => setTimeout(resolve, 200, 'stays'))])).toBe('has ended');
    run.child.stdout?.resume();
  });

  it('ends its processes while its output is stuck', async () => {
    procfile('a: exec yes\nb: exec sleep 60\n');
    const run = clusterctl('start');
    await run.seen(/y\n/);
    run.child.stdout?.pause();
    // Nothing reads the pipe any more, and `yes` fills it in no time.
    const { stdout } = run.child;
    const room = (): number => (stdout?.readableHighWaterMark ?? 0) - (stdout?.readableLength ?? 0);
    await expect.poll(room, { timeout: 20_000 }).toBeLessThanOrEqual(0);
    const startMs = performance.now();
    run.child.kill('SIGINT');
    await new Promise((resolve) => run.child.once('exit', resolve));
    expect(performance.now() - startMs).toBeLessThan(4_000);
    run.child.stdout?.resume();
    await run.ended;
  });

  it.each([
    [
      'missing',
      undefined,
      1,
      'Procfile: no such file: create it, name another with -f, or start a cluster without one',
    ],
    ['empty', '# nothing here\n', 1, 'Procfile: no valid entry: write a line such as `web: node server.js`'],
    ['broken', 'ok: true\nweb: a\0b\n', 2, 'Procfile:2:7: a command cannot contain a NUL byte (is this a Procfile?)'],
  ])('says what is wrong with a Procfile that is %s', async (_, text, code, message) => {
    if (text !== undefined) procfile(text);
    const run = clusterctl('start');
    expect((await run.ended).code).toBe(code);
    expect(run.stderr).toContain(`clusterctl: ${message}`);
    expect(run.lines).toEqual([]);
  });

  it('says which name it does not know', async () => {
    const run = startCase('01-simple', 'nosuch');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toBe('clusterctl: unknown proc: nosuch (entries: a, bb)\n');
  });

  it('fails if nothing could start', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: nosuch --flag\nb: exit 3\n');
    writeFileSync(join(cwd, 'clusterctl.yaml'), 'processes: { b: { ready: { log: up } } }\n');
    const run = clusterctl('start', '--set-ports=false');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toBe('clusterctl: no process could be started\n');
  });
});

describe('a generated cluster', () => {
  const probe = `exec etcd\n`;

  it('tells each member its name, ports, folder and the cluster, the same at every start', async () => {
    const shim = join(cwd, 'tools');
    mkdirSync(shim);
    writeFileSync(join(shim, 'etcd'), '#!/bin/sh\nenv | grep ^ETCD_ | sort\n', { mode: 0o755 });
    procfile(`etcd: ${probe}`);
    const envOf = async (...args: string[]) => {
      const run = clusterctl('start', '--etcd', 'tools', ...args);
      expect((await run.ended).code).toBe(0);
      return run.lines.filter((line) => line.includes('ETCD_')).sort();
    };
    // Between two runs, a cluster of another test could take the usual ports.
    const port = await freeClientPort(3);
    const first = await envOf('--members', '3', '--client-port', `${port}`);
    expect(first.filter((line) => line.startsWith('etcd2 | ')).map((line) => line.slice(8).split('=')[0])).toEqual([
      'ETCD_ADVERTISE_CLIENT_URLS',
      'ETCD_DATA_DIR',
      'ETCD_INITIAL_ADVERTISE_PEER_URLS',
      'ETCD_INITIAL_CLUSTER',
      'ETCD_INITIAL_CLUSTER_STATE',
      'ETCD_INITIAL_CLUSTER_TOKEN',
      'ETCD_LISTEN_CLIENT_URLS',
      'ETCD_LISTEN_PEER_URLS',
      'ETCD_NAME',
    ]);
    expect(first).toContain(`etcd2 | ETCD_DATA_DIR=${join(cwd, '.clusterctl', 'etcd2')}`);
    expect(await envOf('-m', 'etcd=3')).toEqual(first);
    expect(await envOf('--members', '3', 'etcd2')).toEqual(first.filter((line) => line.startsWith('etcd2')));
    mkdirSync(join(cwd, '.clusterctl', 'etcd1'));
    const grown = clusterctl('start', '--members', '5', '--etcd', 'tools');
    expect((await grown.ended).code).toBe(1);
    expect(grown.stderr).toContain('has the members etcd1, etcd2, etcd3, not etcd1, etcd2, etcd3, etcd4, etcd5');
    mkdirSync(join(cwd, '.clusterctl/etcd1/member'));
    const renewed = clusterctl('start', '--members', '5', '--fresh', '--etcd', 'tools');
    const { code } = await renewed.ended;
    const deleting = `clusterctl: --fresh: deleting ${join(cwd, '.clusterctl/etcd1/member')}\n`;
    expect([renewed.stderr, code]).toEqual([deleting, 0]);
  });

  it('says which of its ports is in use', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    mkdirSync(join(cwd, '.clusterctl'));
    const members = [{ name: 'etcd1', clientPort: port, peerPort: 1 }];
    writeFileSync(join(cwd, '.clusterctl/clusters.json'), JSON.stringify({ etcd: { token: 't', members } }));
    const run = clusterctl('start', '--members', '1');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toContain(`port ${port} of etcd1 is in use`);
    server.close();
  });

  it('does not touch a damaged state file', async () => {
    mkdirSync(join(cwd, '.clusterctl'));
    writeFileSync(join(cwd, '.clusterctl/clusters.json'), '{"etcd": {}}');
    const run = clusterctl('start', '--members', '1');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toContain('clusters.json is damaged');
    expect(readFileSync(join(cwd, '.clusterctl/clusters.json'), 'utf8')).toBe('{"etcd": {}}');
  });

  it('uses the bundled etcd by default and says which it uses', async () => {
    const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const listen = `--listen-client-urls ${urls[0]} --listen-peer-urls ${urls[1]}`;
    procfile(`e: etcd ${listen}\nother: true\n`);
    const run = clusterctl('start');
    await run.ended;
    expect(run.lines).toContain(`e | etcd is ${join(place.installation.folder, 'dist/shims/etcd')} (bundled)`);
    expect(run.lines).toContain(`e | member ${listen}`);
    expect(run.lines.some((line) => line.startsWith('other | etcd is'))).toBe(false);
  });

  it('leaves PATH alone for a system etcd, and refuses one that is not there', async () => {
    procfile('e: echo $PATH; true etcd\n');
    const system = runIn({}, 'start', '--etcd', 'system');
    await system.ended;
    expect(system.lines).toContain(`e | ${process.env['PATH']}`);
    const missing = clusterctl('start', '--etcd', '/no/such/etcd');
    expect((await missing.ended).code).toBe(1);
    expect(missing.stderr).toContain('clusterctl: there is no etcd at /no/such/etcd');
  });
});

describe('the launcher', () => {
  it('prints its version through a symlink in another folder, with nothing but PATH', () => {
    symlinkSync(place.installation.bin, join(cwd, 'first'));
    symlinkSync('first', join(cwd, 'second'));
    const env = { PATH: process.env['PATH'], CDPATH: '/' };
    const run = (program: string, argument: string, folder: string) =>
      execaSync(program, [argument], { cwd: folder, env, extendEnv: false }).stdout;
    expect(run(join(cwd, 'second'), '--version', '/')).toBe(`clusterctl ${version}`);
    expect(run('./second', 'version', cwd)).toBe(`clusterctl ${version}`);
    expect(run('bin/clusterctl', '-v', place.installation.folder)).toBe(`clusterctl ${version}`);
  });

  it('becomes the program: same process', async () => {
    procfile('a: echo $PPID\n');
    const run = clusterctl('start');
    await run.ended;
    expect(run.lines).toContain(`a | ${run.child.pid}`);
  });

  it('says how to build what is not built', async () => {
    mkdirSync(join(cwd, 'bin'));
    writeFileSync(join(cwd, 'bin/clusterctl'), readFileSync(place.installation.bin), { mode: 0o755 });
    const child = spawn(join(cwd, 'bin/clusterctl'), [], { stdio: ['ignore', 'ignore', 'pipe'] });
    let text = '';
    child.stderr.on('data', (chunk) => {
      text += String(chunk);
    });
    const code = await new Promise((resolve) => child.once('close', resolve));
    expect([code, text]).toEqual([1, 'clusterctl: not built: run npm run build\n']);
  });
});

describe('other commands', () => {
  it.each([
    [['check', '-f', join(cases, '18-subset/Procfile')], 0, 'valid procfile detected (web, db, x)\n', ''],
    [['list'], 2, '', 'clusterctl: unknown command list\nDid you mean run list?\n'],
    [['strat'], 2, '', 'clusterctl: unknown command strat\nDid you mean start?\n'],
    [['start', '--mebmers', '3'], 2, '', 'clusterctl: unknown flag --mebmers: did you mean --members?\n'],
    [['start', '--members', '3', '-f', 'x'], 2, '', 'clusterctl: --members makes a cluster without a Procfile'],
  ])('%j', async (args, code, stdout, stderr) => {
    const run = clusterctl(...args);
    expect((await run.ended).code).toBe(code);
    expect(run.stdout.toString()).toBe(stdout);
    expect(run.stderr.startsWith(stderr)).toBe(true);
  });

  it.each([['help'], ['start', '--help'], ['check']])(
    'says nothing when its reader is gone: %s %s',
    async (...args) => {
      procfile('a: true\n');
      const run = clusterctl(...args);
      run.child.stdout?.destroy();
      expect(await run.ended).toEqual({ code: 0, signal: null });
      expect(run.stderr).toBe('');
    },
  );

  it('helps', async () => {
    for (const args of [[], ['help'], ['--help'], ['start', '-h']]) {
      const run = clusterctl(...args);
      expect((await run.ended).code).toBe(0);
      expect(run.stdout.toString()).toMatch(/^Usage: clusterctl /);
    }
  });
});
