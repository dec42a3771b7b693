/**
 * Faults on a cluster that runs elsewhere are the user's commands. The faults count only by their effect, and are
 * always healed.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { elsewhere } from '../../support/clusters/elsewhere.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { freePorts } from '../../support/machine/ports.ts';

// Each test runs many commands, one after the other.
vi.setConfig({ testTimeout: 180_000 });

const members = { members: 3, flags: { 'heartbeat-interval': 50, 'election-timeout': 500 } };

it('a scenario breaks the cluster through commands, and judges the history', async () => {
  const { outside, endpoints, faults, run, write } = await elsewhere(members);
  const steps = [
    { fault: 'kill leader' },
    { wait: 'new-leader', expect: { majority: 'accepts' } },
    { fault: 'heal --all' },
    { fault: 'partition --isolate leader', expect: { majority: 'accepts', minority: 'refuses' } },
    { fault: 'heal --all' },
    { fault: 'restart follower' },
    { fault: 'pause random' },
  ];
  const cluster = { endpoints, faults, writePrefix: 'chaos/' };
  const { exitCode, all } = await run(['chaos', 'run', write('a.yaml', { cluster, steps, expect: { lostWrites: 0 } })]);
  expect(exitCode, all).toBe(0);
  expect((await outside.status()).faults).toEqual([]);
});

it('warns of a member that comes back by itself during its kill', async () => {
  const { endpoints, faults, run, write } = await elsewhere({ members: 1 });
  const cluster = { endpoints, faults: { kill: faults.kill } };
  // The step stands in for a service manager.
  const steps = [
    { fault: 'kill etcd1' },
    { run: `MEMBER=etcd1; ${faults.kill.heal}` },
    { wait: 'leader' },
    { wait: '3s' },
  ];
  const { exitCode, all } = await run(['chaos', 'run', write('a.yaml', { cluster, load: false, steps }), '--json']);
  expect([exitCode, all]).toEqual([3, expect.stringContaining('warning: etcd1 came back by itself before its kill')]);
  expect(all).toContain('"code":"member-returned"');
});

it('names `for` if a command outlasts that duration', async () => {
  const { endpoints, run, write } = await elsewhere({ members: 1 });
  const cluster = { endpoints, faults: { stop: { run: 'sleep 2', heal: 'true' } } };
  const steps = [{ fault: 'stop leader', for: '500ms' }];
  const { exitCode, all } = await run(['chaos', 'run', write('a.yaml', { cluster, load: false, steps })]);
  expect([exitCode, all]).toEqual([3, expect.stringContaining('took longer than `for` (500ms)')]);
});

it('commands that do nothing, fail or hang give no green verdict, and are healed', async () => {
  const { endpoints, faults, run, write, cwd } = await elsewhere(members);
  const play = async (name: string, fault: string, lines: object, within = '3s') => {
    const cluster = { endpoints, faults: { [fault.split(' ')[0] ?? '']: lines, within } };
    const { exitCode, all } = await run(['chaos', 'run', write(name, { cluster, load: false, steps: [{ fault }] })]);
    expect(exitCode, all).toBe(3);
    return all;
  };
  const heal = (file: string) => `touch ${file}`;
  expect(
    await Promise.all([
      play('a.yaml', 'kill leader', { run: 'true', heal: heal('a') }),
      play('b.yaml', 'partition --isolate follower', { run: 'true', heal: heal('b') }),
      play('c.yaml', 'stop etcd1', { run: 'echo no such "$MEMBER"; exit 7', heal: heal('c') }),
      play('d.yaml', 'pause etcd1', { run: 'sleep 600', heal: heal('d') }),
    ]),
  ).toEqual([
    expect.stringMatching(/exited with 0, but had no effect within 3 s: etcd\d still answers/),
    expect.stringContaining('still knows a leader'),
    expect.stringContaining('exited with code 7: no such etcd1'),
    expect.stringContaining('timed out after 3 s'),
  ]);
  expect([...'abcd'].filter((file) => !existsSync(join(cwd, file)))).toEqual([]);

  const start = ['start', '--detach', `--endpoints=${endpoints}`];
  await run([...start, `--faults=${write('faults.yaml', { kill: { run: faults.kill.run, heal: 'exit 5' } })}`]);
  expect(await run(['fault', 'kill', 'follower'])).toMatchObject({ exitCode: 0 });
  expect(await run(['fault', 'heal', 'f1'])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('heals kill exited with code 5'),
  });
  expect((await run(['fault', 'list'])).stdout).toContain('is killed');
  expect(await run(['stop'])).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('is not healed') });
});

it('a fault is healed after Ctrl-C and SIGKILL, and a fault that cannot be healed is named with its command', async () => {
  const { outside, endpoints, faults, run, write } = await elsewhere(members);
  const active = async () => (await outside.status()).faults.length;
  const interrupt = async (signal: NodeJS.Signals, kill: object) => {
    const steps = [{ fault: 'kill follower' }, { wait: '10m' }];
    const running = run([
      'chaos',
      'run',
      write('a.yaml', { cluster: { endpoints, faults: { kill } }, load: false, steps }),
    ]);
    await expect.poll(active, { timeout: 60_000 }).toBe(1);
    running.kill(signal);
    return running;
  };
  expect(await interrupt('SIGINT', faults.kill)).toMatchObject({
    exitCode: 130,
    all: expect.stringContaining('everything is healed'),
  });
  expect(await active()).toBe(0);

  await interrupt('SIGKILL', faults.kill);
  await expect.poll(active).toBe(0);

  const { all } = await interrupt('SIGINT', { ...faults.kill, heal: 'false' });
  expect(all).toMatch(/kill etcd\d is not healed; to heal it, run: MEMBER=etcd\d .* sh -c false/);
  expect(all).not.toContain('everything is healed');
});

describe('an entry that only points to an etcd', () => {
  const refusal = { exitCode: 1, stderr: expect.stringContaining('only points to the etcd at') };

  it('takes no fault that would hit only the stand-in', async () => {
    const { endpoints, run, write } = await elsewhere({ members: 1 });
    write('Procfile', 'db: exec sleep 600\n');
    write('clusterctl.yaml', { processes: { db: { etcd: { endpoint: endpoints[0] } } } });
    await run(['start', '--detach']);
    const faults = ['kill leader', 'stop db', 'pause all', 'restart db', 'rolling-restart', 'throttle db 20%'];
    const results = await Promise.all(faults.map((words) => run(['fault', ...words.split(' ')])));
    const reset = await run(['reset']);
    const { stdout } = await run(['status', '--json']);
    await run(['stop']);
    expect(results).toMatchObject(faults.map(() => refusal));
    expect(reset.stderr).toContain('only points to an etcd that runs elsewhere');
    expect(JSON.parse(stdout).processes).toMatchObject([{ state: 'running', restarts: 0 }]);
  });

  it('keeps the library and scenarios from starting, because its etcd is not part of their run', async () => {
    const { endpoints, run, write, cwd } = await elsewhere({ members: 1 });
    write('Procfile', 'db: exec sleep 600\n');
    write('clusterctl.yaml', { processes: { db: { etcd: { endpoint: endpoints[0] } } } });
    const scenario = { cluster: { procfile: 'Procfile' }, load: false, steps: [{ fault: 'kill leader' }] };
    expect(await run(['chaos', 'run', write('a.yaml', scenario)])).toMatchObject({
      exitCode: 3,
      all: expect.stringContaining('declare it under services'),
    });
    await expect(startCluster({ procfile: join(cwd, 'Procfile') })).rejects.toThrow('is already in use');
  });

  it('is told apart from a script that runs an etcd, which takes all faults', async () => {
    const { run, write } = await elsewhere({ members: 1 });
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    write('db.sh', `etcd --listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer}`);
    write('Procfile', 'db: sh db.sh\n');
    write('clusterctl.yaml', { processes: { db: { etcd: { endpoint: client } } } });
    const steps = ['kill db', 'pause db', 'restart db'].flatMap((fault) => [
      { fault },
      { fault: 'heal --all' },
      { wait: 'caught-up', within: '1m' },
    ]);
    const { exitCode, all } = await run([
      'chaos',
      'run',
      write('a.yaml', { cluster: { procfile: 'Procfile' }, load: false, steps }),
    ]);
    expect(exitCode, all).toBe(0);
  });

  it('is found out by its peers if the entry is a tunnel, and is started again', async () => {
    const { endpoints, run, write } = await elsewhere(members);
    const [port] = await freePorts(1);
    const [first, second] = endpoints;
    write(
      'Procfile',
      `near: exec env etcd gateway start --endpoints ${first} --listen-addr 127.0.0.1:${port}\nfar: exec sleep 600\n`,
    );
    const processes = { near: { etcd: { endpoint: `http://127.0.0.1:${port}` } }, far: { etcd: { endpoint: second } } };
    write('clusterctl.yaml', { processes });
    await run(['start', '--detach']);
    const killed = await run(['fault', 'kill', 'near']);
    const { stdout } = await run(['status', '--json']);
    await run(['stop']);
    expect(killed).toMatchObject(refusal);
    expect(JSON.parse(stdout)).toMatchObject({ faults: [], processes: [{ state: 'running' }, { state: 'running' }] });
  });
});
