/** Compares two lists of URLs after resolving their host names (etcd pkg/netutil). [pure] */
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { compareBytes } from './peer-urls.ts';

/** Returns the first address of a host name, or an error. The implementation decides how long it retries (etcd: 30 s for all names). */
export type ResolveHost = (host: string) => Promise<Result<string, string>>;

/**
 * Returns ok if the URLs are equal as texts in any order, or are equal after resolving hosts. "localhost" is not resolved. The error is
 * etcd's text.
 */
export async function sameUrls(
  a: readonly string[],
  b: readonly string[],
  resolveHost: ResolveHost,
): Promise<Result<null, string>> {
  if (a.length !== b.length) return err(`len(${quoted(a)}) != len(${quoted(b)})`);
  if (sameTexts(a, b)) return ok(null);
  const resolvedA = await resolveAll(a, resolveHost);
  if (!resolvedA.ok) return resolvedA;
  const resolvedB = await resolveAll(b, resolveHost);
  if (!resolvedB.ok) return resolvedB;
  const difference = firstDifference(resolvedA.value, resolvedB.value);
  if (difference === null) return ok(null);
  return err(`resolved urls: ${goQuote(difference.a)} != ${goQuote(difference.b)}`);
}

/** Returns whether the URLs are equal as texts, in any order. */
export function sameTexts(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && firstDifference(a, b) === null;
}

function firstDifference(
  a: readonly string[],
  b: readonly string[],
): { readonly a: string; readonly b: string } | null {
  const [left, right] = [[...a].sort(compareBytes), [...b].sort(compareBytes)];
  for (const [i, url] of left.entries()) {
    const other = right[i] ?? '';
    if (url !== other) return { a: url, b: other };
  }
  return null;
}

async function resolveAll(urls: readonly string[], resolveHost: ResolveHost): Promise<Result<string[], string>> {
  const resolved: string[] = [];
  for (const url of urls) {
    const parts = /^(https?:\/\/)(\[[^\]]*\]|[^:/?#]*)(:.*)$/.exec(url);
    const [, scheme = '', host = '', rest = ''] = parts ?? [];
    if (parts === null || host === 'localhost' || /^[0-9.]+$/.test(host)) {
      resolved.push(url);
      continue;
    }
    if (host.startsWith('[')) {
      resolved.push(scheme + canonicalIpv6(host) + rest);
      continue;
    }
    const address = await resolveHost(host);
    if (!address.ok) return err(`failed to resolve ${goQuote(url)} (${address.error})`);
    resolved.push(scheme + (address.value.includes(':') ? `[${address.value}]` : address.value) + rest);
  }
  return ok(resolved);
}

/** Returns an IPv6 address in brackets in its shortest form, with its zone. */
function canonicalIpv6(host: string): string {
  const [, address = '', zone = ''] = /^\[([^%]*)(.*)\]$/.exec(host) ?? [];
  const url = `http://[${address}]`;
  return URL.canParse(url) ? new URL(url).hostname.replace(']', `${zone}]`) : host;
}

/** Formats texts like Go's %q of a []string. */
function quoted(texts: readonly string[]): string {
  return `[${texts.map(goQuote).join(' ')}]`;
}
