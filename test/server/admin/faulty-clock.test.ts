import { describe, expect, it } from 'vitest';
import { FaultyClock, strobeIntervalMs } from '../../../src/server/admin/faulty-clock.ts';
import { ManualClock } from '../../support/manual-clock.ts';

function setUp() {
  const real = new ManualClock();
  const clock = new FaultyClock(real);
  const fired: number[] = [];
  const fire = () => void fired.push(real.monotonicMs());
  return { real, clock, fired, fire };
}

describe('a clock under faults', () => {
  it('shows the real time while nothing is ordered', async () => {
    const { real, clock, fired, fire } = setUp();
    clock.after(10, fire);
    const ticking = clock.every(20, fire);
    clock.after(5, fire).cancel();
    await real.advance(45);
    expect([clock.now(), clock.monotonicMs(), fired]).toEqual([45, 45, [10, 20, 40]]);
    ticking.cancel();
    await real.advance(100);
    expect(fired).toHaveLength(3);
  });

  it('jumps and comes back, while durations stay right', async () => {
    const { real, clock, fired, fire } = setUp();
    clock.after(10, fire);
    clock.set({ jumpMs: -3_600_000, strobeMs: 0, rate: 1 });
    await real.advance(10);
    expect([clock.now(), clock.monotonicMs(), fired]).toEqual([-3_599_990, 10, [10]]);
    clock.set(null);
    expect(clock.now()).toBe(10);
  });

  it('jumps back and forth', async () => {
    const { real, clock } = setUp();
    clock.set({ jumpMs: 5, strobeMs: 1_000, rate: 1 });
    const seen: number[] = [];
    for (let round = 0; round < 4; round++) {
      seen.push(clock.now() - real.now());
      await real.advance(strobeIntervalMs);
    }
    expect(seen).toEqual([1_005, 5, 1_005, 5]);
  });

  it('runs too fast or too slow, with timers that run already', async () => {
    const { real, clock, fired, fire } = setUp();
    clock.after(100, fire);
    const ticking = clock.every(40, fire);
    clock.set({ jumpMs: 0, strobeMs: 0, rate: 2 });
    await real.advance(50);
    expect([clock.now(), clock.monotonicMs(), fired]).toEqual([100, 100, [20, 40, 50]]);
    clock.set(null);
    // The time that was gained cannot be taken back, because this clock never goes back.
    expect([clock.now(), clock.monotonicMs()]).toEqual([50, 100]);
    await real.advance(20);
    expect(fired.at(-1)).toBe(70);
    ticking.cancel();
  });

  it('keeps the time that it has gained when its rate changes', async () => {
    const { real, clock } = setUp();
    clock.set({ jumpMs: 0, strobeMs: 0, rate: 2 });
    await real.advance(50);
    clock.set({ jumpMs: 0, strobeMs: 0, rate: 3 });
    await real.advance(10);
    expect(clock.now()).toBe(130);
    clock.set(null);
    expect(clock.now()).toBe(60);
  });

  it('refuses what it cannot do', () => {
    const { clock } = setUp();
    expect(clock.set({ jumpMs: 1e15, strobeMs: 0, rate: 1 })).toEqual({
      ok: false,
      error: 'a clock offset must be at most ten years',
    });
    expect(clock.set({ jumpMs: 0, strobeMs: -1e15, rate: 1 }).ok).toBe(false);
    expect(clock.set({ jumpMs: 0, strobeMs: 0, rate: 0 }).ok).toBe(false);
  });
});
