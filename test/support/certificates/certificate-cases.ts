/** Certificates that differ in usages, names, chains and dates, with Go's verdict. An interop test asks real etcd for the same verdicts. */
import { generateKeyPairSync } from 'node:crypto';
import { element, tag } from '../../../src/base/certificates/der.ts';
import { type CertificateSpec, ecKeys, has, type Made, make, named } from './any-certificate.ts';

export type Role = 'client' | 'server';

export interface CertificateCase {
  readonly title: string;
  readonly presented: readonly [Made, ...Made[]];
  /** No two cases have authorities of the same name, so one member can trust them all. */
  readonly trusted: readonly Made[];
  /** What a server is dialled as. */
  readonly host: string;
  /** A part of the error, or null if the certificate is accepted. */
  readonly reason: string | null;
}

type Chains = Pick<CertificateCase, 'presented' | 'trusted'> & { readonly host?: string };
type Row = readonly [title: string, reason: string | null, make: () => Chains];
type Changes = Partial<CertificateSpec> & { readonly with?: readonly Buffer[] };

const unknown = 'x509: certificate signed by unknown authority';
const expired = 'x509: certificate has expired or is not yet valid: current time NOW is after 2001-01-01T00:00:00Z';
const wrongUsage = 'x509: certificate specifies an incompatible key usage';
const cannotSign = `${unknown} (possibly because of "x509: invalid signature: parent certificate cannot sign this kind`;
const critical = 'x509: unhandled critical extension';
const tooLong = 'x509: too many intermediates for path length constraint';
const noPolicy = 'x509: no valid chains built: 1 candidate chains with invalid policies';
const past = { years: [2000, 2001] } as const;
const usage = { sign: 0x80, encipher: 0x30, certificates: 0x04 } as const;
const purpose = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' } as const;
const local = '127.0.0.1';

const rsaKeys = generateKeyPairSync('rsa', { modulusLength: 1024 });
const weakKeys = generateKeyPairSync('rsa', { modulusLength: 768 });

/** Counts the cases, to name their authorities. */
let number = 0;

function authority(name: string, { with: more = [], ...changes }: Changes = {}): Made {
  return make({ subject: named(`${name} ${number}`), extensions: [has.authority(), ...more], ...changes });
}

function leaf({ with: more = [], ...changes }: Changes): Made {
  return make({ subject: named(`leaf ${number}`), extensions: [has.names(local), ...more], ...changes });
}

/** A leaf, and the authorities above it, of which the last one is trusted. */
function chain(ofLeaf: Changes, ...above: readonly Changes[]): () => Chains {
  return () => {
    const root = authority('root', above.at(-1));
    const middle: Made[] = [];
    for (const changes of above.slice(0, -1).reverse())
      middle.unshift(authority(`middle ${middle.length}`, { by: middle[0] ?? root, ...changes }));
    return { presented: [leaf({ by: middle[0] ?? root, ...ofLeaf }), ...middle], trusted: [root] };
  };
}

/** A root, an intermediate authority and a leaf, for cases that arrange them. */
function arranged(arrange: (own: Made, middle: Made, root: Made) => Chains, ofLeaf: Changes = {}): () => Chains {
  return () => {
    const root = authority('root');
    const middle = authority('middle', { by: root, with: [has.keyId(1)] });
    return arrange(leaf({ by: middle, ...ofLeaf }), middle, root);
  };
}

/** Another certificate for the same name and key. */
function renewed({ subject, keys }: Made, changes: Changes): Made {
  return authority('', { subject, keys, ...changes });
}

const showing = (presented: Chains['presented'], ...trusted: Made[]): Chains => ({ presented, trusted });
const only = (...extensions: Buffer[]): Changes => ({ extensions });
const plus = (...extensions: Buffer[]): Changes => ({ with: extensions });

