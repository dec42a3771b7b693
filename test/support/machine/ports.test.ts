import { expect, it } from 'vitest';
import { PortRange } from './ports.ts';

it('gives each owner a range of its own', async ({ skip }) => {
  using first = await PortRange.claim();
  using second = await PortRange.claim();
  if (!first.isExclusive || !second.isExclusive) skip('other workers hold all ranges');
  const ports = new Set<number>();
  for (let count = 0; count < 200; count++) ports.add(await first.find([0])).add(await second.find([0]));
  expect(ports.size).toBe(400);
});

it('finds ports in a fragmented range', async () => {
  using range = await PortRange.claim();
  for (let count = 0; count < 500; count++) await range.find([0]);
  const offsets = Array.from({ length: 20 }, (_, at) => 10 * at);
  await expect(range.find(offsets)).resolves.toBeGreaterThan(0);
});
