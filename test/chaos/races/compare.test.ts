import { describe, expect, it } from 'vitest';
import { compareRace, possibleRace, raceQuestionText } from '../../../src/chaos/races/compare.ts';
import type { Answers } from '../../../src/chaos/scenario/answers.ts';
import { mergedAnswers } from '../../../src/chaos/scenario/answers.ts';
import { type Call, recordOf, write } from '../atomic/executions.ts';

type Pair = readonly [successes: number, ...Call[]];

const user = write('insert', 'users');
const mail = write('send', 'mail', { store: 'mail' });
const log = write('insert', 'audit_log');
const total = (value: string) =>
  write('update', 'totals', {
    columnValues: [
      ['n', value],
      ['name', 'a'],
    ],
  });
const cached = (value: string) => write('put', 'stock', { store: 'redis', expires: true, columnValues: [['', value]] });
const timed = (value: string) => write('update', 'wallets', { columnValues: [['n', value, true]] });
const seen = (at: string) =>
  write('put', 'presence', {
    store: 'redis',
    expires: true,
    columnValues: [
      ['state', 'online'],
      ['at', at, true],
    ],
  });
const move = (value: string) => write('update', 'funds', { isRelative: true, value });

const getItem = write('send', 'POST / GetItem', { store: 'http', ambiguity: 'operation' });
const pairOf = ([successes, ...calls]: Pair) => ({ successes, writes: recordOf(calls, 1).writes });

function verdictOf(controls: readonly Pair[], overlapped: Pair, answers: Partial<Answers> = {}): string {
  return compareRace(controls.map(pairOf), pairOf(overlapped), mergedAnswers(answers))?.code ?? 'none';
}

it.each<[string, string, Pair, Pair]>([
  ['done-twice', 'a row more', [2, user], [2, user, user]],
  ['done-twice', 'a mail more', [2, user, mail], [2, user, mail, mail]],
  ['done-twice', 'a success more', [1, total('1')], [2, total('1'), total('1')]],
  ['done-twice', 'a debit more', [2, move('-1')], [2, move('-1'), move('-1')]],
  ['lost-update', 'equal values', [2, total('1'), total('2')], [2, total('3'), total('3')]],
  ['done-twice', 'the only write, in a log', [2, log], [2, log, log]],
  ['lost-update', 'the only write, with a TTL', [2, cached('1'), cached('2')], [2, cached('3'), cached('3')]],
  ['lost-update', 'the only write, like a time', [2, timed('1'), timed('2')], [2, timed('3'), timed('3')]],
  ['none', 'a cache', [2, user, cached('1'), cached('2')], [2, user, cached('3'), cached('3')]],
  ['none', 'equal times', [2, user, timed('1'), timed('2')], [2, user, timed('3'), timed('3')]],
  ['none', 'equal times in the only write', [2, seen('1'), seen('2')], [2, seen('3'), seen('3')]],
  ['none', 'a refused run', [2, total('1'), total('2')], [1, total('3')]],
  ['none', 'a retried run', [2, total('1'), total('2')], [2, total('3'), total('3'), total('4')]],
  ['none', 'a row that is deleted again', [1, user], [1, user, user, write('delete', 'users')]],
  ['none', 'a debit that is put back', [1, move('-1')], [1, move('-1'), move('-1'), move('+1')]],
  ['none', 'a row that no control writes', [1, user], [1, user, write('insert', 'problems')]],
  ['none', 'a row more in a log', [1, user, log], [1, user, log, log]],
])('says %s of %s', (verdict, _, control, overlapped) => {
  expect(verdictOf([control, control], overlapped)).toBe(verdict);
});

it('accepts what any control has', () => {
  expect(
    verdictOf(
      [
        [1, user],
        [2, user, user],
      ],
      [2, user, user],
    ),
  ).toBe('none');
  expect(
    verdictOf(
      [
        [2, total('1'), total('2')],
        [2, total('2'), total('2')],
      ],
      [2, total('3'), total('3')],
    ),
  ).toBe('none');
});

it('follows the answers', () => {
  expect(verdictOf([[1, user]], [2, user, user], { mayRepeat: ['users'] })).toBe('none');
  expect(verdictOf([[2, total('1'), total('2')]], [2, total('3'), total('3')], { mayLose: ['totals'] })).toBe('none');
  const gone = write('delete', 'items');
  expect(verdictOf([[1, gone]], [2, gone], { mayRepeat: ['items'] })).toBe('none');
  expect(verdictOf([[1, gone, user]], [2, gone, user], { mayRepeat: ['items'] })).toBe('done-twice');
  expect(verdictOf([[2, user, log]], [2, user, log, log], { require: ['audit_log'] })).toBe('done-twice');
});