function usages(role: Role): Row[] {
  const own = has.purposes(purpose[role]);
  const other = has.purposes(purpose[role === 'client' ? 'server' : 'client']);
  return [
    ['an ordinary certificate', null, chain(plus(own, has.keyUsage(usage.sign)))],
    ['no usages', null, chain({})],
    ['a key usage without signatures', null, chain({ keys: rsaKeys, with: [has.keyUsage(usage.encipher)] })],
    ['any extended key usage', null, chain(plus(has.purposes(purpose.any)))],
    ['the extended key usage of the other side', wrongUsage, chain(plus(other))],
    ['only an unknown extended key usage', wrongUsage, chain(plus(has.purposes('1.2.3')))],
    ["Netscape's type for mail", null, chain(plus(has.netscapeType(0x20)))],
    ["a critical Netscape's type", critical, chain(plus(has.netscapeType(0xc0, true)))],
    ['an intermediate for this side', null, chain({}, plus(own), {})],
    ['an intermediate for any usage', null, chain(plus(own), plus(has.purposes(purpose.any)), {})],
    ['an intermediate for the other side', wrongUsage, chain(plus(own), plus(other), {})],
    ['a root for the other side', wrongUsage, chain(plus(own), plus(other))],
    ['a root that may sign certificates', null, chain({}, plus(has.keyUsage(usage.certificates)))],
    ['a root that may not sign certificates', cannotSign, chain({}, plus(has.keyUsage(usage.sign)))],
    ['an intermediate that may not sign certificates', cannotSign, chain({}, plus(has.keyUsage(usage.sign)), {})],
    ['an unknown extension', null, chain(plus(has.unknown(false)))],
    ['an unknown critical extension', critical, chain(plus(has.unknown(true)))],
    ['an intermediate with an unknown critical extension', critical, chain({}, plus(has.unknown(true)), {})],
    ['a root with an unknown critical extension', critical, chain({}, plus(has.unknown(true)))],
  ];
}

const dates: Row[] = [
  ['an expired leaf', expired, chain(past)],
  ['a leaf of the future', 'current time NOW is before 2099-01-01T00:00:00Z', chain({ years: [2099, 2100] })],
  ['an expired intermediate', expired, chain({}, past, {})],
  ['an expired root', expired, chain({}, past)],
  ['an expired leaf of a stranger', expired, () => showing([leaf(past)])],
  [
    'an expired root beside its renewal',
    null,
    arranged((own, middle, root) => showing([own, middle], renewed(root, past), root)),
  ],
  [
    'an expired intermediate before its renewal',
    null,
    arranged((own, middle, root) => showing([own, renewed(middle, { by: root, ...past }), middle], root)),
  ],
];

const chains: Row[] = [
  ['a stranger', unknown, arranged((own, middle, root) => showing([own, middle, root]))],
  ['a missing intermediate', unknown, arranged((own, _middle, root) => showing([own], root))],
  ['three intermediates', null, chain({}, {}, {}, {}, {})],
  [
    'a chain in disorder, with a stray certificate',
    null,
    arranged((own, middle, root) => showing([own, root, authority('stray'), middle], root)),
  ],
  ['a trusted intermediate', null, arranged((own, middle) => showing([own], middle))],
  ['a trusted leaf', null, arranged((own) => showing([own], own))],
  ['a trusted leaf that has expired', expired, arranged((own) => showing([own], own), past)],
  ['a leaf that has signed itself', unknown, () => showing([leaf({})])],
  ['a leaf that is an authority', null, chain(plus(has.authority()))],
  [
    'a leaf with the name of its authority',
    null,
    arranged((_own, middle) => showing([leaf({ by: middle, subject: middle.subject })], middle)),
  ],
  ['a leaf that a leaf has signed', cannotSign, chain({}, only(has.noAuthority), {})],
  ['an intermediate without basic constraints', cannotSign, chain({}, only(has.keyId(1)), {})],
  ['a root without basic constraints', cannotSign, chain({}, only(has.keyUsage(usage.certificates)))],
  ['a root of version 1', null, chain({}, { extensions: null })],
  [
    'an intermediate of version 1',
    'x509: certificate is not authorized to sign other certificates',
    chain({}, { extensions: null }, {}),
  ],
  ['a path as long as allowed', null, chain({}, only(has.authority(0n)), only(has.authority(1n)))],
  ['a path too long for the root', tooLong, chain({}, {}, only(has.authority(0n)))],
  ['a path too long for an intermediate', tooLong, chain({}, {}, only(has.authority(0n)), {})],
  [
    'a forged authority',
    `${unknown} (possibly because of "x509: ECDSA verification failure" while trying to verify candidate authority certificate "root`,
    arranged((own, middle) => showing([own, middle], authority('root'))),
  ],
  [
    'an issuer that is encoded otherwise',
    unknown,
    arranged((_own, _middle, root) =>
      showing([leaf({ by: { ...root, subject: named(`root ${number}`, tag.printableString) } })], root),
    ),
  ],
  ['the second authority of one name', null, arranged((own, middle) => showing([own], authority('middle'), middle))],
  [
    'the second authority of one name and key id',
    null,
    arranged(
      (own, middle) => showing([own], authority('middle', plus(has.keyId(1))), middle),
      plus(has.issuerKeyId(1)),
    ),
  ],
  [
    'a trusted authority with another key id',
    null,
    arranged((own, middle) => showing([own], middle), plus(has.issuerKeyId(2))),
  ],
  [
    'an intermediate with another key id',
    null,
    arranged((own, middle, root) => showing([own, middle], root), plus(has.issuerKeyId(2))),
  ],
  [
    'an authority that was renewed with another serial number',
    null,
    arranged((own, middle) => showing([own], middle), plus(has.issuerSerial(7))),
  ],
  [
    'an intermediate that two roots have signed',
    null,
    arranged((own, middle, root) => showing([own, renewed(middle, { by: authority('old') }), middle], root)),
  ],
  [
    'a new root that the old one has signed',
    null,
    arranged((own, middle, root) => {
      const old = authority('root');
      return showing([own, middle, root, renewed(root, { by: old })], old);
    }),
  ],
  [
    'trusted authorities that have signed each other',
    null,
    arranged((own, middle, root) => showing([own], middle, renewed(root, { by: middle }))),
  ],
  [
    'strangers that have signed each other',
    unknown,
    arranged((own, middle, root) => showing([own, middle, renewed(root, { by: middle })])),
  ],
];

