/**
 * Makes a member's own certificate for --auto-tls and --peer-auto-tls, as etcd's transport.SelfCert does: an ECDSA key on P-521 and a
 * certificate of the organization "etcd" for the hosts that the member listens on. They are stored in key.pem and cert.pem, and later
 * starts use them again.
 */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  alternativeNames,
  extendedKeyUsage,
  isAuthority,
  keyUsage,
  nameOf,
  signedCertificate,
  subjectKeyId,
} from '../../base/certificates/certificate.ts';
import type { Logger } from '../log/logger.ts';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

const dayMs = 24 * 60 * 60 * 1_000;
const daysPerYear = 365;

/** Returns the files in the folder. Makes both if one is missing. Throws the OS error. */
export function selfSignedFiles(
  folder: string,
  hosts: readonly string[],
  validityYears: number,
  nowMs: number,
  logger: Logger,
): CertificateFiles {
  const files = { certFile: resolve(join(folder, 'cert.pem')), keyFile: resolve(join(folder, 'key.pem')) };
  if (existsSync(files.certFile) && existsSync(files.keyFile)) return files;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const notAfterMs = nowMs + validityYears * daysPerYear * dayMs;
  logger.warn('automatically generate certificates', {
    'certificate-validity-bound-not-after': new Date(notAfterMs).toISOString(),
  });
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-521' });
  const certificate = selfSigned(privateKey, publicKey, hosts, nowMs, notAfterMs);
  writeFileSync(files.certFile, certificate);
  logger.info('created cert file', { path: files.certFile });
  writeFileSync(files.keyFile, privateKey.export({ type: 'sec1', format: 'pem' }), { mode: 0o600 });
  logger.info('created key file', { path: files.keyFile });
  return files;
}

/** Returns a certificate that is valid for servers on these hosts. */
function selfSigned(
  privateKey: KeyObject,
  publicKey: KeyObject,
  hosts: readonly string[],
  notBeforeMs: number,
  notAfterMs: number,
): string {
  const name = nameOf('organization', 'etcd');
  const extensions = [
    keyUsage('digitalSignature', 'keyEncipherment', 'crlSign'),
    extendedKeyUsage('serverAuth'),
    isAuthority(),
    subjectKeyId(publicKey),
    alternativeNames(hosts),
  ];
  const content = { issuer: name, subject: name, publicKey, notBeforeMs, notAfterMs, extensions };
  return signedCertificate(content, privateKey, 'sha512');
}
