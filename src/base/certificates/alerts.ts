/** The alerts with which one side of a TLS handshake tells the other why it gives up (RFC 8446, section 6). */
import { createCipheriv, createHmac } from 'node:crypto';

export const alert = {
  handshakeFailure: 40,
  badCertificate: 42,
  unsupportedCertificate: 43,
  expired: 45,
  unknownAuthority: 48,
  decodeError: 50,
  decryptError: 51,
  certificateRequired: 116,
} as const;

/** Go's words for them, and for others that the other side may send. */
const texts = new Map([
  [10, 'unexpected message'],
  [20, 'bad record MAC'],
  [alert.handshakeFailure, 'handshake failure'],
  [alert.badCertificate, 'bad certificate'],
  [alert.unsupportedCertificate, 'unsupported certificate'],
  [44, 'revoked certificate'],
  [alert.expired, 'expired certificate'],
  [46, 'unknown certificate'],
  [47, 'illegal parameter'],
  [alert.unknownAuthority, 'unknown certificate authority'],
  [49, 'access denied'],
  [alert.decodeError, 'error decoding message'],
  [alert.decryptError, 'error decrypting message'],
  [70, 'protocol version not supported'],
  [71, 'insufficient security level'],
  [80, 'internal error'],
  [alert.certificateRequired, 'certificate required'],
  [120, 'no application protocol'],
]);

const fatal = 2;
const recordType = { alert: 21, encrypted: 23 } as const;
const nonceBytes = 12;
const tagBytes = 16;

/** The cipher suites of TLS 1.3 that Node offers. */
const suites = new Map<string, readonly [cipher: string, keyBytes: number, hash: string]>([
  ['TLS_AES_128_GCM_SHA256', ['aes-128-gcm', 16, 'sha256']],
  ['TLS_AES_256_GCM_SHA384', ['aes-256-gcm', 32, 'sha384']],
  ['TLS_CHACHA20_POLY1305_SHA256', ['chacha20-poly1305', 32, 'sha256']],
]);

/** Returns Go's text for an error of OpenSSL that reports an alert of the other side. Returns null for any other error. */
export function remoteAlertText(error: unknown): string | null {
  const number = error instanceof Error ? /SSL alert number (\d+)/.exec(error.message)?.[1] : undefined;
  return number === undefined ? null : `remote error: tls: ${texts.get(Number(number)) ?? `alert(${number})`}`;
}

/** Returns the record of an alert for TLS 1.2, before its sender has begun to encrypt. */
export function plainAlert(number: number): Buffer {
  return Buffer.of(...recordHead(recordType.alert, 2), fatal, number);
}

/** Returns the record of an alert for TLS 1.3, as the first one under a traffic secret. Returns null for an unknown suite. */
export function encryptedAlert(number: number, suite: string, secret: Buffer): Buffer | null {
  const [name, keyBytes, hash] = suites.get(suite) ?? [];
  if (name === undefined || keyBytes === undefined || hash === undefined) return null;
  // HKDF-Expand-Label (section 7.1). One block of output is enough.
  const derive = (label: string, bytes: number): Buffer => {
    const info = Buffer.of(0, bytes, label.length, ...Buffer.from(label), 0, 1);
    return createHmac(hash, secret).update(info).digest().subarray(0, bytes);
  };
  const content = Buffer.of(fatal, number, recordType.alert);
  const head = recordHead(recordType.encrypted, content.length + tagBytes);
  const aead = name as 'aes-128-gcm'; // all three have the same methods
  const cipher = createCipheriv(aead, derive('tls13 key', keyBytes), derive('tls13 iv', nonceBytes)).setAAD(head);
  return Buffer.concat([head, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

function recordHead(type: number, length: number): Buffer {
  return Buffer.of(type, 3, 3, 0, length);
}
