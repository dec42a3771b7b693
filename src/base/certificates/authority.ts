/** An authority that signs certificates for the members and clients of one cluster. */
import { generateKeyPairSync } from 'node:crypto';
import {
  alternativeNames,
  authorityKeyId,
  extendedKeyUsage,
  isAuthority,
  keyUsage,
  nameOf,
  signedCertificate,
  subjectKeyId,
} from './certificate.ts';

/** A certificate with its key, both in PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

export interface Authority {
  /** The certificate by which others know it, in PEM. */
  readonly cert: string;
  /**
   * Returns a certificate for servers on these hosts and for clients. Without hosts, it is for clients only. etcd takes a common name for a
   * user; an organization is only a label.
   */
  issue(subject: string, hosts: readonly string[], attribute?: 'commonName' | 'organization'): Issued;
}

/** Clocks of other machines may be this much behind. */
const skewMs = 60 * 60_000;

/** Everything that the authority signs is valid from now until `notAfterMs`, in Unix time. */
export function newAuthority(commonName: string, nowMs: number, notAfterMs: number): Authority {
  const own = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const issuer = nameOf('commonName', commonName);
  const validity = { notBeforeMs: nowMs - skewMs, notAfterMs };
  const extensions = [isAuthority(), keyUsage('keyCertSign', 'crlSign'), subjectKeyId(own.publicKey)];
  return {
    cert: signedCertificate(
      { issuer, subject: issuer, publicKey: own.publicKey, ...validity, extensions },
      own.privateKey,
      'sha256',
    ),
    issue(subject, hosts, attribute = 'commonName') {
      const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      const isServer = hosts.length > 0;
      const content = {
        issuer,
        subject: nameOf(attribute, subject),
        publicKey,
        ...validity,
        extensions: [
          keyUsage('digitalSignature'),
          // A member is a client of its peers.
          isServer ? extendedKeyUsage('serverAuth', 'clientAuth') : extendedKeyUsage('clientAuth'),
          subjectKeyId(publicKey),
          authorityKeyId(own.publicKey),
          ...(isServer ? [alternativeNames(hosts)] : []),
        ],
      };
      return {
        cert: signedCertificate(content, own.privateKey, 'sha256'),
        key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
      };
    },
  };
}
