/** Tests the observer with etcds that exist only in the tests' answers. */

import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import type { AdminRequest, AdminStatus } from '../../../src/etcd/admin-protocol.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import type { MemberStatus } from '../../../src/etcd/member-status.ts';
import type { RoleSample } from '../../../src/supervisor/observe/claims.ts';
import { leadersIn } from '../../../src/supervisor/observe/cluster-progress.ts';
import type { CallFacts, RunEvent } from '../../../src/supervisor/observe/model.ts';
import type { ObservedProcess } from '../../../src/supervisor/observe/observation.ts';
import { ObservedMember, type Probe } from '../../../src/supervisor/observe/observed-member.ts';
import { Observer } from '../../../src/supervisor/observe/observer.ts';
import { defaultRestart } from '../../../src/supervisor/process/restart-policy.ts';
import type { ProcessSpec } from '../../../src/supervisor/process/spec.ts';
import { cutLinks } from '../../support/faults/fault-links.ts';
import { stateOf } from '../../support/machine/processes.ts';
import { until } from '../../support/until.ts';
import { adminStatus } from './admin-status.ts';

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

function spec(name: string, changes: Partial<ProcessSpec> = {}): ProcessSpec {
  return {
    name,
    entry: name,
    command: 'etcd',
    cwd: '/',
    env: {},
    graceMs: 1_000,
    port: null,
    endpoint: plainEndpoint(`http://${name}`),
    adminSocket: null,
    participant: { name, entry: name, addresses: [] },
    generated: null,
    greeting: [],
    ready: { type: 'started' },
    dependsOn: [],
    restart: defaultRestart,
    stopSignal: null,
    tty: false,
    ...changes,
  };
}

/** Returns a running process, which is that of the test itself unless `pid` is another one. */
function running(of: ProcessSpec, pid = process.pid): ObservedProcess {
  return {
    spec: of,
    pid,
    paused: false,
    state: { type: 'running' },
    wish: null,
    status: () => ({
      name: of.name,
      entry: of.entry,
      state: 'running',
      ready: true,
      paused: false,
      tty: false,
      pid,
      port: null,
      clientUrl: of.endpoint?.url ?? null,
      endpoint: of.endpoint,
      startedAt: new Date(0).toISOString(),
      uptimeMs: 0,
      restarts: 0,
      exit: null,
      outcome: null,
    }),
  };
}

const polled: MemberStatus = {
  memberId: '1',
  clusterId: 'c1',
  version: '3.6.5',
  term: 2,
  leader: '1',
  isLearner: false,
  errors: [],
  raftIndex: 10,
  appliedIndex: 10,
  dbBytes: 100,
  dbInUseBytes: 50,
};

/** Makes an observer whose requests for Status get the answer that `answers` has for their URL. */
function observe(answers: ReadonlyMap<string, MemberStatus>): {
  observer: Observer;
  asked: string[];
  events: RunEvent[];
} {
  const asked: string[] = [];
  const probe: Probe = {
    status: async ({ url }) => {
      asked.push(url);
      const status = answers.get(url);
      return status === undefined ? err({ type: 'other', text: 'nobody there' }) : ok(status);
    },
    alarms: async () => ok([]),
    health: async () => ok(1.23),
    page: async (_, path) =>
      path === '/metrics' ? ok('etcd_network_active_peers{Local="1",Remote="2"} 1\n') : err('no'),
    close: () => {},
  };
  const observer = new Observer({ colourIndexOf: () => 3, openProbe: async () => probe });
  closers.push(() => observer.close());
  const events: RunEvent[] = [];
  return { observer, asked, events };
}

function logLine(text: string, agoMs = 0): Buffer {
  const ts = new Date(Date.now() - agoMs).toISOString();
  return Buffer.from(`{"level":"info","ts":"${ts}","msg":"${text}"}\n`);
}

