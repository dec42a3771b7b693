/** Reads the certificates of trusted authorities. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { MalformedCertificate } from '../certificates/der-reader.ts';
import { type Certificate, parseCertificate } from '../certificates/parse.ts';
import type { Authorities } from '../certificates/verify.ts';
import { readBytes } from './text-file.ts';

/** Clients read their file again for each connection. */
let last: { readonly pem: string; readonly certificates: readonly Certificate[] } = { pem: '', certificates: [] };

/** Reads a PEM file. Throws the same errors as `readBytes`, and MalformedCertificate if a block is no certificate. */
export function readAuthorities(file: string): readonly Certificate[] {
  const pem = readBytes(file).toString('latin1');
  if (pem !== last.pem) last = { pem, certificates: blocksIn(pem).map(certificateIn) };
  return last.certificates;
}

function certificateIn(der: Buffer): Certificate {
  const parsed = parseCertificate(der);
  if (!parsed.ok) throw new MalformedCertificate(parsed.error);
  return parsed.value;
}

function blocksIn(pem: string): Buffer[] {
  const blocks = pem.matchAll(/-----BEGIN ([^-\n]+)-----([\w+/=\s]*)-----END \1-----/g);
  return Array.from(blocks, ([, , base64 = '']) => Buffer.from(base64, 'base64'));
}

/** The files in which Go looks for the system's authorities. */
const systemFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/**
 * Returns the system's authorities as Go finds them (crypto/x509/root_unix.go). If there are none, returns Node's own list.
 *
 * Go reads a file and some folders. SSL_CERT_FILE and SSL_CERT_DIR each replace one of them, and leave the other. The usual folders hold the
 * same certificates as the usual file, so that is read in their place. Those in `more` files count as well.
 */
export function systemAuthorities(...more: readonly string[]): Authorities {
  const { SSL_CERT_FILE: file = '', SSL_CERT_DIR: folders = '' } = process.env;
  const usual = systemFiles.filter((one) => existsSync(one)).slice(0, 1);
  const files = new Set([
    ...(file === '' ? usual : [file]),
    ...(folders === '' ? usual : folders.split(':').flatMap(filesIn)),
  ]);
  const certificatesIn = (one: string): string[] => readIfPossible(() => [readBytes(one).toString('latin1')]);
  const found = [...files].flatMap(certificatesIn);
  const texts = found.length === 0 ? process.getBuiltinModule('node:tls').rootCertificates : found;
  const all = [...texts, ...more.flatMap(certificatesIn)].flatMap(blocksIn);
  // They are so many that each is parsed only when it is needed.
  const parsed = new Map<Buffer, Certificate[]>();
  const parse = (der: Buffer): Certificate[] => {
    return parsed.getOrInsertComputed(der, () => readIfPossible(() => [certificateIn(der)]));
  };
  return (subject) => all.filter((der) => der.includes(subject)).flatMap(parse);
}

/** Returns the authorities of a file, or the system's if there is none. */
export function authoritiesOf(named: readonly Certificate[] | null, system = systemAuthorities): Authorities {
  return named === null ? system() : () => named;
}

function filesIn(folder: string): string[] {
  return readIfPossible(() => readdirSync(folder).map((name) => join(folder, name)));
}

/** Like Go, takes what can be read. */
function readIfPossible<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}
