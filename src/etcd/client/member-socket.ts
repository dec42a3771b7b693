/** Reaches the etcds that the supervisor knows. If that fails, says why, and how to mend it in clusterctl.yaml. */

import { withDeadline } from '../../base/async/deadline.ts';
import { RefusedCertificate } from '../../base/certificates/handshake.ts';
import { type HttpAnswer, httpRequest } from '../../base/http/http-request.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { isSecure, type MemberEndpoint } from '../member-endpoint.ts';
import { authorityOf, type DialTarget, openSocket, type SocketAddress, textOf } from './socket.ts';

/** The longest page. The metrics of an etcd take 150 KB, so anything longer than this is something else. */
export const pageBytesMax = 4 * 1024 * 1024;

/** Resolves to a page of an etcd, or to the reason why there is none. Never rejects. */
export function getPage(
  endpoint: MemberEndpoint,
  path: string,
  timeoutMs: number,
): Promise<Result<HttpAnswer, string>> {
  return withDeadline(timeoutMs, null, (limit) =>
    getPageAt(targetOf(endpoint), path, limit).then(ok, (error) => err(failureText(error, endpoint))),
  );
}

/** Rejects as `httpRequest` does. */
export function getPageAt(target: DialTarget, path: string, signal: AbortSignal): Promise<HttpAnswer> {
  const connect = () => openSocket(target, 'http/1.1');
  return httpRequest(`http://${authorityOf(target.address)}${path}`, { signal, connect, bodyBytesMax: pageBytesMax });
}

/** Returns what to connect to for an endpoint. */
export function targetOf(endpoint: MemberEndpoint): DialTarget {
  const { cacert, cert, key, isVerified = cacert !== null } = endpoint;
  return {
    address: addressOf(endpoint),
    tls: isSecure(endpoint) ? { cacert, cert, key, isVerified, serverName: null } : null,
  };
}

function addressOf({ url, socket }: MemberEndpoint): SocketAddress {
  if (socket !== null) return { path: socket };
  if (!URL.canParse(url)) {
    return { fault: `${url} is not a reachable address: set one in clusterctl.yaml, etcd: { endpoint: … }` };
  }
  const { protocol, hostname, port } = new URL(url);
  const usual = protocol === 'https:' ? 443 : 80;
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? usual : Number(port) };
}

/** Matches the TLS alerts with which the other side rejects our certificate, or demands one. */
const certificateAlert = /ALERT_(?:.+_)?CERTIFICATE|ALERT_UNKNOWN_CA/;
/** A server that refuses may close the connection before its alert can be read. */
const brokenOff = ['ECONNRESET', 'EPIPE'];

/** Returns why a connection has failed, and what to do if certificates are the reason. */
export function failureText(error: unknown, endpoint: MemberEndpoint): string {
  const text = textOf(error);
  if (!isSecure(endpoint)) return text;
  const { cacert, cert } = endpoint;
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (certificateAlert.test(code)) {
    const where =
      endpoint.isVerified === undefined ? 'in clusterctl.yaml, etcd: { cert: …, key: … }' : 'with --cert and --key';
    return cert === null
      ? `the member requires a client certificate: set one ${where}`
      : `it refuses the client certificate ${cert} (${alertOf(code)})`;
  }
  if (brokenOff.includes(code)) return silenceText(text, endpoint);
  const isOfAuthority = error instanceof RefusedCertificate;
  return isOfAuthority && cacert !== null ? `cannot verify the member’s certificate with ${cacert}: ${text}` : text;
}

/** Returns a text for a connection that was closed silently. Some servers refuse a certificate that way. */
export function silenceText(what: string, endpoint: MemberEndpoint): string {
  if (!isSecure(endpoint)) return what;
  const { cert } = endpoint;
  return `${what}: it may not take ${cert === null ? 'clients without a certificate' : `the client certificate ${cert}`}`;
}

/** Returns `unknown ca` for ERR_SSL_TLSV1_ALERT_UNKNOWN_CA, for example. */
function alertOf(code: string): string {
  return code
    .replace(/^.*_ALERT_/, '')
    .toLowerCase()
    .replaceAll('_', ' ');
}
