/** Sends commands to a Redis on a connection of their own. */
import { bulkString, RespReader, type RespValue } from '../../../../faults/protocols/redis/resp.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import type { Development, Login } from '../kind.ts';
import { exchange } from '../sockets.ts';

export type RedisLogin = Pick<Login, 'user' | 'password'>;

const timeoutMs = 5_000;

/** Resolves to the responses. There are fewer if the connection has failed. Their texts are in Latin-1. */
export async function askRedis(
  target: Target,
  commands: readonly (readonly string[])[],
): Promise<readonly RespValue[]> {
  const encoded = (word: string): string => bulkString(Buffer.from(word).toString('latin1'));
  const requests = commands.map((words) => `*${words.length}\r\n${words.map(encoded).join('')}`).join('');
  const reader = new RespReader('responses');
  const responses: RespValue[] = [];
  await exchange(target, Buffer.from(requests, 'latin1'), AbortSignal.timeout(timeoutMs), (chunk) => {
    return responses.push(...reader.read(chunk)) >= commands.length;
  });
  return responses;
}

export function authCommand({ user, password }: RedisLogin): readonly string[] {
  return user === '' ? ['AUTH', password] : ['AUTH', user, password];
}

export function targetOf({ address, sockets }: Development): Target {
  return address ?? { path: sockets[0] ?? '' };
}