it('finds a save that puts back the old value of a column that the other run has changed', () => {
  const save = (title: string, colour: string) =>
    write('update', 'boards', {
      columnValues: [
        ['title', title],
        ['colour', colour],
      ],
    });
  const titleFirst: Pair = [2, save('new', 'old'), save('new', 'new')];
  const colourFirst: Pair = [2, save('old', 'new'), save('new', 'new')];
  const lost: Pair = [2, save('old', 'new'), save('new', 'old')];
  const verdicts = [titleFirst, colourFirst, lost].map((pair) => verdictOf([titleFirst, colourFirst], pair));
  expect(verdicts).toEqual(['none', 'none', 'lost-update']);
});

describe('a job that is queued twice', () => {
  const push = (queue: string) => write('insert', queue, { store: 'redis' });
  const pop = (queue: string) => write('delete', queue, { store: 'redis' }, 'worker');

  it.each(['tasks', 'celery', 'rq:queue:default', 'queue:metrics'])('is a race in %s', (queue) => {
    const control: Pair = [2, user, push(queue)];
    const twice: Pair = [2, user, push(queue), push(queue)];
    expect(verdictOf([control], twice)).toBe('done-twice');
    expect(verdictOf([control], twice, { mayRepeat: [queue] })).toBe('none');
  });

  it.each(['tasks', 'celery', 'analytics'])('is a race if a worker takes both from %s', (queue) => {
    const job = [push(queue), pop(queue)];
    expect(verdictOf([[2, user, ...job]], [2, user, ...job, ...job])).toBe('done-twice');
  });

  it('does not explain a further success, even if it is allowed', () => {
    const [once, twice]: readonly [Pair, Pair] = [
      [1, total('1'), push('celery')],
      [2, total('1'), total('1'), push('celery'), push('celery')],
    ];
    expect(verdictOf([once], twice, { mayRepeat: ['celery'] })).toBe('done-twice');
    expect(verdictOf([once], twice, { mayRepeat: ['celery', 'totals'] })).toBe('none');
  });

  it("is not a worker's own state", () => {
    const state = write('insert', 'rq:finished', { store: 'redis' }, 'worker');
    expect(verdictOf([[2, user, state]], [2, user, state, state])).toBe('none');
  });

  it('does not hide a lost update of a key with a TTL', () => {
    expect(
      verdictOf([[2, cached('1'), cached('2'), push('celery')]], [2, cached('3'), cached('3'), push('celery')]),
    ).toBe('lost-update');
  });
});

it('counts the rows that the upserts of MySQL have inserted', () => {
  const upsert = (insertedRow: string) => write('put', 'payments', { insertedRow });
  expect(verdictOf([[2, upsert('1')]], [2, upsert('2'), upsert('3')])).toBe('done-twice');
});

it.each<[boolean, string, Pair, Partial<Answers>]>([
  [true, 'only a possible read is repeated', [2, user, getItem, getItem], {}],
  [false, 'it is required', [2, user, getItem, getItem], { require: ['POST /'] }],
  [false, 'a row is doubled too', [2, user, user, getItem, getItem], {}],
  [false, 'a further execution succeeds', [3, user, getItem, getItem], {}],
])('a race is a question: %s, if %s', (isQuestion, _, overlapped, given) => {
  const [controls, pair, answers] = [[pairOf([2, user, getItem])], pairOf(overlapped), mergedAnswers(given)];
  const difference = compareRace(controls, pair, answers) ?? expect.fail();
  expect(raceQuestionText(controls, pair, answers, difference) !== null).toBe(isQuestion);
});

it('asks about a further upsert that may have inserted a row, unless it is answered', () => {
  const upsert = write('put', 'orders', { ambiguity: 'insertion' });
  const [controls, pair, answers] = [[pairOf([2, upsert])], pairOf([2, upsert, upsert]), mergedAnswers()];
  const difference = possibleRace(controls, pair, answers) ?? expect.fail();
  expect(raceQuestionText(controls, pair, answers, difference)).toContain('repeat orders');
  expect(compareRace(controls, pair, answers)).toBeNull();
  expect(compareRace(controls, pair, mergedAnswers({ require: ['orders'] }))?.code).toBe('done-twice');
  expect(possibleRace(controls, pair, mergedAnswers({ mayRepeat: ['orders'] }))).toBeNull();
  expect(possibleRace([pair], pair, answers)).toBeNull();
});
