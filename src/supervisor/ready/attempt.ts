/** Makes one attempt at a check. */

import { once } from 'node:events';
import { createConnection, type Socket } from 'node:net';
import { withDeadline } from '../../base/async/deadline.ts';
import { connectUnverified, httpRequest } from '../../base/http/http-request.ts';
import { Redactor } from '../../base/notices/redactor.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Scope } from '../../base/shell/expand.ts';
import { isSelfConnected, onLoopback } from '../../base/system/loopback.ts';
import { abridged } from '../../base/text/shortened.ts';
import { messageOf } from '../../base/thrown.ts';
import { alarmAdvice, alarmsIn } from '../../etcd/alarms.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { hasAlarmNotes } from '../etcd/fault-notes.ts';
import { durationText } from '../observe/event-text.ts';
import { describeExit } from '../process/machine.ts';
import {
  type AttemptResult,
  type Check,
  type EtcdCheck,
  type HttpCheck,
  type Timing,
  unavailableExitCode,
} from './check.ts';
import type { CommandResult, CommandRunner } from './command.ts';
import { expandRequest, requestSecrets } from './request.ts';
import { classifyResponse, keptBodyChars } from './response.ts';

/** A longer body counts as no response. */
export const defaultBodyBytesMax = 64 * 1024 * 1024;

export interface AttemptContext {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly run: CommandRunner;
  /** Looks up the variables of a request. A failure does not quote their values. */
  readonly variable?: Scope;
  /** Reads the whole body, up to this size. By default, the body is read only for `contains` and `json`. */
  readonly bodyBytesMax?: number;
  /** Further statuses that count as the expected one. */
  readonly acceptsStatus?: (status: number) => boolean;
  /** Does not follow a redirect to another origin. */
  readonly staysOnOrigin?: boolean;
}

/** Never rejects. Ends after the timeout, or at once when the signal aborts. */
export async function attempt(check: Check | EtcdCheck, context: AttemptContext): Promise<AttemptResult> {
  const { timeoutMs, signal, run } = context;
  if (check.type === 'exec')
    return run(check.command, timeoutMs, signal).then((result) => classifyExit(result, timeoutMs), noResponse);
  const result = await withDeadline<AttemptResult>(timeoutMs, signal, (limit) =>
    request(check, context, limit).catch(noResponse).then(ok),
  );
  return result.ok ? result.value : { type: 'unavailable', code: 'timeout', message: result.error };
}

function classifyExit({ exit, output }: CommandResult, timeoutMs: number): AttemptResult {
  if (exit?.code === 0) return { type: 'passed', body: output };
  const ending = exit === null ? `not done within ${durationText(timeoutMs)}` : describeExit(exit);
  const details = { message: output === '' ? ending : `${ending}: ${output}`, body: abridged(output, keptBodyChars) };
  if (exit === null) return { type: 'unavailable', code: 'timeout', ...details };
  const type = exit.code === unavailableExitCode ? 'unavailable' : 'wrong';
  return { type, code: 'exit', exitCode: exit.code, ...details };
}

function noResponse(error: unknown): AttemptResult {
  return { type: 'unavailable', code: 'no-response', message: messageOf(error) };
}

async function request(
  check: Exclude<Check | EtcdCheck, { type: 'exec' }>,
  context: AttemptContext,
  limit: AbortSignal,
): Promise<AttemptResult> {
  if (check.type === 'http') return getEither(check, context, limit);
  if (check.type === 'etcd') return checkEtcd(check, context.timeoutMs, limit);
  const result = await connects(check, limit);
  return result.ok ? { type: 'passed', body: '' } : noResponse(result.error);
}

/** If both URLs fail, the result is that of the first one that has responded. */
async function getEither(check: HttpCheck, context: AttemptContext, limit: AbortSignal): Promise<AttemptResult> {
  const first = await get(check, context, limit).catch(noResponse);
  if (first.type === 'passed' || check.otherUrl === undefined) return first;
  const second = await get({ ...check, url: check.otherUrl }, context, limit).catch(() => first);
  return second.type === 'passed' || first.code === 'no-response' ? second : first;
}

async function get(check: HttpCheck, context: AttemptContext, signal: AbortSignal): Promise<AttemptResult> {
  const { bodyBytesMax = defaultBodyBytesMax, acceptsStatus, staysOnOrigin = false } = context;
  const readsBody = (context.bodyBytesMax ?? check.contains ?? check.json) !== undefined;
  const { variable = () => undefined } = context;
  const { url, ...request } = expandRequest(check, variable);
  const { status, body } = await httpRequest(url, {
    signal,
    connect: connectUnverified,
    request,
    followsRedirects: check.request === undefined && (check.status < 300 || check.status >= 400),
    staysOnOrigin,
    ...(readsBody && { bodyBytesMax }),
  });
  const mask = (text: string) => new Redactor(requestSecrets(check, variable)).text(text);
  return classifyResponse(acceptsStatus?.(status) ? { ...check, status } : check, status, body, mask);
}

/** Succeeds if the etcd is healthy, which it is only while it knows a leader and has no alarm. */
export function etcdHealth(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<void, string>> {
  return withDeadline(timeoutMs, null, async (limit) => {
    const result = await checkEtcd({ type: 'etcd', endpoint }, timeoutMs, limit);
    return result.type === 'passed' ? ok(undefined) : err(result.message);
  });
}

async function checkEtcd(
  { endpoint, toleratesAlarms }: EtcdCheck,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<AttemptResult> {
  const result = await takesPart(endpoint, timeoutMs, signal);
  if (!result.ok) return noResponse(result.error);
  if (result.value.length === 0) return { type: 'passed', body: '' };
  const alarms = alarmsIn(result.value);
  return alarms.length > 0 && toleratesAlarms !== undefined && !hasAlarmNotes(toleratesAlarms.stateDir)
    ? { type: 'passed', body: '', warning: alarmAdvice(alarms) }
    : noResponse(`${endpoint.url}: ${result.value.join(', ').trim()}`);
}

/** Resolves to whether the server of an HTTP check accepts a connection. Sends no request. */
export async function stillListens(
  { url, otherUrl, timeoutMs }: HttpCheck & Timing,
  signal: AbortSignal,
): Promise<boolean> {
  for (const address of otherUrl === undefined ? [url] : [url, otherUrl])
    if ((await withDeadline(timeoutMs, signal, (limit) => accepts(new URL(address), limit))).ok) return true;
  return false;
}

async function accepts(url: URL, signal: AbortSignal): Promise<Result<void, string>> {
  const socket = connectUnverified(url).on('error', () => {});
  try {
    // Servers log a handshake that is broken off.
    await once(socket, url.protocol === 'https:' ? 'secureConnect' : 'connect', { signal });
    socket.destroySoon();
    return connectionResult(socket);
  } catch (error) {
    socket.destroy();
    return err(messageOf(error));
  }
}

function connects(
  { port, host }: Extract<Check, { type: 'port' }>,
  signal: AbortSignal,
): Promise<Result<void, string>> {
  return new Promise((resolve) => {
    const socket = createConnection({ ...(host === undefined ? onLoopback(port) : { host, port }), signal });
    socket.once('connect', () => {
      resolve(connectionResult(socket));
      socket.destroy();
    });
    socket.once('error', (error) => resolve(err(messageOf(error))));
  });
}

function connectionResult(socket: Socket): Result<void, string> {
  return isSelfConnected(socket) ? err('connection refused') : ok(undefined);
}

async function takesPart(
  endpoint: MemberEndpoint,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Result<readonly string[], string>> {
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
