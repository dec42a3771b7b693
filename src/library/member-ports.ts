/** Waits until starting members accept connections. Readiness would also need a quorum, which a test may withhold. */

import { pollUntil } from '../base/async/poll-until.ts';
import { answers } from '../base/system/bind.ts';
import type { ProcessStatus } from '../supervisor/control/protocol.ts';
import { monotonicMs, nextPoll } from './real-time.ts';

type MemberStatus = Pick<ProcessStatus, 'name' | 'state' | 'ready' | 'paused' | 'clientUrl'>;

/**
 * Resolves to the names of the members whose client port is still closed after `timeoutMs`. Does not wait for a member
 * that is paused or has exited. Rejects if `processes` does.
 */
export async function untilMembersListen(
  processes: () => Promise<readonly MemberStatus[]>,
  timeoutMs: number,
): Promise<readonly string[]> {
  const listening = new Set<string>();
  const poll = async () => {
    const closed: string[] = [];
    for (const { name, state, ready, paused, clientUrl } of await processes()) {
      if (state !== 'running' || ready || paused || !clientUrl?.startsWith('http') || listening.has(name)) continue;
      if (await acceptsConnection(new URL(clientUrl))) listening.add(name);
      else closed.push(name);
    }
    return { ok: closed.length === 0, closed };
  };
  return (await pollUntil(poll, { timeoutMs, pause: nextPoll, nowMs: monotonicMs })).closed;
}

/** Skips the TLS handshake, because etcd completes none until it has joined a quorum. */
function acceptsConnection({ protocol, hostname, port }: URL): Promise<boolean> {
  return answers(hostname.replace(/^\[|\]$/g, ''), Number(port || (protocol === 'https:' ? 443 : 80)));
}
