import { describe, expect, it } from 'vitest';
import { baselineOf } from '../../../src/chaos/atomic/baseline.ts';
import { compare } from '../../../src/chaos/atomic/compare.ts';
import { WriteJournal } from '../../../src/chaos/atomic/journal.ts';
import { reassignLateWrites } from '../../../src/chaos/atomic/late-writes.ts';
import { comparisonOf, limitLines, problemOf } from '../../../src/chaos/atomic/words.ts';
import { anyCall, type Call, inOneCommit, learned, noLists, recordOf, write } from './executions.ts';

function verdictOf(baseline: ReturnType<typeof learned>, calls: readonly Call[], hasSucceeded: boolean): string {
  const difference = compare(baseline, { ...recordOf(calls, 9), hasSucceeded });
  return difference === null ? 'atomic' : difference.question === null ? difference.code : 'question';
}

const order = write('insert', 'orders');
const markedOrder: Call = (id) => write('insert', 'orders', { actionIds: [id] })(id);
const item = write('insert', 'items');
const unorder = write('delete', 'orders');
const take = write('update', 'stock', { isRelative: true, key: 'book', value: '-1' });
const putBack = write('update', 'stock', { isRelative: true, key: 'book', value: '+1' });
const setStock = write('update', 'stock', { key: 'book' });
const recent = write('update', 'preferences', { key: 'me' });
const paidAt = write('update', 'orders', { columns: ['paid_at'], isTouch: true });
const timerJob: Call = (id) => ({ ...write('insert', 'jobs')(id), atMs: 5_000 });
const timerScript: Call = () => ({
  ...anyCall,
  caller: 'web',
  server: 'redis',
  label: 'EVAL',
  unchecked: [{ reason: 'procedure', what: 'a script' }],
});
const upsert =
  (value: string): Call =>
  (id) =>
    write('put', 'tokens', { actionIds: [id], value: value + id })(id);
const paid = write('update', 'orders', { columns: ['paid'], value: 'true' });
const touch = write('update', 'users', { isTouch: true, columns: ['updated_at'] });
const lastSeen = write('update', 'users', { columns: ['lastSeen', 'updated_at'] });
const customer = write('put', 'customers', { key: 'a', value: 'a' });
const cached = write('put', 'order::id', { store: 'redis' });
const expiring = write('put', 'price', { store: 'redis', expires: true });
const [session, log] = [write('insert', 'django_session'), write('insert', 'audit_logs')];
const training = write('insert', 'training_sessions', { actionIds: [1] });
const booking = write('insert', 'session_bookings');
const counter = write('put', 'counter', { store: 'etcd', key: 'c' });
const nextCounter = write('put', 'counter', { store: 'etcd', key: 'c', value: 'next' });
const charge = write('send', 'POST /charges', { store: 'http' });
const refund = write('send', 'POST /refunds', { store: 'http' });
const stored = write('insert', 'charges', {}, 'http');
const mail = write('send', 'mail', { store: 'mail' }, 'worker');
const [outbox, sent] = [write('insert', 'outbox'), write('update', 'outbox', {}, 'worker')];
const push = write('insert', 'welcome', { store: 'redis' });
const pop = write('delete', 'welcome', { store: 'redis' }, 'worker');
const [untag, tag] = [write('delete', 'tags'), write('insert', 'tags')];
const [seat, unseat] = [write('insert', 'seats'), write('delete', 'seats')];
const swap = inOneCommit(seat, unseat);
const [member, unmember] = [write('insert', 'team', { store: 'redis' }), write('delete', 'team', { store: 'redis' })];
const uncache: Call = (id) => ({
  ...cached(id),
  committed: [{ store: 'redis', verb: 'delete', target: 'order::id', count: 1, key: `k${id}` }],
});
const unqueue = write('delete', 'outbox');
const unanswered: Call = (id) => ({ ...item(id), committed: [], unchecked: [{ reason: 'outcome', what: 'it' }] });

