/** Redis and Valkey, of which a test gets an empty one. Pure. */
import { schemeOf } from '../../../../supervisor/services/connection-string.ts';
import type { ServerKind } from '../kind.ts';

export const redis: ServerKind = {
  scheme: 'redis',
  titles: ['Redis', 'Valkey'],
  probe: { request: Buffer.from('PING\r\n'), response: /^(?:\+PONG|-NO(?:AUTH|PERM)|-DENIED)/ },
  refusalOf: (text) =>
    /^(?:rediss|valkeys)|sentinel|cluster/.test(schemeOf(text) ?? '')
      ? 'a private Redis has no TLS, Sentinel or cluster'
      : null,
  defaultSockets: () => [],
  portOfSocket: () => null,
  startsEmpty: true,
  load: () => import('./server.ts'),
};
