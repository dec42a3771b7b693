/** One example for each rule of the judge: the verdict with the rule, and the verdict without it. */

import type { RuleId } from '../../../src/chaos/atomic/rules/table.ts';
import type { Answers } from '../../../src/chaos/scenario/answers.ts';
import {
  type Call,
  encrypted,
  hit,
  inRequest,
  late,
  script as lua,
  own,
  unread,
  withClause,
  write,
} from './executions.ts';

export type Verdict = 'pass' | 'question' | 'finding';

export interface RuleExample {
  /** The calls of each execution without faults. In a race, those of each control. */
  readonly clean: readonly Call[];
  /** Further calls of the first execution without faults. */
  readonly once?: readonly Call[];
  readonly idle?: readonly Call[];
  readonly timers?: readonly Call[];
  readonly prepare?: readonly Call[];
  readonly trial: readonly Call[];
  readonly outcome: 'succeeded' | 'failed' | 'overlapped';
  readonly plan?: Partial<Answers>;
  /** The loss of any write fails the action. */
  readonly isVital?: true;
  readonly hasExpect?: true;
  readonly hidesRequests?: true;
  /** The requests that have got a status of success. */
  readonly acknowledged?: readonly string[];
  readonly verdicts: readonly [withRule: Verdict, withoutRule: Verdict];
}

const [order, item] = [own('insert', 'orders'), own('insert', 'items')];
const [charge, refund] = [
  own('send', 'POST /charges', { store: 'http' }),
  own('send', 'POST /refunds', { store: 'http' }),
];
const log = write('insert', 'audit_log');
const ledger = own('insert', 'ledger_log');
const beat = write('update', 'workers', { key: 'web' });
const script = unread();
const funds = write('update', 'accounts', { columns: ['funds'], key: 'me' });
const price = write('put', 'price', { store: 'redis', expires: true });
const grant = own('put', 'access', { store: 'redis' });
const expire = own('update', 'access', { store: 'redis', isTouch: true, expires: true });
const revoke = own('delete', 'access', { store: 'redis' });
const toggle = write('update', 'todos', { key: 'a', value: 'a', ambiguity: 'insertion' });
const [seat, unseat] = [own('insert', 'seats'), own('delete', 'seats')];
const [push, pop] = [
  own('insert', 'welcome', { store: 'redis' }),
  own('delete', 'welcome', { store: 'redis' }, 'worker'),
];
const [invoice, receipt] = [own('insert', 'invoices', {}, 'worker'), own('insert', 'receipts', {}, 'worker')];
const job = own('insert', 'jobs');
const attempt = own('update', 'jobs', { isRelative: true }, 'worker');
const complete = withClause('complete');
const done = (key: string) => (id: number) => own('update', 'tasks', { key: key + id, value: 'done' }, 'worker')(id);
const upsert =
  (table: string, value: string): Call =>
  (id) =>
    own('put', table, { value: value + id })(id);
const seen = (at: string) => write('update', 'users', { columnValues: [['at', at, true]] });
const unanswered = unread({ label: 'insert', unchecked: [{ reason: 'outcome', what: 'a write without a response' }] });
const [lock, unlock] = [own('insert', 'locks'), write('delete', 'locks')];
const metric = own('insert', 'metrics', { store: 'redis' });
const takeMetric = own('delete', 'metrics', { store: 'redis' }, 'worker');
const inserted =
  (row: string, value: string): Call =>
  (id) =>
    own('put', 'payments', { insertedRow: row + id, value: value + id })(id);
const mayInsert = write('put', 'payments', { ambiguity: 'insertion' });
const merge = own('update', 'profiles', { isRelative: true, ambiguity: 'concatenation' });
const getItem = own('send', 'POST / GetItem', { store: 'http', ambiguity: 'operation' });

/** The execution has succeeded, or has failed, with these calls. */
const succeeded = (...trial: readonly Call[]) => ({ trial, outcome: 'succeeded' }) as const;
const failed = (...trial: readonly Call[]) => ({ trial, outcome: 'failed' }) as const;
const overlapped = (...trial: readonly Call[]) => ({ trial, outcome: 'overlapped' }) as const;

