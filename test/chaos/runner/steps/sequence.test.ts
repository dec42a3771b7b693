import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { err, ok } from '../../../../src/base/result.ts';
import { shareWrites, type WriteOptions } from '../../../../src/chaos/load/chosen-writes.ts';
import type { MemberClient } from '../../../../src/chaos/runner/clusters/member-requests.ts';
import { MemberSteps } from '../../../../src/chaos/runner/clusters/member-steps.ts';
import type { StepContext } from '../../../../src/chaos/runner/context/step-context.ts';
import type { Examined, ProgressCheck } from '../../../../src/chaos/runner/steps/progress-check.ts';
import { StepRunner } from '../../../../src/chaos/runner/steps/steps.ts';
import { scheduleOf } from '../../../../src/chaos/scenario/schedule.ts';
import type { Link } from '../../../../src/faults/model/link-backend.ts';
import { formatFault } from '../../../../src/faults/planning/parse.ts';
import type { FaultCommand } from '../../../../src/faults/table.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';
import { FakeCluster, faultsOf } from '../clusters/fake-cluster.ts';

interface Behaviour {
  /** Whether each `elect` in turn is won. */
  readonly victories?: readonly boolean[];
  /** The first `elect` makes this member the leader. */
  readonly winner?: string;
  readonly failsOver?: boolean;
  /** How long each failover in turn takes. */
  readonly failoversMs?: readonly number[];
  /** Each `elect` finds that the leader has not stepped down. The leader steps down this much later. */
  readonly stepDownMs?: number;
  /** Further keys of the sequence, each with a comma. */
  readonly keys?: string;
  readonly acknowledges?: boolean;
  /** The first request deposes its member: `c` then leads a higher term. */
  readonly deposes?: boolean;
  readonly asksDeposed?: boolean;
  readonly electionTimeoutMs?: number;
  /** The writes use so many clients, and get no response, except for the first `refusals`. */
  readonly burst?: { readonly clients: number; readonly refusals?: number };
  /** How many waits for a recovery succeed. The default is all. */
  readonly recoveries?: number;
  /** The links, as `from>to`, that carry traffic all the time. The default is all. */
  readonly busy?: readonly string[];
  /** What each check of progress in turn finds. */
  readonly examined?: Examined[];
  /** Nobody leads at first, and `a` is elected after this time. */
  readonly leaderlessMs?: number;
  /** When the run is interrupted. */
  readonly interruptedMs?: number;
  /** What each link has carried before. */
  readonly sentBefore?: Readonly<Record<string, number>>;
}

const isElect = (words: string): boolean => words.startsWith('elect');

