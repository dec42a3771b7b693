import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { SimpleTokens } from '../../../src/server/auth/simple-tokens.ts';
import { ManualClock } from '../../support/manual-clock.ts';

function tokens(ttlSeconds = 10): { clock: ManualClock; tokens: SimpleTokens } {
  const clock = new ManualClock();
  return { clock, tokens: new SimpleTokens({ clock, random: seededRandom(1) }, ttlSeconds) };
}

const ann = (token: string) => ({ username: 'ann', token, authRevision: 3 });

describe('a simple token', () => {
  it('begins with 16 random letters', () => {
    const { tokens: simple } = tokens();
    const prefixes = Array.from({ length: 100 }, () => simple.newPrefix());
    expect(new Set(prefixes).size).toBe(100);
    expect(prefixes.every((prefix) => /^[A-Za-z]{16}$/.test(prefix))).toBe(true);
  });

  it('lives on while it is used, and stands for its user at the current auth revision', async () => {
    const { tokens: simple, clock } = tokens();
    simple.assign(ann('x.7'));
    for (let i = 0; i < 3; i++) {
      await clock.advance(9_999);
      expect(simple.find('x.7', 4 + i)).toEqual({ username: 'ann', authRevision: 4 + i });
    }
    await clock.advance(10_000);
    expect(simple.find('x.7', 9)).toBeNull();
    expect(simple.size).toBe(0);
  });

  it('lives 5 minutes by default', async () => {
    const { tokens: simple, clock } = tokens(0);
    simple.assign(ann('x.7'));
    simple.assign(ann('y.8'));
    await clock.advance(299_999);
    expect(simple.find('x.7', 3)).not.toBeNull();
    await clock.advance(1);
    expect(simple.find('y.8', 3)).toBeNull();
  });

  it('says which entry of the log makes it known', () => {
    const { tokens: simple } = tokens();
    expect(['abc.41', 'abc.', 'abc', 'a.b.4', `a.${'9'.repeat(40)}`].map((text) => simple.indexOf(text))).toEqual([
      42, 0, 0, 0, 0,
    ]);
  });

  it('ends with its user, and with authentication', () => {
    const { tokens: simple } = tokens();
    simple.assign(ann('x.7'));
    simple.assign({ ...ann('y.8'), username: 'bob' });
    simple.forgetUser('ann');
    expect([simple.find('x.7', 3), simple.find('y.8', 3)?.username]).toEqual([null, 'bob']);
    simple.forgetAll();
    expect(simple.size).toBe(0);
  });

  it('is never only a number, which a member with signed tokens leaves in the log', () => {
    const { tokens: simple } = tokens();
    simple.assign(ann('.7'));
    expect(simple.find('.7', 3)).toBeNull();
  });
});

it('ended tokens do not accumulate', async () => {
  const { tokens: simple, clock } = tokens();
  for (let i = 0; i < 5_000; i++) {
    simple.assign(ann(`x.${i}`));
    await (i % 100 === 0 ? clock.advance(1_000) : null);
  }
  // 1,000 are assigned in the time that a token lives.
  expect(simple.size).toBeLessThan(2_100);
});
