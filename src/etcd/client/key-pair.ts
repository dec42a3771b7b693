/** Checks a client certificate and its key before they are used, with the errors of Go's tls.X509KeyPair. Pure. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { err, ok, type Result } from '../../base/result.ts';

interface PemBlock {
  readonly type: string;
  /** The whole block, with its first and last line. */
  readonly text: string;
}

/** Checks that the contents of the two files can be used together. */
export function checkKeyPair(certFile: Buffer, keyFile: Buffer): Result<void, string> {
  const [certs, keys] = [blocksOf(certFile), blocksOf(keyFile)];
  const cert = certs.find(({ type }) => type === 'CERTIFICATE');
  if (cert === undefined) return err(missingCertificate(certs.map(({ type }) => type)));
  const key = keys.find(({ type }) => isKey(type));
  return key === undefined ? err(missingKey(keys.map(({ type }) => type))) : checkMatch(cert.text, key.text);
}

function blocksOf(file: Buffer): readonly PemBlock[] {
  const text = file.toString('latin1').replaceAll('\r', '');
  const blocks = text.matchAll(/^-----BEGIN ([^-]+)-----[ \t]*$.*?^-----END \1-----[ \t]*$/gms);
  return Array.from(blocks, ([block, type = '']) => ({ type, text: block }));
}

function isKey(type: string): boolean {
  return /(?:^| )PRIVATE KEY$/.test(type);
}

function missingCertificate(types: readonly string[]): string {
  const [first] = types;
  if (first === undefined) return 'tls: failed to find any PEM data in certificate input';
  return types.length === 1 && isKey(first)
    ? 'tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched'
    : `tls: failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: [${types.join(' ')}]`;
}

function missingKey(types: readonly string[]): string {
  if (types.length === 0) return 'tls: failed to find any PEM data in key input';
  return types.length === 1 && types[0] === 'CERTIFICATE'
    ? 'tls: found a certificate rather than a key in the PEM for the private key'
    : `tls: failed to find PEM block with type ending in "PRIVATE KEY" in key input after skipping PEM blocks of the following types: [${types.join(' ')}]`;
}

function checkMatch(cert: string, key: string): Result<void, string> {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(cert);
  } catch {
    return err('x509: malformed certificate');
  }
  try {
    return certificate.checkPrivateKey(createPrivateKey(key))
      ? ok(undefined)
      : err('tls: private key does not match public key');
  } catch {
    return err('tls: failed to parse private key');
  }
}
