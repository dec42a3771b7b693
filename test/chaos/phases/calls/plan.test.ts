import { describe, expect, it } from 'vitest';
import { regularSites, sitesOf, type Trace } from '../../../../src/chaos/call-sites.ts';
import { callDiagram } from '../../../../src/chaos/evidence/call-diagram.ts';
import { faultsOf, SweepPlan, termsOf } from '../../../../src/chaos/phases/calls/plan.ts';
import { sequenceOf } from '../../../../src/chaos/result/call-sequence.ts';
import type { ExplorePlan } from '../../../../src/chaos/scenario/scenario.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import type { TracedCall } from '../../../../src/faults/model/call.ts';
import { sqlOperation } from '../../../../src/faults/protocols/sql/calls.ts';

function call(label: string, fields: Partial<TracedCall> = {}): TracedCall {
  return {
    caller: 'web',
    server: 'db',
    label,
    access: sqlOperation(label).access,
    previous: null,
    requestBytes: 10,
    responseBytes: 5,
    atMs: 0,
    wasPending: false,
    ...fields,
  };
}

function planOf(trace: Trace, idle: Trace = [], explore: Partial<ExplorePlan> = {}) {
  const plan = new SweepPlan([], null, []);
  const selection = new TrialSelection({ only: ['--lose-response'], except: ['times'], ...explore });
  return { plan, selection, proposals: plan.propose('save', sitesOf(trace, idle)) };
}

function aimsOf({ proposals, selection }: ReturnType<typeof planOf>): readonly string[] {
  const moves = proposals.flatMap(({ trial }) => trial).filter((move) => selection.allows(termsOf(move)));
  return moves.map((move) =>
    faultsOf(move)
      .join(' + ')
      .replace(/call --link 'web>db' --label | --lose-response/g, ''),
  );
}

describe('the calls of an action', () => {
  it('need not come if they repeat a poll', () => {
    const [claim, insert] = [call('select from claim', { requestBytes: 80 }), call('insert into orders')];
    const idle = [call('select from claim')];
    const proposals = new SweepPlan([], null, []).propose(
      'save',
      sitesOf([insert, insert, claim, claim], idle),
      0,
      'expect',
      idle,
    );
    const singles = proposals.filter(
      ({ trial }) => trial[0]?.times === 1 && trial[0].faults[0]?.command.effect.type === 'lose-request',
    );
    expect(singles.map(({ mayMiss }) => mayMiss)).toEqual([false, false, false, true]);
  });

  it('are distinguished from heartbeats under TLS by their size', () => {
    const trace = [call('TLS'), call('TLS', { requestBytes: 80 }), call('TLS'), call('TLS', { requestBytes: 90 })];
    expect(aimsOf(planOf(trace, [call('TLS')]))).toEqual(['TLS --except-size 10', 'TLS --except-size 10 --nth 2']);
  });

  it("include the poll that fetches a job, and the worker's commit", () => {
    const poll = [call('select'), call('commit', { previous: 'select' })];
    const job = [call('select', { responseBytes: 70 }), call('update'), call('commit', { previous: 'update' })];
    expect(aimsOf(planOf([...poll, ...job], poll))).toEqual([
      'select --except-size 10:5',
      'update',
      'commit --follows update',
    ]);
  });

  it('place a blocking poll after the call that has ended it', () => {
    const trace = [call('BRPOP', { responseBytes: 30, respondedMs: 9 }), call('LPUSH', { atMs: 8 })];
    expect(aimsOf(planOf(trace, [call('BRPOP')]))).toEqual(['LPUSH', 'BRPOP --except-size 10:5']);
  });

  it("keep their order when a timer's call with the same label precedes one run", () => {
    const action = [call('GET'), call('EVAL')];
    const { sites } = regularSites([action, [call('EVAL'), ...action], action].map((trace) => sitesOf(trace, [])));
    expect(sites.map((site) => site.call.label)).toEqual(['GET', 'EVAL']);
  });

  it('do not include a call that only one run has made', () => {
    const runs = [[call('SET')], [call('PING'), call('SET')], [call('SET')]].map((trace) => sitesOf(trace, []));
    expect(regularSites(runs)).toMatchObject({
      sites: [{ number: 1, call: { label: 'SET' } }],
      irregular: [{ call: { label: 'PING' } }],
    });
  });
});

