/**
 * The names for which an authority may vouch (RFC 5280, section 4.2.1.10). As in Go, they limit only alternative names, not subjects.
 * Pure.
 */
import { isAscii } from 'node:buffer';
import { goQuote } from '../go/quote.ts';
import { addressText, isAddress } from './addresses.ts';
import { tag } from './der.ts';
import { demand, type Element, Elements, listIn, need } from './der-reader.ts';
import { hostOfUri, isDomain, type Names, nameType } from './names.ts';

export interface NameConstraints {
  /** Their addresses are ranges: an address and its mask. An empty list limits nothing. */
  readonly permitted: Names;
  readonly excluded: Names;
  /** Whether it also limits kinds of names that are not understood, such as directory names. */
  readonly hasOtherKinds: boolean;
}

const field = { permitted: 0xa0, excluded: 0xa1 } as const;
const malformed = 'invalid NameConstraints extension';

/** Throws MalformedCertificate. */
export function nameConstraintsIn(fields: Elements): NameConstraints {
  const basesOf = (type: number) =>
    listIn(fields.next(type) ?? Buffer.alloc(0), malformed, tag.sequence).map(({ content }) =>
      need(new Elements(content).element(), malformed),
    );
  const [permitted, excluded] = [basesOf(field.permitted), basesOf(field.excluded)];
  demand(fields.isAtEnd(), malformed);
  demand(permitted.length + excluded.length > 0, 'empty name constraints extension');
  const known: readonly number[] = Object.values(nameType);
  const hasOtherKinds = [...permitted, ...excluded].some(({ type }) => !known.includes(type));
  return { permitted: subtreesIn(permitted), excluded: subtreesIn(excluded), hasOtherKinds };
}

function subtreesIn(bases: readonly Element[]): Names {
  const all = (type: number) => bases.filter((one) => one.type === type).map(({ content }) => content);
  const texts = (type: number, what: string) =>
    all(type).map((content) => {
      const text = content.toString();
      const problem = `failed to parse ${what} constraint ${goQuote(text)}`;
      demand(type !== nameType.uri || !isAddress(text), `${problem}: cannot be IP address`);
      const isMailbox = type === nameType.mailbox && text.includes('@');
      demand(
        isAscii(content) && (isMailbox ? domainOf(text) !== null : isDomain(text.replace(/^\.(?=.)/, ''))),
        problem,
      );
      return text;
    });
  const addresses = all(nameType.address);
  for (const range of addresses) {
    demand(range.length === 8 || range.length === 32, `IP constraint contained value of length ${range.length}`);
    demand(
      !maskOf(range).includes('01'),
      `IP constraint contained invalid mask ${range.toString('hex', range.length / 2)}`,
    );
  }
  const [hosts, uris] = [texts(nameType.host, 'dnsName'), texts(nameType.uri, 'URI')];
  return { hosts, addresses, uris, mailboxes: texts(nameType.mailbox, 'rfc822Name') };
}

/** Returns why an authority may not vouch for one of the names, in Go's words, or null. */
export function constraintProblem(names: Names, constraints: NameConstraints): string | null {
  return problemsOf(names, constraints).find((problem) => problem !== null) ?? null;
}

function problemsOf(names: Names, { permitted, excluded }: NameConstraints): (string | null)[] {
  const judge = (what: string, name: string, isPermitted: boolean, excluding: string | undefined): string | null => {
    if (!isPermitted) return `${what} ${goQuote(name)} is not permitted by any constraint`;
    return excluding === undefined ? null : `${what} ${goQuote(name)} is excluded by constraint ${goQuote(excluding)}`;
  };
  const permits = <T>(list: readonly T[], covers: (one: T) => boolean) => list.length === 0 || list.some(covers);
  const judgeDomain = (what: string, name: string, domain: string, kind: 'hosts' | 'uris' | 'mailboxes') => {
    const covers = (one: string) =>
      kind === 'mailboxes' && one.includes('@') ? isSameMailbox(one, name) : isWithin(domain, one);
    const excluding = excluded[kind].find((one) => covers(one) || mayStandFor(domain, one));
    return judge(what, name, permits(permitted[kind], covers), excluding);
  };
  return [
    ...names.addresses.map((address) => {
      const covers = (range: Buffer) => isInRange(address, range);
      const excluding = excluded.addresses.find(covers);
      return judge(
        'IP address',
        addressText(address),
        permits(permitted.addresses, covers),
        excluding && rangeText(excluding),
      );
    }),
    ...names.hosts.map((host) =>
      isDomain(host) ? judgeDomain('DNS name', host, host, 'hosts') : `x509: cannot parse dnsName ${goQuote(host)}`,
    ),
    ...names.uris.map((uri) => {
      const host = hostOfUri(uri).replace(/:\d*$/, '');
      if (host !== '' && !isAddress(host) && !host.startsWith('[')) return judgeDomain('URI', uri, host, 'uris');
      return `URI with ${host === '' ? 'empty host' : 'IP'} (${goQuote(uri)}) cannot be matched against constraints`;
    }),
    ...names.mailboxes.map((mailbox) => {
      const domain = domainOf(mailbox);
      if (domain === null) return `cannot parse rfc822Name ${goQuote(mailbox)}`;
      return judgeDomain('email address', mailbox, domain, 'mailboxes');
    }),
  ];
}

/** A constraint with a leading dot covers only what is below it. An empty one covers everything. */
function isWithin(name: string, constraint: string): boolean {
  const [domain, base] = [name.toLowerCase(), constraint.toLowerCase()];
  return base === '' || domain === base || domain.endsWith(base.startsWith('.') ? base : `.${base}`);
}

/** Returns whether a wildcard could stand for a host. */
function mayStandFor(name: string, host: string): boolean {
  const parent = (text: string) => text.toLowerCase().replace(/^[^.]*/, '');
  return name.startsWith('*') && parent(name) !== '' && parent(name) === parent(host);
}

/** Returns null if the text is no mailbox (RFC 5321, section 4.1.2). */
function domainOf(mailbox: string): string | null {
  const [, atoms, domain] = /^(?:"[^"]*"|([\w!#$%&'*+/=?^`{|}~.-]+))@(.*)$/.exec(mailbox) ?? [];
  return domain !== undefined && isDomain(domain) && isDomain(atoms ?? '') ? domain : null;
}

/** Case counts only before the @. */
function isSameMailbox(a: string, b: string): boolean {
  const plain = (mailbox: string) => {
    const at = mailbox.lastIndexOf('@');
    return mailbox.slice(0, at).replace(/["\\]/g, '') + mailbox.slice(at).toLowerCase();
  };
  return plain(a) === plain(b);
}

function isInRange(address: Buffer, range: Buffer): boolean {
  if (range.length !== 2 * address.length) return false;
  return address.every((byte, at) => ((byte ^ range.readUInt8(at)) & range.readUInt8(address.length + at)) === 0);
}

/** Returns the bits of a range's mask. */
function maskOf(range: Buffer): string {
  return Array.from(range.subarray(range.length / 2), (byte) => byte.toString(2).padStart(8, '0')).join('');
}

function rangeText(range: Buffer): string {
  return `${addressText(range.subarray(0, range.length / 2))}/${maskOf(range).lastIndexOf('1') + 1}`;
}
