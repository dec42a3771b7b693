/** Makes X.509 v3 certificates (RFC 5280). */
import { createHash, type KeyObject, randomBytes, sign } from 'node:crypto';
import { isIP } from 'node:net';
import { addressBytes } from './addresses.ts';
import {
  bitString,
  boolean,
  integer,
  objectId,
  octetString,
  printableString,
  sequence,
  setOf,
  tagged,
  time,
} from './der.ts';

const oid = {
  sha256: '1.2.840.10045.4.3.2',
  sha512: '1.2.840.10045.4.3.4',
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyId: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
} as const;

/** The bits of the key usage, from the first one on. */
const usages = { digitalSignature: 0, keyEncipherment: 2, keyCertSign: 5, crlSign: 6 } as const;

/** An encoded name with one attribute. */
export function nameOf(attribute: 'commonName' | 'organization', value: string): Buffer {
  return sequence(setOf(sequence(objectId(oid[attribute]), printableString(value))));
}

export interface CertificateContent {
  /** Both from `nameOf`. */
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly publicKey: KeyObject;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly extensions: readonly Buffer[];
}

/** Returns the certificate in PEM. The signer's key is an elliptic one. */
export function signedCertificate(content: CertificateContent, signer: KeyObject, digest: 'sha256' | 'sha512'): string {
  const algorithm = sequence(objectId(oid[digest]));
  const certificate = sequence(
    tagged(0, 'explicit', integer(2n)), // v3
    integer(BigInt(`0x${randomBytes(16).toString('hex')}`)),
    algorithm,
    content.issuer,
    sequence(time(content.notBeforeMs), time(content.notAfterMs)),
    content.subject,
    keyInfo(content.publicKey),
    tagged(3, 'explicit', sequence(...content.extensions)),
  );
  return pem('CERTIFICATE', sequence(certificate, algorithm, bitString(sign(digest, certificate, signer))));
}

function keyInfo(key: KeyObject): Buffer {
  return key.export({ type: 'spki', format: 'der' });
}

export function keyUsage(...names: readonly (keyof typeof usages)[]): Buffer {
  const bits = names.reduce((sum, name) => sum | (0b1000_0000 >> usages[name]), 0);
  const unusedBits = 7 - Math.max(...names.map((name) => usages[name]));
  return extension(oid.keyUsage, true, bitString(Buffer.from([bits]), unusedBits));
}

export function extendedKeyUsage(...names: readonly ('serverAuth' | 'clientAuth')[]): Buffer {
  return extension(oid.extendedKeyUsage, false, sequence(...names.map((name) => objectId(oid[name]))));
}

/** Marks the certificate of an authority. */
export function isAuthority(): Buffer {
  return extension(oid.basicConstraints, true, sequence(boolean(true)));
}

export function subjectKeyId(key: KeyObject): Buffer {
  return extension(oid.subjectKeyId, false, octetString(keyId(key)));
}

export function authorityKeyId(key: KeyObject): Buffer {
  return extension(oid.authorityKeyId, false, sequence(tagged(0, 'implicit', keyId(key))));
}

function keyId(key: KeyObject): Buffer {
  return createHash('sha1').update(keyInfo(key)).digest();
}

/** Names the hosts and addresses that the certificate is for. */
export function alternativeNames(hosts: readonly string[]): Buffer {
  return extension(oid.subjectAltName, false, sequence(...hosts.map(alternativeName)));
}

export function extension(id: string, critical: boolean, value: Buffer): Buffer {
  return sequence(objectId(id), ...(critical ? [boolean(true)] : []), octetString(value));
}

function alternativeName(host: string): Buffer {
  return isIP(host) === 0
    ? tagged(2, 'implicit', Buffer.from(host, 'latin1'))
    : tagged(7, 'implicit', addressBytes(host));
}

export function pem(label: string, der: Buffer): string {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
