/** The verdicts of a search: findings, questions, answers and default answers. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Baseline } from '../../../src/chaos/atomic/baseline.ts';
import { baselineOf, withVital } from '../../../src/chaos/atomic/baseline.ts';
import { compare, defaultsUsed } from '../../../src/chaos/atomic/compare.ts';
import type { RoleOf } from '../../../src/chaos/atomic/default-answers.ts';
import { WriteJournal } from '../../../src/chaos/atomic/journal.ts';
import { reassignLateWrites } from '../../../src/chaos/atomic/late-writes.ts';
import { comparisonOf, questionOf } from '../../../src/chaos/atomic/words.ts';
import type { Answers } from '../../../src/chaos/scenario/answers.ts';
import type { Write } from '../../../src/faults/model/write.ts';
import { sweep } from '../../support/sweep.ts';
import { type Call, inOneCommit, learned, noLists, own, recordOf, unread, write } from './executions.ts';

const strict = (clean: readonly Call[], plan: Partial<Answers> = {}, roleOf?: RoleOf) =>
  learned(clean, [], plan, roleOf);
const runOf = (calls: readonly Call[], hasSucceeded: boolean) => ({ ...recordOf(calls, 9), hasSucceeded });

function verdictOf(baseline: Baseline, calls: readonly Call[], hasSucceeded: boolean): string {
  const difference = compare(baseline, runOf(calls, hasSucceeded));
  return difference === null ? 'atomic' : (difference.question?.type ?? 'finding');
}

const [order, item, job] = [own('insert', 'orders'), own('insert', 'items'), own('insert', 'job')];
const charge = own('send', 'POST /charges', { store: 'http' });
const search = own('send', 'POST /indexes/a/search', { store: 'http' });
const entry =
  (name: string): Call =>
  (id) =>
    write('put', 'entries', { key: `${name}${id}` })(id);
const evict = write('delete', 'entries');
const invoice = own('insert', 'invoices', {}, 'worker');
const status = (value: string, caller = 'web') => own('update', 'orders', { columns: ['status'], value }, caller);
const funds = write('update', 'accounts', { columns: ['funds'], key: 'me' });
const usedAt = own('update', 'vouchers', { columns: ['used_at'], isTouch: true });
const count = write('update', 'rl', { store: 'redis', key: 'ip', isRelative: true });
const expire = write('update', 'rl', { store: 'redis', key: 'ip', isTouch: true, expires: true });
const commit = unread({ transaction: 1, unchecked: [], commitsUnchecked: true });
const tls = unread({ server: 'pay', access: 'unknown', unchecked: [{ reason: 'tls', what: 'TLS' }] });

describe.each<[string, string, Call[], Call[], boolean]>([
  ['atomic', 'a search is repeated', [search, order], [search, search, order], true],
  [
    'atomic',
    'an upsert is repeated before its delete',
    [entry('a'), evict, entry('b')],
    [entry('a'), entry('a'), evict, entry('b')],
    true,
  ],
  ['finding', 'a debit is lost', [order, funds], [order], false],
  ['finding', 'a debit is lost without an error', [order, funds], [order], true],
  ['finding', 'a timestamp is lost', [order, usedAt], [order], false],
  ['finding', 'a charge is repeated', [order, charge], [order, charge, charge], true],
  ['finding', 'a charge remains beside an overwrite', [funds, charge, order], [funds, charge], false],
  ['atomic', 'a counter with an expiry is repeated', [count, expire, order], [count, count, expire, order], true],
  [
    'atomic',
    'a function is rolled back',
    [unread({ transaction: 1 }), commit, order],
    [unread({ transaction: 1 })],
    false,
  ],
  ['atomic', 'a login under TLS is repeated', [tls, order], [tls, tls, order], true],
  [
    'opaque',
    'a function is committed alone',
    [unread({ transaction: 1 }), commit, order],
    [unread({ transaction: 1 }), commit],
    false,
  ],
  ['opaque', 'only a function has run', [unread(), order], [unread()], false],
  ['opaque', 'a function is repeated', [unread(), order], [unread(), unread(), order], true],
  ['opaque', 'a call under TLS is missing', [order, tls], [order], false],
  ['undone', 'the order gets a new state', [order, charge, status('paid')], [order, status('failed')], false],
  ['leftover', 'an overwrite remains', [funds, order], [funds], false],
  [
    'leftover',
    'an entry without the id remains',
    [write('insert', 'objectcache'), order],
    [write('insert', 'objectcache')],
    false,
  ],
  [
    'job',
    'a job is stuck',
    [order, status('running', 'worker'), invoice, status('done', 'worker')],
    [order, status('running', 'worker')],
    true,
  ],
  ['job', 'a function may have stored the job', [order, unread(), invoice], [order, unread()], true],
  ['job', 'another job is stored', [inOneCommit(order, job), item], [inOneCommit(order, job), item, job], true],
])('the verdict %s, when %s,', (verdict, _, clean, trial, hasSucceeded) => {
  it('follows the answers that it prints', () => {
    const baseline = strict(clean);
    const answered = (plan: Partial<Answers>) => verdictOf(strict(clean, plan), trial, hasSucceeded);
    expect(answered({})).toBe(verdict);
    const difference = compare(baseline, runOf(trial, hasSucceeded));
    if (difference?.question === null) expect(answered(comparisonOf(difference, baseline).answers)).toBe('atomic');
    if (!difference?.question) return;
    const { harmless, harmful } = questionOf('order', difference, difference.question, baseline);
    expect([answered(harmless), answered(harmful)]).toEqual(['atomic', 'finding']);
  });
});

describe('an answer', () => {
  it('excuses only its own kind of difference', () => {
    const baseline = strict([charge, order], { mayRemain: ['POST /charges'] });
    expect(verdictOf(baseline, [charge], false)).toBe('atomic');
    expect(verdictOf(baseline, [charge], true)).toBe('finding');
    expect(verdictOf(baseline, [charge, charge, order], true)).toBe('finding');
  });

  it('lets a write come later only while its job is stored', () => {
    const done = write('delete', 'job', {}, 'worker');
    const baseline = strict([job, invoice, done], { comesLater: ['invoices', 'job'] });
    expect(verdictOf(baseline, [job], true)).toBe('atomic');
    expect(verdictOf(baseline, [job, done], true)).toBe('finding');
  });

  it("is not advised for the action's own data", () => {
    const adviceOf = (clean: readonly Call[], trial: readonly Call[]) =>
      comparisonOf(compare(strict(clean), runOf(trial, false)) ?? expect.unreachable(), strict(clean));
    expect(adviceOf([charge, order], [charge])).toMatchObject({
      isOwnData: false,
      answers: { mayRemain: ['POST /charges'] },
    });
    expect(adviceOf([charge], [charge, charge]).isOwnData).toBe(true);
    expect(adviceOf([count, order, item], [count, order])).toMatchObject({ isOwnData: true, preliminary: ['rl'] });
  });
});

describe('a default answer', () => {
  it.each([
    ['finding', 'sessions', own],
    ['finding', 'ledger_log', write],
    ['atomic', 'django_session', write],
  ])('gives %s if the loss of %s fails the action', (verdict, table, make) => {
    const baseline = strict([order, make('insert', table)]);
    expect(verdictOf(baseline, [order], false)).toBe('atomic');
    expect(
      verdictOf(
        withVital(
          baseline,
          baseline.writes.map(({ kind }) => kind),
        ),
        [order],
        false,
      ),
    ).toBe(verdict);
  });

  it('is the only thing that changes when tables, columns and keys are renamed', async () => {
    const drawn = fc.record({
      verb: fc.constantFrom('insert', 'update', 'put', 'delete'),
      store: fc.constantFrom('sql', 'redis'),
      target: fc.constantFrom('orders', 'stock', 'retries', 'balance', 'jobs', 'sessions', 'audit_log'),
      column: fc.constantFrom('balance', 'paid_at', 'name', 'last_seen'),
      caller: fc.constantFrom('web', 'worker'),
      make: fc.constantFrom(own, write),
      shape: fc.constantFrom<Partial<Write>>({}, { key: 'shared' }, { isTouch: true }, { isRelative: true }),
      inClean: fc.nat(1),
      inTrial: fc.nat(2),
    });
    const property = fc.property(fc.array(drawn, { maxLength: 6 }), fc.boolean(), (writes, hasSucceeded) => {
      const callsOf = (times: 'inClean' | 'inTrial', rename = (name: string) => name) =>
        writes.flatMap(({ verb, store, target, column, caller, make, shape, [times]: length }) =>
          Array.from({ length }, () =>
            make(verb, rename(target), { ...shape, store, columns: verb === 'update' ? [rename(column)] : [] }, caller),
          ),
        );
      const hex = (name: string) => Buffer.from(name).toString('hex');
      const [clean, trial] = [callsOf('inClean'), callsOf('inTrial')];
      const renamed = verdictOf(strict(callsOf('inClean', hex)), callsOf('inTrial', hex), hasSucceeded);
      const withoutDefaults = strict(clean, {}, () => null);
      expect(verdictOf(withoutDefaults, trial, hasSucceeded)).toBe(renamed);
      if (defaultsUsed(strict(clean), withoutDefaults, runOf(trial, hasSucceeded)).length === 0)
        expect(verdictOf(strict(clean), trial, hasSucceeded)).toBe(renamed);
    });
    await fc.assert(property, { numRuns: sweep(1_000) });
  });
});

it('a write that a delete cancels is not a surplus that could repair an earlier run', () => {
  const clean = [entry('a'), evict, entry('b'), entry('c')];
  const runs = [[entry('a')], clean].map((calls, at) => ({
    ...recordOf(calls, 8 + at),
    hasSucceeded: true,
    isFaulted: at === 0,
    isTrial: at === 0,
  }));
  expect(reassignLateWrites(strict(clean), runs).map(({ writes }) => writes.length)).toEqual([1, 4]);
});

it.each([
  ['finding', 'open'],
  ['atomic', 'closed'],
])('the loss of a constant write is %s if prepare has set its row to %s', (verdict, prepared) => {
  const gate = (value: string) => write('update', 'gates', { key: 'main', value });
  const journal = new WriteJournal();
  for (const id of [1, 2, 3]) {
    journal.turnPage(0);
    journal.disown();
    journal.update([gate(prepared)(id)]);
    journal.turnPage(0);
    journal.beginExecution(id);
    journal.endExecution([order(id), gate('closed')(id)]);
  }
  const baseline = baselineOf(
    [1, 2, 3].map((id) => journal.recordOf(id)),
    [],
    noLists,
  );
  expect(verdictOf(baseline, [order], true)).toBe(verdict);
});

it('asks about a worker that stops halfway while the command polls for it', () => {
  const receipt = own('insert', 'receipts', {}, 'worker');
  const polled = (calls: readonly Call[], id: number) => {
    const record = recordOf(calls, id);
    const writes = record.writes.map((one) => ({ ...one, request: one.caller === 'web' ? 'POST' : `GET ${id}` }));
    return { ...record, writes, hasSucceeded: false };
  };
  const records = [1, 2, 3].map((id) => polled([order, invoice, receipt], id));
  const baseline = baselineOf(records, [], noLists);
  expect(compare(baseline, polled([order, invoice], 9))?.question?.type).toBe('requests');
});

describe('the rows that prepare has inserted', () => {
  const afterPrepare = (clean: readonly Call[]): Baseline =>
    baselineOf(
      [1, 2, 3].map((id) => ({ ...recordOf(clean, id), prepared: recordOf([item], id).writes })),
      [],
      noLists,
    );
  const deleted = (count: number) => own('delete', 'items', { count });

  it('are not temporary, so their replacement must not be lost', () => {
    expect(verdictOf(afterPrepare([item, deleted(1), order]), [deleted(1), order], true)).toBe('finding');
  });

  it('may have survived if a failed run inserts and deletes a row', () => {
    expect(verdictOf(afterPrepare([item, deleted(1), order]), [item, deleted(1)], false)).toBe('undone');
  });

  it('must all be deleted', () => {
    const baseline = afterPrepare([deleted(3)]);
    expect([1, 3].map((count) => verdictOf(baseline, [deleted(count)], true))).toEqual(['finding', 'atomic']);
  });

  it('may not remain changed in a found scenario', () => {
    const change = write('update', 'items');
    const baseline = afterPrepare([change, order, charge]);
    const difference = compare(baseline, runOf([change, order], false)) ?? expect.fail();
    expect(comparisonOf(difference, baseline).preliminary).toEqual([]);
  });
});

it("a key with the action's id must not be left without its expiry", () => {
  const grant = own('put', 'access:id', { store: 'redis' });
  const limit = own('update', 'access:id', { store: 'redis', isTouch: true, expires: true });
  const baseline = strict([grant, limit, order]);
  expect([[grant, order], [order]].map((calls) => verdictOf(baseline, calls, true))).toEqual(['finding', 'atomic']);
});
