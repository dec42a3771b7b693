/** The check that ready checks, probes, `expect` and clusters share, and the result of one attempt. Pure. */

import type { RequestContent } from '../../base/http/http-request.ts';
import { shownUrl } from '../../base/text/shown-url.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';

/** As it is written in a file, `Port` is a string, and the port and the URL may contain variables. */
export type Check<Port = number> =
  /** The port accepts TCP connections at `host`, or else on localhost. */
  | { readonly type: 'port'; readonly port: Port; readonly host?: string }
  | HttpCheck
  /** The command exits with 0. */
  | { readonly type: 'exec'; readonly command: string };

/** A GET request gets the expected response. Any certificate is accepted. */
export interface HttpCheck {
  readonly type: 'http';
  readonly url: string;
  /** Replaces the GET. Redirects are then not followed. */
  readonly request?: Omit<RequestContent, 'headers'>;
  readonly headers?: RequestContent['headers'];
  /** Redirects are followed unless this is a 3xx status. */
  readonly status: number;
  readonly contains?: string;
  /** Values of a JSON body by their paths, such as `members.0.state`. */
  readonly json?: Readonly<Record<string, string | number | boolean | null>>;
  /** Requested if `url` does not pass. */
  readonly otherUrl?: string;
  /** While the process is ready, the supervisor only connects, because most servers log each request. */
  readonly isQuiet?: true;
}

/** An etcd is healthy, which it is only while it knows a leader. */
export interface EtcdCheck {
  readonly type: 'etcd';
  readonly endpoint: MemberEndpoint;
  /**
   * If set, an alarm is only a warning, because only a running cluster can disarm it. An alarm that a fault has noted in this state
   * folder still fails the check: the run disarms that one itself.
   */
  readonly toleratesAlarms?: { readonly stateDir: string };
}

export type PolledCheck = (Check | EtcdCheck) & Timing;

/** Waits for an event of the process, so it cannot be repeated. */
export type EventCheck =
  | { readonly type: 'started' }
  /** The process has exited with code 0. This is for tasks that run once, before other processes. */
  | { readonly type: 'finished' }
  /** A line of its output, on either stream, matches the regular expression. */
  | { readonly type: 'log'; readonly pattern: string };

/** Tells whether a process is ready. */
export type ReadyCheck = EventCheck | PolledCheck;

export function isEventCheck(check: { readonly type: ReadyCheck['type'] }): check is EventCheck {
  return check.type === 'started' || check.type === 'finished' || check.type === 'log';
}

export type AttemptResult =
  { readonly type: 'passed'; readonly body: string; readonly warning?: string } | AttemptFailure;

export interface AttemptFailure {
  /** `unavailable`: no response, or one that says to retry later. `wrong`: the response contradicts the check. */
  readonly type: 'unavailable' | 'wrong';
  readonly code: 'timeout' | 'no-response' | 'status' | 'content' | 'exit';
  /** For people. Programs read the other fields. */
  readonly message: string;
  readonly status?: number;
  /** Null if a signal killed the command. */
  readonly exitCode?: number | null;
  /** The start of the response body, or of a command's last lines, if they were read. */
  readonly body?: string;
}

/** With this exit code, a command says that it could not look. It is EX_TEMPFAIL of sysexits.h. */
export const unavailableExitCode = 75;

/** Returns the URL, port or command of a check. */
export function targetOf(check: Check<string | number>): string {
  if (check.type === 'port') return String(check.port);
  return check.type === 'http' ? check.url : check.command;
}

export interface Timing {
  /** The delay from the end of one attempt to the next. */
  readonly intervalMs: number;
  /** An attempt that takes longer than this has failed. */
  readonly timeoutMs: number;
}

/** The interval is short enough to add no noticeable delay, and long enough to be cheap. */
export const defaultTiming: Timing = { intervalMs: 100, timeoutMs: 1_000 };

/** Commands are run less often, because each one is a new process. */
export const defaultExecTiming: Timing = { intervalMs: 500, timeoutMs: 5_000 };

/** Describes what the check waits for. */
export function describeCheck(check: ReadyCheck): string {
  switch (check.type) {
    case 'started':
      return 'its start';
    case 'finished':
      return 'its end';
    case 'port':
      return `port ${check.port} to accept connections`;
    case 'http':
      return `${shownUrl(check.url)} to answer ${check.status}`;
    case 'log':
      return `a line that matches /${check.pattern}/`;
    case 'exec':
      return `\`${check.command}\` to exit with 0`;
    case 'etcd':
      return `${check.endpoint.url} to know a leader${check.toleratesAlarms ? '' : ' and have no alarm'}`;
  }
}
