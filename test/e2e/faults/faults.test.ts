/** Faults on the processes and disks of a real cluster, the commands for them, and what remains of them at the end. */
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { AdminMessage, AdminStatus } from '../../../src/etcd/admin-protocol.ts';
import { AdminClient } from '../../../src/supervisor/etcd/admin-client.ts';
import { TestClient } from '../../support/clients/client.ts';
import { writeProcfile } from '../../support/clusters/procfile.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { stateOf } from '../../support/machine/processes.ts';

const program = join(import.meta.dirname, '../../../bin/clusterctl');
const scratch = mkdtempSync(join(tmpdir(), 'clusterctl-faults-'));
let run: FaultRun;
beforeAll(async () => {
  const procfile = await writeProcfile(scratch, ['etcd', 'etcd', 'etcd'], { entries: ['idle: exec sleep 1000'] });
  // A run that waited for a paused member at its end would reach the timeout of the test.
  writeFileSync(join(scratch, 'clusterctl.yaml'), 'defaults: { grace: 1h }');
  run = await FaultRun.start({ procfile });
});
afterAll(async () => {
  await run.close();
  rmSync(scratch, { recursive: true, force: true });
});

async function put(name: string, key: string, deadlineMs = 10_000): Promise<boolean> {
  const client = new TestClient(run.clientUrl(name));
  const outcome = await client.put(key, 'x', deadlineMs);
  client.close();
  return outcome.ok;
}

async function process(name: string) {
  const found = (await run.status()).processes.find((one) => one.name === name);
  if (found === undefined) throw new Error(`no process ${name}`);
  return found;
}

describe('the admin socket of a member', () => {
  it('is private', () => {
    const { adminFolder: folder } = run;
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    expect(readdirSync(folder).filter((file) => file.endsWith('.sock'))).toEqual(
      run.names.map((name) => `${name}.sock`),
    );
    for (const name of run.names) expect(statSync(join(folder, `${name}.sock`)).mode & 0o777).toBe(0o600);
  });
});

describe('a member', () => {
  it('tells those who watch its admin socket of a new leader at once, without being asked', async () => {
    const clients = run.names.map((name) => {
      const pushed: AdminStatus[] = [];
      const path = join(run.adminFolder, `${name}.sock`);
      const events = {
        onStatus: (status: AdminStatus) => void pushed.push(status),
        onConnected: () => {},
        onGone: () => {},
      };
      const client = new AdminClient(path, events);
      client.open();
      return { client, pushed };
    });
    await run.until('all are connected', async () => clients.every(({ client }) => client.connected));
    await Promise.all(clients.map(({ client }) => client.send({ op: 'status', everyMs: 3_600_000 }, 5_000)));
    const before = (await run.member((await run.leader()) ?? ''))?.memberId;
    await run.inject('move-leader');
    await run.until('all have heard', async () =>
      clients.every(({ pushed }) => !['0', before].includes(pushed.at(-1)?.leader)),
    );
    const roles = clients.flatMap(({ pushed }) => pushed.map(({ role }) => role));
    expect(roles).toContain('candidate');
    expect(roles).toContain('leader');
    for (const { client } of clients) client.close();
  });
});

describe('the messages between members', () => {
  it('are reported to those who ask, and show who voted for whom', async () => {
    const heard: AdminMessage[] = [];
    const clients = run.names.map((name) => {
      const onMessages = (messages: readonly AdminMessage[]) => void heard.push(...messages);
      const events = { onStatus: () => {}, onConnected: () => {}, onGone: () => {}, onMessages };
      const client = new AdminClient(join(run.adminFolder, `${name}.sock`), events);
      client.open();
      return client;
    });
    await run.until('all are connected', async () => clients.every((client) => client.connected));
    await Promise.all(clients.map((client) => client.send({ op: 'messages', on: true }, 5_000)));
    await run.inject('move-leader');
    const leader = (await run.member((await run.leader()) ?? ''))?.memberId;
    const wasGranted = ({ type, to, seen, reject }: AdminMessage) =>
      type === 'MsgVoteResp' && to === leader && seen === 'received' && !reject;
    await run.until('a vote was reported', async () => heard.some(wasGranted));
    expect(heard).toContainEqual(expect.objectContaining({ type: 'MsgTimeoutNow', to: leader, seen: 'received' }));
    const request = heard.find(({ type, seen }) => type === 'MsgVote' && seen === 'sent');
    expect(request).toMatchObject({ from: leader, fate: null, contextBytes: 'CampaignTransfer'.length });
    for (const client of clients) client.close();
  });
});

