/** What programs see of the tap, of cuts, and of faults on whole processes, as a user who is not root. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { system } from '../../../src/base/system/system.ts';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { UserRuns } from '../../support/faults/user-runs.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';

const runs = new UserRuns();
afterAll(() => runs.remove());

const seed = Number(process.env['PROPERTY_SEED'] ?? 1);
const slowly = { timeout: 180_000 };
const answer = 'db hears 127.0.0.1';

/** Starts the peers web, db (a daemon) and cache, and a process `closed` that does not listen. `tap` is null for a run without a relay. */
async function start(tap: 'on' | 'off' | null, wrapper = '') {
  const [web, db, cache, closed] = await freePorts(4);
  const ready = { log: 'listening' };
  const processes = {
    web: { ready, port: web },
    db: { ready, port: db, pidFile: 'db.pid' },
    cache: { ready, port: cache },
    closed: { port: closed },
  };
  const run = runs.open({
    files: {
      Procfile:
        'web: python3 ../peer.py web\ndb: python3 ../peer.py db daemon\ncache: python3 ../peer.py cache\nclosed: sleep 1000\n',
      'clusterctl.yaml': JSON.stringify({ processes }),
    },
    env: { CLUSTERCTL_TAP: tap ?? 'auto' },
  });
  await run.shell(`${wrapper} ../bin/clusterctl start --detach ${tap === null ? '' : '--links'}`);
  const fault = (line: string) => run.clusterctl(`fault ${line}`);
  const heal = () => fault('heal --all');
  return { ...run, fault, heal, web: run.peer('web'), db: run.peer('db'), cache: run.peer('cache') };
}

