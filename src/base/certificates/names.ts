/** The alternative names in a certificate, and which hosts they stand for (RFC 5280, section 4.2.1.6; RFC 6125, section 6.4). Pure. */
import { isAscii } from 'node:buffer';
import { goQuote } from '../go/quote.ts';
import { addressBytes, addressText, isAddress } from './addresses.ts';
import { demand, type Element } from './der-reader.ts';

export interface Names {
  readonly hosts: readonly string[];
  /** Each has 4 or 16 bytes. */
  readonly addresses: readonly Buffer[];
  readonly mailboxes: readonly string[];
  readonly uris: readonly string[];
}

export const noNames: Names = { hosts: [], addresses: [], mailboxes: [], uris: [] };

/** The types of a GeneralName that are understood. */
export const nameType = { mailbox: 0x81, host: 0x82, uri: 0x86, address: 0x87 } as const;

/** An error counts the names of a certificate that has this many, and does not list them. */
const listedMax = 100;

/** Throws MalformedCertificate. */
export function namesIn(list: readonly Element[]): Names {
  const all = (type: number) => list.filter((one) => one.type === type).map(({ content }) => content);
  const texts = (type: number, what: string) => {
    demand(all(type).every(isAscii), `SAN ${what} is malformed`);
    return all(type).map((content) => content.toString());
  };
  const addresses = all(nameType.address);
  for (const { length } of addresses)
    demand(length === 4 || length === 16, `cannot parse IP address of length ${length}`);
  const uris = texts(nameType.uri, 'uniformResourceIdentifier');
  for (const uri of uris) demand(isDomain(hostOfUri(uri)), `cannot parse URI ${goQuote(uri)}: invalid domain`);
  return { hosts: texts(nameType.host, 'dNSName'), addresses, mailboxes: texts(nameType.mailbox, 'rfc822Name'), uris };
}

/** Returns the host of a URI with its port, or an empty text. */
export function hostOfUri(uri: string): string {
  const authority = /^(?:[a-z][a-z\d+.-]*:)?\/\/([^/?#]*)/i.exec(uri)?.[1] ?? '';
  return authority.slice(authority.lastIndexOf('@') + 1);
}

/** Returns whether a text is empty, or consists of labels of visible characters. */
export function isDomain(text: string): boolean {
  return text === '' || text.split('.').every((label) => /^[!-~]+$/.test(label));
}

/** Returns why a certificate is not valid for a host name or an address, or null. Its common name never counts. */
export function hostProblem(
  { names, commonName }: { readonly names: Names; readonly commonName: string },
  given: string,
): string | null {
  const bare = given.replace(/^\[(.*)\]$/, '$1');
  const host = isAddress(bare) ? bare : given;
  const valid = isAddress(host) ? names.addresses.map(addressText) : names.hosts;
  if (isAddress(host) ? valid.includes(addressText(addressBytes(host))) : valid.some((name) => standsFor(name, host)))
    return null;
  if (names === noNames && commonName !== '' && fits(commonName, host))
    return 'x509: certificate relies on legacy Common Name field, use SANs instead';
  if (valid.length >= listedMax)
    return `x509: certificate is valid for ${valid.length} ${isAddress(host) ? 'IP SANs' : 'names'}, but none matched ${host}`;
  if (valid.length > 0) return `x509: certificate is valid for ${valid.join(', ')}, not ${host}`;
  return isAddress(host)
    ? `x509: cannot validate certificate for ${host} because it doesn't contain any IP SANs`
    : `x509: certificate is not valid for any names, but wanted to match ${host}`;
}

/** Names that DNS would not have must be equal. */
function standsFor(name: string, host: string): boolean {
  const isUsual = (text: string) => text.split('.').every((label) => /^\w[\w-]*$/.test(label));
  if (isUsual(name.replace(/^\*\./, '')) && isUsual(host.replace(/\.$/, ''))) return fits(name, host);
  return name !== '' && name !== '.' && name.toLowerCase() === host.toLowerCase();
}

/** A wildcard is the whole first label, and stands for exactly one. */
function fits(pattern: string, host: string): boolean {
  const wanted = host.toLowerCase().replace(/\.$/, '');
  return [wanted, wanted.replace(/^[^.]*/, '*')].includes(pattern.toLowerCase());
}