/** `a` leads, and `b` replaces `a` after the first cut, by default in 400 ms. The two swap at each further failover. */
async function play(sequence: string, behaviour: Behaviour = {}) {
  const { victories = [], failsOver = true, acknowledges = true, recoveries = Infinity } = behaviour;
  const { busy, sentBefore = {}, examined = [], failoversMs = [400], stepDownMs, keys = '' } = behaviour;
  let cuts = 0;
  const cluster = new FakeCluster();
  const { clock } = cluster;
  const startMs = clock.now();
  if (behaviour.leaderlessMs === undefined) cluster.elect('a');
  else clock.after(behaviour.leaderlessMs, () => cluster.elect('a'));
  const log: string[] = [];
  const results = [...victories];
  const recoveryWaits: number[] = [];
  const writes: WriteOptions[] = [];
  const sentOn = (link: string) => (sentBefore[link] ?? 0) + (busy?.includes(link) === false ? 0 : clock.now());
  const traffic = async (links: readonly Link[]) =>
    links.reduce((sum, { from, to }) => sum + sentOn(`${from}>${to}`), 0);
  const execute = async (command: FaultCommand) => {
    const words = formatFault(command);
    const failoverMs = command.type === 'partition' && failsOver ? failoversMs[cuts++] : undefined;
    if (failoverMs !== undefined)
      clock.after(failoverMs, () => {
        cluster.set(cuts % 2 === 1 ? 'a' : 'b', { role: 'follower' });
        cluster.elect(cuts % 2 === 1 ? 'b' : 'a');
      });
    const isUndeposed = command.type === 'elect' && stepDownMs !== undefined;
    if (isUndeposed && Number.isFinite(stepDownMs)) clock.after(stepDownMs, () => cluster.elect('b'));
    if (command.type === 'elect' && behaviour.winner && !log.some(isElect)) cluster.elect(behaviour.winner);
    log.push(words);
    const faults = command.type === 'heal' ? [] : faultsOf(words, cluster.participants, clock.now());
    return ok({
      text: '',
      faults,
      ...(command.type === 'elect' && { isElected: results.shift(), election: 'c has voted' }),
      ...(isUndeposed && { isUndeposed }),
    });
  };
  const observer = { ...cluster.run.observer, refreshRoles: async () => {} };
  const interruption = new AbortController();
  if (behaviour.interruptedMs !== undefined) clock.after(behaviour.interruptedMs, () => interruption.abort());
  const context = {
    clock,
    run: {
      ...cluster.run,
      observer,
      everybody: [],
      faults: { execute, faults: () => [], traffic },
    },
    interrupted: interruption.signal,
    lostMembers: [],
    faults: { healed: async () => {}, periods: [], timeline: { records: [] } },
    untilBaseline: async () => {},
    until: async (ms: number) => {
      recoveryWaits.push(ms);
      return recoveryWaits.length > recoveries ? err('a is down') : ok(undefined);
    },
    warn: () => {},
  } as unknown as StepContext;
  let requests = 0;
  const receive = (member: string) => {
    requests++;
    if (requests > 1 || !behaviour.deposes) return;
    cluster.set(member, { role: 'follower' });
    cluster.elect('c');
  };
  const client: MemberClient = {
    async sendWrites(member, count, options) {
      receive(member);
      writes.push(options);
      if (behaviour.burst !== undefined) return sendUnanswered(count, options, behaviour.burst);
      return acknowledges ? { acknowledged: count, error: null } : { acknowledged: 0, error: 'status 421' };
    },
    async sendReads(member) {
      receive(member);
      return { acknowledged: 0, error: acknowledges ? null : 'status 421' };
    },
    async prepareReads() {
      log.push('start the readers');
    },
    restUntil() {},
  };
  const members = new MemberSteps(context, client, behaviour);
  const waiting =
    (text: string) =>
    <T>(run: () => Promise<T>) => {
      log.push(text);
      return run();
    };
  const said: string[] = [];
  const progress = { begin() {}, end() {}, check() {}, say: (sentence: string) => void said.push(sentence) };
  const aroundFault = <T>(_: FaultCommand, run: () => Promise<T>) => waiting('wait for the workload')(run);
  const watched: { atMs: number; withinMs: number; awaited: string | undefined }[] = [];
  const watch: ProgressCheck['watch'] = async (succeeds, withinMs, _, awaited) => {
    watched.push({ atMs: clock.now() - startMs, withinMs, awaited });
    return (await succeeds) ? 'unknown' : (examined.shift() ?? 'unknown');
  };
  const steering = { members, progress: { watch }, around: waiting('wait for the workload') };
  const steps = new StepRunner(context, progress, { aroundFault, steering });
  let isDone = false;
  const done = steps
    .carryOut(scheduleOf(scenarioOf(`steps: [{ ${keys} sequence: [${sequence}] }]`), 1, []))
    .finally(() => {
      isDone = true;
    });
  for (; !isDone; await new Promise(setImmediate)) await clock.advance(50);
  await done;
  const unpassed = steps.results.filter(({ outcome }) => outcome !== 'passed');
  return { watched, log, said, results: steps.results, unpassed, recoveryWaits, writes, requests };
}

function sendUnanswered(
  count: number,
  options: WriteOptions,
  { clients, refusals = 0 }: NonNullable<Behaviour['burst']>,
) {
  const abandoned = once(options.signal, 'abort');
  let sent = 0;
  const write = async () => {
    sent++;
    if (sent > refusals) await abandoned;
    return err('no quorum');
  };
  return shareWrites(count, clients, options, (use) => use(write));
}

const tail = '{ writes: 120, until: appended }';

it('with 8 clients for a tail of 120 writes, the step and the sequence say that only 8 were sent', async () => {
  const { results } = await play(tail, { burst: { clients: 8 } });
  expect(results).toMatchObject([
    { isPartial: true, unsentWrites: 112, detail: expect.stringContaining('b was sent only 8 of 120 writes') },
    { outcome: 'passed', detail: expect.stringMatching(/^reached .*, but with a tail of only 8 of 120 writes$/) },
  ]);
});