describe.skipIf(whyNoTap !== null).concurrent(`on Linux${whyNoTap ?? ''}`, slowly, () => {
  let withoutTap: readonly string[];
  const mixture = async ({ web }: Awaited<ReturnType<typeof start>>) =>
    ((await web('mixture', seed, 400, 'db')) as unknown[]).map((one) => JSON.stringify(one));

  beforeAll(async () => {
    await execa('cc', ['-o', 'other-kernel', 'other-kernel.c'], { cwd: runs.home });
    await using run = await start(null);
    withoutTap = await mixture(run);
    expect(withoutTap.join()).toContain(answer);
    // This fills the cache, so that the runs below do not all compile.
    await runs.open({ files: { Procfile: 'one: true\n' } }).clusterctl('start --links');
  }, slowly.timeout);

  it('the tap changes nothing until there is a cut, and nothing crosses one', async () => {
    await using run = await start('on');
    expect(await mixture(run)).toEqual(withoutTap);
    await run.web('open', 'quiet', 'db');
    await run.web('ask', 'quiet');
    expect(await run.fault('partition --link web=db')).toMatch(/^f1: cut: web and db \(after \d+ ms\)$/);
    await run.db('arrivals');
    expect(await run.web('mixture_at_once', seed, 100, 'db')).toEqual([]);
    expect(await run.db('mixture_at_once', seed, 30, 'web')).toEqual([]);
    expect(await run.web('open_until_alarm', 'db')).toBe('silence');
    expect([await run.db('arrivals'), await run.web('arrivals')]).toEqual([[], []]);
    expect(await mixture({ ...run, web: run.cache })).toEqual(withoutTap);
    await run.heal();
    expect(await mixture(run)).toEqual(withoutTap);
  });

  it('blocking calls survive signals before Linux 5.19', async () => {
    await using run = await start('on', '../other-kernel old');
    const isBlocking = (line: string) => line.includes('"blocking ');
    expect((await mixture(run)).filter(isBlocking)).toEqual(withoutTap.filter(isBlocking));
  });

  it('without pidfd_getfd, sockets behave as without the tap, and a cut says that it misses UDP', async () => {
    await using run = await start('on', '../other-kernel docker');
    expect(await mixture(run)).toEqual(withoutTap);
    expect(await run.fault('partition --link web=db')).toContain('; UDP to web, db is not hit');
    expect(await run.web('open_until_alarm', 'db')).toBe('silence');
  });

  it.each([
    ['on', ['web=db', 'web>db', 'db>web'], ''],
    ['on', ['db>web'], '../other-kernel docker'],
    ['off', ['web=db'], ''],
  ] as const)('with the tap %s, keep-alives and TCP_USER_TIMEOUT fire across %s %s', async (tap, links, wrapper) => {
    await using run = await start(tap, wrapper);
    const hosts = tap === 'on' ? ((await run.web('hosts')) as string[]) : ['127.0.0.1'];
    for (const link of links) {
      for (const key of ['busy', ...hosts]) {
        await run.web('open', key, 'db', key === 'busy' ? hosts[0] : key);
        await run.web('ask', key);
      }
      await run.fault(`partition --link '${link}'`);
      await run.db('arrivals');
      await run.web('user_timeout', 'busy');
      await run.web('send', 'busy', 'late');
      await run.web('begin', 'new', 'db');
      for (const host of hosts) await run.web('keep_alive', host);
      for (const key of ['busy', ...hosts]) expect(await run.web('receive', key), `${link} ${key}`).toBe('ETIMEDOUT');
      expect(await run.web('finish', 'new', 0)).toBe('silence');
      expect(await run.db('arrivals')).toEqual(link === 'db>web' ? ['late'] : []);
      await run.heal();
      expect(await run.web('finish', 'new', 60)).toBe('connected');
    }
  });

  it('--mode hold acknowledges everything, and bytes survive both kinds of cut', async () => {
    await using run = await start('on');
    await run.web('open', 'old', 'db');
    await run.fault('partition --link web=db --mode hold');
    await run.web('open', 'new', 'db');
    await run.web('user_timeout', 'new');
    expect(await run.web('ask', 'new', 2.5)).toBe('silence');
    await run.fault('partition --link web=db');
    await run.web('send', 'old', 'late');
    await run.heal();
    expect([await run.web('receive', 'new'), await run.web('receive', 'old', 60)]).toEqual([answer, answer]);
  });

  it('a server that dies behind a cut leaves a half-open connection, and comes back behind the cut', async () => {
    await using run = await start('on');
    await run.web('open', 'old', 'db');
    await run.web('ask', 'old');
    await run.fault('partition --isolate db');
    await run.fault('restart db');
    await run.clusterctl('wait db');
    expect(await run.web('mixture_at_once', seed, 30, 'db')).toEqual([]);
    await run.fault('kill db');
    await run.web('begin', 'new', 'db');
    await run.fault('heal f1');
    expect(await run.web('finish', 'new', 60)).toBe('ECONNREFUSED');
    expect(await run.web('receive', 'old', 0.5)).toBe('silence');
    await run.web('keep_alive', 'old');
    expect(await run.web('receive', 'old')).toBe('ECONNRESET');
  });

  it('a cut of one direction of UDP is effective, and faults name what they miss', async () => {
    await using run = await start('on');
    await run.web('open', 'udp', 'db', '127.0.0.1', 'udp');
    expect(await run.fault("partition --link 'db>web'")).toContain('no effect observed');
    expect(await run.web('ask', 'udp', 1)).toBe('silence');
    await until(async () => /after \d/.test(await run.fault('list')), { everyMs: 200 });
    expect(await run.db('arrivals')).toEqual(['question']);
    await run.heal();
    expect(await run.web('ask', 'udp')).toBe(answer);
    expect(await run.fault("delay 1ms --link 'web>db'")).toContain('; UDP to db is not hit');
    await run.web('open', 'tcp', 'db');
    await run.web('touch_unix_socket', 'db');
    for (const peer of [run.web, run.db]) await peer('share_udp_port', 'closed');
    await run.cache('hide');
    expect(await run.fault('partition --isolate db')).toMatch(
      /; multicast .* not hit; web still reaches db at the unix socket \S+db.orders; the tap cannot see process \d+ of cache/,
    );
  });

  it('a scenario watches until TCP has retransmitted what its cut has dropped', async () => {
    const files = {
      Procfile: 'db: node db.cjs\nweb: node web.cjs',
      'clusterctl.yaml': 'processes: { db: { ready: port }, web: { dependsOn: [db], ready: { log: connected } } }',
      'db.cjs': `require('net').createServer((socket) => socket.resume().on('error', () => {})).listen(process.env.PORT);`,
      'web.cjs': `const socket = require('net').connect(process.env.CLUSTERCTL_PORT_DB, '127.0.0.1', () => console.log('connected'));
        setInterval(() => socket.write('x'), 50);`,
      // TCP retransmits after about 6 s, and then after 13 s.
      's.yaml': 'cluster: { procfile: Procfile }\nsteps: [{ fault: partition --link web=db, for: 8s }]',
    };
    expect(await runs.open({ files }).clusterctl('chaos run s.yaml')).toMatch(
      /TCP retransmits .* on web → db.*^passed/ms,
    );
  });

  it('a cut hits only its own server at a shared port', async () => {
    await using run = await start('on');
    for (const peer of [run.db, run.cache]) await peer('share_port', 'closed');
    expect(await run.web('who_answers', 'closed', 40)).toEqual(['cache', 'db']);
    for (const [cut, other] of [
      ['db', 'cache'],
      ['cache', 'db'],
    ]) {
      await run.fault(`partition --isolate ${cut} --mode refuse`);
      expect(await run.web('who_answers', 'closed', 40)).toEqual(['ECONNREFUSED', other]);
      await run.heal();
    }
  });

  it('cached programs that do not run are compiled anew', async () => {
    const run = runs.open({ files: { Procfile: 'one: true\n' }, env: { CLUSTERCTL_TAP: 'on' } });
    await run.shell('cp -a ../.cache cache');
    const cache = join(run.cwd, 'cache/clusterctl/code');
    const files = readdirSync(cache).flatMap((name) =>
      /^(?:tap|drop|retry\.so)-/.test(name) ? join(cache, name) : [],
    );
    for (const file of files) writeFileSync(file, readFileSync(file).subarray(0, file.includes('/drop-') ? 0 : 1_000));
    expect(await run.shell('XDG_CACHE_HOME=$PWD/cache ../bin/clusterctl start --links 2>&1')).not.toContain('warning');
    expect(files.map((file) => readFileSync(file).length > 1_000)).toEqual([true, true, true]);
  });
});

