/** Sends a GET request without node:http, to save memory. etcd answers HTTP/1.0 completely and closes the connection. */
import type { Socket } from 'node:net';
import { err, ok, type Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../member-endpoint.ts';
import { failureText, silenceText, targetOf } from './member-socket.ts';
import { authorityOf, type DialTarget, openSocket, textOf } from './socket.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
}

/** The longest answer. The metrics of an etcd take 150 KB, so anything longer than this is something else. */
export const bodyBytesMax = 4 * 1024 * 1024;

/**
 * Resolves to the answer of an etcd, or to the reason why there is none. Never rejects. Ends after `timeoutMs`, or when `signal` aborts.
 */
export function httpGet(
  endpoint: MemberEndpoint,
  path: string,
  timeoutMs: number,
  signal: AbortSignal | null = null,
): Promise<Result<HttpAnswer, string>> {
  return httpGetFrom(targetOf(endpoint), path, timeoutMs, signal, endpoint);
}

/** Does the same for any server. With an `endpoint`, reasons say how to mend its settings. */
export async function httpGetFrom(
  target: DialTarget,
  path: string,
  timeoutMs: number,
  signal: AbortSignal | null = null,
  endpoint: MemberEndpoint | null = null,
): Promise<Result<HttpAnswer, string>> {
  let socket: Socket;
  try {
    socket = openSocket(target, 'http/1.1');
  } catch (error) {
    return err(textOf(error));
  }
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    let failure: string | null = null;
    const giveUp = (reason: string) => {
      failure ??= reason;
      socket.destroy();
    };
    const abort = () => giveUp('nobody waits for the answer any more');
    const timer = setTimeout(() => giveUp(`no answer within ${timeoutMs / 1000} s`), timeoutMs);
    signal?.addEventListener('abort', abort);
    socket.write(`GET ${path} HTTP/1.0\r\nHost: ${authorityOf(target.address)}\r\nAccept: */*\r\n\r\n`);
    socket.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > bodyBytesMax) giveUp('the answer is too long');
    });
    socket.on('error', (error) => giveUp(endpoint === null ? textOf(error) : failureText(error, endpoint)));
    socket.on('close', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
      if (failure === null && bytes === 0 && endpoint !== null) failure = silenceText('no HTTP answer', endpoint);
      resolve(failure === null ? parse(Buffer.concat(chunks).toString('utf8')) : err(failure));
    });
    if (signal?.aborted === true) abort();
  });
}

function parse(text: string): Result<HttpAnswer, string> {
  const [, status] = /^HTTP\/1\.\d (\d{3})\b/.exec(text) ?? [];
  const head = text.indexOf('\r\n\r\n');
  return status === undefined || head < 0
    ? err('no HTTP answer')
    : ok({ status: Number(status), body: text.slice(head + 4) });
}