describe('kill', () => {
  it('ends the leader at once; it stays down until the fault is healed', async () => {
    const leader = (await run.leader()) ?? '';
    const fault = await run.inject('kill', 'leader');
    expect([fault.command, fault.targets]).toEqual([`kill ${leader}`, [leader]]);
    expect(await process(leader)).toMatchObject({ state: 'stopped', exit: { code: null, signal: 'SIGKILL' } });
    await run.until('another leads', async () => (await run.leader()) !== null);
    expect(await run.refusal('kill', leader)).toBe(`${leader} is not running`);
    await run.do('heal', fault.id);
    await run.until('all agree', () => run.agrees());
  });

  it('is healed by whoever starts the process again', async () => {
    const { id } = await run.inject('kill', 'idle');
    expect((await run.status()).faults.map((fault) => fault.id)).toEqual([id]);
    await run.control('start', 'idle');
    await run.until('no fault is left', async () => (await run.status()).faults.length === 0);
  });
});

describe('pause', () => {
  it('suspends a member, shows it, and lets it go on', async () => {
    const { id, targets } = await run.inject('pause', 'follower');
    const [name = ''] = targets;
    const paused = await process(name);
    expect(paused).toMatchObject({ state: 'running', paused: true });
    expect(stateOf(paused.pid)).toBe('T');
    expect(await run.refusal('pause', name)).toBe(`${name} is already paused: resume it first`);
    // The paused member gets its rules when it continues.
    const cut = await run.inject('partition', '--link', run.names.filter((one) => one !== name).join('='));
    expect((await run.do('resume', name)).text).toBe(`${id} healed: \`pause ${name}\` is undone`);
    expect(await process(name)).toMatchObject({ state: 'running', paused: false });
    expect(stateOf((await process(name)).pid)).not.toBe('T');
    expect(await run.refusal('resume', name)).toBe(`${name} is not paused (no process is paused)`);
    await run.do('heal', cut.id);
    await run.until('all agree', () => run.agrees());
  });

  it('does not keep a process from being stopped or restarted', async () => {
    await run.inject('pause', 'idle');
    await run.control('restart', 'idle');
    expect(await process('idle')).toMatchObject({ state: 'running', paused: false });
    expect((await run.status()).faults).toEqual([]);
  });
});

describe('move-leader', () => {
  it('hands leadership to the member that is named, or to any other', async () => {
    const [first = '', second = ''] = run.names;
    await run.inject('move-leader', (await run.leader()) === first ? second : first);
    const heir = (await run.leader()) === first ? second : first;
    const moved = await run.inject('move-leader', heir);
    expect(moved.targets[1]).toBe(heir);
    await run.until(`${heir} leads`, async () => (await run.leader()) === heir);
    await run.inject('move-leader');
    await run.until('another leads', async () => ![null, heir].includes(await run.leader()));
    expect(await run.refusal('move-leader', (await run.leader()) ?? '')).toMatch(/is already the leader/);
    expect((await run.status()).faults).toEqual([]);
  });
});

describe('elect', () => {
  it('is listed while it runs, and ends at Ctrl-C with nobody left paused', async () => {
    const words = ['fault', 'elect', 'follower', '--election-timeout', '1m'];
    const child = execa(program, words, { env: run.variables, reject: false });
    await run.until('it is listed', async () => (await run.do('list')).faults.some(({ type }) => type === 'elect'));
    child.kill('SIGINT');
    expect(await child).toMatchObject({ exitCode: 130, stderr: 'clusterctl: interrupted; the election has ended' });
    expect((await run.do('list')).faults).toEqual([]);
    expect((await run.status()).processes.filter(({ paused }) => paused)).toEqual([]);
    await run.until('all accept writes', async () =>
      (await Promise.all(run.names.map((name) => put(name, 'after-elect', 1_000)))).every(Boolean),
    );
  });
});

