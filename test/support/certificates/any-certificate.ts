/** Makes certificates of every kind, also those that no authority should sign. */
import { constants, generateKeyPairSync, type KeyObject, randomInt, sign } from 'node:crypto';
import { addressBytes, isAddress } from '../../../src/base/certificates/addresses.ts';
import { extension, pem } from '../../../src/base/certificates/certificate.ts';
import {
  bitString,
  boolean,
  element,
  integer,
  objectId,
  octetString,
  sequence,
  setOf,
  tag,
  tagged,
  time,
} from '../../../src/base/certificates/der.ts';

export interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export interface Made {
  readonly subject: Buffer;
  readonly keys: KeyPair;
  readonly der: Buffer;
}

export interface CertificateSpec {
  readonly subject: Buffer;
  /** The default is the certificate itself. */
  readonly by?: Pick<Made, 'subject' | 'keys'>;
  /** The default is a new pair on P-256. */
  readonly keys?: KeyPair;
  /** Null makes a certificate of version 1. */
  readonly extensions: readonly Buffer[] | null;
  readonly years?: readonly [from: number, to: number];
  /** `pss` has a salt as long as its digest, `pss20` one of 20 bytes. */
  readonly digest?: 'sha1' | 'sha256' | 'sha384' | 'pss' | 'pss20';
  readonly serial?: Buffer;
}

export const ecKeys = (namedCurve = 'P-256'): KeyPair => generateKeyPairSync('ec', { namedCurve });

const nothing = element(tag.null);
const sha256 = sequence(objectId('2.16.840.1.101.3.4.2.1'), nothing);
const rsa = (number: number, parameters = nothing) => sequence(objectId(`1.2.840.113549.1.1.${number}`), parameters);
const pss = (...salt: Buffer[]) =>
  rsa(10, sequence(tagged(0, 'explicit', sha256), tagged(1, 'explicit', rsa(8, sha256)), ...salt));
const algorithms: Readonly<Record<string, Buffer>> = {
  'ec sha1': sequence(objectId('1.2.840.10045.4.1')),
  'ec sha256': sequence(objectId('1.2.840.10045.4.3.2')),
  'ec sha384': sequence(objectId('1.2.840.10045.4.3.3')),
  'ed25519 sha256': sequence(objectId('1.3.101.112')),
  'rsa sha1': rsa(5),
  'rsa sha256': rsa(11),
  'rsa pss': pss(tagged(2, 'explicit', integer(32n))),
  'rsa pss20': pss(),
};

export function make(spec: CertificateSpec): Made {
  const {
    subject,
    keys = ecKeys(),
    by = { subject, keys },
    extensions,
    years = [2000, 2100],
    digest = 'sha256',
  } = spec;
  const key = by.keys.privateKey;
  const algorithm = algorithms[`${key.asymmetricKeyType} ${digest}`];
  if (algorithm === undefined) throw new Error(`a key of type ${key.asymmetricKeyType} cannot sign with ${digest}`);
  const signed = sequence(
    ...(extensions === null ? [] : [tagged(0, 'explicit', integer(2n))]),
    spec.serial ?? integer(BigInt(randomInt(1, 2 ** 47))),
    algorithm,
    by.subject,
    sequence(...years.map((year) => time(Date.UTC(year, 0)))),
    subject,
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    ...(extensions === null || extensions.length === 0 ? [] : [tagged(3, 'explicit', sequence(...extensions))]),
  );
  const signature = digest.startsWith('pss')
    ? sign('sha256', signed, { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: digest === 'pss' ? 32 : 20 })
    : sign(key.asymmetricKeyType === 'ed25519' ? null : digest, signed, key);
  return { subject, keys, der: sequence(signed, algorithm, bitString(signature)) };
}

export function pemOf(certificates: readonly Made[]): string {
  return certificates.map(({ der }) => pem('CERTIFICATE', der)).join('');
}

/** Returns the options with which Node presents a chain. */
export function pairOf(chain: readonly [Made, ...Made[]]): { readonly cert: string; readonly key: string } {
  return { cert: pemOf(chain), key: chain[0].keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() };
}

export function named(commonName: string, type: number = tag.utf8String): Buffer {
  return sequence(setOf(sequence(objectId('2.5.4.3'), element(type, Buffer.from(commonName)))));
}

/** Encodes a host, an address, a range such as `10.0.0.0/255.0.0.0`, `mail:…`, `uri:…` or `directory:…`. */
function generalName(name: string): Buffer {
  const [, kind, rest = ''] = /^(mail|uri|directory):(.*)$/.exec(name) ?? [];
  if (kind === 'directory') return tagged(4, 'explicit', named(rest));
  if (kind !== undefined) return tagged(kind === 'mail' ? 1 : 6, 'implicit', Buffer.from(rest));
  const parts = name.split('/');
  return parts.every(isAddress)
    ? tagged(7, 'implicit', ...parts.map(addressBytes))
    : tagged(2, 'implicit', Buffer.from(name));
}

const subtrees = (number: number, names: readonly string[]) =>
  tagged(number, 'explicit', ...names.map((name) => sequence(generalName(name))));
const policy = (number: number) => objectId(number === 0 ? '2.5.29.32.0' : `1.2.3.${number}`);

/** Extensions. Policy 0 is anyPolicy. */
export const has = {
  authority: (...pathLength: bigint[]) =>
    extension('2.5.29.19', true, sequence(boolean(true), ...pathLength.map(integer))),
  noAuthority: extension('2.5.29.19', true, sequence()),
  keyUsage: (bits: number) => extension('2.5.29.15', true, bitString(Buffer.of(bits))),
  purposes: (...ids: string[]) => extension('2.5.29.37', false, sequence(...ids.map(objectId))),
  names: (...names: string[]) => extension('2.5.29.17', false, sequence(...names.map(generalName))),
  permits: (...names: string[]) => extension('2.5.29.30', true, sequence(subtrees(0, names))),
  permitsLoosely: (...names: string[]) => extension('2.5.29.30', false, sequence(subtrees(0, names))),
  excludes: (...names: string[]) => extension('2.5.29.30', true, sequence(subtrees(1, names))),
  keyId: (id: number, isCritical = false) => extension('2.5.29.14', isCritical, octetString(Buffer.of(id))),
  issuerKeyId: (id: number) => extension('2.5.29.35', false, sequence(tagged(0, 'implicit', Buffer.of(id)))),
  issuerSerial: (serial: number) => extension('2.5.29.35', false, sequence(tagged(2, 'implicit', Buffer.of(serial)))),
  netscapeType: (bits: number, isCritical = false) =>
    extension('2.16.840.1.113730.1.1', isCritical, bitString(Buffer.of(bits))),
  unknown: (isCritical: boolean) => extension('1.2.3.4', isCritical, nothing),
  policies: (...numbers: number[]) =>
    extension('2.5.29.32', true, sequence(...numbers.map((one) => sequence(policy(one))))),
  mapping: (from: number, to: number) => extension('2.5.29.33', true, sequence(sequence(policy(from), policy(to)))),
  needsPolicyAfter: (count: number) => extension('2.5.29.36', true, sequence(tagged(0, 'implicit', Buffer.of(count)))),
  noAnyPolicy: extension('2.5.29.54', true, integer(0n)),
};
