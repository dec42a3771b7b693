/** Turns the flags with which people secure a client into its settings, and checks their files as etcd's client does. */
import { MalformedCertificate } from '../../base/certificates/der-reader.ts';
import { readAuthorities } from '../../base/files/authorities.ts';
import { readBytes } from '../../base/files/text-file.ts';
import { errnoText } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { checkKeyPair } from './key-pair.ts';
import type { TlsSettings } from './socket.ts';

/** A text that is empty is not set. */
export interface TlsFlags {
  readonly cert: string;
  readonly key: string;
  readonly cacert: string;
  /** The name that the server's certificate must be for, if it is not that of the endpoint. */
  readonly serverName: string;
  readonly isPlain: boolean;
  readonly isVerified: boolean;
}

/** Returns how to secure connections, or null for plain ones. The error has etcd's text. */
export function tlsSettingsOf(flags: TlsFlags): Result<TlsSettings | null, string> {
  const { cert, key, cacert, serverName, isPlain, isVerified } = flags;
  const pair = cert === '' && key === '' ? ok(undefined) : checkFiles(cert, key);
  if (!pair.ok) return pair;
  const authorities = cacert === '' ? ok(undefined) : read(cacert, readAuthorities);
  if (!authorities.ok) return authorities;
  if (isPlain && isVerified && [cert, key, cacert, serverName].every((name) => name === '')) return ok(null);
  const named = (text: string) => (text === '' ? null : text);
  return ok({ cert: named(cert), key: named(key), cacert: named(cacert), isVerified, serverName: named(serverName) });
}

function checkFiles(cert: string, key: string): Result<void, string> {
  if (cert === '' || key === '') return err(`KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`);
  const certBytes = read(cert, readBytes);
  if (!certBytes.ok) return certBytes;
  const keyBytes = read(key, readBytes);
  return keyBytes.ok ? checkKeyPair(certBytes.value, keyBytes.value) : keyBytes;
}

function read<T>(file: string, reader: (file: string) => T): Result<T, string> {
  try {
    return ok(reader(file));
  } catch (error) {
    return err(`${error instanceof MalformedCertificate ? '' : `open ${file}: `}${errnoText(error)}`);
  }
}