describe('disk', () => {
  it('makes the syncs of a member slow, until it is healed', async () => {
    const leader = (await run.leader()) ?? '';
    const others = run.names.filter((name) => name !== leader);
    const slow = await Promise.all(others.map((name) => run.do('disk', name, '--slow', '150ms')));
    const startMs = performance.now();
    expect(await put(leader, 'slow')).toBe(true);
    expect(performance.now() - startMs).toBeGreaterThan(140);
    await run.until('both are seen to work', async () =>
      (await run.status()).faults.every(({ effectiveMs }) => effectiveMs !== null),
    );
    for (const name of others) expect((await run.member(name))?.syncsHit).toBeGreaterThan(0);
    expect((await run.status()).faults.map(({ id }) => id)).toEqual(
      slow.flatMap(({ faults }) => faults.map(({ id }) => id)),
    );
    await run.do('heal', '--all');
    const hits = (await run.member(others[0] ?? ''))?.syncsHit;
    expect(await put(leader, 'fast')).toBe(true);
    expect((await run.member(others[0] ?? ''))?.syncsHit).toBe(hits);
  });

  it('that fails ends the member, again after a start, until it is healed', async () => {
    const leader = (await run.leader()) ?? '';
    const name = run.names.find((one) => one !== leader) ?? '';
    await run.do('disk', name, '--fail', 'EIO');
    expect(await put(leader, 'failing')).toBe(true);
    await run.until(`${name} has ended`, async () => (await process(name)).state === 'stopped');
    expect((await process(name)).exit).toEqual({ code: 1, signal: null });
    // Either the log or the database may be the first to sync.
    await run.until('its log says why', async () => /EIO: i\/o error, f(data)?sync/.test(run.log(name)));
    await run.control('start', name);
    await run.until(`${name} has ended again`, async () => (await process(name)).state === 'stopped');
    await run.do('heal', '--all');
    await run.until('all agree', () => run.agrees());
  });
});

describe('clusterctl fault', () => {
  const cli = (...args: readonly string[]) => run.command(...args);

  it('says what has happened, as text or as JSON, and what is active', async () => {
    const cut = await cli('fault', 'partition', '--isolate', 'leader');
    expect([cut.code, cut.stderr]).toEqual([0, '']);
    expect(cut.stdout).toMatch(/^f\d+: etcd\d is cut off from etcd\d, etcd\d \(after \d+ ms\)\n$/);
    const paused = await cli('fault', 'pause', 'idle', '--json');
    expect(JSON.parse(paused.stdout)).toMatchObject({
      faults: [{ command: 'pause idle', targets: ['idle'], links: [] }],
    });
    const list = await cli('fault', 'list');
    expect(list.stdout).toMatch(/^ID +SINCE +EFFECTIVE +FAULT\nf\d+ +[\d:.]+ +after \d+ ms +etcd\d is cut off from /);
    expect((await cli('run', 'status')).stdout).toMatch(
      /^\*etcd1\n\*etcd2\n\*etcd3\n\*idle \(paused\)\nfault f\d+: etcd/,
    );
    expect((await cli('status')).stdout).toMatch(/^idle +paused .*\nfault f\d+: etcd\d is cut off/m);
    const healed = await cli('fault', 'heal', '--all');
    expect(healed.stdout).toMatch(/^f\d+ healed: `.*etcd.*` is undone\nf\d+ healed: `pause idle` is undone\n$/);
    expect((await cli('fault', 'list')).stdout).toBe('no fault is active\n');
  });

  it('says what is possible, with exit code 2 for words and 1 for what cannot be done', { tags: 'slow' }, async () => {
    expect(await cli('fault', 'partition')).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/^clusterctl: fault partition: missing partition type; the flags are --isolate, /),
    });
    expect(await cli('fault', 'kill', 'nobody')).toEqual({
      code: 1,
      stdout: '',
      stderr:
        'clusterctl: fault kill: there is no process nobody (processes: etcd1, etcd2, etcd3, idle; or leader, follower, random)\n',
    });
    expect(await cli('fault', 'partition', '--isolate', 'idle')).toMatchObject({
      code: 1,
      stderr:
        'clusterctl: fault partition: idle is not an etcd member, so faults on its links need the relay: start the run with --links, or startCluster({ links: true })\n',
    });
    expect(await cli('fault', 'heal', 'f99')).toMatchObject({ code: 1 });
  });
});

describe('the end of a run', () => {
  it('heals what is left, waits for nobody who is paused, and leaves no socket behind', async () => {
    await run.until('there is a leader', async () => (await run.leader()) !== null);
    await run.inject('partition', '--isolate', 'leader');
    await run.inject('pause', 'follower');
    await run.inject('kill', 'idle');
    await run.cluster.close();
    expect(readdirSync(join(run.folder, 'clusterctl'))).toEqual([]);
  });
});
