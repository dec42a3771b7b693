import { describe, expect, it, vi } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { FaultController } from '../../../src/faults/control/controller.ts';
import { Procedures } from '../../../src/faults/control/procedures.ts';
import { memberDisk } from '../../../src/faults/disk/disk.ts';
import type { MemberReport } from '../../../src/faults/elections/contest.ts';
import { memberClients } from '../../../src/faults/etcd/member-clients.ts';
import type { LinkBackend, LinkObservation, LinkRule } from '../../../src/faults/model/link-backend.ts';
import type { FaultProcesses, ProcessHandle } from '../../../src/faults/model/processes.ts';
import { type DiskRule, type FaultTools, type Outcome, success } from '../../../src/faults/model/tools.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import type { FaultPlan } from '../../../src/faults/planning/plan.ts';
import { kindOf } from '../../../src/faults/table.ts';
import type { RunEvent } from '../../../src/supervisor/observe/model.ts';
import { bundledEtcd, liveMember } from '../../support/faults/participants.ts';
import { until } from '../../support/until.ts';

interface Mutable {
  state: ProcessHandle['state'];
  paused: boolean;
  isWanted: boolean;
  starts: number;
}

class FakeProcesses implements FaultProcesses {
  readonly by = new Map<string, Mutable>();
  readonly calls: string[] = [];
  /** What a process waits for when it is started. */
  readonly needed = new Map<string, readonly string[]>();
  /** Whether the cluster is a generated one, whose data faults may change. */
  areGenerated = true;
  onChange: () => void = () => {};
  readonly #killedAt = new Map<string, number>();

  constructor(names: readonly string[]) {
    for (const name of names) this.by.set(name, { state: 'running', paused: false, isWanted: true, starts: 1 });
  }

  #change(name: string, changes: Partial<Mutable>): void {
    this.by.set(name, { ...this.of(name), ...changes });
    this.onChange();
  }

  of(name: string): Mutable {
    const found = this.by.get(name);
    if (found === undefined) throw new Error(`no ${name}`);
    return found;
  }

  all(): readonly ProcessHandle[] {
    return [...this.by].map(([name, { state, paused, isWanted, starts }]) => ({
      name,
      state,
      isWanted,
      wasEndedByFault: this.#killedAt.get(name) === starts,
      ready: state === 'running',
      paused,
      starts,
      isSuspended: () => paused,
      isPartlySuspended: () => paused,
      signal: (signal) => this.calls.push(`${signal} ${name}`),
      pids: () => [],
      needs: () => this.#needs(name),
      endpoint: null,
      cluster: () => ({ token: '', peers: new Set() }),
      adminSocket: null,
      generated: this.areGenerated ? { dataDir: `/data/${name}`, peerUrl: `http://${name}` } : null,
    }));
  }

  #needs(name: string): ReadonlySet<string> {
    return new Set(this.needed.get(name));
  }

  async kill(name: string): Promise<void> {
    this.calls.push(`kill ${name}`);
    this.#killedAt.set(name, this.of(name).starts);
    this.#change(name, { state: 'stopped', isWanted: false });
  }

  /** Ends a process as if it had failed by itself or, if it is not wanted any more, done its task. */
  end(name: string, isWanted = true): void {
    this.#change(name, { state: 'stopped', isWanted });
  }

  setVariables(): () => void {
    return () => {};
  }

  async control(command: 'start' | 'stop' | 'restart', name: string): Promise<Outcome> {
    this.calls.push(`${command} ${name}`);
    if (command === 'start') {
      for (const other of this.#needs(name)) if (this.of(other).state === 'stopped') await this.control('start', other);
    }
    const { starts } = this.of(name);
    this.#change(
      name,
      command === 'stop'
        ? { state: 'stopped', isWanted: false }
        : { state: 'running', starts: starts + 1, paused: false, isWanted: true },
    );
    return success;
  }

  startNewMember(name: string): Promise<Outcome> {
    return this.control('start', name);
  }

  async rollingRestart(): Promise<Outcome> {
    return success;
  }

  pause(name: string): void {
    this.calls.push(`pause ${name}`);
    this.#change(name, { paused: true });
  }

  resume(name: string): void {
    this.calls.push(`resume ${name}`);
    this.#change(name, { paused: false });
  }

  hold(): () => void {
    this.calls.push('hold');
    return () => this.calls.push('release');
  }

  note(name: string, text: string): void {
    this.calls.push(`note ${name}: ${text}`);
  }
}

