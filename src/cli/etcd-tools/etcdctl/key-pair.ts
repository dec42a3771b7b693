/** Checks a client certificate and its key before they are used, with the errors of Go's tls.X509KeyPair. Pure. */
import { createPrivateKey, X509Certificate } from 'node:crypto';

interface PemBlock {
  readonly type: string;
  /** The whole block, with its first and last line. */
  readonly text: string;
}

/** Returns why the contents of the two files cannot be used together, or null. */
export function keyPairProblem(certFile: Buffer, keyFile: Buffer): string | null {
  const [certs, keys] = [blocksOf(certFile), blocksOf(keyFile)];
  const cert = certs.find(({ type }) => type === 'CERTIFICATE');
  if (cert === undefined) return missingCertificate(certs.map(({ type }) => type));
  const key = keys.find(({ type }) => isKey(type));
  return key === undefined ? missingKey(keys.map(({ type }) => type)) : matchProblem(cert.text, key.text);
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

function matchProblem(cert: string, key: string): string | null {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(cert);
  } catch {
    return 'x509: malformed certificate';
  }
  try {
    return certificate.checkPrivateKey(createPrivateKey(key)) ? null : 'tls: private key does not match public key';
  } catch {
    return 'tls: failed to parse private key';
  }
}
