/** Go's trace of HTTP/2, as far as people use it with etcd: GODEBUG=http2debug=2 shows the authority and path that a client or proxy sends. */

import { goQuote } from '../base/go/quote.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';
import type { ConnectionOptions } from './http2/connection-host.ts';

/** Returns the option that writes Go's lines, if the environment asks for them. Only pseudo-headers are shown: others may hold a token. */
export function headerTrace(
  { GODEBUG = '' }: EnvironmentVariables,
  print: (text: string) => void,
): Pick<ConnectionOptions, 'traceHeaders'> {
  if (!GODEBUG.includes('http2debug=2')) return {};
  return {
    traceHeaders: (fields) => {
      const time = new Date().toISOString().slice(0, 19).replaceAll('-', '/').replace('T', ' ');
      for (let at = 0; fields[at]?.startsWith(':') === true; at += 2) {
        const field = `${goQuote(fields[at] ?? '')} = ${goQuote(fields[at + 1] ?? '')}`;
        print(`${time} http2: decoded hpack field header field ${field}\n`);
      }
    },
  };
}