describe('compare', () => {
  it.each<[string, string, Call[], Call[]]>([
    ['atomic', 'nothing is written', [order, item], []],
    ['atomic', 'everything is written', [order, item], [order, item]],
    ['half-done', 'a table is missing', [order, item], [order]],
    ['half-done', 'the time of the payment is missing', [order, paidAt], [order]],
    ['half-done', 'slow timers queue a job and run a script', [order, item], [order, timerJob, timerScript]],
    ['half-done', 'a session of the domain is missing', [markedOrder, training], [markedOrder]],
    ['half-done', 'a row is missing', [item, item], [item]],
    ['half-done', 'stock is taken without an order', [take, order], [take]],
    ['question', 'stock is overwritten without an order', [setStock, order], [setStock]],
    ['half-done', 'rows are deleted and not replaced', [untag, tag], [untag]],
    ['half-done', 'a table only begins with a word of bookkeeping', [booking, item], [booking]],
    ['half-done', 'the order is deleted and the stock stays taken', [take, order, item], [take, order, unorder]],
    ['half-done', 'a commit that replaces a row is missing', [order, swap], [order]],
    ['half-done', 'a commit that replaces a member is missing', [order, inOneCommit(member, unmember)], [order]],
    ['half-done', 'a row is added and the old one stays', [order, seat, unseat], [order, seat]],
    ['half-done', 'a member is added and the old one stays', [order, member, unmember], [order, member]],
    ['half-done', 'only a row remains that every run deletes', [seat, order, unseat], [seat]],
    ['atomic', 'a temporary row is deleted', [seat, order, unseat], [seat, unseat]],
    ['question', 'an outbox row of the same process waits', [order, outbox, unqueue], [order, outbox]],
    ['atomic', 'a commit with a temporary key is missing', [order, inOneCommit(cached, uncache)], [order]],
    ['atomic', 'a session remains', [session, order, write('delete', 'django_session')], [session]],
    ['half-done', 'the job is not queued', [order, push, pop], [order]],
    ['half-done', 'an outbox row does not cover the missing write', [outbox, order, mail, sent], [outbox]],
    ['atomic', 'only "last seen" is written', [touch, lastSeen, order], [touch, lastSeen]],
    ['atomic', 'only sessions, logs and caches are written', [session, log, expiring, order], [session, log, expiring]],
    ['atomic', 'only an unchanged row is written', [customer, order], [customer]],
    ['atomic', 'a delete undoes the insert', [order, paid, item], [order, paid, unorder]],
    [
      'atomic',
      'one commit updates and deletes the inserted row',
      [order, paid, item],
      [order, inOneCommit(paid, unorder)],
    ],
    ['atomic', 'a poll does the work of the lost job', [order, push, pop, mail], [order, mail]],
    ['half-done', 'the stock is not overwritten', [order, setStock], [order]],
    ['half-done', 'only a shared row and a cache entry are missing', [order, recent, cached], [order]],
    ['question', 'the delete may cascade', [order, item, charge], [order, item, unorder]],
    ['question', 'a script of the action has not run', [order, timerScript], [order]],
    ['question', 'the stock is put back', [take, order], [take, putBack]],
    ['question', 'the charge is refunded', [charge, order], [charge, refund]],
    ['question', 'the outcome of the missing write is unknown', [order, item], [order, unanswered]],
  ])('says %s of a failed run when %s', (verdict, _, clean, trial) => {
    expect(verdictOf(learned(clean), trial, false)).toBe(verdict);
  });

  it.each<[string, string, Call[], Call[]]>([
    ['not-done', 'nothing is written', [order], []],
    ['not-done', 'its only overwrite is lost', [customer], []],
    ['not-done', 'the stock is not taken', [take, order], [order]],
    ['not-done', 'the stock in Redis is not set', [order, write('put', 'stock', { store: 'redis' })], [order]],
    ['not-done', 'the update of its own row is lost', [order, paid], [order]],
    ['not-done', 'the outbox row is lost', [order, outbox, mail, sent], [order]],
    ['not-done', 'the outbox row is marked without a mail', [outbox, sent, mail], [outbox, sent]],
    ['not-done', 'the job is taken and dropped', [order, push, pop, mail], [order, push, pop]],
    ['not-done', 'the old row stays', [order, seat, unseat], [order, seat]],
    ['not-done', 'the old row stays, but the mail is sent', [seat, unseat, order, mail], [seat, order, mail]],
    ['done-twice', 'two rows replace one', [order, seat, unseat], [order, seat, seat, unseat]],
    ['atomic', 'a temporary row is used twice', [seat, order, unseat], [seat, unseat, seat, order, unseat]],
    ['atomic', 'a row is replaced twice', [swap], [swap, swap]],
    ['done-twice', 'an insert is repeated', [order], [order, order]],
    ['done-twice', 'a relative update is repeated', [take], [take, take]],
    ['done-twice', 'a put is repeated with another value', [counter], [counter, nextCounter]],
    ['done-twice', 'a POST is repeated', [charge], [charge, charge]],
    ['atomic', 'the server of a repeated POST writes once', [stored, charge], [stored, charge, charge]],
    ['atomic', 'idempotent writes are repeated', [counter, paid], [counter, counter, paid, paid]],
    ['atomic', 'rows are replaced twice', [untag, tag], [untag, tag, untag, tag]],
    ['atomic', 'a second row lacks the id of the run', [markedOrder], [markedOrder, order]],
    ['question', 'its own row is upserted again with a new token', [upsert('a')], [upsert('a'), upsert('b')]],
    ['not-done', 'a cache entry is lost', [order, cached], [order]],
    ['question', 'the outbox row waits', [order, outbox, mail, sent], [order, outbox]],
    ['question', 'the job waits in its queue', [order, push, pop, mail], [order, push]],
    ['question', 'the failed request is put into an outbox', [order, charge], [order, outbox]],
  ])('says %s of a successful run when %s', (verdict, _, clean, trial) => {
    expect(verdictOf(learned(clean), trial, true)).toBe(verdict);
  });

  it('leaves out background work, unless a write has the id of the run', () => {
    expect(verdictOf(learned([order, item], [order]), [order], false)).toBe('atomic');
    expect(verdictOf(learned([markedOrder, item], [order]), [markedOrder], false)).toBe('half-done');
  });

  it.each<[Call[], boolean]>([
    [[take], false],
    [[take, order], true],
    [[take, take, order], true],
  ])('passes violation %# with the list that its finding proposes', (trial, hasSucceeded) => {
    const clean = [take, order, item];
    const difference = compare(learned(clean), { ...recordOf(trial, 9), hasSucceeded }) ?? expect.unreachable();
    const { accept } = comparisonOf(difference, learned(clean));
    expect(verdictOf(learned(clean, [], { accept, require: [] }), trial, hasSucceeded)).toBe('atomic');
  });

  it('takes a pop for the end of a job when its response precedes that of the push', () => {
    const earlyPop: Call = (id) => ({ ...pop(id), respondedMs: 2 });
    const slowPush: Call = (id) => ({ ...push(id), atMs: 1, respondedMs: 3 });
    const baseline = learned([order, earlyPop, slowPush]);
    expect(verdictOf(baseline, [order, push, pop], true)).toBe('atomic');
  });

  it('asks if a poll and a job have set the same value', () => {
    const welcome = (key: string) => write('update', 'orders', { key, value: 'true' }, 'worker');
    const byId: Call = (id) => welcome(String(id))(id);
    expect(verdictOf(learned([order, byId]), [order, welcome('all'), byId], true)).toBe('question');
  });

  it.each<[string, string, (others: Call[]) => Call[]]>([
    ['half-done', 'one by one', (others) => [item, ...others]],
    ['atomic', 'together', (others) => [inOneCommit(item, ...others)]],
  ])('says %s of too few rows, if their number varies and they are committed %s', (verdict, _, commit) => {
    const items = (length: number) => commit(Array.from({ length: length - 1 }, () => item));
    const records = [2, 3, 4].map((id) => recordOf(items(id), id));
    expect(verdictOf(baselineOf(records, [], noLists), [item], false)).toBe(verdict);
  });

  it('says done-twice of a repeated statement whose number of rows varies', () => {
    const bulk = (count: number) => write('insert', 'items', { count });
    const records = [2, 3, 4].map((id) => recordOf([bulk(id)], id));
    expect(verdictOf(baselineOf(records, [], noLists), [bulk(2), bulk(2)], true)).toBe('done-twice');
    expect(verdictOf(baselineOf(records, [], noLists), [bulk(5)], true)).toBe('atomic');
  });

  it('compares bookkeeping that is listed in require', () => {
    const baseline = learned([order, log], [], { accept: [], require: ['audit_logs'] });
    expect(verdictOf(baseline, [order], true)).toBe('not-done');
  });

  it.each<[string, string, Call[], boolean]>([
    ['half-done', 'the delete is missing', [order, seat], false],
    ['half-done', 'both are missing', [order], false],
    ['not-done', 'both are missing after a success', [order], true],
    ['atomic', 'both are there', [order, seat, unseat], true],
    ['atomic', 'nothing is written', [], false],
    ['done-twice', 'both are repeated', [order, seat, unseat, seat, unseat], true],
  ])('says %s of an insert and a delete in require when %s', (verdict, _, trial, hasSucceeded) => {
    const baseline = learned([order, seat, unseat], [], { accept: [], require: ['seats'] });
    expect(verdictOf(baseline, trial, hasSucceeded)).toBe(verdict);
  });

  it('accepts a leftover row of a table in accept', () => {
    const baseline = learned([order, seat, unseat], [], { accept: ['seats'], require: [] });
    expect(verdictOf(baseline, [order, seat], false)).toBe('atomic');
  });
});

