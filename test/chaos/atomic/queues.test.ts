/** The judge on workers whose calls to their job queue are unreadable. The queues imitate the calls of three job libraries. */
import { describe, expect, it } from 'vitest';
import { baselineOf } from '../../../src/chaos/atomic/baseline.ts';
import { ambiguousLosses, compare } from '../../../src/chaos/atomic/compare.ts';
import { WriteJournal } from '../../../src/chaos/atomic/journal.ts';
import { reassignLateWrites } from '../../../src/chaos/atomic/late-writes.ts';
import { limitLines, questionOf } from '../../../src/chaos/atomic/words.ts';
import type { Answers } from '../../../src/chaos/scenario/answers.ts';
import { type Call, hit, late, noLists, own, recordOf, script, unread, withClause, write } from './executions.ts';

const [order, invoice] = [own('insert', 'orders'), own('insert', 'invoices', {}, 'worker')];
const [job, unjob] = [own('insert', 'jobs'), write('delete', 'jobs', {}, 'worker')];
const claim = write('update', 'jobs', { isRelative: true }, 'worker');
const setState = (value: string) => write('update', 'jobs', { columns: ['state'], value }, 'worker');
const answered = { comesLater: ['invoices'] };

interface Library {
  readonly enqueue: readonly Call[];
  readonly claim: Call;
  readonly complete: Call;
  readonly retry: Call;
}

const libraries = {
  'with clauses': { enqueue: [job], claim, complete: withClause('complete'), retry: withClause('fail', 300) },
  'only with clauses': {
    enqueue: [job],
    claim: withClause('claim'),
    complete: withClause('complete'),
    retry: withClause('fail'),
  },
  'one statement for both ends': {
    enqueue: [own('put', 'jobs')],
    claim,
    complete: withClause('set state', 50),
    retry: withClause('set state', 200),
  },
  'scripts behind an outbox': {
    enqueue: [job, script('add'), unjob],
    claim: script('claim'),
    complete: script('finish'),
    retry: script('delay'),
  },
  scripts: {
    enqueue: [script('add', 'web')],
    claim: script('claim'),
    complete: script('finish'),
    retry: script('delay'),
  },
} satisfies Record<string, Library>;

function baselineFor(clean: readonly Call[], plan: Partial<Answers> = {}, idle: readonly Call[] = []) {
  const records = [1, 2, 3].map((id) => recordOf(clean, id));
  return baselineOf(
    records,
    idle.map((call) => call(0)),
    { ...noLists, ...plan },
  );
}

function judged(clean: readonly Call[], trial: readonly Call[], plan: Partial<Answers> = {}, hasSucceeded = true) {
  const baseline = baselineFor(clean, plan);
  const execution = { ...recordOf(trial, 9), hasSucceeded, isFaulted: true };
  const difference = compare(baseline, execution);
  if (difference === null) return ambiguousLosses(baseline, execution).length > 0 ? 'pass with a caveat' : 'pass';
  return difference.question === null
    ? difference.code
    : questionOf('', difference, difference.question, baseline).harmless;
}

describe.each(Object.entries<Library>(libraries))('a queue with %s', (name, { enqueue, claim, complete, retry }) => {
  const queued = [order, ...enqueue];
  const clean = [...queued, claim, invoice, complete];
  const lostInvoice = hit('lose-request', invoice);

  it.each([
    ['has lost the response to its claim', [hit('lose-response', claim)]],
    ['is killed at its claim', [hit('kill-caller', claim)]],
    ['has scheduled a retry', [claim, lostInvoice, retry]],
  ])('leaves one question if the worker %s', (event, calls) => {
    const isAlike = name === 'one statement for both ends' && event === 'has scheduled a retry';
    expect(judged(clean, [...queued, ...calls])).toEqual(answered);
    expect(judged(clean, [...queued, ...calls], answered)).toBe(isAlike ? 'pass with a caveat' : 'pass');
  });

  it('asks nothing if the job is retried, or its completion is lost', () => {
    expect(judged(clean, [...queued, claim, lostInvoice, retry, claim, invoice, complete])).toBe('pass');
    expect(judged(clean, [...queued, claim, invoice, hit('lose-request', complete)])).toBe('pass');
  });

  it('fails despite the answer if the job is completed without its write', () => {
    expect(judged(clean, [...queued, claim, lostInvoice, complete], answered)).toBe('not-done');
    expect(judged(clean, [...queued, claim, lostInvoice, retry, claim, complete], answered)).toBe('not-done');
  });

  it('does not take the completion of an earlier job for that of its own', () => {
    const earlier = [claim, complete];
    expect(judged(clean, [...queued, hit('lose-response', claim), ...earlier], answered)).toBe('pass');
  });

  it('fails despite the answer if the job was never queued, has no order, or works twice', () => {
    const lost = enqueue.slice(0, 1).map((call) => hit('lose-request', call));
    expect(judged(clean, [order, ...lost], answered)).toBe('not-done');
    expect(judged(clean, [hit('lose-request', order), ...clean.slice(1)], answered, false)).toBe('half-done');
    const twice = [...queued, claim, hit('lose-response', invoice), retry, claim, invoice, complete];
    expect(judged(clean, twice, answered)).toBe('done-twice');
  });

  it('is named as unchecked', () => {
    expect(limitLines(baselineFor(clean), []).filter((line) => line.includes('worker'))).toEqual([
      expect.stringMatching(/^unchecked: the calls of worker to its job queue \(.*\): only .* invoices is compared$/),
    ]);
  });
});