it('with a client for each write of a tail, the step says that all 120 were sent', async () => {
  const { results } = await play(tail, { burst: { clients: 128 } });
  expect(results.map(({ detail, isPartial }) => [detail, isPartial])).toEqual([
    ['b was sent 120 writes', undefined],
    [expect.stringMatching(/^reached .* ms$/), undefined],
  ]);
});

it('misses the state if the leader refuses 7 of the 8 writes that were sent', async () => {
  const { unpassed } = await play(tail, { burst: { clients: 8, refusals: 7 } });
  expect(unpassed).toMatchObject([{ detail: expect.stringContaining('b has not taken 7 of 8 writes') }]);
});

const elect = '{ names: { x: follower } }, { fault: elect x, until: elected, say: $x costs $5 }, { fault: pause x }';

it('measures the election timeout, waits once for the workload, and heals in the end', async () => {
  const { log, said, unpassed, results } = await play(elect, { victories: [true] });
  expect(log).toEqual([
    'wait for the workload',
    'partition --only b=c',
    expect.stringMatching(/^heal /),
    expect.stringMatching(/^elect a --election-timeout 4\d\dms$/),
    'pause a',
    'heal --all',
  ]);
  expect([said, unpassed]).toEqual([['a costs $5'], []]);
  expect(results.flatMap(({ observed }) => observed ?? [])).toEqual(['b led term 2', 'c has voted']);
});

it('waits for the end of an unplanned election before it cuts the leader off', async () => {
  const { log, unpassed } = await play(elect, { victories: [true], leaderlessMs: 700 });
  expect([log[1], unpassed]).toEqual(['partition --only b=c', []]);
});

it.each([
  ['{ repeat: 2, do: [{ reads: last }] }', true],
  ['{ reads: last, until: served }', false],
])('before its first step, a sequence with %s starts the client programs for its reads: %s', async (reads, starts) => {
  const { log } = await play(`{ fault: pause c }, ${reads}`, { electionTimeoutMs: 400 });
  expect(log.slice(1, 2)).toEqual([starts ? 'start the readers' : 'pause c']);
});

it('does not make all waits five times as long after one slow failover', async () => {
  const { log, unpassed } = await play(elect, { victories: [true], failoversMs: [2_000, 300, 400] });
  expect(log.filter((words) => words.startsWith('partition'))).toHaveLength(3);
  expect([log.at(-3), unpassed]).toEqual([expect.stringMatching(/^elect \w --election-timeout 4\d\dms$/), []]);
});

it.each<[string, Behaviour, number]>([
  ['never steps down', { keys: 'tries: 6, needs: step-down,', stepDownMs: Infinity }, 1],
  ['steps down late', { keys: 'tries: 6, needs: step-down,', stepDownMs: 600 }, 6],
  ['is refused', { keys: 'tries: 6, needs: step-down,' }, 6],
  ['never steps down, but the sequence does not need that', { keys: 'tries: 6,', stepDownMs: Infinity }, 6],
])('spends only the tries that can succeed if the leader %s', async (_, behaviour, tries) => {
  const { log, unpassed } = await play('{ fault: elect b, until: elected }', behaviour);
  expect(log.filter(isElect)).toHaveLength(tries);
  expect(log.at(-1)).toBe('heal --all');
  expect(unpassed).toMatchObject([{ outcome: 'inconclusive', detail: expect.stringContaining(`in ${tries} tr`) }]);
});

it('starts again after a missed state, with another follower', async () => {
  const { log, unpassed, results } = await play(elect, { victories: [false, true] });
  expect(log.filter((words) => words.startsWith('pause'))).toEqual(['pause c']);
  expect([unpassed, results.at(-1)?.detail]).toEqual([[], expect.stringContaining('reached in try 2')]);
});