describe('the plan', () => {
  it('takes the first, the last and a few other calls of a loop', () => {
    const plan = planOf([...Array.from({ length: 1_000 }, () => call('insert')), call('commit')]);
    expect(aimsOf(plan)).toEqual(['insert', ...[251, 501, 750, 1_000].map((nth) => `insert --nth ${nth}`), 'commit']);
    expect(plan.plan.skipped).toBe(995);
  });

  it('keeps a write of another size in the middle of a loop', () => {
    const trace = Array.from({ length: 14 }, (_, at) => call('insert', { requestBytes: at === 4 ? 99 : 10 }));
    expect(aimsOf(planOf(trace))).toContain('insert --nth 5');
  });

  it('adds the calls that appear only in a retry or a clean-up', () => {
    const plan = planOf([call('insert')]);
    const trace = [call('insert', { effect: { type: 'lose-response' } }), call('delete'), call('insert')];
    const proposals = plan.proposals[0]?.trial.flatMap((move) => plan.plan.followUp(move, sitesOf(trace, []))) ?? [];
    expect(aimsOf({ ...plan, proposals })).toEqual(['insert + delete', 'insert + insert --nth 2']);
  });

  it.each([
    ['read', 0],
    ['write', 1],
    ['unknown', 1],
  ] as const)('gives a call with the access %s %i essential trials', (access, count) => {
    expect(planOf([call('select from a', { access })]).proposals.filter(({ essential }) => essential)).toHaveLength(
      count,
    );
  });

  it('gives a select that may hide a write an essential trial', () => {
    const { proposals } = planOf([call('select from a', { access: 'unknown' })]);
    expect(proposals.filter(({ essential }) => essential)).toHaveLength(1);
  });

  it('finds the nearest name for a pattern that matches no trial', () => {
    const plan = planOf([call('SET', { server: 'payments' })], [], { except: ['call paymnets'] });
    aimsOf(plan);
    expect(plan.selection.unmatched().map(({ pattern }) => plan.selection.nearest(pattern))).toEqual(['call payments']);
  });

  it('kills no caller if kill is left out', () => {
    expect(aimsOf(planOf([call('SET')], [], { only: [], except: ['kill', 'times'] }))).toEqual([
      'SET',
      'SET --lose-request',
      'SET --close',
      'SET --late 6s',
    ]);
  });
});

it('the diagram of a long loop keeps the failed call, and escapes its label', () => {
  const trace = Array.from({ length: 1_000 }, (_, at) =>
    at === 499 ? call('<b>', { effect: { type: 'lose-request' } }) : call('insert'),
  );
  const { text } = callDiagram(sequenceOf('import', sitesOf(trace, []), 'succeeded'));
  expect(text).toContain('class="hit">500. &lt;b&gt; (request lost)<');
  expect(text).toContain('… 397 more calls');
});

describe('an action with a transaction', () => {
  const row = { store: 'sql', verb: 'insert', target: 'orders', count: 1 } as const;
  const sites = sitesOf(
    [
      call('select from users'),
      call('select from roles'),
      call('begin', { transaction: 7 }),
      call('insert into orders', { transaction: 7, executed: [row] }),
      call('commit', { transaction: 7, committed: [row] }),
      call('select from prices'),
    ],
    [],
  );

  it('is failed at its commit, then at the samples of each stretch, and then at the rest, if it is atomic', () => {
    const proposals = new SweepPlan([], null, [])
      .propose('save', sites, 0, 'atomic')
      .toSorted((a, b) => a.rank - b.rank);
    expect([...new Set(proposals.map(({ trial }) => trial[0]?.faults[0]?.site.number))]).toEqual([5, 1, 4, 6, 2, 3]);
    expect(proposals.flatMap(({ essential }) => essential ?? [])).toEqual([
      'a lost response at call 5 of save (web>db "commit")',
      'a lost request at call 5 of save (web>db "commit")',
    ]);
  });

  it('gets a late response inside the transaction, where a timeout can leave the transaction open', () => {
    const faults = new SweepPlan([], null, [])
      .propose('save', sites, 0, 'atomic')
      .flatMap(({ trial }) => trial[0]?.faults ?? []);
    expect(faults.flatMap(({ site, command }) => (command.effect.type === 'late' ? site.number : []))).toEqual([
      1, 4, 5, 6,
    ]);
  });

  it('is drawn with one box and folded reads', () => {
    const sequence = sequenceOf('save', sites, 'succeeded');
    expect(sequence.calls.map(({ transaction = 0 }) => transaction)).toEqual([0, 0, 3, 3, 3, 0]);
    const { text } = callDiagram(sequence);
    expect(text.match(/<rect/g)).toHaveLength(1);
    expect(text).toContain('>1–2. 2 reads<');
  });
});

it("an atomic action is first failed at the commits from the first with the action's id on", () => {
  const commit = (target: string, fields = {}) =>
    call(`insert into ${target}`, { committed: [{ store: 'sql', verb: 'insert', target, count: 1, ...fields }] });
  const sites = sitesOf([commit('buckets'), commit('orders', { actionIds: [1] }), commit('items')], []);
  const proposals = new SweepPlan([], null, [])
    .propose('save', sites, 0, 'atomic')
    .filter(({ essential }) => essential);
  const ordered = proposals.toSorted((a, b) => (a.rank ?? 0) - (b.rank ?? 0));
  expect(ordered.map(({ trial }) => trial[0]?.faults[0]?.site.number)).toEqual([2, 3, 2, 3, 1, 1]);
});
