/** Words the failure of a connection attempt as Go's gRPC does, because etcdctl shows it. */

import { remoteAlertText } from '../../base/certificates/alerts.ts';
import { errnoCode, errnoText } from '../../base/go/errno.ts';
import { authorityOf, type DialTarget, textOf } from './socket.ts';

export function dialErrorText(error: unknown, { address, tls }: DialTarget): string {
  const first = error instanceof AggregateError ? error.errors[0] : error;
  const code = errnoCode(first);
  if ('fault' in address) return `transport: Error while dialing: dial tcp: ${address.fault}`;
  const place = 'path' in address ? `unix ${address.path}` : `tcp ${authorityOf(address)}`;
  if (first instanceof Error && 'syscall' in first) {
    if (first.syscall === 'connect')
      return `transport: Error while dialing: dial ${place}: connect: ${errnoText(first)}`;
    if (first.syscall === 'getaddrinfo' && 'host' in address)
      return `transport: Error while dialing: dial tcp: lookup ${address.host}: ${code === 'ENOTFOUND' ? 'no such host' : textOf(first)}`;
  }
  const alert = remoteAlertText(first);
  // In TLS 1.3 a client has finished its handshake when the server judges its certificate.
  if (alert !== null && /certificate|decoding/.test(alert)) return `error reading server preface: ${alert}`;
  return tls === null
    ? `error reading server preface: ${errnoText(first)}`
    : `transport: authentication handshake failed: ${alert ?? textOf(first)}`;
}
