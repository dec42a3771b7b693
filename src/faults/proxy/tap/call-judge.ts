/** How the tap asks the guard of a test where a call to a server outside the run goes. */
import type { Target } from '../../../supervisor/ports/quiet-check.ts';

export type CallVerdict =
  | { readonly type: 'direct' | 'refuse' }
  /** A replacement at this port of 127.0.0.1 gets the call. The relay carries it if there is a `service`. */
  | { readonly type: 'port'; readonly port: number; readonly service: string | null }
  /** A replacement at this unix socket gets the call. */
  | { readonly type: 'path'; readonly path: string };

/** `target` is an IP address of this machine, or the real path of a unix socket. The call waits for the verdict. Never rejects. */
export type CallJudge = (caller: string, target: Target) => Promise<CallVerdict>;
