/** Probes a process from outside, once. Does it listen, does it answer, or does a command succeed? */

import { once } from 'node:events';
import { createConnection } from 'node:net';
import { unreachable } from '../../base/assert.ts';
import { withDeadline } from '../../base/deadline.ts';
import { connectUnverified, httpGet } from '../../base/http-get.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { runShell, type ShellPlace } from '../../base/shell.ts';
import { shownUrl } from '../../base/shown-url.ts';
import { system } from '../../base/system/system.ts';
import { messageOf } from '../../base/thrown.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { ReadyCheck } from './check.ts';

/** The checks that look at the process. The others wait for an event. */
export type PolledCheck = Exclude<ReadyCheck, { type: 'started' | 'finished' | 'log' }>;
type HttpCheck = Extract<ReadyCheck, { type: 'http' }>;

/** Makes one attempt. Never rejects. Ends after `timeoutMs`, or at once when `signal` aborts. */
export function probe(check: PolledCheck, place: ShellPlace, signal: AbortSignal): Promise<Result<void, string>> {
  return withDeadline(check.timeoutMs, signal, (limit) => {
    switch (check.type) {
      case 'port':
        return connects(check.port, limit);
      case 'http':
        return answers(check, limit);
      case 'exec':
        return commandSucceeds(check.command, place, limit, signal);
      case 'etcd':
        return takesPart(check.endpoint, check.timeoutMs, limit);
      default:
        return unreachable(check);
    }
  });
}

/** Succeeds if the etcd is healthy, which it is only while it knows a leader. */
export function etcdHealth(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<void, string>> {
  const check: PolledCheck = { type: 'etcd', endpoint, timeoutMs, intervalMs: 0 };
  return probe(check, { cwd: '/', env: {} }, new AbortController().signal);
}

/** Resolves to whether the server of an HTTP check accepts a connection. Sends no request. */
export async function stillListens({ url, otherUrl, timeoutMs }: HttpCheck, signal: AbortSignal): Promise<boolean> {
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
    return ok(undefined);
  } catch (error) {
    socket.destroy();
    return err(messageOf(error));
  }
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
  { url, otherUrl, status, followsRedirects }: HttpCheck,
  signal: AbortSignal,
): Promise<Result<void, string>> {
  /** Resolves to the status, or to the reason why there is none. */
  const get = (address: string) =>
    httpGet(address, { signal, followsRedirects: followsRedirects === true, connect: connectUnverified }).then(
      (one) => one.status,
      messageOf,
    );
  let asked = url;
  let answer = await get(url);
  if (otherUrl !== undefined && answer !== status) {
    const other = await get(otherUrl);
    // A wrong status at both is reported for the first.
    if (typeof other !== 'string' && (typeof answer === 'string' || other === status)) {
      [asked, answer] = [otherUrl, other];
    }
  }
  if (typeof answer === 'string') return err(answer);
  return answer === status ? ok(undefined) : err(`${shownUrl(asked)} answers ${answer}`);
}

/**
 * A command that hangs is ended with its whole tree. If `calledOff` aborts, only its process group is ended, and at once, because the
 * supervisor itself may be about to exit.
 */
async function commandSucceeds(
  command: string,
  { cwd, env }: ShellPlace,
  limit: AbortSignal,
  calledOff: AbortSignal,
): Promise<Result<void, string>> {
  const { child, exited, kill } = runShell(command, { cwd, env, signal: calledOff });
  limit.addEventListener('abort', () => {
    if (!calledOff.aborted && child.pid !== undefined) void system.killTree(child.pid).then(() => kill('SIGKILL'));
  });
  const { code, signal, failure } = await exited;
  if (code === 0) return ok(undefined);
  return err(failure ?? `\`${command}\` ${signal === null ? `exits with ${code}` : `dies of ${signal}`}`);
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
