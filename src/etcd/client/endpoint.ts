/** Understands the endpoints that people give to etcd's clients, as those do: `host:port`, or a URL with http, https, unix or unixs. */
import type { DialTarget, SocketAddress, TlsSettings } from './socket.ts';

export interface Endpoint {
  readonly address: SocketAddress;
  /** Whether the scheme demands TLS (https, unixs), forbids it (http), or leaves it to the settings. */
  readonly security: 'required' | 'none' | 'optional';
}

/** The settings for https without any others: the authorities that the system trusts. */
const systemTls: TlsSettings = { cacert: null, cert: null, key: null, isVerified: true, serverName: null };

/** Returns what to connect to for the endpoints of one cluster. The scheme of the first one decides about TLS for all, as in etcd's client. */
export function targetsOf(endpoints: readonly string[], tls: TlsSettings | null): DialTarget[] {
  const parsed = endpoints.map(parseEndpoint);
  const security = parsed[0]?.security ?? 'optional';
  const used = security === 'none' ? null : security === 'required' ? (tls ?? systemTls) : tls;
  return parsed.map(({ address }) => ({ address, tls: used }));
}

/** Parses an endpoint. A text without a port is accepted as well, but every connection to that address fails, as with etcd's client. */
export function parseEndpoint(text: string): Endpoint {
  const unix = /^(unixs?):(?:\/\/)?(.*)$/s.exec(text);
  if (unix !== null)
    return { address: { path: unix[2] ?? '' }, security: unix[1] === 'unixs' ? 'required' : 'optional' };
  const url = /^(https?):\/\/(?:[^/?#]*@)?([^/?#]*)/i.exec(text);
  if (url === null) return { address: hostAndPort(text), security: 'optional' };
  return { address: hostAndPort(url[2] ?? ''), security: url[1]?.toLowerCase() === 'https' ? 'required' : 'none' };
}

function hostAndPort(text: string): SocketAddress {
  const [, bracketed, plain, port] = /^(?:\[([^\]]*)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (host === undefined || Number(port) > 65535) return { fault: faultOf(text) };
  return { host: host === '' ? 'localhost' : host, port: Number(port) };
}

/** Returns what Go says about the address. */
function faultOf(text: string): string {
  if (text === '') return 'missing address';
  const colons = text.replace(/^\[[^\]]*\]/, '').split(':').length - 1;
  if (colons === 0) return `address ${text}: missing port in address`;
  if (colons > 1) return `address ${text}: too many colons in address`;
  return `address ${text.slice(text.lastIndexOf(':') + 1)}: invalid port`;
}