const algorithms: Row[] = [
  ['RSA with 1024 bits', null, chain({ keys: rsaKeys }, { keys: rsaKeys })],
  ['an authority with 768 bits', '768-bit keys are insecure', chain({}, { keys: weakKeys })],
  ['RSA with PSS', null, chain({ digest: 'pss' }, { keys: rsaKeys })],
  ['RSA with PSS and a short salt', 'algorithm unimplemented', chain({ digest: 'pss20' }, { keys: rsaKeys })],
  ['Ed25519', null, chain({ keys: generateKeyPairSync('ed25519') }, { keys: generateKeyPairSync('ed25519') })],
  ['P-384 and P-521', null, chain({ keys: ecKeys('P-384'), digest: 'sha384' }, { keys: ecKeys('P-521') })],
  ['an intermediate on secp256k1', 'x509: unsupported elliptic curve', chain({}, { keys: ecKeys('secp256k1') }, {})],
  ['SHA-1 with RSA', 'insecure algorithm SHA1-RSA', chain({ digest: 'sha1' }, { keys: rsaKeys })],
  ['an intermediate with SHA-1', 'insecure algorithm ECDSA-SHA1', chain({}, { digest: 'sha1' }, {})],
  ['a root with SHA-1', null, chain({}, { digest: 'sha1' })],
  [
    'a negative serial number',
    'x509: negative serial number',
    chain({ serial: element(tag.integer, Buffer.of(0xf0)) }),
  ],
  ['an extension twice', 'duplicate extension with OID "1.2.3.4"', chain(plus(has.unknown(false), has.unknown(false)))],
  ['a critical key id', 'x509: subject key identifier incorrectly marked critical', chain(plus(has.keyId(1, true)))],
  [
    'an underscore in a printable string',
    'invalid PrintableString',
    chain({ subject: named('a_b', tag.printableString) }),
  ],
];

const under = (constraint: Buffer, ...names: string[]) => chain(only(has.names(local, ...names)), plus(constraint), {});
const notPermitted = (name: string) =>
  `is not authorized to sign for this name: ${name} is not permitted by any constraint`;

