/** The truth table of links: cuts each direction alone, and sends a probe over every link to show which are cut, and that they heal. */
import { expect } from 'vitest';
import { directedLinks, type FaultRun } from './fault-run.ts';

export async function provesEachLink(run: FaultRun): Promise<void> {
  const all = directedLinks(run.names).map(([from, to]) => `${from}>${to}`);
  for (const link of all) {
    const { id } = await run.inject('partition', '--link', link);
    const others = all.filter((one) => one !== link);
    await arriveOn(run, others, [link]);
    await run.do('heal', id);
    await arriveOn(run, all, []);
  }
}

/** At least this many messages wait on every link of a member that is cut off. */
const heldMin = 3_000;
/** Messages that were in transit when the cut came are held at the receiver. There are fewer than this. */
const underWayMax = 10;

/** Cuts off the leader while thousands of messages wait in both directions. After the heal they all arrive late at once, and do no harm. */
export async function survivesLateMessages(run: FaultRun): Promise<void> {
  const leader = (await run.leader()) ?? '';
  const { id } = await run.inject('partition', '--isolate', leader);
  await run.until('another leads', async () => ![null, leader].includes(await run.leader()));
  await run.probeAll(heldMin);
  const before = await run.member(leader);
  const term = Math.max(...[...(await run.members()).values()].map((one) => one.term));
  for (const { outHeld, inHeld } of before?.links ?? []) {
    expect(outHeld).toBeGreaterThanOrEqual(heldMin);
    expect(inHeld).toBeLessThan(underWayMax);
  }
  await run.do('heal', id);
  await run.until('all agree', () => run.agrees());
  for (const link of before?.links ?? []) {
    await run.until('what was held arrives', async () => {
      const now = (await run.member(leader))?.links.find(({ peer }) => peer === link.peer);
      return (
        now?.outHeld === 0 && now.outLate >= link.outLate + link.outHeld && now.inProbes >= link.inProbes + heldMin
      );
    });
  }
  // They included heartbeats of the old term, which changed nothing.
  expect(Math.max(...[...(await run.members()).values()].map((one) => one.term))).toBe(term);
}

/** Sends probes on all links, and checks that they arrive over whole links and not over cut ones. */
export async function arriveOn(run: FaultRun, whole: readonly string[], cut: readonly string[]): Promise<void> {
  const before = await run.probes();
  await run.probeAll();
  const arrived = async () => {
    const now = await run.probes();
    return (link: string) => (now.get(link) ?? 0) > (before.get(link) ?? 0);
  };
  await run.until(`probes arrive on ${whole.join(' ')}`, async () => whole.every(await arrived()));
  expect(cut.filter(await arrived())).toEqual([]);
}
