import { expect, it } from 'vitest';
import { OneLeaderTally, silenceMaxMs } from '../../../../src/chaos/runner/expect/one-leader.ts';
import type { OneLeader } from '../../../../src/chaos/scenario/scenario.ts';

/** Judges answers that come 100 ms apart: `A` claims to lead, `a` does not, `A2` claims term 2, `A2?` an unconfirmed one, `-a` ends, `+a` is a log line, and a number lets time pass. */
function judge(rule: OneLeader, answers: string): string {
  const tally = new OneLeaderTally(['a', 'b'], 0);
  let nowMs = 0;
  for (const word of answers.split(' ')) {
    nowMs += Number(word) || 100;
    const [, sign, name, term, doubt] = /^([-+]?)([a-z])(\d*)(\??)$/i.exec(word) ?? [];
    if (name === undefined) continue;
    const process = name.toLowerCase();
    const sample = { process, cluster: 'db', leads: name !== process, term: term ? Number(term) : null };
    const askedMs = sign === '+' ? Number.NEGATIVE_INFINITY : nowMs - 10;
    if (sign === '-') tally.asleep(process, nowMs);
    else tally.onSample({ ...sample, ...(doubt && { isTermUnconfirmed: true }), askedMs, heardMs: nowMs });
  }
  const { outcome, detail } = tally.judge(rule, ['a', 'b'], nowMs);
  return `${outcome}: ${detail}`;
}

it.each([
  ['always', 'A b A B B a', 'passed: no two of a, b claimed to lead at the same time, in 6 answers'],
  ['always', 'A B A B a', 'failed: a and b claimed to lead at the same time'],
  ['always', 'A -a B B A a', 'passed'],
  ['always', 'A b -b +b 4000 A 4000 A b', 'passed'],
  ['always', 'A b -b +b 4000 A 4000 A', 'inconclusive: b did not report its role for 8.2 s'],
  ['always', 'A b -b +b b 4000 A 4000 A b', 'inconclusive: b did not report its role for 8.3 s'],
  ['always', 'A +b 4000 A 4000 A b', 'inconclusive: b did not report its role for 8.3 s'],
  ['per-term', 'A2 b2 -b +b2 4000 A2 4000 A2 +B2 b3', 'failed: a and b both claimed to lead in term 2'],
  ['per-term', 'A1 B2 A1 B2', 'passed'],
  ['per-term', 'A2 a2 b2 B2', 'failed: a and b both claimed to lead in term 2'],
  ['per-term', 'A2 b2 -a B2? B3? B3 a3', 'passed'],
  ['per-term', 'A2 b2 B2? B2', 'failed: a and b both claimed to lead in term 2'],
  ['per-term', 'A2 b2 B2? b2 a2', 'inconclusive: b claimed to lead in term 2 or later, but did not confirm that term'],
  ['per-term', 'A2 b2 B2? -b B4 a4', 'inconclusive: b claimed'],
  ['per-term', 'A2? b2 a2 B5', 'inconclusive: a claimed'],
  ['per-term', 'A2 b2 a3 B3? b3', 'passed'],
  ['per-term', 'A2? b2', 'inconclusive: a claimed'],
  ['always', 'A2 b2 a2 B2? b2', 'passed'],
  ['per-term', 'A b', 'inconclusive: a claimed to lead without a term: set term'],
  [
    'always',
    'a b a b',
    'inconclusive: no member ever claimed to lead: check the role query of the cluster in clusterctl.yaml',
  ],
  ['always', 'A A A', 'inconclusive: b has not reported its role'],
  ['always', 'A b -b A', 'inconclusive: b has not reported its role'],
  ['always', `A b ${silenceMaxMs - 200} A b`, 'passed'],
  ['always', `A b ${silenceMaxMs - 199} A b`, 'inconclusive: a did not report its role for 5 s'],
  ['always', 'A b -b 4000 A 4000 A b', 'passed'],
] as const)('oneLeader: %s with %s', (rule, answers, verdict) => expect(judge(rule, answers)).toContain(verdict));

it.each([
  ['A3 b3 a3 B3', true],
  ['A3 b2 a3 B3', false],
])(
  'two leaders in a term name a lagging term as a possible cause only if no new term was reported: %s',
  (answers, isNamed) => {
    expect(judge('per-term', answers).includes('not that of its last applied entry')).toBe(isNamed);
  },
);

it('does not take a candidate for a follower when its last log line is sampled again', () => {
  const tally = new OneLeaderTally(['a', 'b'], 0);
  const sample = { cluster: 'db', term: 3, askedMs: 0, heardMs: 1 };
  tally.onSample({ ...sample, process: 'a', leads: true });
  tally.onSample({ ...sample, process: 'b', leads: false, campaigns: true });
  tally.onSample({ ...sample, process: 'b', leads: false });
  tally.onSample({ ...sample, process: 'b', leads: true });
  expect(tally.judge('per-term', ['a', 'b'], 2).detail).toBe('a and b both claimed to lead in term 3');
});
