import { describe, expect, it } from 'vitest';
import { Balancer } from '../../../src/server/proxy/balancer.ts';

const member = (url: string, priority = 0, weight = 0) => ({ url, priority, weight });

function chosen(balancer: Balancer, count: number, nowMs = 0): string {
  return Array.from({ length: count }, () => balancer.choose(new Set(), nowMs)?.url).join('');
}

describe('a gateway', () => {
  const [a, b, spare] = [member('a'), member('b'), member('s', 1)];
  const random = { below: () => 0 };

  it('takes turns among the members with the best priority, and leaves out one that was down for a while', () => {
    const balancer = new Balancer([spare, a, b], random);
    expect(chosen(balancer, 4)).toBe('abab');
    balancer.leaveOut(a, 100);
    balancer.leaveOut(b, 200);
    expect([99, 100].map((nowMs) => chosen(balancer, 2, nowMs))).toEqual(['ss', 'aa']);
  });

  it('tries the members that are left out before it gives up', () => {
    const balancer = new Balancer([a, b], random);
    balancer.leaveOut(a, 100);
    expect([[b], [a, b]].map((tried) => balancer.choose(new Set(tried), 0))).toEqual([a, null]);
  });

  it('shares connections by weight', () => {
    let lot = 0;
    expect(chosen(new Balancer([member('a', 0, 1), member('b', 0, 3)], { below: () => lot++ }), 4)).toBe('abbb');
  });
});
