import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { RequestIds } from '../../../../src/server/member/consensus/request-id.ts';

describe('request ids', () => {
  it('have the member in their high bits, as those of etcd do, and count up', () => {
    const ids = new RequestIds(0xbdae9bbc11dd390dn, { below: () => 0xabcdef });
    expect(ids.idOf(ids.nextKey())).toBe(0x390dabcdefabcdf0n);
    expect(ids.idOf(ids.nextKey())).toBe(0x390dabcdefabcdf1n);
  });

  it('are others after a restart, whatever the clock says', () => {
    const random = seededRandom(1);
    const lives = Array.from({ length: 100 }, () => new RequestIds(1n, random).nextId());
    expect(new Set(lives).size).toBe(100);
  });

  it('a key leads back to its id, and ids of other members have none', () => {
    const ids = new RequestIds(0xffffn, seededRandom(1));
    const key = ids.nextKey();
    expect(ids.keyOf(ids.idOf(key))).toBe(key);
    expect(ids.keyOf(ids.idOf(key) ^ (1n << 48n))).toBeNull();
    expect(ids.keyOf(0n)).toBeNull();
  });

  it('the counter wraps inside the low 48 bits', () => {
    const ids = new RequestIds(1n, { below: (bound) => bound - 1 });
    const last = ids.nextKey();
    expect(last).toBe(0);
    expect(ids.idOf(last)).toBe(1n << 48n);
  });
});
