/** The frontend of a private MySQL or MariaDB. The copy has development's accounts and judges each login itself, so the bytes only pass through. */
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { err, ok, type Result } from '../../../../base/result.ts';
import { errorPacket } from '../../../../faults/protocols/mysql/packets.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import type { Client, FrontendServer, Login, Logins, RunningServer } from '../kind.ts';
import { finished } from '../place.ts';
import { connectTo, splice } from '../sockets.ts';
import { defaultLogins, projectLogins } from './access.ts';
import { accountsDatabase } from './dump.ts';
import { generalLog, leftOutRefusal } from './left-out.ts';
import { socketName } from './scripts.ts';
import { Session } from './session.ts';
import { listOf, systemDatabases } from './sql.ts';

export { dump } from './dump.ts';

/** ER_UNKNOWN_ERROR. */
const unknownError = 1105;

/** It has the form `table_schema IN`, so `leftOutRefusal` does not take it for a list of the test's. */
const enginesQuery = `SELECT lower(table_schema), lower(table_name), transactions FROM information_schema.tables
  JOIN information_schema.engines USING (engine) WHERE NOT (table_schema IN ${listOf(systemDatabases)})`;

export function frontendOf(server: FrontendServer): (client: Client) => Promise<void> {
  let warm: Promise<unknown> | null = null;
  return async (client) => {
    const { socket } = client;
    const refuse = (text: string): void =>
      void socket.end(errorPacket(0, unknownError, `clusterctl: ${text}`), () => socket.destroy());
    // A client's login is not read, but the server is now known to be in use.
    server.observe({ user: '', password: '', database: accountsDatabase });
    const started = await server.start();
    if (!started.ok || started.value === null)
      return refuse(`no private server: ${started.ok ? 'no login' : started.error}`);
    const running = started.value;
    const hasCalledSocket = await client.hasCalledSocket();
    if (running.dump.hasOnlySocket && !hasCalledSocket && !(await client.isKnown()))
      return refuse('only a process of the test may use its private server');
    // Without TLS, caching_sha2_password admits most clients only once their account has logged in.
    warm ??= Promise.allSettled(
      projectLogins(server.logins).map(async (login) => (await Session.open(targetOf(running, false), login)).close()),
    );
    await warm;
    splice(socket, connectTo(targetOf(running, hasCalledSocket)));
  };
}

/** A statement is in the log before it runs, so a call after a client's end sees all of that client's. */
export function leftOutWatchOf({ dump, folder, spawn }: RunningServer): () => Promise<Result<void, string>> {
  let readBytes = 0;
  return async () => {
    const chunks: Buffer[] = [];
    const sink = new PassThrough().on('data', (chunk: Buffer) => chunks.push(chunk));
    const read = await finished(spawn(['tail', '-c', `+${readBytes + 1}`, join(folder, generalLog)], {}), sink);
    if (!read.ok) return err(`cannot read the log of its private server (${read.error})`);
    const log = Buffer.concat(chunks);
    // The server may be writing the last line.
    const lines = log.subarray(0, log.lastIndexOf('\n') + 1);
    readBytes += lines.length;
    const refusal = leftOutRefusal(lines.toString(), dump.leftOut ?? []);
    return refusal === null ? ok(undefined) : err(refusal);
  };
}

/** Each login sees the tables that it may write. */
export async function tablesWithoutTransactions(running: RunningServer, logins: Logins): Promise<readonly string[]> {
  const ask = async (login: Login): Promise<readonly (readonly string[])[]> => {
    const session = await Session.openToRead(targetOf(running, login.password === ''), login);
    return session.rows(enginesQuery).finally(() => session.close());
  };
  const known = projectLogins(logins);
  const results = await Promise.allSettled((known.length > 0 ? known : defaultLogins(null)).map(ask));
  const tables = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  const namesOf = (hasTransactions: boolean): ReadonlySet<string> =>
    new Set(
      tables.flatMap(([database, table = '', transactions]) =>
        (transactions === 'YES') === hasTransactions ? [table, `${database}.${table}`] : [],
      ),
    );
  return [...namesOf(false).difference(namesOf(true))];
}

/** An account may be identified by the user of a unix socket. That of a container is out of reach. */
function targetOf({ address, folder, dump }: RunningServer, prefersSocket: boolean): Target {
  const usesSocket = dump.hasOnlySocket === true || (prefersSocket && dump.template.place.type === 'installation');
  return usesSocket ? { path: join(folder, socketName) } : address;
}
