/** The options of --auth-token=jwt,…: a signature method, the files of its keys, and how long tokens live (etcd server/auth/options.go). */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { readBytes } from '../../base/files/text-file.ts';
import { pathErrorText } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { parseDuration } from '../../base/text/duration.ts';
import { findMethod, type JwtMethod, JwtSigner, type KeyType } from './jwt-method.ts';

const knownOptions: readonly string[] = ['sign-method', 'pub-key', 'priv-key', 'ttl'];
const defaultTtlMs = 5 * 60 * 1000;

export interface JwtOptions {
  readonly signer: JwtSigner;
  readonly ttlMs: number;
  /** Options that etcd does not know and ignores. */
  readonly unknown: readonly string[];
}

/** Reads the options after "jwt" and the files that they name. The error begins with etcd's words. */
export function readJwtOptions(text: string): Result<JwtOptions, string> {
  const options = new Map(text.split(',').map((option) => option.split('=') as [string, string]));
  const ttl = options.get('ttl') ?? '';
  const parsedTtl = ttl === '' ? ok(BigInt(defaultTtlMs) * 1_000_000n) : parseDuration(ttl);
  if (!parsedTtl.ok) return err(`auth: invalid auth options: ${parsedTtl.error}`);
  const method = findMethod(options.get('sign-method') ?? '');
  if (method === null) {
    const known = 'sign-method must be RS, PS, ES or HS with 256, 384 or 512, or EdDSA';
    return err(`auth: invalid auth options: auth: invalid auth signature method: ${known}`);
  }
  const signer = readSigner(method, options.get('priv-key') ?? '', options.get('pub-key') ?? '');
  if (!signer.ok) return signer;
  const unknown = [...options.keys()].filter((name) => !knownOptions.includes(name));
  return ok({ signer: signer.value, ttlMs: Number(parsedTtl.value / 1_000_000n), unknown });
}

function readSigner(method: JwtMethod, privateFile: string, publicFile: string): Result<JwtSigner, string> {
  const files = [privateFile, publicFile].map((file) => (file === '' ? ok(null) : readFile(file)));
  const [secret = ok(null), shown = ok(null)] = files;
  if (!secret.ok) return secret;
  if (!shown.ok) return shown;
  const { keyType } = method;
  if (keyType === null) {
    if (secret.value === null || secret.value.length === 0) return err(missing(method, 'priv-key=FILE'));
    return ok(new JwtSigner(method, createSecretKey(secret.value)));
  }
  const own = secret.value === null ? ok(null) : parseKey(secret.value, privateFile, 'private', keyType);
  const known = shown.value === null ? ok(null) : parseKey(shown.value, publicFile, 'public', keyType);
  if (!own.ok) return own;
  if (!known.ok) return known;
  const key = own.value ?? known.value;
  if (key === null) return err(missing(method, 'priv-key=FILE, or pub-key=FILE to only verify tokens'));
  if (own.value !== null && known.value !== null && !createPublicKey(own.value).equals(known.value))
    return err(`auth: public and private keys don't match: ${publicFile}, ${privateFile}`);
  return ok(new JwtSigner(method, key));
}

function missing({ name }: JwtMethod, option: string): string {
  return `auth: missing key data: sign-method=${name} needs ${option}`;
}

function readFile(path: string): Result<Buffer, string> {
  try {
    return ok(readBytes(path));
  } catch (error) {
    return err(`auth: invalid auth options: ${pathErrorText(error)}`);
  }
}

/** Go's names of the algorithms in its errors. */
const algorithms: Readonly<Record<KeyType, string>> = { rsa: 'RSA', ec: 'ECDSA', ed25519: 'Ed25519' };

function parseKey(
  pem: Buffer,
  path: string,
  visibility: 'private' | 'public',
  keyType: KeyType,
): Result<KeyObject, string> {
  let key: KeyObject;
  try {
    key = visibility === 'private' ? createPrivateKey(pem) : createPublicKey(pem);
  } catch {
    return err(`invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key: ${path}`);
  }
  if (key.asymmetricKeyType === keyType) return ok(key);
  return err(`key is not a valid ${algorithms[keyType]} ${visibility} key: ${path}`);
}
