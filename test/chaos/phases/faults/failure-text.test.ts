import { describe, expect, it } from 'vitest';
import { failureText } from '../../../../src/chaos/phases/faults/failure-text.ts';
import type { Move } from '../../../../src/chaos/phases/faults/move.ts';
import type { Failure } from '../../../../src/chaos/search/phase.ts';
import { etcdUse } from '../../../support/faults/etcd-use.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { scenarioOf, shop } from './shop.ts';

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

describe('an outage of a client of etcd', () => {
  const scenario = scenarioOf('probes: { save: { exec: save, outage: 10s } }');
  const choiceOf = (name: string) => ({
    verb: 'partition',
    says: `${name} is cut off`,
    aim: { names: [name] },
    goesBackTo: null,
  });
  const cutOf = (name: string, more = {}) => ({
    type: 'fault',
    choice: choiceOf(name),
    overlapsPrevious: false,
    ...more,
  });

  function textOf(trial: readonly object[], { isRepeated = false, downMs = 11_000 } = {}) {
    const symptom = { type: 'outage', subject: 'save', says: 'save is down when', when: { fromMs: 0, toMs: 10_000 } };
    const result = {
      topology: { ...shop, etcdUses: [etcdUse('web', { ttls: [15] })] },
      probes: [{ name: 'save', bad: [{ fromMs: 0, toMs: downMs }] }],
    };
    const failure = { trial, symptom, isRepeated, ran: { result, symptoms: [symptom] } };
    return failureText(failure as unknown as Failure<Move>, scenario);
  }

  it('has a title without the faults from which the probe had recovered', () => {
    expect(textOf([cutOf('etcd1', { later: [choiceOf('etcd2')] })], { isRepeated: true }).title).toBe(
      'save is down when etcd2 is cut off',
    );
    expect(textOf([cutOf('etcd1'), cutOf('etcd2')]).title).toBe('save is down when etcd2 is cut off');
    expect(textOf([cutOf('etcd1'), cutOf('etcd2')], { isRepeated: true }).title).toContain('etcd1 is cut off, then');
  });

  it('is blamed on a compaction only after its repetitions', () => {
    const trial = [cutOf('web', { meanwhile: { key: null, compacts: true } })];
    expect(textOf(trial).title).not.toContain('compaction');
    expect(textOf(trial, { isRepeated: true }).title).toContain('during a compaction');
  });

  it('names the TTL if the wait for the lease explains it', () => {
    expect(textOf([cutOf('web')]).hint).toContain('TTL of 15 s');
    expect([textOf([cutOf('etcd1')]).hint, textOf([cutOf('web')], { downMs: 40_000 }).hint]).toEqual([
      undefined,
      undefined,
    ]);
  });
});
