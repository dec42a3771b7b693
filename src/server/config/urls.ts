/**
 * Parses the URLs of members by the rules of Go's net/url and of etcd's flags (client/pkg/types/urls.go): a scheme (http, https, unix
 * or unixs), "host:port" and no path. The error texts are exactly those of Go and etcd.
 */
import { isIP } from 'node:net';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';

export type UrlScheme = 'http' | 'https' | 'unix' | 'unixs';

/** One URL of a member. Member ids are hashes of `text`, so it stays exactly as the user wrote it, but with the scheme in lower case. */
export interface EtcdUrl {
  readonly scheme: UrlScheme;
  /** The host name, or the address without brackets. */
  readonly host: string;
  /** 0 if the URL has no port. Only unix and unixs URLs and "host:" may lack one. */
  readonly port: number;
  /** The part after "//": "host:port" as written, or the name of the socket's file in unix and unixs URLs. */
  readonly address: string;
  readonly text: string;
}

/** Returns whether connections to the URL use TLS. */
export function isSecure(url: EtcdUrl): boolean {
  return url.scheme === 'https' || url.scheme === 'unixs';
}

/** Parses a comma-separated list. The result has no duplicates and is sorted by text, as in etcd. */
export function parseUrls(list: string): Result<readonly EtcdUrl[], string> {
  const urls = new Map<string, EtcdUrl>();
  for (const part of list.split(',')) {
    const url = parseUrl(part.trim());
    if (!url.ok) return url;
    urls.set(url.value.text, url.value);
  }
  return ok([...urls.values()].sort((a, b) => (a.text < b.text ? -1 : 1)));
}

/** Parses one URL. The error is etcd's text. */
export function parseUrl(text: string): Result<EtcdUrl, string> {
  const parts = splitUrl(text);
  if (!parts.ok) return err(`parse ${goQuote(text)}: ${parts.error}`);
  const { scheme, authority, path, suffix } = parts.value;
  switch (scheme) {
    case 'http':
    case 'https': {
      const hostPort = splitHostPort(authority);
      if (!hostPort.ok) return err(`URL address does not have the form "host:port": ${text}`);
      if (path !== '') return err(`URL must not contain a path: ${text}`);
      const { host, port } = hostPort.value;
      return ok({ scheme, host, port: Number(port), address: authority, text: `${scheme}://${authority}${suffix}` });
    }
    case 'unix':
    case 'unixs': {
      const hostPort = splitHostPort(authority);
      const { host, port } = hostPort.ok ? hostPort.value : { host: authority, port: '' };
      const address = authority + path;
      return ok({ scheme, host, port: Number(port), address, text: `${scheme}://${address}${suffix}` });
    }
    default:
      return err(`URL scheme must be http, https, unix, or unixs: ${text}`);
  }
}

/** Returns the target for net.Server to listen on, or for net.connect to dial. A unix URL names a file in the working directory. */
export function socketTarget(
  url: EtcdUrl,
): { readonly host: string; readonly port: number } | { readonly path: string } {
  if (url.scheme === 'unix' || url.scheme === 'unixs') return { path: url.address };
  return { host: url.host, port: url.port };
}

/** Returns an error text if a member cannot listen on one of the URLs, else null. Domain names other than localhost are not allowed. */
export function bindProblem(urls: readonly EtcdUrl[]): string | null {
  for (const url of urls) {
    if (url.scheme === 'unix' || url.scheme === 'unixs' || url.host === 'localhost') continue;
    if (isIP(url.host) === 0 || url.host.includes('%')) return `expected IP in URL for binding (${url.text})`;
  }
  return null;
}

/** Returns an error text if one of the URLs cannot be advertised, else null. Each needs a host and a port, unix URLs too. */
export function advertiseProblem(urls: readonly EtcdUrl[]): string | null {
  for (const url of urls) {
    const hostPort = splitHostPort(url.address.replace(/\/.*/, ''));
    if (!hostPort.ok) return hostPort.error;
    if (hostPort.value.host === '') return `unexpected empty host (${url.text})`;
  }
  return null;
}

interface UrlParts {
  readonly scheme: string;
  readonly authority: string;
  readonly path: string;
  /** The query and fragment as written. */
  readonly suffix: string;
}

/** Scheme, authority, path, and the rest (RFC 3986, appendix B). It matches every text. */
const urlSyntax = /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(.*)$/is;

/** Splits a URL. Of the texts that Go refuses, it refuses those that could be meant as the URL of a member. */
function splitUrl(text: string): Result<UrlParts, string> {
  const [, scheme = '', authority = '', path = '', suffix = ''] = urlSyntax.exec(text) ?? [];
  const isBracketed = authority.startsWith('[');
  const [forbidden] = (isBracketed ? null : /[ \\^`{|}]/.exec(authority)) ?? [];
  const [port = ''] = (isBracketed ? /[^\]]*$/ : /:[^:]*$/).exec(authority) ?? [];
  if (/[^ -~\x80-\uffff]/.test(text)) return err('net/url: invalid control character in URL');
  if (scheme === '' && /^[^/]*:/.test(path))
    return err(text.startsWith(':') ? 'missing protocol scheme' : 'first path segment in URL cannot contain colon');
  if (isBracketed && !authority.includes(']')) return err("missing ']' in host");
  if (forbidden !== undefined) return err(`invalid character ${goQuote(forbidden)} in host name`);
  if (!/^(?::\d*)?$/.test(port)) return err(`invalid port ${goQuote(port)} after host`);
  return ok({ scheme: scheme.toLowerCase(), authority, path, suffix });
}

/** Splits "host:port" or "[host]:port". The error has Go's text, which leaves out an empty address. */
function splitHostPort(address: string): Result<{ readonly host: string; readonly port: string }, string> {
  const failed = (why: string) => err(address === '' ? why : `address ${address}: ${why}`);
  const [, bracketed, plain = '', port] = /^(?:\[([^\]]*)\]|(?!\[)([^:]*)):(.*)$/s.exec(address) ?? [];
  if (port === undefined) return failed(`missing ${/^\[(?!.*\]).*:/s.test(address) ? "']'" : 'port'} in address`);
  return port.includes(':') ? failed('too many colons in address') : ok({ host: bracketed ?? plain, port });
}
