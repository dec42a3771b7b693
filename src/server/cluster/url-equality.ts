/** Compares two lists of URLs after resolving their host names. Pure. */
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
  if (sameTexts(a, b)) return ok(null);
  // No address can make up for a missing URL, so nobody waits for a name server then.
  if (a.length !== b.length) return err(`len(${quoted(a)}) != len(${quoted(b)})`);
  const resolved = new Map<string, string>();
  for (const url of new Set([...a, ...b])) {
    const address = await withAddress(url, resolveHost);
    if (!address.ok) return err(`failed to resolve ${goQuote(url)} (${address.error})`);
    resolved.set(url, address.value);
  }
  const addresses = (urls: readonly string[]) => urls.map((url) => resolved.get(url) ?? url);
  const difference = firstDifference(addresses(a), addresses(b));
  return difference === null ? ok(null) : err(`resolved urls: ${goQuote(difference.a)} != ${goQuote(difference.b)}`);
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

/** Returns a URL with the address of its host, written in one way. The error is that of `resolveHost`. */
async function withAddress(url: string, resolveHost: ResolveHost): Promise<Result<string, string>> {
  const [, scheme, host, rest] = /^(https?:\/\/)(\[[^\]]*\]|[^:/?#]*)(:.*)$/.exec(url) ?? [];
  if (host === undefined || /^(?:localhost|[0-9.]+)$/.test(host)) return ok(url);
  if (host.startsWith('[')) return ok(`${scheme}${canonicalIpv6(host)}${rest}`);
  const address = await resolveHost(host);
  if (!address.ok) return address;
  return ok(`${scheme}${address.value.includes(':') ? `[${address.value}]` : address.value}${rest}`);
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