it.each<[string, Behaviour, string]>([
  [
    elect,
    { victories: [false, false, false] },
    'not reached in 3 tries: line 1, fault elect x, until elected: c has voted',
  ],
  [elect, { failsOver: false }, 'nobody had replaced a, so the election timeout is unknown'],
  [elect, { recoveries: 0 }, 'not reached: a is down'],
  [elect, { recoveries: 1 }, 'not reached: after the leader was cut off to measure the election timeout, a is down'],
  ['{ wait: c is leader, within: 1 timeout }', {}, 'c is follower in term 1'],
  ['{ writes: 3, to: b }', { acknowledges: false }, 'b has acknowledged 0 of 3 writes (status 421)'],
  ['{ writes: 3, until: acknowledged, within: 1 timeout }', { acknowledges: false }, 'b has acknowledged 0 of 3'],
  ['{ names: { x: voters, y: voters, z: follower } }', {}, 'no follower is left for z: a is follower'],
  ['{ writes: 120, to: c, until: appended }', {}, 'c is follower in term 1'],
  ['{ reads: all, until: served, within: 1 timeout }', { acknowledges: false }, 'b has not served the reads'],
  ['{ wait: b hears c, within: 1 timeout }', { busy: ['b>c', 'a>b'] }, 'c has sent nothing to b'],
  [
    '{ wait: b hears c, within: 1 timeout }, { wait: b hears a }',
    { busy: ['a>b'], sentBefore: { 'c>b': 1e9 } },
    'c has sent nothing to b',
  ],
  ['{ wait: 1ms }, { wait: c campaigns in the term of a, within: 1 timeout }', {}, 'c is follower in term 1'],
])('is inconclusive if %s is never reached', async (sequence, behaviour, detail) => {
  const { unpassed } = await play(sequence, behaviour);
  expect(unpassed).toMatchObject([
    { action: 'sequence', outcome: 'inconclusive', detail: expect.stringContaining(detail) },
  ]);
});

it('passes if the voters refuse a candidate that need not win', async () => {
  const { unpassed } = await play('{ fault: elect c }, { writes: 2, until: acknowledged }, { wait: b hears c }', {
    victories: [false],
  });
  expect(unpassed).toEqual([]);
});

it('does not wait a second time for a recovery that a try has waited for', async () => {
  const { recoveryWaits } = await play('{ wait: c is leader, within: 20s }');
  expect(recoveryWaits.map((ms) => Math.round(ms / 5_000) * 5)).toEqual([30, 30, 10, 10]);
});

it('lets the load rest from writes with alone until the end of the try', async () => {
  const { writes } = await play('{ writes: 1, alone: true }, { writes: 1 }');
  expect(writes.map(({ isAlone, signal }) => [isAlone, signal.aborted])).toEqual([
    [true, true],
    [false, true],
  ]);
});

it.each([
  '{ wait: 100ms }, { wait: b hears c, within: 1 timeout }, { wait: b hears a }',
  '{ names: { x: leader, y: voters } }, { wait: x hears y }',
])('compares each link with its own counter in %s', async (sequence) => {
  expect((await play(sequence, { sentBefore: { 'a>b': 1e9 } })).unpassed).toEqual([]);
});

it('fails, and does not start again, if a wait has met members that are stuck', async () => {
  const stuck = { kind: 'progress', outcome: 'failed', code: 'no-leader', detail: 'nobody leads' } as const;
  const { unpassed, said } = await play('{ wait: c is leader, within: 1 timeout }', { examined: [stuck] });
  expect([unpassed, said]).toMatchObject([[{ action: 'state', outcome: 'failed', detail: 'nobody leads' }], []]);
});

it('repeats awaited writes within the try if the members were only slow', async () => {
  const sequence = '{ writes: 3, until: acknowledged, within: 1ms }';
  const plain = await play(sequence, { acknowledges: false });
  const slow = await play(sequence, { acknowledges: false, examined: ['working'] });
  expect(slow.writes.length - plain.writes.length).toBe(1);
});

it('examines the members if nobody replaces the leader while the election timeout is measured', async () => {
  const examined: Examined[] = ['unknown'];
  const { watched } = await play(elect, { failsOver: false, examined });
  expect(examined).toEqual([]);
  // An examination that began after the timeout would let the members go without a leader for twice the limit.
  const election = watched.find(({ awaited }) => awaited === 'leader');
  expect(election?.withinMs).toBe(30_000);
  expect(election?.atMs).toBeLessThan(10_000);
});

