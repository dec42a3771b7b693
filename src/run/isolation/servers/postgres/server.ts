/**
 * The frontend of a private PostgreSQL. It ends TLS, lets development judge the login, has the database copied, and then logs in to the copy
 * with a password that only it knows. Afterwards it only looks for statements about whole databases.
 */
import { type Duplex, Transform } from 'node:stream';
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls';
import { escapeIdentifier, escapeLiteral } from 'pg';
import { newAuthority } from '../../../../base/certificates/authority.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import type { Client, FrontendServer, RunningServer } from '../kind.ts';
import { connectTo, readBytes, splice } from '../sockets.ts';
import { type Admission, Admissions } from './admission.ts';
import { LateCopies } from './late-copies.ts';
import { offersTls } from './login.ts';
import {
  authenticationCodes,
  type DatabaseUse,
  databaseUse,
  fatalError,
  int32,
  message,
  parseStartup,
  requestCodes,
  type ServerError,
  type Startup,
} from './wire.ts';

export { dump } from './dump.ts';

/** The limit of PostgreSQL for a startup message. No CREATE DATABASE is longer either. */
const messageBytesMax = 10_000;
const certificateValidityMs = 365 * 24 * 60 * 60_000;
const tlsHandshake = 0x16;

export function frontendOf(server: FrontendServer): (client: Client) => Promise<void> {
  const frontend = new Frontend(server);
  return (client) => frontend.serve(client);
}

class Frontend {
  readonly #server: FrontendServer;
  readonly #hasTls: Promise<boolean>;
  readonly #admissions: Admissions;
  #certificate: SecureContext | null = null;
  #lateCopies: LateCopies | null = null;

  constructor(server: FrontendServer) {
    this.#server = server;
    this.#hasTls = offersTls(server.development);
    this.#admissions = new Admissions(server, this.#hasTls);
  }

  async serve(client: Client): Promise<void> {
    const { stream, body } = await this.#negotiate(client.socket);
    if (body.readInt32BE() === requestCodes.cancel) return this.#cancel(stream, body);
    const startup = parseStartup(body);
    const admission = await this.#admissions.judge(startup, client, async () => {
      stream.write(message('R', int32(authenticationCodes.password)));
      return (await readMessage(stream)).subarray(5, -1).toString();
    });
    const running = await this.#provide(startup, admission);
    if (!running.ok) return void stream.end(fatalError(running.error), () => stream.destroy());
    const copies = this.#copiesOf(running.value);
    splice(
      stream,
      await this.#connect(running.value, startup, admission),
      statementFilter((one) => copies.prepareFor(one)),
    );
  }

  /** Resolves to the startup or cancel request, and to the stream on which it has come. */
  async #negotiate(socket: Client['socket']): Promise<{ readonly stream: Duplex; readonly body: Buffer }> {
    const first = await readBytes(socket, 1);
    socket.unshift(first);
    let stream: Duplex = first[0] === tlsHandshake && (await this.#hasTls) ? this.#secured(socket) : socket;
    for (;;) {
      const body = await readBody(stream);
      const code = body.readInt32BE();
      if (code !== requestCodes.ssl && code !== requestCodes.gss) return { stream, body };
      const accepts = code === requestCodes.ssl && stream === socket && (await this.#hasTls);
      stream.write(accepts ? 'S' : 'N');
      if (accepts) stream = this.#secured(socket);
    }
  }

  #secured(socket: Client['socket']): TLSSocket {
    const now = Date.now();
    this.#certificate ??= createSecureContext(
      newAuthority('clusterctl', now, now + certificateValidityMs).issue('localhost', ['localhost']),
    );
    const options = { isServer: true, secureContext: this.#certificate, ALPNProtocols: ['postgresql'] };
    return new TLSSocket(socket, options).on('error', () => socket.destroy());
  }

  #cancel(stream: Duplex, body: Buffer): void {
    const { running } = this.#server;
    if (running === null) return void stream.destroy();
    const server = connectTo(running.address);
    server.write(message('', body));
    splice(stream, server);
  }

  /** Resolves to the server once it has the database, or to the error for the client. */
  async #provide(startup: Startup, admission: Admission): Promise<Result<RunningServer, ServerError>> {
    const { running } = this.#server;
    if (admission.type === 'rejected') {
      // A stranger must not cause a copy, so the copy judges the password first.
      const own =
        running === null || admission.password === null
          ? null
          : await authenticate(running, startup, admission.password);
      own?.server.destroy();
      return running !== null && own?.isAccepted ? this.#withDatabase(running, startup, null) : err(admission.error);
    }
    const { login, error } = admission;
    // Only a running copy can know better: the test may have created the role or the database, or granted a right.
    if (running !== null) {
      this.#server.observe({ ...login, database: '' });
      return this.#withDatabase(running, startup, admission);
    }
    if (error !== null) return err(error);
    this.#server.observe({ ...login, database: startup.database });
    const started = await this.#server.start();
    if (!started.ok) return err(refusal(started.error));
    if (started.value === null) return err(refusal('development has not accepted the login again'));
    return this.#withDatabase(started.value, startup, admission);
  }

  /** A database that the role may not use is not copied, because that could refuse the test. */
  async #withDatabase(
    running: RunningServer,
    { database, user }: Startup,
    admission: Extract<Admission, { readonly type: 'admitted' }> | null,
  ): Promise<Result<RunningServer, ServerError>> {
    const copies = this.#copiesOf(running);
    const placeholder = await copies.placeholderOf(database, user);
    if (!placeholder.ok) return err(refusal(placeholder.error));
    if (placeholder.value === null) return ok(running);
    const { id, mayConnect } = placeholder.value;
    if (!mayConnect)
      return err(admission?.error ?? { code: '42501', message: `permission denied for database "${database}"` });
    if (admission?.error === null) this.#server.observe({ ...admission.login, database: copies.originalOf(id) });
    const provided = await copies.provide(id);
    return provided.ok ? ok(running) : err(refusal(provided.error));
  }

  #copiesOf(running: RunningServer): LateCopies {
    this.#lateCopies ??= new LateCopies(this.#server, running);
    return this.#lateCopies;
  }

  /** Resolves to a connection to the copy, whose next message is the result of the authentication. */
  async #connect(running: RunningServer, startup: Startup, admission: Admission): Promise<Duplex> {
    const own = running.dump.admin?.password ?? '';
    const password = admission.type === 'admitted' ? own : (admission.password ?? '');
    let attempt = await authenticate(running, startup, password);
    if (attempt.isAccepted || admission.type !== 'admitted') return attempt.server;
    // The test has created or changed this role.
    attempt.server.destroy();
    const presented = admission.login.password;
    if (presented === '') {
      // Development needs no password of it. If it does not exist, this fails too.
      await this.#copiesOf(running).query(
        `alter role ${escapeIdentifier(startup.user)} password ${escapeLiteral(own)}`,
      );
    }
    attempt = await authenticate(running, startup, presented || own);
    if (attempt.isAccepted || admission.error === null) return attempt.server;
    // Development's error has the real reason.
    await readMessage(attempt.server);
    attempt.server.unshift(fatalError(admission.error));
    return attempt.server;
  }
}