describe('the baseline', () => {
  it('has nothing to compare without a write, or with nothing but bookkeeping', () => {
    expect(problemOf(learned([]))).toContain('can read no write');
    expect(problemOf(learned([touch]))).toContain('bookkeeping');
    expect(problemOf(learned([order]))).toBeNull();
  });

  it('cannot judge if a name in require is not written in every run', () => {
    const requiring = (name: string) => {
      const plan = { ...noLists, require: [name] };
      const records = [
        [order, log],
        [order, log, item],
        [order, log],
      ].map(recordOf);
      return problemOf(baselineOf(records, [], plan));
    };
    expect(requiring('audit_logs')).toBeNull();
    expect(requiring('oders')).toBe(
      'atomic.require lists oders, but every execution writes only to orders, audit_logs: correct the name, or remove it',
    );
    expect(requiring('items')).toContain('atomic.require lists items');
  });

  it('lists what it leaves out, and a name that matches nothing', () => {
    expect(limitLines(learned([touch, order], [item], { accept: ['oders'] }), [])).toEqual([
      'not compared: items (background work)',
      'no write matches oders: the action writes to users, orders',
    ]);
  });
});

describe('a late write', () => {
  const run = (calls: Call[], id: number, isTrial: boolean, hasSucceeded = true) => ({
    ...recordOf(calls, id),
    hasSucceeded,
    isTrial,
    isFaulted: isTrial,
  });
  const counts = (runs: ReturnType<typeof run>[]) =>
    reassignLateWrites(learned([order]), runs).map(({ writes }) => writes.length);

  it('belongs to the run whose id it has', () => {
    const journal = new WriteJournal();
    journal.beginExecution(1);
    journal.endExecution([]);
    journal.turnPage(0);
    journal.beginExecution(2);
    journal.endExecution([markedOrder(1), item(2)]);
    expect(journal.recordOf(1).writes).toMatchObject([{ target: 'orders', isLate: true }]);
    expect(journal.recordOf(2).writes).toMatchObject([{ target: 'items', isLate: false }]);
  });

  it('completes an earlier run that lacks it', () => {
    expect(counts([run([], 5, true), run([order, () => order(5)], 6, false)])).toEqual([1, 1]);
  });

  it('cleans up after an earlier run that has a leftover row', () => {
    const runs = [run([order, seat], 5, false), run([() => unseat(5), order, seat, unseat], 6, false)];
    const baseline = learned([order, seat, unseat]);
    expect(reassignLateWrites(baseline, runs).map((run) => compare(baseline, run))).toEqual([null, null]);
  });

  it('doubles the earlier run that has the same value, although another run lacks the write', () => {
    const runs = [run([order], 4, true), run([], 5, true, false), run([order, () => order(4)], 6, false)];
    expect(counts(runs)).toEqual([2, 0, 1]);
  });
});
