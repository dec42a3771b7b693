/** Defines when a started process counts as ready. Other processes can wait for that before they start. Pure. */

import { shownUrl } from '../../base/shown-url.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';

/** The check that tells whether a process is ready. It is repeated until it succeeds. */
export type ReadyCheck =
  /** Ready as soon as it runs. */
  | { readonly type: 'started' }
  /** Ready when it has exited with code 0. This is for tasks that run once, before other processes. */
  | { readonly type: 'finished' }
  /** Something accepts TCP connections on the port of this machine. */
  | ({ readonly type: 'port'; readonly port: number } & Timing)
  /** The address answers with the status. */
  | ({
      readonly type: 'http';
      readonly url: string;
      readonly status: number;
      /** The address that is asked if `url` does not answer with the status. Default: none. */
      readonly otherUrl?: string;
      /** The status is that of the page where a browser would end up. */
      readonly followsRedirects?: true;
      /** While the process is ready, the check only connects. Most servers log each request. */
      readonly isQuiet?: true;
    } & Timing)
  /** A line of its output, on either stream, matches the regular expression. */
  | { readonly type: 'log'; readonly pattern: string }
  /** The command, run in the environment and the folder of the process, exits with 0. */
  | ({ readonly type: 'exec'; readonly command: string } & Timing)
  /** An etcd that says it is healthy; it says so only while it knows a leader. */
  | ({ readonly type: 'etcd'; readonly endpoint: MemberEndpoint } & Timing);

export interface Timing {
  /** The delay from the end of one attempt to the next. */
  readonly intervalMs: number;
  /** An attempt that takes longer than this has failed. */
  readonly timeoutMs: number;
}

/** The interval is short enough that nobody waits for the supervisor, and long enough to cost nothing. */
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
      return `${check.endpoint.url} to know a leader`;
  }
}
