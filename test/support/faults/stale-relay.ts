/** The relay in this process, between a caller `web` and one server `db`, with a switch for `stale-primary`. */
import { expect, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { CallLedger } from '../../../src/faults/calls/ledger.ts';
import { TlsPolicies } from '../../../src/faults/calls/tls-policies.ts';
import type { LinkRule } from '../../../src/faults/model/link-backend.ts';
import { writeDetectorFor } from '../../../src/faults/protocols/first-write.ts';
import { wholeLink } from '../../../src/faults/proxy/link-policy.ts';
import { OwnPorts } from '../../../src/faults/proxy/own-ports.ts';
import { LinkProxy } from '../../../src/faults/proxy/proxy.ts';
import { StalePrimary } from '../../../src/faults/proxy/stale-primary.ts';

/** Closes at the end of the test. `tlsCallers` are known to require TLS. */
export async function staleRelay(serverPort: number, tlsCallers: readonly string[] = []) {
  const proxy = new LinkProxy(seededRandom(1), () => {});
  const ledger = new CallLedger(seededRandom(1), () => 0);
  const tls = new TlsPolicies(tlsCallers);
  proxy.callHooks = { ledger, onHit: async () => {}, onSpent() {} };
  proxy.writeDetectors = writeDetectorFor;
  proxy.newStalePrimary = (call, onChange) => new StalePrimary(call, tls, onChange);
  const ports = new OwnPorts(proxy, expect.fail);
  const portFor = (caller: string, port = serverPort) =>
    ports.portFor({ caller, server: 'db' }, { host: '127.0.0.1', port });
  await ports.setRunning('db', true);
  onTestFinished(async () => {
    await ports.close();
    proxy.close();
  });
  return {
    proxy,
    ledger,
    port: await portFor('web'),
    portFor,
    failOver: (more: Partial<LinkRule> = {}) => proxy.setRules([{ ...wholeLink('web', 'db'), isStale: true, ...more }]),
    heal: () => proxy.setRules([]),
    facts: () => proxy.calls().find(({ caller }) => caller === 'web'),
  };
}