it('names the calls to a queue only once if they are in transactions', () => {
  const inTransaction = (call: Call, transaction: number): readonly Call[] => [
    (id) => ({ ...call(id), transaction }),
    (id) => ({ ...call(id), label: 'commit', unchecked: [], transaction, commitsUnchecked: true }),
  ];
  const clean = [order, job, ...inTransaction(withClause('claim'), 1), invoice, ...inTransaction(withClause('end'), 2)];
  expect(limitLines(baselineFor(clean), []).filter((line) => line.includes('worker'))).toEqual([
    expect.stringContaining('the calls of worker to its job queue'),
  ]);
});

describe.each<[string, Library, readonly string[]]>([
  [
    'a function queues the job',
    { enqueue: [unread()], claim, complete: unjob, retry: withClause('fail') },
    ['invoices', 'jobs'],
  ],
  [
    'a with clause claims the job',
    { enqueue: [job], claim: withClause('claim'), complete: setState('done'), retry: setState('new') },
    ['invoices', 'jobs'],
  ],
])('a readable completion, if %s,', (_, { enqueue, claim, complete, retry }, comesLater) => {
  const claimed = [order, ...enqueue, claim];
  const clean = [...claimed, invoice, complete];

  it('keeps a missing write a finding despite the answer', () => {
    expect(judged(clean, [...claimed, hit('lose-request', invoice), complete], { comesLater })).toBe('not-done');
  });

  it('comes later with the work of a job that stays locked, unless it is required', () => {
    const locked = [order, ...enqueue, hit('lose-response', claim)];
    expect(judged(clean, locked, answered)).toBe('pass');
    expect(judged(clean, locked, { ...answered, require: ['jobs'] })).toBe('not-done');
    expect(judged(clean, [...claimed, hit('lose-request', invoice), complete], answered)).toBe('not-done');
  });

  it('is told from a retry', () => {
    expect(judged(clean, [order, ...enqueue, hit('lose-response', claim)])).toEqual({ comesLater });
    expect(judged(clean, [...claimed, hit('lose-request', invoice), retry], { comesLater })).toBe('pass');
  });
});

it('a quick worker stays a worker if its poll comes first in an execution without faults', () => {
  const poll = unread({
    caller: 'worker',
    label: 'with',
    unchecked: [{ reason: 'statement', what: 'a write to queues in a with clause', table: 'queues', statement: 'get' }],
  });
  const queued = [order, unread()];
  const worked = [...queued, claim, poll, invoice, unjob];
  const records = [worked, [poll, ...worked, poll], [...worked, poll]].map((calls, at) => recordOf(calls, at + 1));
  const baseline = baselineOf(records, [], { ...noLists, ...answered });
  const judge = (calls: readonly Call[]) =>
    compare(baseline, { ...recordOf([...queued, ...calls], 9), hasSucceeded: true, isFaulted: true });
  expect(judge([hit('lose-response', claim), poll])).toBeNull();
  expect(judge([claim, poll, hit('lose-request', invoice), unjob])).toMatchObject({ code: 'not-done', question: null });
});

it('a readable claim may be repeated if a function has queued the job', () => {
  const claimed = [order, unread(), claim];
  expect(judged([...claimed, invoice, unjob], [...claimed, hit('lose-request', invoice), claim, invoice, unjob])).toBe(
    'pass',
  );
});

describe('a missing write of a worker', () => {
  const { enqueue, claim, complete } = libraries['scripts behind an outbox'];
  const clean = [order, ...enqueue, claim, invoice, complete];

  it('is a finding if the worker has emptied its outbox, and has then failed to queue the job', () => {
    expect(judged(clean, [order, job, unjob, hit('lose-request', script('add'))], answered)).toBe('not-done');
  });

  it('is a finding if the fault has hit another process', () => {
    expect(judged(clean, [hit('lose-response', order), ...enqueue, claim], answered)).toBe('not-done');
  });

  it('is a finding if the completion has only grown by some digits', () => {
    const trial = [order, ...enqueue, claim, hit('lose-request', invoice), script('finish', 'worker', 14)];
    expect(judged(clean, trial, answered)).toBe('not-done');
  });

  it('is a finding if a timer of the queue comes just before the completion', () => {
    const claimed = [order, job, libraries['with clauses'].claim];
    const trial = [...claimed, hit('lose-request', invoice), withClause('schedule'), withClause('complete')];
    expect(judged([...claimed, invoice, withClause('complete')], trial, answered)).toBe('not-done');
  });

  it('may come later if the completion has no response, or follows the write of another job', () => {
    const failed = [order, ...enqueue, claim, hit('lose-request', invoice)];
    const unanswered: Call = (id) => ({ ...complete(id), responseBytes: null });
    expect(judged(clean, [...failed, unanswered], answered)).toBe('pass with a caveat');
    const { writes } = recordOf(failed, 9);
    const execution = { ...recordOf([...failed, claim, () => invoice(8), complete], 9), writes, hasSucceeded: true };
    expect(compare(baselineFor(clean, answered), execution)).toBeNull();
  });

  it('may come later if the worker has queued another job before the completion', () => {
    const trial = [order, ...enqueue, claim, hit('lose-request', invoice), script('add later'), complete];
    expect(judged(clean, trial, answered)).toBe('pass with a caveat');
  });

  it('passes only with a caveat if the completion looks like the claim', () => {
    const queued = [order, script('add', 'web'), claim];
    expect(judged([...queued, invoice, claim], [...queued, hit('lose-request', invoice), claim], answered)).toBe(
      'pass with a caveat',
    );
  });
});