function refusal(reason: string): ServerError {
  return { code: '08004', message: `clusterctl: no private server: ${reason}` };
}

async function authenticate(
  { address }: RunningServer,
  startup: Startup,
  password: string,
): Promise<{ readonly server: Duplex; readonly isAccepted: boolean }> {
  const server = connectTo(address);
  try {
    server.write(startup.bytes);
    // A server that lacks the client's version of the protocol says so first.
    const before: Buffer[] = [];
    for (;;) {
      const response = await readMessage(server);
      const type = response.toString('latin1', 0, 1);
      if (type === 'R' && response.readInt32BE(5) === authenticationCodes.password)
        server.write(message('p', `${password}\0`));
      else if (type === 'v') before.push(response);
      else {
        server.unshift(Buffer.concat([...before, response]));
        return { server, isAccepted: type === 'R' };
      }
    }
  } catch (error) {
    server.destroy();
    throw error;
  }
}

/** Resolves to a whole message with its type and its length. */
async function readMessage(stream: Duplex): Promise<Buffer> {
  const type = await readBytes(stream, 1);
  return message(type.toString('latin1'), await readBody(stream));
}

async function readBody(stream: Duplex): Promise<Buffer> {
  const size = (await readBytes(stream, 4)).readInt32BE() - 4;
  if (size < 0 || size > messageBytesMax) throw new Error('this is not the protocol of PostgreSQL');
  return readBytes(stream, size);
}

/** Holds the client's messages while `prepareFor` runs. The stream fails if that does. */
function statementFilter(prepareFor: (use: DatabaseUse) => Promise<Result<unknown, string>>): Transform {
  let rest: Buffer = Buffer.alloc(0);
  /** How many bytes of the last message are still to come. */
  let missing = 0;
  return new Transform({
    transform(chunk: Buffer, _, done) {
      const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      const uses: DatabaseUse[] = [];
      let at = missing;
      while (at + 5 <= bytes.length) {
        const [type, end] = [String.fromCharCode(bytes[at] ?? 0), at + 1 + Math.max(4, bytes.readUInt32BE(at + 1))];
        const isRead = (type === 'Q' || type === 'P') && end - at <= messageBytesMax;
        if (isRead && end > bytes.length) break;
        // A Parse message begins with the name of its statement.
        const sql = isRead ? bytes.toString('utf8', at + 5, end).split('\0')[type === 'P' ? 1 : 0] : undefined;
        const isUnread = !isRead && (type === 'Q' || type === 'P');
        const use = sql !== undefined ? databaseUse(sql) : isUnread ? { template: null, mayRename: true } : null;
        if (use !== null) uses.push(use);
        at = end;
      }
      [rest, missing] = [bytes.subarray(at), Math.max(0, at - bytes.length)];
      if (uses.length === 0) return done(null, bytes.subarray(0, at));
      Promise.all(uses.map(prepareFor)).then(
        (results) =>
          done(results.every((result) => result.ok) ? null : new Error('the test is refused'), bytes.subarray(0, at)),
        done,
      );
    },
  });
}
