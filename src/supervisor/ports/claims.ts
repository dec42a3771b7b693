/**
 * Reserves ports for generated clusters as long as their supervisor lives, even while a member is down. Otherwise the next cluster on the
 * machine would take them, and the member could not come back. A claim disappears with its process, however that ends, and only one
 * process can have it.
 */
import type { Release } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';

const held = new Map<number, Promise<Release | null>>();

/** Resolves to true if the port belongs to this process from now on, and to false if it is claimed already. */
export async function claimPort(port: number): Promise<boolean> {
  if (held.has(port)) return false;
  const claim = system.claimPort(port);
  held.set(port, claim);
  if ((await claim) !== null) return true;
  if (held.get(port) === claim) held.delete(port);
  return false;
}

/** Gives up a claim of this process. Does nothing if there is none. Resolves when others can have the port. */
export async function releasePort(port: number): Promise<void> {
  const claim = held.get(port);
  held.delete(port);
  await (await claim)?.();
}
