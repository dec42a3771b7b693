/** Sends requests that change nothing to a server of development. */
import { connect } from 'node:net';
import { bulkString, RespReader, type RespValue } from '../../faults/protocols/redis/resp.ts';
import type { Address } from '../../supervisor/participant.ts';
import type { ServerKind } from './outside-servers.ts';

const timeoutMs = 5_000;
/** A server of another kind may never respond. */
const kindTimeoutMs = 1_500;
const sslRequest = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);

/** Resolves to the kind of a server by its responses. */
export async function askKind(address: Address): Promise<ServerKind> {
  const asked = new AbortController();
  const ask = async (request: Buffer, read: (response: string) => ServerKind | null): Promise<ServerKind> => {
    const kind = read(await firstResponse(address, request, kindTimeoutMs, asked.signal));
    if (kind === null) throw new Error('another kind');
    return kind;
  };
  return Promise.any([
    ask(sslRequest, (response) => (/^[SN]$/.test(response) ? 'postgres' : response.startsWith('220') ? 'mail' : null)),
    ask(Buffer.from('PING\r\n'), (response) =>
      /^(?:\+PONG|-NO(?:AUTH|PERM)|-DENIED)/.test(response) ? 'redis' : null,
    ),
  ])
    .catch((): ServerKind => 'other')
    .finally(() => asked.abort());
}

/** Resolves to whether a PostgreSQL offers TLS. */
export async function offersTls(address: Address): Promise<boolean> {
  return (await firstResponse(address, sslRequest, timeoutMs)) === 'S';
}

/** Resolves to the responses of a Redis, on one connection. It has fewer if the connection has failed. Texts are in Latin-1. */
export async function askRedis(
  address: Address,
  commands: readonly (readonly string[])[],
): Promise<readonly RespValue[]> {
  const encoded = (word: string): string => bulkString(Buffer.from(word).toString('latin1'));
  const requests = commands.map((words) => `*${words.length}\r\n${words.map(encoded).join('')}`).join('');
  const reader = new RespReader('responses');
  const responses: RespValue[] = [];
  await exchange(address, Buffer.from(requests, 'latin1'), AbortSignal.timeout(timeoutMs), (chunk) => {
    return responses.push(...reader.read(chunk)) >= commands.length;
  });
  return responses;
}

async function firstResponse(address: Address, request: Buffer, ms: number, signal?: AbortSignal): Promise<string> {
  let response = '';
  const timeout = AbortSignal.timeout(ms);
  await exchange(address, request, signal === undefined ? timeout : AbortSignal.any([timeout, signal]), (chunk) => {
    response = chunk.toString('latin1');
    return true;
  });
  return response;
}

/** Resolves when `take` has returned true or has thrown, or the connection has ended. */
async function exchange(
  address: Address,
  request: Buffer,
  signal: AbortSignal,
  take: (chunk: Buffer) => boolean,
): Promise<void> {
  const socket = connect({ ...address, signal });
  socket.write(request);
  try {
    for await (const chunk of socket) if (take(chunk)) break;
  } catch {
    // The caller judges what has arrived.
  } finally {
    socket.destroy();
  }
}