const excuses = { verdicts: ['pass', 'finding'] } as const;
const insists = { verdicts: ['finding', 'pass'] } as const;
const asks = { verdicts: ['question', 'finding'] } as const;

export const ruleExamples: Readonly<Record<RuleId, RuleExample>> = {
  'late-opaque': { verdicts: ['pass', 'question'], clean: [script, order], ...succeeded(script, order, late(script)) },
  'queue-call': {
    verdicts: ['pass', 'question'],
    clean: [order, job, attempt, invoice, complete],
    ...succeeded(order, job, attempt, invoice, complete, complete),
  },
  timer: {
    verdicts: ['pass', 'question'],
    timers: [lua('sweep', 'web')],
    clean: [order, lua('debit', 'web')],
    ...succeeded(order, lua('debit', 'web'), lua('sweep', 'web')),
  },
  'told-apart': {
    verdicts: ['question', 'pass'],
    idle: [encrypted(30)],
    clean: [charge, encrypted(50)],
    ...failed(charge, encrypted(30)),
  },
  background: { ...excuses, idle: [beat], clean: [order, beat], ...succeeded(order) },

  accepted: { ...excuses, plan: { accept: ['items'] }, clean: [order, item], ...succeeded(order) },
  irregular: { ...excuses, clean: [order], once: [item], ...failed(item) },
  required: { ...insists, plan: { require: ['audit_log'] }, clean: [order, log], ...succeeded(order) },
  purpose: { ...insists, clean: [ledger], ...succeeded() },
  'left-to-expect': {
    verdicts: ['pass', 'question'],
    hasExpect: true,
    clean: [charge, encrypted(50)],
    ...failed(charge),
  },
  'prepared-key': { ...insists, prepare: [grant, expire], clean: [expire, revoke, order], ...succeeded(expire, order) },
  expires: { ...excuses, clean: [order, price], ...succeeded(order) },
  'only-times': {
    ...insists,
    // Without the rule, the update is data, and the log is no longer what the action exists for.
    clean: [log, seen('1')],
    ...overlapped(log, log, seen('2')),
  },
  'may-vary': { ...insists, clean: [order, toggle], ...succeeded(order) },
  constant: { ...excuses, clean: [order, write('put', 'shops', { key: 'a', value: 'a' })], ...succeeded(order) },
  prepared: { ...insists, prepare: [seat], clean: [order, seat, unseat], ...succeeded(order) },
  'cancelled-by-delete': { ...excuses, clean: [seat, order, unseat], ...succeeded(order) },
  forwarded: {
    ...excuses,
    clean: [own('insert', 'charges', {}, 'http'), charge],
    ...succeeded(own('insert', 'charges', {}, 'http'), charge, charge),
  },

  'lost-expiry': { ...insists, clean: [grant, expire, order], ...succeeded(grant, order) },
  'lost-clean-up': { ...insists, clean: [order, seat, unseat], ...succeeded(order, seat) },

  answered: { ...excuses, plan: { mayLose: ['items'] }, clean: [order, item], ...succeeded(order) },
  'prepared-delete': { ...insists, prepare: [lock], clean: [order, unlock], ...succeeded(order) },
  'prepared-update': {
    ...insists,
    prepare: [lock],
    clean: [write('update', 'locks'), unlock, order],
    ...failed(write('update', 'locks')),
  },
  'queued-job': {
    ...insists,
    clean: [order, metric, takeMetric],
    ...overlapped(order, metric, takeMetric, metric, takeMetric),
  },
  'default-session': { ...excuses, clean: [order, write('insert', 'django_session')], ...succeeded(order) },
  'default-read': { ...excuses, clean: [order, write('send', 'POST /search', { store: 'http' })], ...succeeded(order) },
  'vital-loss': { ...insists, isVital: true, clean: [order, log], ...failed(order) },
  'vital-repetition': { ...insists, isVital: true, clean: [order, ledger], ...succeeded(order, ledger, ledger) },
  'default-bookkeeping': { ...excuses, isVital: true, clean: [order, log], ...succeeded(order, log, log) },

  'work-done-once': { ...excuses, clean: [order, push, pop, invoice], ...succeeded(order, invoice) },
  'default-job-state': { ...excuses, clean: [job, attempt, invoice], ...succeeded(job, attempt, attempt, invoice) },
  'claimed-again': {
    ...excuses,
    clean: [order, own('put', 'jobs'), attempt, invoice, complete],
    ...succeeded(order, own('put', 'jobs'), attempt, attempt, invoice, complete),
  },
  'comes-later': {
    verdicts: ['pass', 'question'],
    plan: { comesLater: ['invoices', 'welcome'] },
    clean: [order, push, pop, invoice],
    ...succeeded(order, push),
  },

  'required-difference': {
    verdicts: ['finding', 'question'],
    plan: { require: ['accounts'] },
    clean: [funds, order],
    ...failed(funds),
  },
  'inseparable-requests': { ...asks, hidesRequests: true, clean: [order, item], ...failed(order) },
  'unstarted-worker': {
    ...asks,
    clean: [inRequest('POST', order), inRequest('GET', invoice), inRequest('GET', receipt)],
    ...failed(inRequest('POST', order)),
  },
  'error-in-body': {
    ...asks,
    acknowledged: ['cart'],
    clean: [inRequest('cart', item), inRequest('checkout', order)],
    ...failed(),
  },
  'stored-job': { ...asks, clean: [order, push, pop, invoice], ...succeeded(order, push) },
  'unfinished-job': {
    ...asks,
    clean: [order, job, attempt, invoice, complete],
    ...succeeded(order, job, hit('lose-response', attempt)),
  },
  'unread-call': { ...asks, clean: [order, item], ...failed(order, unanswered) },
  opaque: { ...asks, clean: [script, order], ...failed(script) },
  replaced: { ...asks, clean: [order, item], ...succeeded(order, own('put', 'items')) },
  'second-job': { ...asks, clean: [order, job], ...succeeded(order, job, job) },
  'inserted-again': {
    verdicts: ['finding', 'question'],
    clean: [inserted('a', 'a')],
    ...succeeded(inserted('a', 'a'), inserted('b', 'a')),
  },
  'ambiguous-insertion': { ...asks, clean: [mayInsert], ...succeeded(mayInsert, mayInsert) },
  'usual-last-value': { ...asks, clean: [order, done('a')], ...succeeded(order, done('a'), done('b')) },
  'own-upsert': { ...asks, clean: [upsert('tokens', 'a')], ...succeeded(upsert('tokens', 'a'), upsert('tokens', 'b')) },
  'repeated-and-deleted': {
    ...asks,
    prepare: [seat],
    clean: [order, seat, unseat],
    ...succeeded(order, seat, unseat, seat, unseat),
  },
  compensated: { ...asks, clean: [charge, order], ...failed(charge, refund) },
  'prepared-row-kept': { ...asks, prepare: [seat], clean: [seat, unseat, order], ...failed(seat, unseat) },
  'half-deleted': {
    verdicts: ['finding', 'question'],
    prepare: [seat],
    clean: [write('update', 'seats'), unseat],
    ...failed(write('update', 'seats')),
  },
  'leftover-overwrite': { ...asks, clean: [funds, order], ...failed(funds) },
  'leftover-entry': { ...asks, clean: [write('insert', 'tries'), order], ...failed(write('insert', 'tries')) },
  'leftover-eviction': {
    ...asks,
    clean: [write('delete', 'page', { store: 'redis' }), order],
    ...failed(write('delete', 'page', { store: 'redis' })),
  },
  'ambiguous-concatenation': { ...asks, clean: [merge], ...succeeded(merge, merge) },
  'ambiguous-operation': { ...asks, clean: [getItem, order], ...succeeded(getItem, getItem, order) },
};
