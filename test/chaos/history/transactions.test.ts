/** Transactions with several conditions, both branches, and ranges, on a correct store in miniature. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { sweep } from '../../support/sweep.ts';
import { check, codesOf, complaintsOf, inTurn } from './judge.ts';
import type { Line } from './model.ts';

interface Version {
  readonly value: string;
  readonly modRevision: number;
  readonly createRevision: number;
}

interface Part {
  readonly type: 'put' | 'get' | 'delete';
  readonly key: string;
  readonly prefix?: boolean;
  readonly rangeEnd?: string;
  readonly value?: string;
}

const keys = ['a', 'a/1', 'a/2', 'b', 'c'];
const seeds = fc.integer({ min: 0, max: 2 ** 31 });

/** Returns the lines of a history with random operations, so many of a hundred of which get no answer. */
function correctHistory(seed: number, steps: number, lostPercent: number): readonly Line[] {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly [T, ...T[]] | readonly T[]): T => items[random.below(items.length)] as T;
  const state = new Map<string, Version>();
  let revision = 1;

  const isIn = ({ key, prefix, rangeEnd }: Part, one: string) =>
    prefix === true ? one.startsWith(key) : rangeEnd === undefined ? one === key : one >= key && one < rangeEnd;
  const range = () => pick([{ key: pick(keys) }, { key: pick(keys), prefix: true }, { key: 'a/1', rangeEnd: 'c' }]);
  const part = (at: number): Part =>
    pick<() => Part>([
      () => ({ type: 'put', key: pick(keys), value: `${seed}.${at}.${random.below(1000)}` }),
      () => ({ type: 'get', ...range() }),
      () => ({ type: 'delete', ...range() }),
    ])();
  /** etcd refuses transactions that write a key twice. */
  const parts = (at: number) => {
    const written = new Set<string>();
    return Array.from({ length: random.below(4) }, () => part(at)).filter((one) => {
      const own = one.type === 'get' ? [] : keys.filter((key) => isIn(one, key));
      if (own.some((key) => written.has(key))) return false;
      for (const key of own) written.add(key);
      return true;
    });
  };
  const found = (key: string) => {
    const { value = null, modRevision } = state.get(key) ?? {};
    return value === null ? { value } : { value, modRevision };
  };
  /** Carries out parts together, and returns them with their answers. */
  const carryOut = (all: readonly Part[]): readonly Line[] => {
    const next = revision + 1;
    return all.map((one) => {
      const existing = keys.filter((key) => isIn(one, key) && state.has(key));
      if (one.type === 'get') {
        const isRange = one.prefix === true || one.rangeEnd !== undefined;
        return isRange
          ? { ...one, kvs: existing.map((key) => ({ key, ...found(key) })) }
          : { ...one, ...found(one.key) };
      }
      if (one.type === 'put') {
        const createRevision = state.get(one.key)?.createRevision ?? next;
        state.set(one.key, { value: one.value ?? '', modRevision: next, createRevision });
        revision = next;
        return { ...one };
      }
      for (const key of existing) state.delete(key);
      if (existing.length > 0) revision = next;
      return { ...one, deleted: existing.length };
    });
  };
  const condition = () => {
    const key = pick(keys);
    const { value = 'none', modRevision = 0, createRevision = 0 } = state.get(key) ?? {};
    const isTrue = random.below(3) > 0;
    const [name, now] = pick([['modRevision', modRevision] as const, ['createRevision', createRevision] as const]);
    if (value !== 'none' && random.below(2) === 0) return { line: { key, value: isTrue ? value : 'other' }, isTrue };
    return { line: { key, [name]: isTrue ? now : now + 1000 }, isTrue };
  };

  const operations = Array.from({ length: steps }, (_, at): Line => {
    const conditions = Array.from({ length: random.below(3) }, condition);
    const [success, failure] = [parts(at), parts(at)];
    const request = { type: 'txn', compare: conditions.map(({ line }) => line), success, failure };
    const succeeded = conditions.every(({ isTrue }) => isTrue);
    const isLost = random.below(100) < lostPercent;
    if (isLost && random.below(2) === 0) return { ...request, outcome: 'unknown' };
    const answers = carryOut(succeeded ? success : failure);
    if (isLost) return { ...request, outcome: 'unknown' };
    return { ...request, succeeded, [succeeded ? 'success' : 'failure']: answers, revision };
  });
  const all = carryOut([{ type: 'get', key: '', prefix: true }]);
  return [{ version: 1 }, ...inTurn([...operations, ...all.map((line) => ({ ...line, revision }))])];
}

it.each([0, 30])('correct transactions pass, also if %i of a hundred have no answer', async (lostPercent) => {
  await fc.assert(
    fc.property(seeds, (seed) => {
      expect(complaintsOf(correctHistory(seed, 60, lostPercent))).toEqual([]);
    }),
    { numRuns: sweep(80) },
  );
});

type Change = (answer: Line) => Line | null;
const isList = (value: unknown): value is readonly Line[] => Array.isArray(value) && value.length > 0;
const wrong: Readonly<Record<string, Change>> = {
  'another value': (one) => (one['type'] === 'get' && one['value'] ? { ...one, value: 'other' } : null),
  'no value': ({ modRevision, ...one }) => (one['type'] === 'get' && one['value'] ? { ...one, value: null } : null),
  'a key less': (one) => (isList(one['kvs']) ? { ...one, kvs: one['kvs'].slice(1) } : null),
  'one deleted key too many': (one) =>
    one['type'] === 'delete' && one['prefix'] === true ? { ...one, deleted: Number(one['deleted']) + 1 } : null,
};

it.each(Object.entries(wrong))('a transaction with a wrong answer is found: %s', async (_, change) => {
  await fc.assert(
    fc.property(seeds, fc.nat(), (seed, choice) => {
      const lines = correctHistory(seed, 60, 0);
      const changed = lines.flatMap((line, at) => {
        const branch = line['succeeded'] === true ? 'success' : 'failure';
        const answers = line[branch];
        if (!isList(answers)) return [];
        return answers.flatMap((answer, place) => {
          const other = change(answer);
          return other === null ? [] : [lines.with(at, { ...line, [branch]: answers.with(place, other) })];
        });
      });
      const chosen = changed[choice % changed.length];
      fc.pre(chosen !== undefined);
      expect(codesOf(check(chosen ?? []))).not.toEqual([]);
    }),
    { numRuns: sweep(80) },
  );
});
