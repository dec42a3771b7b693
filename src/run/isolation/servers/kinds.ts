/** The servers of which a test gets a private one. */
import type { Protocol } from '../../../supervisor/services/protocols.ts';
import type { ServerKind } from './kind.ts';
import { mysql } from './mysql/kind.ts';
import { postgres } from './postgres/kind.ts';
import { redis } from './redis/kind.ts';

export const kinds: readonly ServerKind[] = [postgres, mysql, redis];

export function kindOf(protocol: Protocol | undefined): ServerKind | undefined {
  return kinds.find(({ scheme }) => scheme === protocol?.schemes[0]);
}
