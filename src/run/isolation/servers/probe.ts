/** Recognizes a server by its responses to requests that change nothing. */
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import { mail, type Protocol, protocolOfScheme } from '../../../supervisor/services/protocols.ts';
import { kinds } from './kinds.ts';
import { firstResponse } from './sockets.ts';

/** A server of another kind may never respond. */
const probeTimeoutMs = 1_500;

/** Resolves to the protocol of a server by its responses, if it is that of a private server or of mail. */
export async function probeProtocol(target: Target): Promise<Protocol | undefined> {
  const asked = new AbortController();
  const signal = AbortSignal.any([asked.signal, AbortSignal.timeout(probeTimeoutMs)]);
  const attempts = kinds.map(async ({ scheme, probe }) => {
    const response = await firstResponse(target, probe.request, signal);
    if (probe.response.test(response)) return protocolOfScheme(scheme);
    if (response.startsWith('220')) return mail;
    if (/^(?:HTTP\/|<!DOCTYPE)/i.test(response)) return undefined;
    throw new Error('another kind');
  });
  return Promise.any(attempts)
    .catch(() => undefined)
    .finally(() => asked.abort());
}