function identityLine(member: string): Buffer {
  return Buffer.from(
    `{"level":"info","msg":"starting local member","local-member-id":"${member}","cluster-id":"c1"}\n`,
  );
}

describe('Observer', () => {
  it('tells leaders from the log of etcds, and asks nobody who speaks', () => {
    const { observer, asked, events } = observe(new Map());
    observer.follow((event) => events.push(event));
    const [a, b] = [spec('a'), spec('b')];
    observer.started(a, 11);
    observer.started(b, 12);
    observer.logReader('a')(identityLine('1'));
    observer.logReader('b')(identityLine('2'));
    observer.logReader('a')(logLine('1 became candidate at term 2'));
    observer.logReader('a')(logLine('1 became leader at term 2'));
    observer.logReader('b')(logLine('raft.node: 2 elected leader 1 at term 2'));
    observer.exited(a, { code: null, signal: 'SIGKILL' });
    observer.logReader('b')(logLine('2 became leader at term 3'));
    observer.logReader('nobody')(logLine('3 became leader at term 9'));
    expect(events.map((event) => event.type)).toEqual([
      'member-started',
      'member-started',
      'election',
      'leader-changed',
      'member-exited',
      'leader-lost',
      'election',
      'leader-changed',
    ]);
    expect(events.at(-1)).toMatchObject({ from: 'a', to: 'b', term: 3 });
    expect(observer.observation().events).toEqual(events);
    expect(asked).toEqual([]);
  });

  it('keeps what a log says of a cluster that is not known yet, until a status names it', async () => {
    const { observer, events } = observe(new Map([['http://a', polled]]));
    observer.started(spec('a'), 11);
    observer.logReader('a')(logLine('1 became leader at term 2'));
    observer.follow((event) => events.push(event));
    expect(events).toEqual([]);
    await observer.poll();
    expect(events).toMatchObject([{ type: 'leader-changed', from: null, to: 'a', term: 2, cluster: 'c1' }]);
  });

  it('believes a polled leader that says so twice, and asks again soon for that', async () => {
    const { observer, events } = observe(new Map([['http://a', polled]]));
    observer.started(spec('a'), 11);
    const changed = new Promise<RunEvent>((resolve) => observer.follow(resolve));
    await observer.poll();
    expect(observer.observation().events.map((event) => event.type)).toEqual(['member-started']);
    expect(await changed).toMatchObject({ type: 'leader-changed', to: 'a' });
    expect(events).toEqual([]);
  });

  it('looks at everything when it is asked, and knows of links and faults', async () => {
    const [a, b] = [spec('a'), spec('b')];
    const other = { ...polled, memberId: '2', raftIndex: 7 };
    const { observer } = observe(
      new Map([
        ['http://a', polled],
        ['http://b', other],
      ]),
    );
    observer.watch(() => [running(a), running(b), running(spec('web', { endpoint: null }))]);
    observer.started(a, 11);
    observer.started(b, 12);
    observer.record({
      type: 'fault-injected',
      atMs: Date.now(),
      fault: {
        id: 'f1',
        type: 'partition',
        delayMs: null,
        command: 'partition --link a=b',
        text: 'cut',
        targets: ['a'],
        links: cutLinks('a>b'),
        injectedMs: Date.now(),
        effectiveMs: null,
        healsMs: null,
      },
    });
    const { processes, links, faults } = await observer.poll();
    expect(processes.map(({ name, colourIndex, state, member }) => [name, colourIndex, state, member?.role])).toEqual([
      ['a', 3, 'running', 'leader'],
      ['b', 3, 'running', 'follower'],
      ['web', 3, 'running', undefined],
    ]);
    expect(processes[1]?.member).toMatchObject({ lag: [3], healthMs: 1.2, version: '3.6.5' });
    expect(processes[0]?.rssBytes).toBeGreaterThan(1_000_000);
    expect(links[0]).toEqual({ from: 'a', to: 'b', up: true, rttMs: null, faults: ['f1'] });
    expect(faults.map((fault) => fault.id)).toEqual(['f1']);
    observer.record({ type: 'fault-effective', atMs: Date.now(), id: 'f1', afterMs: 5 });
    expect(observer.observation().faults[0]?.effectiveMs).not.toBeNull();
    observer.record({ type: 'fault-healed', atMs: Date.now(), id: 'f1', command: 'partition --link a=b' });
    expect(observer.observation().faults).toEqual([]);
    expect(observer.observation().links[0]?.faults).toEqual([]);
  });

  it('gives the same objects for what has not changed, and calls listeners once a turn', async () => {
    const [a, b] = [spec('a'), spec('b')];
    const { observer } = observe(new Map());
    observer.watch(() => [running(a), running(b)]);
    observer.started(a, 11);
    observer.started(b, 12);
    let calls = 0;
    const called = new Promise<void>((resolve) => {
      closers.push(
        observer.subscribe(() => {
          calls++;
          resolve();
        }),
      );
    });
    const before = observer.observation();
    expect(observer.observation()).toBe(before);
    observer.logReader('a')(identityLine('1'));
    observer.logReader('a')(logLine('1 became follower at term 1'));
    await called;
    const after = observer.observation();
    expect(after).not.toBe(before);
    expect(after.processes[0]).not.toBe(before.processes[0]);
    expect(after.processes[1]).toBe(before.processes[1]);
    expect(after.events).toBe(before.events);
    expect(calls).toBe(1);
  });

  it('does not keep showing a lease on the member that it has left', () => {
    const call = { caller: 'web', server: 'a', connections: 1 };
    let calls: readonly CallFacts[] = [{ ...call, holds: ['lease'] }];
    const observer = new Observer({
      colourIndexOf: () => 3,
      openProbe: () => expect.unreachable(),
      calls: () => calls,
    });
    closers.push(() => observer.close());
    observer.watch(() => []);
    expect(observer.observation().calls).toEqual(calls);
    calls = [call];
    observer.watch(() => []);
    expect(observer.observation().calls).toEqual([call]);
  });

  it('advances `atMs` while a subscriber gets no events', async () => {
    const { observer } = observe(new Map());
    const idle = spec('idle', { endpoint: null });
    observer.watch(() => [{ ...running(idle), pid: 0 }]);
    closers.push(observer.subscribe(() => {}));
    const before = observer.observation();
    await expect.poll(() => observer.observation().atMs, { timeout: 10_000 }).toBeGreaterThan(before.atMs);
    expect(observer.observation().processes).toBe(before.processes);
  });

  it('leaves one that does not answer alone for a while', async () => {
    const member = new ObservedMember(spec('a'), {
      onInput: () => {},
      onFacts: () => {},
      onSample: () => {},
      onMessages: () => {},
    });
    closers.push(() => member.exited());
    const probeOf = (answer: Probe['status']): Probe => ({
      status: answer,
      alarms: async () => err(''),
      health: async () => err(''),
      page: async () => err(''),
      close: () => {},
    });
    member.started(spec('a'));
    expect(member.due).toBe(true);
    await member.poll(probeOf(async () => err({ type: 'other', text: 'nobody there' })));
    expect(member.due).toBe(false);
    await member.poll(probeOf(async () => ok(polled)));
    expect(member.due).toBe(true);
  });

  it('does not take the last applied term in the status of a new leader for the term that it leads', async () => {
    const terms = new Set<number | null>();
    const member = new ObservedMember(spec('a'), {
      onInput() {},
      onFacts() {},
      onSample: ({ leads, term }) => leads && terms.add(term),
      onMessages() {},
    });
    closers.push(() => member.exited());
    const probe: Probe = {
      status: async () => ok({ ...polled, memberId: '1', leader: '1', term: 4 }),
      alarms: async () => ok([]),
      health: async () => ok(1),
      page: async () => err(''),
      close() {},
    };
    member.started(spec('a'));
    member.readLog(Buffer.concat([identityLine('1'), logLine('1 became leader at term 5')]));
    for (let polls = 0; polls < 3; polls++) await member.poll(probe);
    expect([...terms]).toEqual([5]);
  });

  it('confirms the term of a polled leader only after a read through it', async () => {
    const samples: RoleSample[] = [];
    const listener = { onFacts() {}, onInput() {}, onMessages() {}, onSample: (one: RoleSample) => samples.push(one) };
    const member = new ObservedMember(spec('a'), listener);
    member.started(spec('a'));
    closers.push(() => member.exited());
    let [term, hasCommitted] = [2, false];
    const probe: Probe = {
      status: async () => ok({ ...polled, term }),
      async health() {
        if (hasCommitted) term = 3;
        return hasCommitted ? ok(1) : err('no leader');
      },
      alarms: async () => ok([]),
      page: async () => err('no'),
      close() {},
    };
    for (const _ of [1, 2, 3]) await member.poll(probe);
    hasCommitted = true;
    await until(() => member.poll(probe).then(() => samples.some((one) => !one.isTermUnconfirmed)));
    const claims = samples.map((one) => `${one.term}${one.isTermUnconfirmed ? '?' : ''}`);
    expect([...new Set(claims)]).toEqual(['2?', '3?', '3']);
  });

  it('keeps the term of a candidate, whose status has an earlier one', async () => {
    const member = new ObservedMember(spec('a'), { onInput() {}, onFacts() {}, onSample() {}, onMessages() {} });
    closers.push(() => member.exited());
    member.started(spec('a'));
    member.readLog(Buffer.concat([identityLine('1'), logLine('1 became candidate at term 5')]));
    await member.poll({
      status: async () => ok({ ...polled, memberId: '1', leader: '0', term: 4 }),
      alarms: async () => ok([]),
      health: async () => ok(1),
      page: async () => err(''),
      close() {},
    });
    expect(member.facts).toMatchObject({ role: 'candidate', term: 5 });
  });

  it('reads the alarms of one that denies its status, and blames a leader only for checks in its term', async () => {
    const member = new ObservedMember(spec('a'), { onInput() {}, onFacts() {}, onSample() {}, onMessages() {} });
    closers.push(() => member.exited());
    const probe: Probe = {
      status: async () => err({ type: 'noUser', text: 'user name is empty' }),
      alarms: async () => ok(['NOSPACE']),
      health: async () => err('timeout'),
      page: async () => err(''),
      close() {},
    };
    member.started(spec('a'));
    await member.poll(probe);
    const beforeElection = member.checkHealth(probe);
    member.readLog(Buffer.concat([identityLine('1'), logLine('1 became leader at term 3')]));
    await beforeElection;
    expect(member.facts).toMatchObject({ alarms: ['NOSPACE'], role: 'leader', unhealthyTerm: null });
    await member.checkHealth(probe);
    expect(member.facts.unhealthyTerm).toBe(3);
    await member.poll({ ...probe, alarms: async () => ok([]) });
    await member.checkHealth({ ...probe, health: async () => ok(1) });
    expect(member.facts).toMatchObject({ alarms: [], unhealthyTerm: null });
  });

  it('counts the downtime from a fault, but not from one that lets the leader lead on', () => {
    for (const [command, downtimeMs] of [
      ['pause leader', 500],
      ['move-leader b', 0],
      ['stop a', 0],
      ['restart a', 0],
      ['elections', 0],
      ['delay 5ms', 0],
      ['throttle a 50%', 0],
    ] as const) {
      const { observer } = observe(new Map());
      observer.started(spec('a'), 11);
      observer.started(spec('b'), 12);
      observer.logReader('a')(identityLine('1'));
      observer.logReader('b')(identityLine('2'));
      observer.logReader('a')(logLine('1 became leader at term 2', 1_000));
      const injectedMs = Date.now() - 500;
      const [type = ''] = command.split(' ');
      const facts = { id: 'f1', type, delayMs: null, command, text: '', targets: ['a'], links: [] };
      const fault = { ...facts, injectedMs, effectiveMs: null, healsMs: null };
      observer.record({ type: 'fault-injected', atMs: injectedMs, fault });
      observer.logReader('b')(logLine('2 became leader at term 3'));
      const last = observer.observation().events.at(-1);
      const seen = last?.type === 'leader-changed' ? last.downtimeMs : null;
      expect(seen).toBeGreaterThanOrEqual(downtimeMs - 5);
      expect(seen).toBeLessThanOrEqual(downtimeMs + (Date.now() - injectedMs - 500) + 5);
    }
  });

  it('does not take a leader for paused that is only throttled', async () => {
    const child = spawn('sleep', ['600']);
    closers.push(() => child.kill('SIGKILL'));
    const { observer } = observe(new Map([['http://a', polled]]));
    const a = spec('a');
    observer.watch(() => [running(a, child.pid)]);
    observer.started(a, child.pid ?? 0);
    child.kill('SIGSTOP');
    await until(() => stateOf(child.pid) === 'T');
    const facts = { id: 'f1', delayMs: null, command: '', text: '', targets: ['a'], links: [], healsMs: null };
    const fault = {
      ...facts,
      type: 'throttle',
      isSuspending: true as const,
      injectedMs: Date.now(),
      effectiveMs: null,
    };
    observer.record({ type: 'fault-injected', atMs: Date.now(), fault });
    expect((await observer.poll()).processes[0]?.state).toBe('running');
    observer.record({ type: 'fault-healed', atMs: Date.now(), id: 'f1', command: '' });
    expect(observer.observation().processes[0]?.state).toBe('running');
    closers.push(observer.subscribe(() => {}));
    await until(() => observer.observation().processes[0]?.state === 'paused');
  });

  describe('with a leader that was measured while it was suspended', () => {
    /** Resolves when the leader has been resumed, and the observer has no subscriber left. */
    async function afterResume(pausedBy: 'supervisor' | 'signal'): Promise<Observer> {
      const child = spawn('sleep', ['600']);
      closers.push(() => child.kill('SIGKILL'));
      const { observer } = observe(new Map([['http://a', polled]]));
      // `pollRoles` skips the full poll only for members with an admin socket.
      const a = spec('a', { adminSocket: '/nonexistent/a.sock' });
      let paused = pausedBy === 'supervisor';
      observer.watch(() => [{ ...running(a, child.pid), paused }]);
      observer.started(a, child.pid ?? 0);
      observer.logReader('a')(identityLine('1'));
      observer.logReader('a')(logLine('1 became leader at term 2'));
      child.kill('SIGSTOP');
      await until(() => stateOf(child.pid) === 'T');
      const unsubscribe = observer.subscribe(() => {});
      await until(() => observer.observation().processes[0]?.rssBytes !== null);
      unsubscribe();
      child.kill('SIGCONT');
      paused = false;
      observer.changed();
      return observer;
    }

    it('reports the leader as soon as the supervisor resumes it', async () => {
      const observer = await afterResume('supervisor');
      expect(leadersIn(observer.observation())).toEqual(['a']);
    });

    it('detects an external SIGCONT when roles are polled', async () => {
      const observer = await afterResume('signal');
      expect(leadersIn(await observer.pollRoles(300))).toEqual(['a']);
    });

    it('detects an external SIGCONT without a subscriber', async () => {
      const observer = await afterResume('signal');
      await until(() => observer.observation().processes[0]?.state === 'running');
      expect(observer.observation().events.at(-1)).toMatchObject({ type: 'leader-changed', from: 'a', to: 'a' });
    });
  });

  it('never lets the time of events fall', () => {
    const { observer } = observe(new Map());
    const nowMs = Date.now();
    observer.record({ type: 'fault-healed', atMs: nowMs, id: 'f1', command: '' });
    observer.record({ type: 'fault-healed', atMs: nowMs - 500, id: 'f2', command: '' });
    expect(observer.observation().events.map((event) => event.atMs)).toEqual([nowMs, nowMs]);
  });

  it('is never older than its events, even if the clock goes back', () => {
    const { observer } = observe(new Map());
    const laterMs = Date.now() + 300_000;
    observer.record({ type: 'fault-healed', atMs: laterMs, id: 'f1', command: '' });
    expect(observer.observation().atMs).toBe(laterMs);
  });
});

