/** Serves HTTP pages on addresses of their own: --listen-client-http-urls and --listen-metrics-urls. */
import type { Duplex } from 'node:stream';
import type { Exchange } from './gateway/exchange.ts';
import { http1Pages } from './gateway/http1-exchange.ts';
import { http2Exchanges } from './gateway/http2-exchange.ts';
import { type ClientPort, createClientPort } from './grpc/client-port.ts';
import { GrpcServer } from './grpc/server.ts';
import { type Listener, serveListeners } from './listeners.ts';
import type { MemberTls } from './tls/open.ts';

export interface Pages {
  answer(exchange: Exchange): void;
  /** Returns the name in the client's certificate, if it says who the client is. Default: null. */
  readonly commonNameOf?: ((duplex: Duplex) => string | null) | undefined;
}

export function servePages(
  { answer, commonNameOf }: Pages,
  listeners: readonly Listener[],
  tls: Pick<MemberTls, 'gate'> | null,
): Pick<ClientPort, 'goAway' | 'flush' | 'close'> {
  const port = createClientPort({
    // There is no gRPC here, so its server has no methods.
    grpc: new GrpcServer(),
    http1: http1Pages(answer, commonNameOf),
    http2: http2Exchanges(answer),
    needsTlsForHttp2: true,
    ...(commonNameOf !== undefined && { commonNameOf }),
  });
  const accept = (connection: Duplex) => port.accept(connection);
  serveListeners(listeners, { side: 'client', protocols: ['h2', 'http/1.1'], accept }, tls);
  return port;
}
