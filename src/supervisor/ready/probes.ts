/** Looks at a process from outside, once. Does it listen, does it answer, or does a command succeed? */

import { createConnection, type Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { unreachable } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shownUrl } from '../../base/shown-url.ts';
import { messageOf as thrownMessageOf } from '../../base/thrown.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { ReadyCheck } from './check.ts';
import { type CheckEnvironment, commandSucceeds } from './command-check.ts';

/** The checks that look at the process. The others wait for an event. */
export type PolledCheck = Exclude<ReadyCheck, { type: 'started' | 'finished' | 'log' }>;

/** The most that is read of an answer. Only its status matters, and that comes first. */
const answerBytesMax = 16 * 1024;
const restMs = 1_000;

/** Makes one attempt. Never rejects. Ends after `timeoutMs`, or at once when `signal` aborts. */
export async function probe(
  check: PolledCheck,
  environment: CheckEnvironment,
  signal: AbortSignal,
): Promise<Result<void, string>> {
  // AbortSignal.any would leave something behind on `signal`, which outlives many polls.
  const limit = new AbortController();
  const abort = () => limit.abort();
  const timer = setTimeout(abort, check.timeoutMs);
  signal.addEventListener('abort', abort);
  if (signal.aborted) abort();
  const result = await start(check, environment, limit.signal, signal).catch((error) => err(messageOf(error)));
  clearTimeout(timer);
  signal.removeEventListener('abort', abort);
  return result.ok || !limit.signal.aborted ? result : err(`no answer within ${check.timeoutMs / 1000} s`);
}

function start(
  check: PolledCheck,
  environment: CheckEnvironment,
  signal: AbortSignal,
  calledOff: AbortSignal,
): Promise<Result<void, string>> {
  switch (check.type) {
    case 'port':
      return connects(check.port, signal);
    case 'http':
      return answers(check, signal);
    case 'exec':
      return commandSucceeds(check.command, environment, signal, calledOff);
    case 'etcd':
      return takesPart(check.endpoint, check.timeoutMs, signal);
    default:
      return unreachable(check);
  }
}

/** Succeeds if the etcd is healthy, which it is only while it knows a leader. */
export function etcdHealth(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<void, string>> {
  const check: PolledCheck = { type: 'etcd', endpoint, timeoutMs, intervalMs: 0 };
  return probe(check, { cwd: '/', env: {} }, new AbortController().signal);
}

function connects(port: number, signal: AbortSignal): Promise<Result<void, string>> {
  return new Promise((resolve) => {
    const socket = createConnection({ port, host: 'localhost', signal });
    socket.once('connect', () => {
      resolve(ok(undefined));
      socket.destroy();
    });
    socket.once('error', (error) => resolve(err(messageOf(error))));
  });
}

async function answers(
  { url, otherUrl, status, followsRedirects }: Extract<PolledCheck, { type: 'http' }>,
  signal: AbortSignal,
): Promise<Result<void, string>> {
  let asked = url;
  let answer = await get(url, signal);
  if (followsRedirects && typeof answer === 'number' && answer >= 300 && answer < 400) {
    const response = await fetch(url, { signal });
    await response.body?.cancel();
    answer = response.status;
  }
  if (otherUrl !== undefined && answer !== status) {
    const other = await get(otherUrl, signal);
    // A wrong status at both is reported for the first.
    if (typeof other !== 'string' && (typeof answer === 'string' || other === status)) {
      [asked, answer] = [otherUrl, other];
    }
  }
  if (typeof answer === 'string') return err(answer);
  return answer === status ? ok(undefined) : err(`${shownUrl(asked)} answers ${answer}`);
}

async function takesPart(
  endpoint: MemberEndpoint,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Result<void, string>> {
  const { MemberProbe } = await import('../../etcd/client/member-probe.ts');
  const member = new MemberProbe();
  const close = () => member.close();
  signal.addEventListener('abort', close);
  try {
    return await member.takesPart(endpoint, timeoutMs);
  } finally {
    signal.removeEventListener('abort', close);
    close();
  }
}

/** Sends a GET request. Resolves to the status of the answer, or to the reason why there is none. */
function get(url: string, signal: AbortSignal): Promise<number | string> {
  return url.startsWith('https:') ? getSecurely(url, signal) : getPlainly(new URL(url), signal);
}

/** Does without node:http, which would take an eighth of the supervisor's memory just to read one status line. */
function getPlainly(url: URL, signal: AbortSignal): Promise<number | string> {
  const { hostname, host, port, pathname, search, username, password } = url;
  return new Promise((resolve) => {
    let text = '';
    const address = { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? 80 : Number(port), signal };
    const user = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
    const login = username === '' && password === '' ? '' : `Authorization: Basic ${user}\r\n`;
    const socket = createConnection(address, () => {
      socket.write(
        `GET ${pathname}${search} HTTP/1.1\r\nHost: ${host}\r\n${login}Accept: */*\r\nConnection: close\r\n\r\n`,
      );
    });
    const hear = (chunk: string) => {
      text += chunk;
      const [, status] = /^HTTP\/1\.\d (\d{3})\b/.exec(text) ?? [];
      if (status !== undefined) {
        resolve(Number(status));
        socket.off('data', hear);
        readOut(socket, socket);
      } else if (text.length > answerBytesMax) socket.destroy();
    };
    socket.setEncoding('latin1');
    socket.on('data', hear);
    socket.once('error', (error) => resolve(messageOf(error)));
    socket.once('close', () => resolve(`no HTTP answer from ${host}`));
  });
}

async function getSecurely(url: string, signal: AbortSignal): Promise<number | string> {
  const { get } = await import('node:https');
  // The question is only whether the server is up, not whether to trust it with data.
  const options = { signal, agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    const request = get(url, options, (response) => {
      resolve(response.statusCode ?? 0);
      response.on('error', () => {}); // nobody needs the rest
      readOut(response, response.socket);
    });
    request.on('error', (error) => resolve(messageOf(error)));
  });
}

/** Reads the rest of an answer for a moment, because some servers log an error if they cannot send it. Nothing waits for that. */
function readOut(rest: Readable, socket: Socket): void {
  let bytes = 0;
  const timer = setTimeout(() => socket.destroy(), restMs).unref();
  socket.unref();
  socket.once('close', () => clearTimeout(timer));
  rest.on('data', (chunk: Buffer | string) => {
    bytes += chunk.length;
    if (bytes > answerBytesMax) socket.destroy();
  });
}

/** Returns the message of an error. If both addresses of localhost refuse, the error has none of its own, so it is the first one's. */
function messageOf(error: unknown): string {
  return thrownMessageOf(error instanceof AggregateError ? (error.errors[0] ?? error) : error);
}
