/** What tests of the tap and the relay share. */
import { type AddressInfo, Server } from 'node:net';
import { execaSync } from 'execa';
import { onTestFinished, vi } from 'vitest';

function missing(): string | null {
  if (process.platform !== 'linux') return 'it needs Linux';
  return execaSync('cc', ['--version'], { reject: false }).failed ? 'cc is missing' : null;
}

const reason = missing();
/** An addition to the title of tests that are skipped, or null if the tap can be built here. */
export const whyNoTap = reason === null ? null : ` (skipped: ${reason})`;

/** Returns a function that lists the hosts at which this process has begun to listen for TCP connections since this call. */
export function watchListeners(): () => string[] {
  const listen = vi.spyOn(Server.prototype, 'listen');
  onTestFinished(() => listen.mockRestore());
  const isTcp = (address: unknown): address is AddressInfo => typeof address === 'object' && address !== null;
  return () => {
    const addresses = listen.mock.contexts.map((server) => (server instanceof Server ? server.address() : null));
    return [...new Set(addresses.filter(isTcp).map(({ address }) => address))].sort();
  };
}
