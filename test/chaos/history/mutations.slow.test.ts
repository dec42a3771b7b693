/** Changes histories of correct runs in every small way. The checkers must find each change that breaks a promise, and accuse no other. */
import { expect, it } from 'vitest';
import { checkHistory } from '../../../src/chaos/history/etcd/check.ts';
import { HistoryParser } from '../../../src/chaos/history/etcd/parse.ts';
import { seeds } from '../../support/sweep.ts';
import { inTurn } from './judge.ts';
import type { Line } from './model.ts';
import { mutantsOf } from './mutations.ts';
import { type Entry, keepsPromises, smallHistory } from './oracle.ts';

function outcomeOf(lines: readonly Line[]): 'passed' | 'failed' | 'undecided' | 'invalid' {
  const parser = new HistoryParser('history');
  for (const line of lines) parser.push(JSON.stringify(line));
  const history = parser.finish();
  if (!history.ok) return 'invalid';
  const types = checkHistory(history.value, { writeGapMs: null }).map(({ verdict }) => verdict.type);
  return types.includes('failed') ? 'failed' : types.includes('undecided') ? 'undecided' : 'passed';
}

/** Whether the oracle has no opinion on a line. */
function isOutOfScope({ type, succeeded, compare = [], success = [] }: Entry, lines: readonly Entry[]): boolean {
  if (type !== 'txn') return false;
  const written = success.filter(({ type }) => type !== 'get').map(({ key }) => key);
  const isPut = (key?: string) =>
    lines.some(
      (line) =>
        line.outcome !== 'failed' &&
        [line, ...((line.succeeded === false ? line.failure : line.success) ?? [])].some(
          (one) => one.type === 'put' && one.key === key,
        ),
    );
  return (
    // etcd refuses a transaction that writes a key twice.
    new Set(written).size < written.length ||
    // The format allows conditions that it does not describe, and conditions on keys of others, such as that of a lock.
    compare.length === 0 ||
    compare.some(
      ({ key, value, modRevision, createRevision }) =>
        value === null || (succeeded !== false && Boolean(modRevision || createRevision) && !isPut(key)),
    )
  );
}

/**
 * Whether a write has no answer, and no client saw a value that it wrote. The checkers then allow for any effect that it may have had on
 * each key. Finding the one revision at which all effects fit would take a search.
 */
function hasUnseenWrite(lines: readonly Entry[]): boolean {
  const seen = JSON.stringify(lines.filter(({ outcome }) => outcome !== 'unknown').map(({ compare, ...line }) => line));
  const isSeen = ({ type, value, success = [] }: Entry): boolean =>
    (type === 'put' && seen.includes(`"value":"${value}"`)) || success.some(isSeen);
  return lines.some((line) => line.outcome === 'unknown' && !isSeen(line));
}

const cases = seeds(8).flatMap((seed) => [0, 1].map((lost) => ({ seed, lost })));

it.each(cases)('the checkers agree with a brute-force search on every change: %j', ({ seed, lost }) => {
  const lines = smallHistory(seed, 8, lost);
  expect([keepsPromises(lines), outcomeOf(lines)]).toEqual([true, 'passed']);
  const wrong: string[] = [];
  const counts = { broken: 0, harmless: 0 };
  for (const { kind, value: mutant } of mutantsOf(lines)) {
    if (mutant.some((line) => isOutOfScope(line, mutant))) continue;
    const outcome = outcomeOf(mutant);
    if (outcome === 'invalid') continue;
    const isHarmless = keepsPromises(mutant);
    counts[isHarmless ? 'harmless' : 'broken']++;
    if (isHarmless ? outcome !== 'failed' : outcome === 'failed' || hasUnseenWrite(mutant)) continue;
    const changed = mutant.find((line) => !lines.includes(line)) ?? lines.find((line, at) => line !== mutant[at]);
    wrong.push(`${kind}: ${outcome}: ${JSON.stringify(changed)}`);
  }
  expect(wrong).toEqual([]);
  expect(Math.min(counts.broken, counts.harmless)).toBeGreaterThan(20);
});

