/** Writes certificates for tests: an authority, and certificates that it signs. */
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newAuthority } from '../../../src/base/certificates/authority.ts';
import {
  extendedKeyUsage,
  isAuthority,
  nameOf,
  signedCertificate,
  subjectKeyId,
} from '../../../src/base/certificates/certificate.ts';
import { bitString, integer, objectId, sequence, time } from '../../../src/base/certificates/der.ts';

const hourMs = 3_600_000;

export interface Issued {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface Authority {
  readonly caFile: string;
  /**
   * Writes NAME.crt and NAME.key, for servers and clients alike. `hosts` may be empty. A second call puts a new certificate into the same
   * files.
   */
  issue(name: string, hosts: readonly string[]): Issued;
  /**
   * Makes this an intermediate authority: writes a certificate for it that another one signed, and returns the file. With `uses`, it may vouch
   * for nothing else.
   */
  signedByRoot(...uses: readonly ('serverAuth' | 'clientAuth')[]): string;
  /** Writes a certificate revocation list in DER to NAME.crl, with these certificates, and returns the file. */
  revoke(...revoked: readonly Issued[]): string;
}

/** Makes an authority, and writes its files to the folder. */
export function createAuthority(folder: string, name = 'ca'): Authority {
  const authority = newAuthority(name, Date.now(), Date.now() + hourMs);
  const caFile = join(folder, `${name}.crt`);
  writeFileSync(caFile, authority.cert);
  return {
    caFile,
    issue(commonName, hosts) {
      const { cert, key } = authority.issue(commonName, hosts);
      const files = { certFile: join(folder, `${commonName}.crt`), keyFile: join(folder, `${commonName}.key`) };
      writeFileSync(files.certFile, cert);
      writeFileSync(files.keyFile, key);
      return files;
    },
    signedByRoot(...uses) {
      const { publicKey } = new X509Certificate(authority.cert);
      const content = {
        issuer: nameOf('commonName', 'root'),
        subject: nameOf('commonName', name),
        publicKey,
        notBeforeMs: Date.now() - hourMs,
        notAfterMs: Date.now() + hourMs,
        extensions: [isAuthority(), subjectKeyId(publicKey), ...(uses.length === 0 ? [] : [extendedKeyUsage(...uses)])],
      };
      const root = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      const file = join(folder, `${name}-intermediate.crt`);
      writeFileSync(file, signedCertificate(content, root.privateKey, 'sha256'));
      return file;
    },
    revoke(...revoked) {
      const crlFile = join(folder, `${name}.crl`);
      writeFileSync(crlFile, revocationList(name, revoked));
      return crlFile;
    },
  };
}

const ecdsaWithSha256 = sequence(objectId('1.2.840.10045.4.3.2'));

/** Members do not check the signature of a list, so this one has none. */
function revocationList(issuer: string, revoked: readonly Issued[]): Buffer {
  const entries = revoked.map(({ certFile }) => {
    const { serialNumber } = new X509Certificate(readFileSync(certFile));
    return sequence(integer(BigInt(`0x${serialNumber}`)), time(Date.now()));
  });
  const content = sequence(
    integer(1n), // version 2
    ecdsaWithSha256,
    nameOf('commonName', issuer),
    time(Date.now()),
    time(Date.now() + hourMs),
    ...(entries.length === 0 ? [] : [sequence(...entries)]),
  );
  return sequence(content, ecdsaWithSha256, bitString(Buffer.alloc(0)));
}
