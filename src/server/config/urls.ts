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

/** Splits a URL as Go's url.Parse does. Only the rules that can apply to URLs of members are here. */
function splitUrl(text: string): Result<UrlParts, string> {
  if ([...text].some((character) => character < ' ' || character === '\x7f')) {
    return err('net/url: invalid control character in URL');
  }
  if (text.startsWith(':')) return err('missing protocol scheme');
  const scheme = /^([a-zA-Z][a-zA-Z0-9+.-]*):/.exec(text)?.[1] ?? '';
  const afterScheme = scheme === '' ? text : text.slice(scheme.length + 1);
  const suffixAt = afterScheme.search(/[?#]/);
  const rest = suffixAt < 0 ? afterScheme : afterScheme.slice(0, suffixAt);
  const suffix = suffixAt < 0 ? '' : afterScheme.slice(suffixAt);

  if (!rest.startsWith('/')) {
    // With a scheme and no slash the URL is opaque. Without a scheme, a colon in the first segment would look like the end of one.
    if (scheme === '' && /^[^/]*:/.test(rest)) return err('first path segment in URL cannot contain colon');
    return ok({ scheme: scheme.toLowerCase(), authority: '', path: rest, suffix });
  }
  if (!rest.startsWith('//')) return ok({ scheme: scheme.toLowerCase(), authority: '', path: rest, suffix });
  const slash = rest.indexOf('/', 2);
  const authority = slash < 0 ? rest.slice(2) : rest.slice(2, slash);
  const problem = authorityProblem(authority);
  if (problem !== null) return err(problem);
  return ok({ scheme: scheme.toLowerCase(), authority, path: slash < 0 ? '' : rest.slice(slash), suffix });
}

function authorityProblem(authority: string): string | null {
  let portText: string;
  if (authority.startsWith('[')) {
    const close = authority.lastIndexOf(']');
    if (close < 0) return "missing ']' in host";
    portText = authority.slice(close + 1);
  } else {
    const invalid = /[^A-Za-z0-9_.~!$&'()*+,;=:[\]<>"%@-]/u.exec(authority.replace(/[\u0080-\u{10ffff}]/gu, ''))?.[0];
    if (invalid !== undefined) return `invalid character ${goQuote(invalid)} in host name`;
    portText = authority.includes(':') ? authority.slice(authority.lastIndexOf(':')) : '';
  }
  return portText === '' || /^:[0-9]*$/.test(portText) ? null : `invalid port ${goQuote(portText)} after host`;
}

/** Splits an address as Go's net.SplitHostPort does. */
function splitHostPort(address: string): Result<{ readonly host: string; readonly port: string }, string> {
  // Go's AddrError leaves out an empty address.
  const failed = (why: string): Result<never, string> => err(address === '' ? why : `address ${address}: ${why}`);
  const lastColon = address.lastIndexOf(':');
  if (lastColon < 0) return failed('missing port in address');
  if (address.startsWith('[')) {
    const close = address.indexOf(']');
    if (close < 0) return failed("missing ']' in address");
    if (close + 1 === address.length) return failed('missing port in address');
    if (close + 1 !== lastColon) {
      return failed(address[close + 1] === ':' ? 'too many colons in address' : 'missing port in address');
    }
    return ok({ host: address.slice(1, close), port: address.slice(lastColon + 1) });
  }
  if (address.indexOf(':') !== lastColon) return failed('too many colons in address');
  return ok({ host: address.slice(0, lastColon), port: address.slice(lastColon + 1) });
}