it('sends the writes after the unfinished transfer of transfer.yaml to a member that was elected meanwhile', async () => {
  const file = readFileSync(new URL('../../../../examples/chaos/elections/transfer.yaml', import.meta.url), 'utf8');
  const [, writes] = /--ask a.*?(\{ writes:.*?\})/s.exec(file) ?? [];
  const { results } = await play(`{ names: { a: follower } }, ${writes}`);
  expect(results.map(({ detail }) => detail)).toContain('b acknowledged 3 writes');
});

describe('the two elections of laggard.yaml', () => {
  const file = readFileSync(new URL('../../../../examples/chaos/elections/laggard.yaml', import.meta.url), 'utf8');
  const [lines = ''] = /^ +- \{ fault: elect b --voters c.*?elect c .*?$/ms.exec(file) ?? [];
  const steps = `{ names: { b: follower, c: voters } }, ${JSON.stringify(parse(lines)).slice(1, -1)}`;
  const faultsAfterElect = (log: readonly string[]) => log.slice(log.findIndex(isElect) + 1);

  it('heal all links at once if the laggard has won, so that the laggard can write, and the try does not pass', async () => {
    const { log, unpassed } = await play(steps, { keys: 'tries: 1,', victories: [true, true], winner: 'a' });
    expect(faultsAfterElect(log)).toEqual(['heal --all']);
    expect(unpassed).toMatchObject([{ outcome: 'inconclusive', detail: expect.stringContaining('a is leader') }]);
  });

  it('elect the voter if the laggard was refused', async () => {
    const { log, unpassed } = await play(steps, { keys: 'tries: 1,', victories: [false, true] });
    expect([faultsAfterElect(log), unpassed]).toEqual([[expect.stringMatching(/^elect c /), 'heal --all'], []]);
  });
});

describe.each(['writes: 3, until: acknowledged', 'reads: all, until: served'])('%s at a refusing member', (step) => {
  const sequence = (role: string) => `{ names: { x: ${role} } }, { ${step}, to: x, within: 5s }`;
  const refusing = { acknowledges: false, asksDeposed: false, deposes: true };

  it('with askDeposed: false, ends at the first refusal of a deposed leader, and progress is examined', async () => {
    const stuck = { kind: 'progress', outcome: 'failed', code: 'no-progress', detail: 'stuck' } as const;
    const { requests, unpassed } = await play(sequence('leader'), { ...refusing, examined: [stuck] });
    expect([requests, unpassed]).toMatchObject([1, [{ outcome: 'failed', detail: 'stuck' }]]);
  });

  it('with askDeposed: false, names the successor in the miss', async () => {
    const { said } = await play(sequence('leader'), refusing);
    expect(said[0]).toMatch(/Try 1 has missed its state: b has .*\(status 421\), and c leads term 3\.$/);
  });

  it.each([
    ['without that key', 'leader', { asksDeposed: true }],
    ['while the member still leads', 'leader', { deposes: false }],
    ['if the member has never led', 'follower', {}],
  ])('asks until the timeout %s', async (_, role, change) => {
    const { said } = await play(sequence(role), { ...refusing, ...change });
    expect(said[0]).toMatch(/\(status 421\)\.$/);
  });
});

it.each([
  ['its preparation', 100, [['sequence', 'inconclusive']]],
  [
    'a wait',
    3_000,
    [
      ['names', 'passed'],
      ['state', 'inconclusive'],
    ],
  ],
])('a sequence that is interrupted in %s keeps its steps, and fails none', async (_, interruptedMs, expected) => {
  const { results } = await play('{ names: { x: follower } }, { wait: x is leader, within: 1m }', { interruptedMs });
  expect(results.map(({ action, outcome }) => [action, outcome])).toEqual(expected);
  expect(results.at(-1)?.detail).toBe('the run ended during this step');
});

it.each([
  [[true], 0, 'try 1, with an election timeout of 2 s'],
  [[false, false, true], 1, 'try 3, with an election timeout of 4'],
])('with electionTimeout and the victories %j, measures %i failovers', async (victories, cuts, text) => {
  const { log, results } = await play(elect, { victories, electionTimeoutMs: 2_000 });
  expect(log.filter((words) => words.startsWith('partition'))).toHaveLength(cuts);
  expect(results.at(-1)?.detail).toContain(text);
});
