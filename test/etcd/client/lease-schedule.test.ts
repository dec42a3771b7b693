import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LeaseSchedule } from '../../../src/etcd/client/lease-schedule.ts';

describe('the renewals of a lease', () => {
  it('come after a third of its time, and every half second while none is answered', () => {
    const schedule = new LeaseSchedule(5000);
    schedule.add(1n, 0);
    expect(schedule.takeDue(0)).toEqual([1n]);
    schedule.answered(1n, 9, 100);
    expect(schedule.nextMs()).toBe(3100);
    expect(schedule.takeDue(3099)).toEqual([]);
    for (const ms of [3100, 3600, 4100]) {
      expect(schedule.nextMs()).toBe(ms);
      expect(schedule.takeDue(ms)).toEqual([1n]);
    }
  });

  it('end when the lease may be gone, or when the server says that it is', () => {
    const schedule = new LeaseSchedule(5000);
    schedule.add(1n, 0);
    schedule.add(2n, 0);
    schedule.answered(1n, 9, 0);
    expect(schedule.takeLost(4999)).toEqual([]);
    expect(schedule.takeLost(5000)).toEqual([2n]);
    schedule.answered(1n, 0, 6000);
    expect(schedule.takeLost(6000)).toEqual([1n]);
    expect(schedule.nextMs()).toBeNull();
  });

  it('keep the lease as long as one of them is answered in time', async () => {
    await fc.assert(
      fc.property(fc.array(fc.boolean(), { maxLength: 50 }), (answers) => {
        const schedule = new LeaseSchedule(5000);
        schedule.add(1n, 0);
        let [nowMs, renewedMs, isLost] = [0, 0, false];
        for (const isAnswered of answers) {
          nowMs = schedule.nextMs() ?? nowMs;
          isLost = schedule.takeLost(nowMs).length > 0;
          expect(isLost).toBe(nowMs >= renewedMs + 5000);
          if (isLost) return;
          expect(schedule.takeDue(nowMs)).toEqual([1n]);
          if (!isAnswered) continue;
          schedule.answered(1n, 5, nowMs);
          renewedMs = nowMs;
        }
      }),
    );
  });
});
