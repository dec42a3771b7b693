/**
 * Simple tokens (--auth-token=simple): random letters and an index of the log. Every member learns them from the log and keeps them in
 * memory, so they are gone when it restarts. A token ends when it was not used for its time to live.
 */
import type { Clock, Random } from '../../base/ports.ts';
import { ok, type Result } from '../../base/result.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { Login, TokenProvider } from './token-provider.ts';

const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const prefixLetters = 16;
/** etcd's default, which also applies if --auth-token-ttl is 0. */
const defaultTtlSeconds = 300;
/** With each new token, this many of the oldest are examined. It must be more than one, so that ended tokens do not accumulate. */
const examinedPerToken = 2;

export interface TokenEnvironment {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly random: Random;
}

interface Token {
  endMs: number;
  /** Replaced when the auth revision has changed. */
  requester: AuthInfo;
}

export class SimpleTokens implements TokenProvider {
  readonly #environment: TokenEnvironment;
  readonly #ttlMs: number;
  /** In the order in which they were assigned or last examined. */
  readonly #tokens = new Map<string, Token>();

  constructor(environment: TokenEnvironment, ttlSeconds: number) {
    this.#environment = environment;
    this.#ttlMs = (ttlSeconds || defaultTtlSeconds) * 1000;
  }

  get size(): number {
    return this.#tokens.size;
  }

  newPrefix(): string {
    const { random } = this.#environment;
    return Array.from({ length: prefixLetters }, () => letters.charAt(random.below(letters.length))).join('');
  }

  assign({ username, token, authRevision }: Login): void {
    // Another member may sign its tokens. Without letters, anybody could guess this one.
    if (token.startsWith('.')) return;
    const now = this.#environment.clock.monotonicMs();
    this.#dropEnded(now);
    this.#tokens.set(token, { endMs: now + this.#ttlMs, requester: { username, authRevision } });
  }

  issue({ token }: Login): Result<string, never> {
    return ok(token);
  }

  find(text: string, authRevision: number): AuthInfo | null {
    const token = this.#tokens.get(text);
    if (token === undefined) return null;
    const now = this.#environment.clock.monotonicMs();
    if (token.endMs <= now) {
      this.#tokens.delete(text);
      return null;
    }
    token.endMs = now + this.#ttlMs;
    if (token.requester.authRevision !== authRevision)
      token.requester = { username: token.requester.username, authRevision };
    return token.requester;
  }

  indexOf(token: string): number {
    const digits = /^[^.]*\.(\d{1,15})$/.exec(token)?.[1];
    // The number in a token is that of the entry before the login.
    return digits === undefined ? 0 : Number(digits) + 1;
  }

  forgetUser(username: string): void {
    for (const [text, { requester }] of this.#tokens) if (requester.username === username) this.#tokens.delete(text);
  }

  forgetAll(): void {
    this.#tokens.clear();
  }

  #dropEnded(now: number): void {
    let left = examinedPerToken;
    for (const [text, token] of this.#tokens) {
      if (left-- === 0) break;
      this.#tokens.delete(text);
      if (token.endMs > now) this.#tokens.set(text, token);
    }
  }
}