/** Listens on an admin socket like a bundled member. */
class FakeAdmin {
  readonly path: string;
  readonly #folder = mkdtempSync(join(tmpdir(), 'clusterctl-adm-'));
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** Null if the member has not started yet. */
  status: AdminStatus | null = adminStatus({ memberId: '1', leader: '1' });
  readonly asked: AdminRequest[] = [];

  constructor() {
    this.path = join(this.#folder, 'a.sock');
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.on('error', () => {});
      socket.on('data', (chunk) => {
        for (const line of chunk.toString().trim().split('\n')) {
          const request: AdminRequest = JSON.parse(line);
          this.asked.push(request);
          const result = this.status === null ? { ok: false, error: 'not started' } : { ok: true, status: this.status };
          socket.write(`${JSON.stringify({ id: request.id, ...result })}\n`);
        }
      });
    });
    this.#server.listen(this.path);
    closers.push(() => this.close());
  }

  push(status: AdminStatus): void {
    this.status = status;
    for (const socket of this.#sockets) socket.write(`${JSON.stringify({ event: 'status', status })}\n`);
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

describe('Observer of a bundled member', () => {
  it('reports one election if the log is read before the first push', async () => {
    const admin = new FakeAdmin();
    admin.status = null;
    const { observer, events } = observe(new Map());
    observer.follow((event) => events.push(event));
    observer.started(spec('a', { adminSocket: admin.path }), 11);
    await until(() => admin.asked.length > 0, { what: 'the status request' });
    admin.push(adminStatus({ memberId: '1', clusterId: 'c1', role: 'candidate', leader: '0', term: 2 }));
    observer.logReader('a')(Buffer.concat([identityLine('1'), logLine('1 became leader at term 2')]));
    admin.push(adminStatus({ memberId: '1', clusterId: 'c1', role: 'leader', leader: '1', term: 2 }));
    await observer.poll();
    expect(events.map(({ type }) => type)).toEqual(['member-started', 'election', 'leader-changed']);
  });

  it('hears its pushes, and takes them for better than its log', async () => {
    const admin = new FakeAdmin();
    const { observer, asked } = observe(new Map());
    const heard: RunEvent[] = [];
    let wake: () => void = () => {};
    observer.follow((event) => {
      heard.push(event);
      wake();
    });
    const until = async (type: RunEvent['type'], count: number) => {
      while (heard.filter((event) => event.type === type).length < count) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    };
    observer.started(spec('a', { adminSocket: admin.path }), 11);
    await until('leader-changed', 1);
    expect(admin.asked[0]).toMatchObject({ op: 'status', everyMs: 10_000 });
    observer.logReader('a')(logLine('1 became leader at term 7'));
    admin.push(adminStatus({ memberId: '1', role: 'follower', leader: '0', term: 2 }));
    await until('leader-lost', 1);
    admin.push(adminStatus({ memberId: '1', role: 'leader', leader: '1', term: 3 }));
    await until('leader-changed', 2);
    expect(heard.map((event) => ('term' in event ? [event.type, event.term] : event.type))).toEqual([
      'member-started',
      ['leader-changed', 2],
      ['leader-lost', 2],
      ['election', 3],
      ['leader-changed', 3],
    ]);
    expect(asked).toEqual([]);
    await observer.poll();
    expect(admin.asked.at(-1)).toMatchObject({ op: 'status', everyMs: 500 });
  });
});