const constraints: Row[] = [
  ['a permitted domain', null, under(has.permits('example.test'), 'Example.test', 'a.b.example.test')],
  ['another domain', notPermitted('DNS name "badexample.test"'), under(has.permits('example.test'), 'badexample.test')],
  [
    'a domain of which only subdomains are permitted',
    notPermitted('DNS name "a.test"'),
    under(has.permits('.a.test'), 'a.test'),
  ],
  [
    'an excluded domain',
    'DNS name "x.a.test" is excluded by constraint "a.test"',
    under(has.excludes('a.test'), 'x.a.test'),
  ],
  [
    'a wildcard for an excluded host',
    'is excluded by constraint "x.a.test"',
    under(has.excludes('x.a.test'), '*.a.test'),
  ],
  ['a malformed host under constraints', 'cannot parse dnsName "a..test"', under(has.excludes('b.test'), 'a..test')],
  [
    'a common name outside the permitted domain',
    null,
    chain({ subject: named('a.other.test') }, plus(has.permits('a.test'))),
  ],
  ['a permitted address', null, under(has.permits('127.0.0.0/255.0.0.0'))],
  ['another address', notPermitted('IP address "127.0.0.1"'), chain({}, plus(has.permits('10.0.0.0/255.0.0.0')))],
  ['an address of the other family', notPermitted('IP address "::1"'), under(has.permits('0.0.0.0/0.0.0.0'), '::1')],
  ['an excluded address', 'is excluded by constraint "127.0.0.0/8"', under(has.excludes('127.0.0.0/255.0.0.0'))],
  [
    'a permitted mailbox and URI',
    null,
    under(has.permits('mail:a.test', 'uri:.a.test'), 'mail:x@a.test', 'uri:spiffe://b.a.test:1/x'),
  ],
  ['another mailbox', notPermitted('email address "y@a.test"'), under(has.permits('mail:x@a.test'), 'mail:y@a.test')],
  ['another URI', notPermitted('URI "spiffe://b.test/x"'), under(has.permits('uri:a.test'), 'uri:spiffe://b.test/x')],
  [
    'a URI without a host under constraints',
    'URI with empty host ("urn:x")',
    under(has.permits('a.test'), 'uri:urn:x'),
  ],
  [
    'an intermediate with a name that is not permitted',
    notPermitted('DNS name "b.test"'),
    chain({}, plus(has.names('b.test')), plus(has.permits('a.test'))),
  ],
  ['a critical constraint on subjects', critical, under(has.permits('directory:x'))],
  ['another constraint on subjects', null, under(has.permitsLoosely('directory:x'))],
  ['policies that nobody requires', null, chain(plus(has.policies(1)), plus(has.policies(2)), {})],
  ['a required policy', null, chain(plus(has.policies(1)), plus(has.policies(0), has.needsPolicyAfter(0)), {})],
  [
    'another than the required policy',
    noPolicy,
    chain(plus(has.policies(1)), plus(has.policies(2), has.needsPolicyAfter(0)), {}),
  ],
  ['no policy where one is required', noPolicy, chain({}, plus(has.policies(1), has.needsPolicyAfter(1)), {})],
  ['no policy before one is required', null, chain({}, plus(has.policies(1), has.needsPolicyAfter(2)), {})],
  [
    'a mapped policy',
    null,
    chain(plus(has.policies(2)), plus(has.policies(1), has.mapping(1, 2), has.needsPolicyAfter(0)), {}),
  ],
  [
    'any policy where that is forbidden',
    noPolicy,
    chain(plus(has.policies(0)), plus(has.policies(1), has.noAnyPolicy, has.needsPolicyAfter(0)), {}),
  ],
];

const dialled = (host: string, changes: Changes) => () => ({ ...chain(changes)(), host });
const forHost = (host: string, ...names: string[]) => dialled(host, only(has.names(...names)));

/** A host that is never dialled, only compared. */
export const exampleHost = 'node.example.test';

/** The reasons are for servers. A client may have any names. */
const names: Row[] = [
  ['another address', 'x509: certificate is valid for 10.0.0.1, ::1, not 127.0.0.1', forHost(local, '10.0.0.1', '::1')],
  ['its address mapped into IPv6', null, forHost(local, '::ffff:127.0.0.1')],
  [
    'only a host name, dialled by address',
    "for 127.0.0.1 because it doesn't contain any IP SANs",
    forHost(local, 'localhost'),
  ],
  [
    'only an address, dialled by name',
    'is not valid for any names, but wanted to match localhost',
    forHost('localhost', local),
  ],
  ['its host in capitals', null, forHost('localhost', 'LOCALHOST')],
  [
    'another host',
    'x509: certificate is valid for a.test, b.test, not localhost',
    forHost('localhost', 'a.test', 'b.test'),
  ],
  ['a bare wildcard', 'x509: certificate is valid for *, not localhost', forHost('localhost', '*')],
  [
    'its host only as the common name',
    'relies on legacy Common Name field',
    dialled('localhost', { subject: named('localhost'), extensions: [] }),
  ],
  ['version 1', "doesn't contain any IP SANs", dialled(local, { extensions: null })],
  ['a wildcard', null, forHost(exampleHost, '*.example.test')],
  ['a wildcard for two labels', 'is valid for *.test, not', forHost(exampleHost, '*.test')],
  ['a wildcard for no label', 'is valid for *.node.example.test, not', forHost(exampleHost, '*.node.example.test')],
  ['a wildcard for a part of a label', 'is valid for no*.example.test, not', forHost(exampleHost, 'no*.example.test')],
  ['a wildcard in the middle', 'is valid for node.*.test, not', forHost(exampleHost, 'node.*.test')],
  ['its host with a final dot', 'is valid for node.example.test., not', forHost(exampleHost, `${exampleHost}.`)],
];

/** Returns the cases for the side that presents the certificates. */
export function certificateCases(role: Role): CertificateCase[] {
  const ofNames = names.map(
    ([title, reason, chains]): Row => [`names: ${title}`, role === 'server' ? reason : null, chains],
  );
  return [...usages(role), ...dates, ...chains, ...algorithms, ...constraints, ...ofNames].map(
    ([title, reason, made]) => {
      number++;
      return { title, reason, host: local, ...made() };
    },
  );
}

/** Returns an error text without the time at which it was made. */
export function timeless(text: string): string {
  return text.replace(/current time \S+/, 'current time NOW');
}