class FakeLinks implements LinkBackend {
  rules: readonly LinkRule[] = [];
  /** If false, no message passes that the fault could affect. */
  hits = true;
  failure: string | null = null;
  readonly unsupportedNames = new Set<string>();
  #looks = 0;

  supports(name: string): Outcome {
    return this.unsupportedNames.has(name) ? err(`${name} cannot be faulted: do this`) : success;
  }

  async setLinks(rules: readonly LinkRule[]): Promise<Outcome> {
    if (this.failure !== null && rules.length > 0) return err(this.failure);
    this.rules = rules;
    return success;
  }

  async observed(): Promise<readonly LinkObservation[]> {
    this.#looks++;
    return this.rules.map(({ from, to }) => ({ from, to, passed: 0, hit: this.hits ? this.#looks : 0 }));
  }
}

/** `undo` stands for undoing the steps of any fault. */
function setUp(undo: (plan: FaultPlan) => Promise<Outcome> = async () => success) {
  const names = ['a', 'b', 'c'];
  const processes = new FakeProcesses(names);
  const links = new FakeLinks();
  const disks = new Map<string, DiskRule>();
  const events: RunEvent[] = [];
  const power: { lostBytes: number | null } = { lostBytes: 7 };
  let moved: Outcome = success;
  let beginning = async (): Promise<Outcome> => success;
  const reports = new Map<string, MemberReport & { raftIndex: null }>();
  const tools: FaultTools = {
    ...memberClients,
    async reports() {
      const done = await beginning();
      if (!done.ok) throw new Error(done.error);
      return reports;
    },
    steerLinks: (steered): Promise<Outcome> => faults.steerLinks(steered),
    hasOnlyLinks: (): boolean => faults.hasOnlyLinks,
    processes,
    links,
    members: {
      setDisk: async (name, rule) => {
        if (rule === null) disks.delete(name);
        else disks.set(name, rule);
        return success;
      },
      setClock: async () => success,
      async losePower(name) {
        await new Promise(setImmediate);
        return ok(processes.all().some((one) => one.name === name && one.paused) ? null : power.lostBytes);
      },
      rewriteOrders: () => {},
      syncsHit: async (name) => (disks.has(name) ? 5 : 0),
      status: async () => null,
    },
    diskOf: (name) => ok(memberDisk(name, tools.members, processes)),
    newCertificates: () => null,
    giveNewAddress: async () => success,
    chooseRelease: () => ok(() => {}),
    leaderOf: async () => 'a',
    moveLeader: async () => moved,
  };
  // The steps of the faults that last need a real cluster.
  const real = new Procedures(tools);
  const beginSteps = (plan: FaultPlan) => (kindOf(plan.command).lasts ? beginning() : real.begin(plan));
  const endSteps = (plan: FaultPlan) => (kindOf(plan.command).lasts ? undo(plan) : real.end(plan));
  const faults = new FaultController({
    ...tools,
    procedures: { begin: beginSteps, end: endSteps, close: () => {} },
    participants: async () =>
      processes.all().map(({ name, state, paused }) => {
        const etcd = { ...bundledEtcd, isGenerated: processes.areGenerated };
        return liveMember(name, { state, paused, etcd, role: name === 'a' ? 'leader' : 'follower' });
      }),
    random: { below: () => 0 },
    now: () => Date.now(),
    onEvent: (event) => events.push(event),
  });
  processes.onChange = () => faults.reconcile();
  const told = () =>
    events.map((event) =>
      'id' in event ? `${event.type} ${event.id}` : `${event.type} ${'fault' in event ? event.fault.id : ''}`,
    );
  const refuse = (reason: string) => {
    moved = err(reason);
  };
  const begin = (steps: typeof beginning) => {
    beginning = steps;
  };
  return { power, processes, links, disks, faults, told, events, refuse, begin, reports };
}

async function text(faults: FaultController, line: string): Promise<string> {
  const command = parseFault(line.split(' '));
  const done = command.ok ? await faults.execute(command.value) : command;
  return done.ok ? done.value.text : `refused: ${done.error}`;
}

describe('a fault', () => {
  it('emits events when it is injected, takes effect, and is healed', async () => {
    const { faults, links, told, processes } = setUp();
    expect(await text(faults, 'partition --isolate leader')).toMatch(/^f1: a is cut off from b, c \(after \d+ ms\)$/);
    expect(links.rules.map(({ from, to, cut }) => `${from}>${to} ${cut}`)).toEqual([
      'a>b true',
      'a>c true',
      'b>a true',
      'c>a true',
    ]);
    expect(faults.faults()).toMatchObject([{ id: 'f1', command: 'partition --isolate a', targets: ['a'] }]);
    expect(await text(faults, 'list')).toBe('f1: a is cut off from b, c');
    expect(await text(faults, 'heal f1')).toBe('f1 healed: `partition --isolate a` is undone');
    expect([links.rules, faults.faults()]).toEqual([[], []]);
    expect(told()).toEqual(['fault-injected f1', 'fault-effective f1', 'fault-healed f1']);
    expect(processes.calls).toEqual(['note a: fault f1: a is cut off from b, c', 'note a: fault f1: healed']);
  });

  it('replaces an earlier partition --only in one change, and needs no traffic', async () => {
    const { faults, links } = setUp();
    links.hits = false;
    const changes: string[] = [];
    links.setLinks = async (rules) => {
      changes.push(rules.map(({ from, to }) => from + to).join());
      return success;
    };
    expect(await text(faults, 'partition --only a=b')).toMatch(/^f1: only these links are open: a and b \(after/);
    await text(faults, 'partition --only b>c');
    await text(faults, 'partition --only none');
    expect(changes).toEqual(['ac,bc,ca,cb', 'ab,ac,ba,ca,cb', 'ab,ac,ba,bc,ca,cb']);
    expect(faults.faults().map(({ id }) => id)).toEqual(['f3']);
  });

  it('lets an election open the links that partition --only has cut, and no others', async () => {
    const { faults, links, begin, processes } = setUp();
    const cuts = () => links.rules.map(({ from, to }) => from + to).join();
    await text(faults, 'partition --only none');
    const seen: string[] = [];
    let listed = '';
    begin(async () => {
      await faults.steerLinks({ open: [{ from: 'b', to: 'c' }], cut: [] });
      seen.push(cuts());
      seen.push(
        processes
          .all()
          .flatMap(({ name, paused }) => (paused ? name : []))
          .join(),
      );
      listed = await text(faults, 'list');
      return err('enough');
    });
    expect(await text(faults, 'elect all')).toBe('refused: elect does not accept the target all: name one member');
    expect(await text(faults, 'elect b')).toBe('refused: enough');
    expect(listed).toContain('\nf2: b gets the first chance to be elected by c');
    expect(processes.all().filter(({ paused }) => paused)).toEqual([]);
    expect([seen, cuts()]).toEqual([['ab,ac,ba,ca,cb', 'a'], 'ab,ac,ba,bc,ca,cb']);
    links.hits = true;
    await text(faults, 'partition --link c>b');
    expect(await text(faults, 'elect b')).toBe(
      'refused: another fault cuts the link from c to b: heal it, or choose --voters',
    );
  });

  it('does not call a leader elected that has only stayed in its term', async () => {
    const { faults, reports } = setUp();
    reports.set('a', { role: 'leader', term: 2, raftIndex: null });
    reports.set('c', { role: 'pre-candidate', term: 2, raftIndex: null });
    await text(faults, 'partition --only none');
    expect(await faults.execute({ type: 'elect', target: 'a', voters: ['c'], electionTimeoutMs: 10 })).toMatchObject({
      value: {
        isElected: false,
        isUndeposed: true,
        election: 'nobody has voted, because a has not stepped down in term 2',
      },
    });
  });

  it.each(['heal --all', 'heal f1'])('ends an election on %s, and leaves no cut and no pause', async (words) => {
    const { faults, links, begin, processes } = setUp();
    const begun = Promise.withResolvers<void>();
    begin(async () => {
      begun.resolve();
      return success;
    });
    const elected = text(faults, 'elect b --election-timeout 1m');
    await begun.promise;
    expect(await text(faults, words)).toMatch(/^f1 healed: `elect b/);
    expect([links.rules, processes.all().filter(({ paused }) => paused)]).toEqual([[], []]);
    expect(await elected).toBe('refused: it was healed before the election was decided');
    expect(await text(faults, 'list')).toBe('no fault is active');
  });

  it('cuts the power of a paused member', async () => {
    const { faults } = setUp();
    await text(faults, 'pause a');
    const reply = await faults.execute({ type: 'kill', target: 'a', losesUnsynced: true, tearsWal: false });
    expect(reply).toMatchObject({ value: { lostWrites: [{ process: 'a', bytes: 7 }] } });
  });

  it('kills a member that may lose its power later, so that the heal starts it again', async () => {
    const { faults, power, processes } = setUp();
    power.lostBytes = null;
    const reply = await faults.execute({ type: 'kill', target: 'a', losesUnsynced: true, tearsWal: false });
    expect(reply).toMatchObject({ value: { doubt: expect.stringContaining('power failure of a is incomplete') } });
    await text(faults, 'heal --all');
    expect(processes.all()[0]).toMatchObject({ state: 'running', starts: 2 });
  });

  it('is reported as gone if another request heals it meanwhile', async () => {
    const { faults, links, told } = setUp();
    links.hits = false;
    const output = text(faults, 'partition --link a>b');
    await until(() => told().length === 1);
    expect(await text(faults, 'heal --all')).toBe("f1 healed: `partition --link 'a>b'` is undone");
    expect(await output).toBe('f1: cut: a to b (healed before an effect was observed)');
  });

  it('heals when it expires, and the run waits for the process that it stopped', async () => {
    const { faults, told, events, processes } = setUp();
    expect(await text(faults, 'kill a --for 60ms')).toMatch(
      /^f1: a is killed \(SIGKILL\) and stays down for 60ms \(after/,
    );
    const [{ injectedMs = 0, healsMs = 0, command = '' } = {}] = faults.faults();
    expect([command, (healsMs ?? 0) - injectedMs]).toEqual(['kill a --for 60ms', 60]);
    await until(() => processes.calls.includes('release'));
    expect(told().at(-1)).toBe('fault-healed f1');
    expect((events.at(-1)?.atMs ?? 0) - injectedMs).toBeGreaterThanOrEqual(59);
    expect(processes.calls.filter((call) => !call.startsWith('note'))).toEqual([
      'hold',
      'kill a',
      'start a',
      'release',
    ]);
  });

  it('reports the effect of a kill whose process takes longer to exit than --for', async () => {
    const { faults, told, processes } = setUp();
    processes.kill = async (name) => void setTimeout(() => processes.end(name, false), 50);
    expect(await text(faults, 'kill a --for 1ms')).toMatch(/\(after \d+ ms\)$/);
    await until(() => processes.calls.includes('release'));
    expect(told()).toEqual(['fault-injected f1', 'fault-effective f1', 'fault-healed f1']);
  });

  it.each([true, false])('checks a cut that takes longer to apply than --for (traffic: %s)', async (hits) => {
    const { faults, told, processes, links } = setUp();
    const observed = links.observed.bind(links);
    links.hits = hits;
    links.observed = () => new Promise((resolve) => setTimeout(resolve, 20)).then(observed);
    await text(faults, 'partition --isolate a --for 1ms');
    await until(() => processes.calls.includes('release'));
    expect(told().includes('fault-effective f1')).toBe(hits);
  });

  it('on all hits each member that runs, and keeps the run alive until the last one is healed', async () => {
    const { faults, processes } = setUp();
    await text(faults, 'kill b');
    expect(await text(faults, 'kill all')).toMatch(/^f2: a is killed .*\nf3: c is killed .*$/);
    const count = (call: string) => processes.calls.filter((candidate) => candidate === call).length;
    expect(count('hold') - count('release')).toBe(2);
    await text(faults, 'heal --all');
    await until(() => count('hold') === count('release'));
    expect(processes.calls.lastIndexOf('start c')).toBeLessThan(processes.calls.indexOf('release'));
    await text(faults, 'pause all');
    expect(await text(faults, 'resume all')).toMatch(/^f4 healed: .*\nf5 healed: .*\nf6 healed: .*$/);
    expect(await text(faults, 'remove all')).toBe('refused: remove does not accept the target all: name one member');
  });

  it('that is healed early stays healed', async () => {
    const { faults, told, processes } = setUp();
    vi.useFakeTimers();
    await text(faults, 'pause a --for 30ms');
    await text(faults, 'heal f1');
    await text(faults, 'pause a');
    await vi.advanceTimersByTimeAsync(60);
    vi.useRealTimers();
    expect(told().filter((event) => event.startsWith('fault-healed'))).toEqual(['fault-healed f1']);
    expect(processes.of('a').paused).toBe(true);
  });

  it("on a member or its links depends on the member's kind of etcd", async () => {
    const { faults } = setUp();
    const tied = () => ['a', 'b', 'c'].map((name) => faults.faultTiedTo(name)?.id ?? null);
    await text(faults, 'kill c');
    expect(tied()).toEqual([null, null, null]);
    await text(faults, 'partition --link a>b');
    await text(faults, 'disk c --slow 5ms');
    expect(tied()).toEqual(['f2', 'f2', 'f3']);
    await text(faults, 'heal --all');
    expect(tied()).toEqual([null, null, null]);
  });

  it('that paused the leader is ended by resume leader, whoever leads by then', async () => {
    const { faults, processes } = setUp();
    expect(await text(faults, 'resume leader')).toBe('refused: leader is not paused (no process is paused)');
    await text(faults, 'pause leader');
    expect(await text(faults, 'resume follower')).toBe('refused: follower is not paused (paused: a)');
    expect(await text(faults, 'resume leader')).toBe('f1 healed: `pause a` is undone');
    expect(processes.of('a').paused).toBe(false);
  });

  it('is not needed to resume an externally suspended process', async () => {
    const { faults, processes } = setUp();
    processes.of('b').paused = true;
    expect(await text(faults, 'resume b')).toBe('b goes on');
    expect(processes.calls).toEqual(['SIGCONT b']);
  });

  it('that hits nothing is reported as not seen yet, and emits an event when it takes effect', {
    tags: 'slow',
  }, async () => {
    const { faults, links, told } = setUp();
    links.hits = false;
    const output = text(faults, 'partition --link a>b');
    expect(await output).toBe('f1: cut: a to b (no effect observed yet: there has been no traffic on these links)');
    expect(told()).toEqual(['fault-injected f1']);
    links.hits = true;
    await until(() => told().length === 2);
    expect(told()[1]).toBe('fault-effective f1');
    await faults.close();
  });

  it('that cannot be injected leaves nothing behind', async () => {
    const { faults, links, told } = setUp();
    links.failure = 'b did not confirm within 1 s';
    expect(await text(faults, 'partition --isolate a')).toBe('refused: b did not confirm within 1 s');
    expect([faults.faults(), links.rules, told()]).toEqual([[], [], []]);
  });

  it('on data that the run does not own is refused, and does not keep the member down later', async () => {
    const { faults, processes, told } = setUp();
    processes.areGenerated = false;
    const refusal = /^refused: \w+ works only on the data of generated clusters, and c is not a member of one/;
    for (const fault of ['remove c', 'damage c --wal', 'replace c']) expect(await text(faults, fault)).toMatch(refusal);
    expect([faults.faults(), told(), processes.calls]).toEqual([[], [], []]);
  });

  it('stops flapping if it cannot be injected', async () => {
    const { faults, links } = setUp();
    links.failure = 'no cut that drops here';
    vi.useFakeTimers();
    const output = await text(faults, 'partition --isolate a --flap 1s');
    const timers = vi.getTimerCount();
    vi.useRealTimers();
    expect([output, timers]).toEqual(['refused: no cut that drops here', 0]);
  });

  it('on unsupported links is refused with a hint', async () => {
    const { faults, links } = setUp();
    links.unsupportedNames.add('b').add('c');
    expect(await text(faults, 'partition --link b=c')).toBe('refused: b cannot be faulted: do this');
    expect(await text(faults, 'partition --link a=b')).toContain('f1: ');
    expect(await text(faults, 'partition --ring --messages MsgApp')).toBe(
      'refused: a ring needs four members or more: a smaller ring would not cut any link',
    );
    await faults.close();
  });

  it('on a process is undone by a start, and ends when it is undone externally', async () => {
    const { faults, processes, told } = setUp();
    await text(faults, 'kill a');
    await text(faults, 'stop b');
    await text(faults, 'pause c');
    expect(faults.faults().map(({ command }) => command)).toEqual(['kill a', 'stop b', 'pause c']);
    await processes.control('start', 'a');
    await processes.control('restart', 'c');
    expect(faults.faults().map(({ command }) => command)).toEqual(['stop b']);
    await text(faults, 'heal --all');
    expect(processes.of('b').state).toBe('running');
    expect(processes.calls.filter((call) => call.startsWith('start'))).toEqual(['start a', 'start b']);
    expect(told().filter((line) => line.startsWith('fault-healed'))).toEqual([
      'fault-healed f1',
      'fault-healed f3',
      'fault-healed f2',
    ]);
  });

  it('that is healed while its process is still stopping restarts the process', async () => {
    const { faults, processes } = setUp();
    await text(faults, 'stop a');
    processes.of('a').state = 'changing';
    await text(faults, 'heal f1');
    expect(processes.of('a').state).toBe('running');
  });

  it('that limits a member restarts it if the limit made it exit, even if the fault is then refused', async () => {
    const { faults, processes, begin } = setUp();
    await text(faults, 'limit a --files');
    processes.end('a');
    await text(faults, 'heal f1');
    expect(processes.of('a').state).toBe('running');
    begin(async () => {
      processes.end('a');
      return err('no such process');
    });
    expect(await text(faults, 'limit a --memory 1M')).toBe('refused: no such process');
    expect(processes.of('a').state).toBe('running');
  });

  it('that limits a process leaves it down if it has finished its task or was stopped', async () => {
    const { faults, processes } = setUp();
    for (const name of ['a', 'b']) await text(faults, `limit ${name} --files`);
    processes.end('a', false);
    await processes.control('stop', 'b');
    await text(faults, 'disk b --full');
    await text(faults, 'heal --all');
    expect(['a', 'b'].map((name) => processes.of(name).state)).toEqual(['stopped', 'stopped']);
  });

  it('that is instantaneous needs no healing', async () => {
    const { faults, told, refuse } = setUp();
    expect(await text(faults, 'move-leader')).toMatch(/^f1: a hands leadership to b \(after \d+ ms\)$/);
    expect(await text(faults, 'restart c')).toMatch(/^f2: c is restarted/);
    refuse('timed out');
    expect(await text(faults, 'move-leader c')).toBe('refused: timed out');
    expect(faults.faults()).toEqual([]);
    expect(told()).toEqual([
      'fault-injected f1',
      'fault-effective f1',
      'fault-healed f1',
      'fault-injected f2',
      'fault-effective f2',
      'fault-healed f2',
      'fault-injected f3',
      'fault-healed f3',
    ]);
  });
});

describe('several faults', () => {
  it('coexist, and can be healed independently, repeatedly and in any order', async () => {
    const { faults, links, disks } = setUp();
    await text(faults, 'delay 50ms --link a>b');
    await text(faults, 'delay 20ms --link a=b');
    await text(faults, 'disk a --slow 100ms');
    await text(faults, 'disk a --slow 1s --fail EIO');
    const rule = (from: string) => links.rules.find((candidate) => candidate.from === from);
    expect([rule('a')?.delayMs, rule('b')?.delayMs, disks.get('a')]).toEqual([
      70,
      20,
      { slowMs: 1_100, error: 'EIO', isFull: false },
    ]);
    expect(await text(faults, 'heal f1 f4 f1')).toContain('f4 healed: `disk --slow 1s --fail EIO a` is undone');
    expect([rule('a')?.delayMs, rule('b')?.delayMs, disks.get('a')]).toEqual([
      20,
      20,
      { slowMs: 100, error: null, isFull: false },
    ]);
    expect(await text(faults, 'heal f1')).toBe('f1 was healed already');
    expect(await text(faults, 'heal f9')).toBe('refused: there is no fault f9 (active: f2, f3)');
    await text(faults, 'heal --all');
    expect([links.rules, disks.size, await text(faults, 'heal --all')]).toEqual([[], 0, 'no fault is active']);
  });

  it('fail and fill only their target disks', async () => {
    const { faults, disks } = setUp();
    for (const line of ['a --fail EIO', 'a --fail EROFS', 'a --full', 'b --slow 1s'])
      await text(faults, `disk ${line}`);
    expect([...disks.values()]).toEqual([
      { slowMs: 0, error: 'EIO', isFull: true },
      { slowMs: 1_000, error: null, isFull: false },
    ]);
    await faults.close();
  });

  it('are healed once if a request names them twice', async () => {
    const { faults, told } = setUp();
    await text(faults, 'pause a');
    const healed = await faults.execute({ type: 'heal', ids: ['f1', 'f1'] });
    expect(healed).toMatchObject({ value: { text: 'f1 healed: `pause a` is undone' } });
    expect(told().filter((event) => event.startsWith('fault-healed'))).toHaveLength(1);
  });

  it('that keep the same process down start it when the last one is healed', async () => {
    const { faults, processes } = setUp();
    await text(faults, 'kill a');
    await text(faults, 'disk a --fail EIO');
    await text(faults, 'heal f1');
    expect(processes.of('a').state).toBe('stopped');
    await text(faults, 'heal f2');
    expect(processes.of('a').state).toBe('running');
    await processes.control('stop', 'b');
    await text(faults, 'disk b --full');
    await text(faults, 'heal --all');
    expect(processes.of('b').state).toBe('stopped');
  });

  it('stay in effect on the dependencies of a healed process', async () => {
    const { faults, processes } = setUp();
    processes.needed.set('b', ['a']);
    await text(faults, 'kill a');
    await text(faults, 'kill b');
    await text(faults, 'heal f2');
    expect([processes.of('a').state, processes.of('b').state]).toEqual(['stopped', 'running']);
    expect(faults.faults().map(({ id }) => id)).toEqual(['f1']);
  });

  it('are healed even if one of them cannot be', async () => {
    const { faults, links, processes } = setUp();
    await text(faults, 'partition --link a=b');
    await text(faults, 'delay 5ms');
    await text(faults, 'kill c');
    links.failure = 'a did not confirm within 2 s';
    expect(await text(faults, 'heal f1 f3')).toBe('refused: a did not confirm within 2 s');
    expect(processes.of('c').state).toBe('running');
  });

  it('stay active until a member has confirmed that they are lifted, and are not applied again meanwhile', async () => {
    const { faults, links, disks, told } = setUp();
    await text(faults, 'partition --link a=b');
    await text(faults, 'delay 5ms --link b=c');
    await text(faults, 'disk a --slow 1s');
    links.failure = 'a did not confirm within 2 s';
    expect(await text(faults, 'heal f1 f3')).toBe('refused: a did not confirm within 2 s');
    expect([faults.faults().map(({ id }) => id), disks.size]).toEqual([['f1', 'f2'], 0]);
    links.failure = null;
    await text(faults, 'delay 5ms --link a=c');
    expect(links.rules.filter(({ cut }) => cut)).toEqual([]);
    expect(await text(faults, 'heal --all')).toContain('f1 healed: `partition --link');
    expect(told().filter((event) => event === 'fault-healed f1')).toHaveLength(1);
  });

  it('that keep a member from opening connections are lifted first', async () => {
    const order: string[] = [];
    const { faults, links } = setUp(async ({ command: { type } }) => {
      order.push(`${type} with ${links.rules.length} rules`);
      return success;
    });
    await text(faults, 'partition --link a>b');
    await text(faults, 'limit a --files');
    await text(faults, 'throttle b 50%');
    await text(faults, 'heal --all');
    expect(order).toEqual(['limit with 1 rules', 'throttle with 0 rules']);
  });

  it('are healed while another one waits for a quorum, and that one stays active until it is undone', async () => {
    let disarmed: () => void = () => {};
    const { faults, processes, told } = setUp(
      () =>
        new Promise((resolve) => {
          disarmed = () => resolve(success);
        }),
    );
    await text(faults, 'alarm a --nospace');
    await text(faults, 'kill b');
    await text(faults, 'kill c');
    const healed = text(faults, 'heal f1');
    expect(await text(faults, 'heal f2 f3')).toContain('f3 healed: ');
    expect([processes.of('b').state, processes.of('c').state]).toEqual(['running', 'running']);
    expect(faults.faults().map(({ id }) => id)).toEqual(['f1']);
    disarmed();
    expect(await healed).toMatch(/^f1 healed: /);
    expect([faults.faults(), told().at(-1)]).toEqual([[], 'fault-healed f1']);
  });

  it('that cannot be undone when they expire are healed as soon as possible', async () => {
    const answers = [err('no leader'), err('no leader'), success];
    const { faults, processes } = setUp(async () => answers.shift() ?? success);
    vi.useFakeTimers();
    await text(faults, 'alarm a --nospace --for 1s');
    await vi.advanceTimersByTimeAsync(1_500);
    const before = faults.faults().length;
    await vi.advanceTimersByTimeAsync(5_000);
    vi.useRealTimers();
    expect([before, faults.faults(), answers]).toEqual([1, [], []]);
    expect(processes.calls).toEqual([
      'hold',
      expect.stringContaining('note a: fault f1: '),
      'note a: fault f1: healing is incomplete: no leader',
      'release',
      'note a: fault f1: healed',
    ]);
  });

  it('keep a member down until its data is restored', async () => {
    const answers = [err('EIO: i/o error'), success];
    const { faults, processes } = setUp(async () => answers.shift() ?? success);
    await text(faults, 'damage b --wal');
    await processes.kill('b');
    await text(faults, 'kill c');
    expect(await text(faults, 'heal --all')).toBe('refused: EIO: i/o error');
    expect([processes.of('b').state, processes.of('c').state]).toEqual(['stopped', 'running']);
    expect(await text(faults, 'heal --all')).toMatch(/^f1 healed: /);
    expect(processes.of('b').state).toBe('running');
  });

  it('on the data of one member are refused, because they could not be undone separately', async () => {
    const { faults } = setUp();
    await text(faults, 'damage b --wal');
    expect(await text(faults, 'damage b --wipe')).toBe(
      'refused: the data of b are damaged already: heal that fault first',
    );
    await text(faults, 'remove c --force');
    const refusal = 'refused: c is removed from its cluster already: heal that fault first';
    expect(await text(faults, 'remove c --force')).toBe(refusal);
    expect(await text(faults, 'damage c --wal --force')).toBe(refusal);
  });

  it('end with a restart if they belong to the process, or with a new member if it was removed', async () => {
    const { faults, processes } = setUp();
    await text(faults, 'limit a --files');
    await text(faults, 'throttle a 50%');
    await text(faults, 'remove b');
    await processes.control('restart', 'a');
    await processes.control('start', 'b');
    expect(faults.faults().map(({ command }) => command)).toEqual(['throttle a 50%']);
  });

  it('share one listing of the processes when a process changes, and need none if there is no fault', async () => {
    const { faults, processes } = setUp();
    const listings = vi.spyOn(processes, 'all');
    faults.reconcile();
    expect(listings).not.toHaveBeenCalled();
    await text(faults, 'pause all');
    listings.mockClear();
    processes.resume('b');
    expect(listings).toHaveBeenCalledOnce();
    expect(faults.faults().map(({ command }) => command)).toEqual(['pause a', 'pause c']);
  });

  it('are all healed at shutdown without restarting processes, and nothing runs afterwards', async () => {
    const { faults, links, processes } = setUp();
    await text(faults, 'partition --isolate a');
    await text(faults, 'pause b');
    await text(faults, 'kill c');
    await Promise.all([faults.close(), faults.close()]);
    expect([links.rules, faults.faults()]).toEqual([[], []]);
    expect([processes.of('b').paused, processes.of('c').state]).toEqual([false, 'stopped']);
    expect(await text(faults, 'kill a')).toBe('refused: cannot inject a fault while the run is stopping');
  });
});