describe.concurrent('everywhere', slowly, () => {
  it('a cut of a quiet connection is effective, and says where it cannot drop packets', async () => {
    await using run = await start('off');
    await run.web('open', 'quiet', 'db');
    await run.web('ask', 'quiet');
    const output = await run.fault('partition --link web=db');
    expect(output).toMatch(/; UDP to web, db is not hit \(after \d+ ms\)$/);
    expect(output.includes('no packet is dropped')).toBe(whyNoTap !== null);
  });

  it.each(whyNoTap === null ? [null, 'on' as const] : [null])(
    'faults hit children in other sessions, and orphans (tap: %s)',
    async (tap) => {
      await using run = await start(tap);
      for (const name of ['web', 'db']) {
        const leaveGroup = async () => (await run.peer(name)('leave_group')) as number[];
        const pids = await leaveGroup();
        const suspended = () => pids.map((pid) => system.status(pid)?.isSuspended);
        for (const words of [`pause ${name}`, `throttle ${name} 5%`]) {
          await run.fault(words);
          await until(() => suspended().every(Boolean), { everyMs: 20 });
          await run.heal();
          expect(suspended()).toEqual([false, false]);
        }
        pids.push(...(await leaveGroup()));
        await run.fault(`${name === 'web' ? 'kill' : 'stop'} ${name}`);
        await until(() => !pids.some(isAlive), { everyMs: 20 });
      }
    },
  );

  it('a scenario is inconclusive if used-by: has to choose among members', async () => {
    const app = `const urls = process.env.CLUSTERCTL_ENDPOINTS.split(',');
      const watch = (url) => fetch(url + '/v3/watch', { method: 'POST', body: '{"createRequest":{"key":"YQ=="}}' });
      for (const url of urls) (await watch(url)).text().catch(() => {});
      (await import('node:http')).createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');`;
    const scenario = {
      run: { command: 'node app.mjs', ready: 'http://127.0.0.1:$PORT/' },
      load: false,
      steps: [{ fault: 'pause used-by:app', for: '1s' }],
    };
    const run = runs.open({ files: { 'app.mjs': app, 's.yaml': JSON.stringify(scenario) } });
    await expect(run.clusterctl('chaos run s.yaml')).rejects.toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('app uses several members'),
    });
  });
});