it("a worker's stored function is compared unless it belongs to the queue", () => {
  const debit = unread({ caller: 'worker' });
  const clean = [order, job, claim, invoice, debit, withClause('complete')];
  expect(judged(clean, [...clean, debit])).toEqual({ mayRepeat: ['the function f'] });
});

it('a process that is its own worker must still queue the job once', () => {
  const [add, work] = [script('add', 'web'), own('insert', 'invoices')];
  const clean = [order, add, ...[script('claim', 'web'), work, script('finish', 'web')].map(late)];
  expect(judged(clean, [...clean, late(script('claim', 'web'))])).toBe('pass');
  expect(judged(clean, [add, ...clean])).toEqual({ mayRepeat: ['a Lua script'] });
});

it('the calls to a queue are compared if the user requires them', () => {
  const clean = [order, job, claim, invoice, withClause('complete')];
  expect(judged(clean, clean.slice(0, -1), { require: ['a write to jobs in a with clause'] })).toBe('not-done');
});

it("a worker's poll is not a leftover of a failed action", () => {
  const clean = [order, job, withClause('claim'), invoice, withClause('complete')];
  expect(judged(clean, [hit('lose-request', order), late(withClause('schedule'))], {}, false)).toBe('pass');
});

it.each([
  ['stays doubled while that job has not run', [], [0, 2]],
  ['belongs to that job once it has run', [invoice], [1, 1]],
])('a late decrement without an id after a lost claim %s', (_, later, counts) => {
  const decrement = write('update', 'stock', { isRelative: true, key: 'paper', value: '1' }, 'worker');
  const clean = [order, job, claim, invoice, decrement, withClause('complete')];
  const executions = [
    { ...recordOf([order, job, hit('lose-response', claim), ...later], 8), isFaulted: true, isTrial: true },
    { ...recordOf([...clean, decrement], 9), isFaulted: false, isTrial: false },
  ].map((execution) => ({ ...execution, hasSucceeded: true }));
  const reassigned = reassignLateWrites(baselineFor(clean), executions);
  expect(reassigned.map(({ writes }) => writes.filter(({ target }) => target === 'stock').length)).toEqual(counts);
});

describe('a timer', () => {
  const quietMs = 10_000;
  const at = (atMs: number, call: Call) => ({ ...call(0), atMs });
  const timersIn = (...trace: ReturnType<typeof at>[]) => {
    const journal = new WriteJournal();
    journal.turnPage(50_000);
    journal.beginExecution(1);
    journal.endExecution([at(500, order)]);
    journal.update(trace);
    return journal.timerWrites(quietMs);
  };
  const judgedWith = (timer: Call, clean: readonly Call[], trial: readonly Call[]) => {
    const timers = timersIn(at(11_000, timer), at(16_000, timer));
    const records = [1, 2, 3].map((id) => recordOf(clean, id));
    const baseline = baselineOf(records, [], noLists, { timers });
    return compare(baseline, { ...recordOf(trial, 9), hasSucceeded: true })?.code ?? 'pass';
  };
  const [debit, sweep] = [script('debit', 'web'), script('sweep', 'web')];

  it('is learnt only if it recurs when no execution can have caused it', () => {
    expect(timersIn(at(11_000, sweep), at(16_000, sweep))).toHaveLength(1);
    expect(timersIn(at(3_000, sweep), at(6_000, sweep), at(10_400, sweep), at(11_000, sweep))).toEqual([]);
    expect(timersIn(at(11_000, sweep), at(16_000, debit))).toEqual([]);
  });

  it("is not taken for a repetition of the action's script", () => {
    expect(judgedWith(sweep, [order, debit], [order, debit, sweep])).toBe('pass');
  });

  it.each([
    ['an unreadable call', debit],
    ['a decrement without an id', write('update', 'stock', { isRelative: true }, 'worker')],
  ])('never hides %s that the action makes too', (_, call) => {
    expect(judgedWith(call, [order, call], [order, call, call])).toBe('done-twice');
  });
});