const lease = (type: string, name: string, fields: Line): Line => ({ type, lease: name, ...fields });
const lock = (type: string, name: string, createRevision: number, revision: number): Line => ({
  type,
  name: 'm',
  key: `m/${name}`,
  createRevision,
  revision,
  ...(type === 'lock' && { lease: name }),
});
const fenced = (name: string, createRevision: number, succeeded: boolean, revision: number): Line => ({
  type: 'txn',
  compare: [{ key: `m/${name}`, createRevision }],
  success: [{ type: 'put', key: 'x', value: name }],
  succeeded,
  revision,
});
const at = (call: number, line: Line): Line => ({ ...line, call, return: call + 1 });
const event = (at: number, modRevision: number, key: string, value?: string): Line => ({
  type: 'events',
  watch: 'w',
  at,
  events: [{ type: value === undefined ? 'delete' : 'put', key, value, modRevision }],
});

/** A client takes a lock, renews its lease and disappears. The next one gets the lock when the lease ends, unlocks, and revokes its own. */
const handover: readonly Line[] = [
  { version: 1, electionTimeoutMs: 1000 },
  ...inTurn([
    lease('grant', 'a', { ttl: 2, revision: 1 }),
    lease('grant', 'b', { ttl: 60, revision: 1 }),
    lock('lock', 'a', 2, 2),
    fenced('a', 2, true, 3),
    { ...lock('lock', 'b', 4, 5), return: 3100 },
    at(1000, lease('keepAlive', 'a', { ttl: 2 })),
    at(3200, fenced('a', 2, false, 5)),
    at(3300, lease('put', 'b', { key: 'y', value: '1', revision: 6 })),
    at(3400, lock('unlock', 'b', 4, 7)),
    at(3500, lease('revoke', 'b', { revision: 8 })),
    at(3600, { type: 'get', key: '', prefix: true, kvs: [{ key: 'x', value: 'a', modRevision: 3 }], revision: 8 }),
  ]),
  { type: 'watch', watch: 'w', client: 9, at: 0, key: '', prefix: true, startRevision: 2 },
  ...[event(6, 2, 'm/a', ''), event(8, 3, 'x', 'a'), event(10, 4, 'm/b', ''), event(3050, 5, 'm/a')],
  ...[event(3301, 6, 'y', '1'), event(3401, 7, 'm/b'), event(3501, 8, 'y')],
  { type: 'waited', watch: 'w', at: 3700, revision: 8 },
];

/** The kinds of change that may leave that history correct, with the reasons. */
const harmless: Readonly<Record<string, RegExp>> = {
  'an operation may take longer, and a message may come later': /\.(call|return|at)$/,
  'an answer may get lost, and what changes nothing may be missing':
    /\.outcome$|^(grant|keepAlive|txn|get|waited) dropped$/,
  'a request may be repeated': /^(?!events|put).* repeated$/,
  'a lease may be longer or shorter, within what the times allow': /^(grant|keepAlive)(\.ttl|\.lease| moved)$/,
  'leases, locks and keys may exist that the history does not describe': /\.(lease|name|compare\.key) unheard-of$/,
  'a false condition may be false in other ways, and its branch is not executed': /^txn\.(compare|success)/,
  'an unlock deletes its key, whatever the client believes it holds': /^unlock\.createRevision$/,
  'the last answers may come later': /^(unlock|get)\.revision$|^get moved$/,
  'a client may wait for any revision': /^waited\.revision$/,
  'nothing happened at revision 1': /^watch\.startRevision$/,
  'the format ignores the value in the event of a delete': /^events\.events\.value/,
};

it('a change to a history of leases and locks is found, unless its kind is known to be harmless', () => {
  expect(outcomeOf(handover)).toBe('passed');
  const passed = mutantsOf(handover).flatMap(({ kind, value }) => (outcomeOf(value) === 'passed' ? [kind] : []));
  expect(passed.filter((kind) => !Object.values(harmless).some((kinds) => kinds.test(kind)))).toEqual([]);
});
