/** Sets up passwords and tokens from --auth-token and --bcrypt-cost. */
import type { Clock } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { rpcErrors } from '../../etcd/grpc/status.ts';
import type { TokenProvider } from '../auth/token-provider.ts';
import type { EtcdConfig } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import { costMax, costMin, defaultCost } from './bcrypt.ts';
import { bundledPasswordScript, Passwords } from './passwords.ts';

/** For --auth-token="": nobody can log in. */
const noTokens: TokenProvider = {
  newPrefix: () => '',
  assign: () => {},
  issue: () => err(rpcErrors.authFailed),
  find: () => null,
  indexOf: () => 0,
  forgetUser: () => {},
  forgetAll: () => {},
};

/** Returns null for simple tokens, which the member handles itself. Config has checked the form of --auth-token. */
export async function openTokens(
  { authToken }: Pick<EtcdConfig, 'authToken'>,
  clock: Pick<Clock, 'now'>,
  logger: Logger,
): Promise<Result<TokenProvider | null, string>> {
  const [type, ...options] = authToken.split(',');
  if (type === '') return ok(noTokens);
  if (type !== 'jwt') return ok(null);
  // Most members do not need this code.
  const { readJwtOptions } = await import('./jwt-options.ts');
  const { JwtTokens } = await import('./jwt-tokens.ts');
  const read = readJwtOptions(options.join(','));
  if (!read.ok) return read;
  const { signer, ttlMs, unknown } = read.value;
  if (unknown.length > 0) logger.warn('unknown JWT options', { keys: unknown });
  return ok(new JwtTokens(signer, ttlMs, clock));
}

export function openPasswords(
  { bcryptCost }: Pick<EtcdConfig, 'bcryptCost'>,
  clock: Pick<Clock, 'after'>,
  logger: Logger,
): Passwords {
  const isValid = bcryptCost >= costMin && bcryptCost <= costMax;
  if (!isValid)
    logger.warn('use default bcrypt cost instead of the invalid given cost', {
      'min-cost': costMin,
      'max-cost': costMax,
      'default-cost': defaultCost,
      'given-cost': bcryptCost,
    });
  return new Passwords(isValid ? bcryptCost : defaultCost, clock, bundledPasswordScript());
}
