/** Faults between processes whose addresses are written into their command lines, through the library, the command line and a scenario. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { until } from '../../support/until.ts';

const program = fileURLToPath(new URL('../../../dist/clusterctl.js', import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-tapped-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

const names = ['a', 'b', 'c', 'd'];
const files = {
  // Each peer listens on a port that no variable names, finds the others in files, and keeps telling them its name.
  'peer.cjs': `const [fs, net, name] = [require('fs'), require('net'), process.argv[2]];
    const file = (one) => __dirname + '/' + one + '.port';
    const server = net.createServer((s) => s.on('error', () => {}).on('data', (text) => console.log('heard ' + text)));
    server.listen(0, () => fs.writeFileSync(file(name), String(server.address().port)));
    setInterval(() => {
      for (const other of ${JSON.stringify(names)}.filter((one) => one !== name && fs.existsSync(file(one))))
        net.connect(Number(fs.readFileSync(file(other))), 'localhost').on('error', () => {}).end(name + ' ' + Date.now()).resume();
    }, 100);`,
  Procfile: names.map((name) => `${name}: node ${cwd}/peer.cjs ${name}\n`).join(''),
  Short: 'one: exit 3\n',
  Ports: 'one: echo one sees $CLUSTERCTL_PORT_TWO\ntwo: echo two has $PORT\n',
  Stubborn: 'one: setsid sleep 1000 & echo pids $PPID $$ $!; wait\n',
  'ring.yaml':
    'cluster: { procfile: Procfile }\nsteps: [{ fault: partition --ring, for: 5s }, { fault: heal --all }]\n',
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);

function clusterctl(words: string, env: Readonly<Record<string, string>> = {}) {
  const options = { cwd, env: { TMPDIR: cwd, ...env }, reject: false, all: true } as const;
  return execa(process.execPath, [program, ...words.split(' ')], options);
}

describe.skipIf(whyNoTap !== null)(`a run under the tap${whyNoTap ?? ''}`, () => {
  let run: FaultRun;
  beforeAll(async () => {
    run = await FaultRun.start({ procfile: join(cwd, 'Procfile'), links: true, env: { CLUSTERCTL_TAP: 'on' } });
    return () => run.close();
  });

  /** Returns the links, such as `ab`, on which a message has arrived that was sent after this time. */
  const heardSince = (sinceMs: number) =>
    names.flatMap((to) => {
      const heard = [...run.log(to).matchAll(/heard (\w) (\d+)/g)].filter(([, , atMs]) => Number(atMs) > sinceMs);
      return [...new Set(heard.map(([, from]) => `${from}${to}`))];
    });

  it.each([
    ['--isolate a', 'bc bd cb cd db dc'],
    ['--halves', 'ab ba cd dc'],
    ['--halves a,c --mode refuse', 'ac bd ca db'],
    ['--bridge a --mode reset', 'ab ac ad ba bc ca cb da'],
    ['--ring', 'ab ad ba bc cb cd da dc'],
    ['--link a>b,c=d', 'ac ad bc bd ca cb da db'], // a handshake needs both directions
    ['--link a>b,c=d --mode hold', 'ac ad ba bc bd ca cb da db'],
  ])('partition %s leaves %s', async (how, left) => {
    await run.inject('partition', ...how.split(' '));
    const cutMs = Date.now();
    // What has passed the cut would have arrived before the third round on the other links.
    await until(() => heardSince(cutMs + 300).length >= left.split(' ').length, { everyMs: 50 });
    expect(heardSince(cutMs).sort().join(' ')).toBe(left);
    await run.cluster.heal();
    const healedMs = Date.now();
    await until(() => heardSince(healedMs).length === 12, { everyMs: 50 });
  });

  it('delays and limits links, also of a process that has come back at another port', async () => {
    await run.cluster.restart('a');
    for (const words of ['delay 10ms', 'rate 1K --member a', 'cut-after 0 --link b>a']) {
      await run.inject(...words.split(' '));
      await run.cluster.heal();
    }
    expect(await run.refusal('loss', '5%')).toMatch(/^loss needs Raft messages/);
  });

  it('shows and pauses the process itself, not its launcher', async () => {
    const [{ pid } = { pid: 0 }] = (await run.status()).processes;
    expect(readFileSync(`/proc/${pid}/cmdline`, 'utf8')).toMatch(/^node\0/);
    await run.inject('pause', 'a');
    await run.cluster.heal();
  });
});

describe.skipIf(whyNoTap !== null)(`--links${whyNoTap ?? ''}`, () => {
  const start = 'start --links --exit-on-error -f Short';

  it('is turned on by a scenario whose fault names no process', async () => {
    const { all, exitCode } = await clusterctl('chaos run ring.yaml');
    expect(all).toContain('links: the tap sends TCP connections between the processes through the relay');
    expect(all).toMatch(/ring: a – b – c – d – a for 5s \(after \d+ ms\)/);
    expect(exitCode).toBe(0);
  });

  it('needs a compiler only once, and without one says what is missed', async () => {
    const [bare, cache] = [join(cwd, 'bare'), join(cwd, 'cache')];
    mkdirSync(bare);
    symlinkSync('/bin/sh', join(bare, 'sh'));
    const without = { XDG_CACHE_HOME: cache, PATH: bare };
    const first = await clusterctl(start, without);
    expect(first.all).toMatch(
      /warning: links: no tap \(it needs a C compiler, cc, on the PATH\): faults hit only .* miss /,
    );
    expect(await clusterctl(start, { ...without, CLUSTERCTL_TAP: 'on' })).toMatchObject({
      all: expect.stringContaining('CLUSTERCTL_TAP is on, but the tap cannot be used: it needs a C compiler'),
      exitCode: 1,
    });
    await clusterctl(start, { XDG_CACHE_HOME: cache });
    expect(readdirSync(join(cache, 'clusterctl/code')).join()).toContain(`tap-${process.arch}-`);
    const cached = await clusterctl(start, without);
    expect(cached.all).toMatch(/links: the tap sends.*exited with (?:code )?3/s);
    expect(cached.exitCode).toBe(first.exitCode);
  });

  it('gives a process the real ports of the others, in the variables that own addresses use', async () => {
    const { all } = await clusterctl('start --links -f Ports');
    expect(all).toContain(`one sees ${/two has (\d+)/.exec(all)?.[1]}`);
  });

  it('refuses a choice that it does not know', async () => {
    expect((await clusterctl(start, { CLUSTERCTL_TAP: 'no' })).all).toContain(
      'CLUSTERCTL_TAP must be auto, on, processes or off, not no',
    );
  });

  it.each(['SIGTERM', 'SIGKILL'] as const)('leaves nothing behind when the supervisor gets %s', async (signal) => {
    const supervisor = clusterctl('start --links -f Stubborn');
    let text = '';
    supervisor.all.on('data', (chunk) => (text += chunk));
    const pids = (await until(() => /pids (\d+) (\d+) (\d+)/.exec(text))).slice(1).map(Number);
    supervisor.kill(signal);
    await supervisor;
    await until(() => !pids.some(isAlive), { everyMs: 20 });
    expect(text).not.toContain('still running');
  });
});
