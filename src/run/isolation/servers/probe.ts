/** Recognizes a server by its responses to requests that change nothing. */
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import { mail, type Protocol, protocolOfScheme } from '../../../supervisor/services/protocols.ts';
import { isCatcherGreeting } from '../policy/tools.ts';
import { kinds } from './kinds.ts';
import { firstResponse } from './sockets.ts';

/** What a server is. Undefined if it is unknown. */
export type Identity = Protocol | 'tool' | undefined;

/** A server of another kind may never respond. */
const probeTimeoutMs = 1_500;

/** Recognizes the kinds of private servers, and mail servers. `onlyListens` sends nothing, and so leaves no error in a log. */
export async function probeServer(target: Target, onlyListens = false): Promise<Identity> {
  const asked = new AbortController();
  const signal = AbortSignal.any([asked.signal, AbortSignal.timeout(probeTimeoutMs)]);
  const tried = kinds.filter(({ probe }) => !onlyListens || probe.request.length === 0);
  const attempts = tried.map(async ({ scheme, probe }) => {
    const response = await firstResponse(target, probe.request, signal);
    if (probe.response.test(response)) return protocolOfScheme(scheme);
    if (response.startsWith('220')) return isCatcherGreeting(response) ? 'tool' : mail;
    if (/^(?:HTTP\/|<!DOCTYPE)/i.test(response)) return undefined;
    throw new Error('another kind');
  });
  return Promise.any(attempts)
    .catch(() => undefined)
    .finally(() => asked.abort());
}
