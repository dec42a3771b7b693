import { expect, it } from 'vitest';
import { failureText } from '../../../../src/chaos/phases/faults/failure-text.ts';
import type { Move } from '../../../../src/chaos/phases/faults/move.ts';
import type { Failure } from '../../../../src/chaos/search/phase.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { scenarioOf } from './shop.ts';

const topology = { participants: membersOf('kv', ['a', 'b', 'c']), tasks: [], calls: [] };

/** The fault lasts from 10 to 20 ms. `codes` are those of the run's symptoms, and `span` is the time of the first. */
function hintOf(
  verb: string,
  codes: readonly string[],
  span: readonly number[],
  forgetfulMembers = ['b'],
): string | undefined {
  const [fromMs, toMs] = span;
  const symptoms = codes.map((code) => ({ code, when: span.length === 0 ? undefined : { fromMs, toMs } }));
  const choice = { verb, says: verb, aim: {}, goesBackTo: null, restarts: ['kv'] };
  const result = { topology, forgetfulMembers, faults: [{ type: verb, fromMs: 10, toMs: 20 }] };
  const failure = { trial: [{ type: 'fault', choice }], symptom: symptoms[0], ran: { result, symptoms } };
  return failureText(failure as unknown as Failure<Move>, scenarioOf('load: false')).hint;
}

it.each<[string, readonly string[], readonly number[], boolean]>([
  ['kill', ['no-failover'], [10, 20], false],
  ['kill', ['write-gap'], [9, 25], false],
  ['kill', ['two-leaders'], [15, 15], false],
  ['restart', ['two-leaders'], [5, 5], false],
  ['kill', ['two-leaders'], [25, 25], true],
  ['restart', ['term-decreased'], [15, 15], true],
  ['kill', ['no-leader', 'not-recovered'], [10, 90], true],
  ['kill', ['lost-write'], [], true],
])('the hint about persistent follows only a restart: %s, %j at %j', (verb, codes, span, hasHint) => {
  expect(hintOf(verb, codes, span)?.includes('clusters.kv.persistent') ?? false).toBe(hasHint);
});

it.each([
  ['two-leaders', true],
  ['lost-write', false],
])('the hint about oneLeader follows %s: %s', (code, hasHint) => {
  expect(hintOf('pause', [code], [15, 15])?.includes('oneLeader: false') ?? false).toBe(hasHint);
});

it('the hint about persistent follows only a member that came back empty, and calls that a possible bug', () => {
  expect(hintOf('kill', ['crashed'], [25, 25], [])).toBeUndefined();
  expect(hintOf('kill', ['crashed'], [25, 25])).toMatch(
    /^b came back from a restart with a lower term. This may be the bug/,
  );
});
