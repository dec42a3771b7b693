/** Checks that an authority has signed a certificate, with the algorithms that Go accepts. */
import { constants, createPublicKey, type KeyObject, verify } from 'node:crypto';
import { tag } from './der.ts';
import { dotted, Elements } from './der-reader.ts';
import type { Certificate, PublicKey } from './parse.ts';

type KeyType = Exclude<PublicKey['type'], 'other'>;

interface Algorithm {
  readonly key: KeyType;
  readonly digest: string | null;
  readonly isPss?: boolean;
}

const algorithms = new Map<string, Algorithm>([
  ['1.2.840.113549.1.1.11', { key: 'RSA', digest: 'sha256' }],
  ['1.2.840.113549.1.1.12', { key: 'RSA', digest: 'sha384' }],
  ['1.2.840.113549.1.1.13', { key: 'RSA', digest: 'sha512' }],
  ['1.2.840.10045.4.3.2', { key: 'ECDSA', digest: 'sha256' }],
  ['1.2.840.10045.4.3.3', { key: 'ECDSA', digest: 'sha384' }],
  ['1.2.840.10045.4.3.4', { key: 'ECDSA', digest: 'sha512' }],
  ['1.3.101.112', { key: 'Ed25519', digest: null }],
]);

const insecure = new Map([
  ['1.2.840.113549.1.1.4', 'MD5-RSA'],
  ['1.2.840.113549.1.1.5', 'SHA1-RSA'],
  ['1.3.14.3.2.29', 'SHA1-RSA'],
  ['1.2.840.10045.4.1', 'ECDSA-SHA1'],
]);

const pss = '1.2.840.113549.1.1.10';
const pssField = { digest: 0xa0, mask: 0xa1, saltBytes: 0xa2 } as const;
const pssDigestBits = new Map([
  ['2.16.840.1.101.3.4.2.1', 256],
  ['2.16.840.1.101.3.4.2.2', 384],
  ['2.16.840.1.101.3.4.2.3', 512],
]);

/** How Go names each type of key, and a wrong signature of it. */
const words = {
  RSA: { type: '*rsa.PublicKey', wrong: 'crypto/rsa: verification error' },
  ECDSA: { type: '*ecdsa.PublicKey', wrong: 'x509: ECDSA verification failure' },
  Ed25519: { type: 'ed25519.PublicKey', wrong: 'x509: Ed25519 verification failure' },
} as const;

const rsaBitsMin = 1024;

/** Importing a key takes longer than checking a signature. */
const imported = new WeakMap<PublicKey, KeyObject>();

/** Returns why a certificate does not have a good signature by a key, in Go's words, or null. */
export function signatureProblem(certificate: Certificate, key: PublicKey): string | null {
  const fields = new Elements(certificate.algorithm);
  const id = idIn(fields);
  if (insecure.has(id)) return `x509: cannot verify signature: insecure algorithm ${insecure.get(id)}`;
  const algorithm = id === pss ? pssAlgorithm(inside(fields, tag.sequence)) : algorithms.get(id);
  if (algorithm === undefined || key.type === 'other') return 'x509: cannot verify signature: algorithm unimplemented';
  if (algorithm.key !== key.type)
    return `x509: signature algorithm specifies an ${algorithm.key} public key, but have public key of type ${words[key.type].type}`;
  return weakKeyProblem(key) ?? (isSigned(certificate, key, algorithm) ? null : words[key.type].wrong);
}

/** Returns why nothing that a key has signed is believed, or null. */
export function weakKeyProblem({ type, rsaBits }: PublicKey): string | null {
  if (type !== 'RSA' || rsaBits >= rsaBitsMin) return null;
  return `crypto/rsa: ${rsaBits}-bit keys are insecure (see https://go.dev/pkg/crypto/rsa#hdr-Minimum_key_size)`;
}

/** The salt must be as long as the digest (RFC 4055, section 3.1). */
function pssAlgorithm(parameters: Elements): Algorithm | undefined {
  const bits = pssDigestBits.get(idIn(inside(inside(parameters, pssField.digest), tag.sequence))) ?? 0;
  parameters.next(pssField.mask);
  const salt = inside(parameters, pssField.saltBytes).next(tag.integer);
  return bits > 0 && salt?.equals(Buffer.of(bits / 8)) ? { key: 'RSA', digest: `sha${bits}`, isPss: true } : undefined;
}

function inside(elements: Elements, type: number): Elements {
  return new Elements(elements.next(type) ?? Buffer.alloc(0));
}

function idIn(elements: Elements): string {
  return dotted(elements.next(tag.objectId) ?? Buffer.alloc(0));
}

function isSigned({ signed, signature }: Certificate, by: PublicKey, { digest, isPss }: Algorithm): boolean {
  const padding = isPss && { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
  try {
    const key = imported.getOrInsertComputed(by, () => createPublicKey({ key: by.der, format: 'der', type: 'spki' }));
    return verify(digest, signed, { key, ...padding }, signature);
  } catch {
    return false; // OpenSSL cannot use the key
  }
}
