import { describe, expect, it } from 'vitest';
import { check, inTurn } from './judge.ts';

const start = { version: 1 };

describe('a lock whose leases are granted out of sight', () => {
  const a = { type: 'lock', name: 'm', client: 'A', lease: 'a', createRevision: 2 };
  const b = { ...a, client: 'B', lease: 'b', createRevision: 3 };
  const unlock = ({ client, createRevision }: typeof a) => ({ type: 'unlock', name: 'm', client, createRevision });

  const undecided = (text: string) => [{ check: 'locks', verdict: { type: 'undecided', text, isIncomplete: true } }];
  const question = 'could not check whether lock m had two holders at a time';

  it('is undecided, with the advice to add the grants, because a holder that was killed never unlocks', () => {
    const advice = `${question}: add a "grant" line for each lease, such as a`;
    expect(check([start, ...inTurn([a, b, unlock(b)])])).toEqual(undecided(advice));
    const { lease, ...nameless } = a;
    const more = `${question}: add the "lease" in line 2, and a "grant" line for it`;
    expect(check([start, ...inTurn([nameless, b])])).toEqual(undecided(more));
  });

  it('had one holder at a time if each has unlocked it before the next one got it', () => {
    const findings = check([start, ...inTurn([a, unlock(a), b, unlock(b)])]);
    expect(findings).toEqual([{ check: 'locks', verdict: { type: 'passed', text: '2 holders of 1 lock' } }]);
  });
});
