/**
 * The frontend of a private Redis. Until a login is known, it responds with development's errors. A private server that has development's
 * users then judges all logins itself. Otherwise development judges the login with which a connection begins.
 */
import type { Socket } from 'node:net';
import { err, ok, type Result } from '../../../../base/result.ts';
import { RespReader, type RespValue } from '../../../../faults/protocols/redis/resp.ts';
import type { Client, FrontendServer, RunningServer } from '../kind.ts';
import { connectTo, readBytes, splice } from '../sockets.ts';
import { askRedis, authCommand, type RedisLogin } from './ask.ts';
import { allRights, factsOf, limitedKeysRefusal } from './template.ts';

export { dump } from './template.ts';

/** A client that sends more without completing a command is not logging in. */
const heldBytesMax = 64 * 1024;
const asterisk = 0x2a;

export function frontendOf(server: FrontendServer): (client: Client) => Promise<void> {
  /** The logins that development has accepted, and that the private server has. */
  const admitted = new Set<string>();

  /** Resolves to the server, or to the error for the client. */
  const admit = async (login: RedisLogin | null): Promise<Result<RunningServer, string>> => {
    const { running, development } = server;
    const key = JSON.stringify(login);
    if (running !== null && (running.dump.admin === null || login === null || admitted.has(key))) return ok(running);
    const facts = await factsOf(development, login);
    // The private server knows the users that the test has created.
    if (facts?.ok === false) return running === null ? facts : ok(running);
    if (login !== null) server.observe({ ...login, database: '' });
    const started = await server.start();
    if (!started.ok || started.value === null)
      return err(`ERR clusterctl: no private server: ${started.ok ? 'no login' : started.error}`);
    const { address, dump } = started.value;
    if (login === null || dump.admin === null) return ok(started.value);
    const refusal = facts?.value.hasLimitedKeys
      ? await server.whileWaiting(async () => err(limitedKeysRefusal(login)))
      : null;
    if (refusal?.ok === false) return err(`ERR clusterctl: no private server: ${refusal.error}`);
    await askRedis(address, [
      authCommand(dump.admin),
      ['ACL', 'SETUSER', login.user || 'default', 'on', `>${login.password}`, ...allRights],
    ]);
    admitted.add(key);
    return ok(started.value);
  };

  return async ({ socket }) => {
    while (server.running?.dump.admin !== null) {
      const { bytes, commands } = await readCommands(socket);
      const running = await admit(
        commands.map((command) => loginOf(command, bytes.at(0) !== asterisk)).find((login) => login !== null) ?? null,
      );
      if (running.ok) {
        const own = connectTo(running.value.address);
        own.write(bytes);
        return splice(socket, own);
      }
      socket.write(`-${running.error.replace(/[\r\n]/g, ' ')}\r\n`.repeat(commands.length));
    }
    splice(socket, connectTo(server.running.address));
  };
}

/** Resolves to the next bytes that complete a command. */
async function readCommands(
  socket: Socket,
): Promise<{ readonly bytes: Buffer; readonly commands: readonly RespValue[] }> {
  const reader = new RespReader('requests');
  let bytes = Buffer.alloc(0);
  for (;;) {
    const chunk = await readBytes(socket);
    bytes = Buffer.concat([bytes, chunk]);
    const commands = reader.read(chunk);
    if (commands.length > 0 || bytes.length > heldBytesMax) return { bytes, commands };
  }
}

/** Reads `AUTH [USER] PASSWORD` and `HELLO VERSION AUTH USER PASSWORD`. */
function loginOf({ items }: RespValue, isInline: boolean): RedisLogin | null {
  const texts = items.map(({ text }) => (isInline ? text.replace(/^(["'])(.*)\1$/, '$2') : text));
  const words = texts.map((text) => Buffer.from(text, 'latin1').toString());
  const at = words.findIndex((word) => word.toUpperCase() === 'AUTH');
  const [first, second] = words.slice(at + 1);
  if (first === undefined || !(at === 0 || (at > 0 && words[0]?.toUpperCase() === 'HELLO'))) return null;
  return second === undefined ? { user: '', password: first } : { user: first, password: second };
}
