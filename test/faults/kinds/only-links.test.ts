import { expect, it, vi } from 'vitest';
import { partition } from '../../../src/faults/kinds/partition.ts';

/** Resolves to the check of the effect, which the injector asks for before the cut, and calls after it. */
async function watchOnlyLinks(bypass: () => string | null) {
  const command = { type: 'partition', partition: { type: 'only', links: [] }, mode: null, messages: null } as const;
  const kind = partition.variantFor?.(command) ?? expect.unreachable();
  if (!('watch' in kind)) return expect.unreachable();
  const plan = { command, targets: ['a', 'b'], links: [{ from: 'a', to: 'b', isRelayed: true }] };
  const tools = { hasOnlyLinks: () => false, links: { bypass } };
  return kind.watch(...([plan, tools] as unknown as Parameters<typeof kind.watch>));
}

it('partition --only lists no connections after the cut, while the leader is about to step down', async () => {
  const bypass = vi.fn(() => null);
  const isEffective = await watchOnlyLinks(bypass);
  bypass.mockClear();
  expect([await isEffective(), bypass.mock.calls]).toEqual([true, []]);
});

it('partition --only is not effective while a connection bypasses the relay', async () => {
  const bypass = vi.fn((): string | null => 'a and b have a direct connection');
  const isEffective = await watchOnlyLinks(bypass);
  expect(await isEffective()).toBe(false);
  bypass.mockReturnValue(null);
  expect(await isEffective()).toBe(true);
});
