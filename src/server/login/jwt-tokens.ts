/**
 * Signed tokens (--auth-token=jwt,…; etcd server/auth/jwt.go). Every member with the same keys accepts them, also after a restart. They name
 * the auth revision at which they were made. After the next change of users or roles, a client must log in again to use keys.
 *
 * Verifying a signature takes 50 µs and more, so the last tokens are remembered.
 */

import { parseObject } from '../../base/json/json-check.ts';
import type { Clock } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { Login, TokenProvider } from '../auth/token-provider.ts';
import type { JwtSigner } from './jwt-method.ts';

/** Above this many, the token that was verified first is forgotten. It is verified again when it is used. */
const verifiedMax = 10_000;

/** A token with a longer header is not valid. The header is parsed before the signature is checked, so anybody can write it. */
const headerCharsMax = 16 * 1024;

const verifyOnly: RpcError = {
  code: statusCode.unknown,
  message: 'auth: token signing attempted with verify-only key',
};
const invalidKey: RpcError = { code: statusCode.unknown, message: 'key is invalid' };

/** Times in seconds since the Unix epoch. */
interface Claims {
  readonly requester: AuthInfo;
  readonly from: number;
  readonly end: number;
}

export class JwtTokens implements TokenProvider {
  readonly #signer: JwtSigner;
  readonly #ttlMs: number;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #header: string;
  readonly #verified = new Map<string, Claims>();

  constructor(signer: JwtSigner, ttlMs: number, clock: Pick<Clock, 'now'>) {
    this.#signer = signer;
    this.#ttlMs = ttlMs;
    this.#clock = clock;
    this.#header = encode({ alg: signer.method.name, typ: 'JWT' });
  }

  newPrefix(): string {
    return '';
  }

  assign(): void {}

  issue({ username, authRevision }: Login): Result<string, RpcError> {
    if (this.#signer.isVerifyOnly) return err(verifyOnly);
    const exp = Math.floor((this.#clock.now() + this.#ttlMs) / 1000);
    const text = `${this.#header}.${encode({ exp, revision: authRevision, username })}`;
    const signature = this.#signer.sign(text);
    return signature === null ? err(invalidKey) : ok(`${text}.${signature.toString('base64url')}`);
  }

  find(token: string): AuthInfo | null {
    const claims = this.#verified.get(token) ?? this.#verify(token);
    if (claims === null) return null;
    const now = this.#clock.now() / 1000;
    return claims.from <= now && now < claims.end ? claims.requester : null;
  }

  indexOf(): number {
    return 0;
  }

  /** A signed token cannot be taken back. `ownerOf` refuses it because its auth revision is old. */
  forgetUser(): void {}

  forgetAll(): void {}

  #verify(token: string): Claims | null {
    const [header = '', payload = '', signature = '', ...rest] = token.split('.', 4);
    if (rest.length > 0 || header.length > headerCharsMax) return null;
    if (decode(header)?.['alg'] !== this.#signer.method.name) return null;
    if (!this.#signer.verify(`${header}.${payload}`, Buffer.from(signature, 'base64url'))) return null;
    const claims = claimsOf(decode(payload));
    if (claims === null) return null;
    const [first] = this.#verified.keys();
    if (this.#verified.size >= verifiedMax && first !== undefined) this.#verified.delete(first);
    this.#verified.set(token, claims);
    return claims;
  }
}

function claimsOf(payload: Readonly<Record<string, unknown>> | null): Claims | null {
  const { username, revision, exp = Number.POSITIVE_INFINITY, nbf = 0 } = payload ?? {};
  if (typeof username !== 'string' || typeof revision !== 'number') return null;
  if (typeof exp !== 'number' || typeof nbf !== 'number') return null;
  return { requester: { username, authRevision: Math.trunc(revision) }, from: nbf, end: exp };
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

/** Returns null for anything but an object. */
function decode(text: string): Readonly<Record<string, unknown>> | null {
  return parseObject(Buffer.from(text, 'base64url').toString());
}
