/** The admin socket itself: connections, lines, answers and pushes. Its handler answers the requests. */
import { once } from 'node:events';
import { chmodSync, rmSync } from 'node:fs';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import {
  type AdminAnswer,
  type AdminPush,
  type AdminRequest,
  type AdminStatus,
  adminLineBytesMax,
} from '../../etcd/admin-protocol.ts';
import { parseAdminRequest } from './request.ts';

/** Further connections are refused. */
const connectionsMax = 16;
/**
 * A client with more unread bytes than this gets no new pushes until it has read them. It misses nothing, because each status is complete.
 */
const unreadBytesMax = 64 * 1024;
/** The shortest interval between pushes. More frequent ones would only cost time. */
const pushIntervalMinMs = 20;
/** The most that a timer is taken to be early. */
const earlyMaxMs = 5;

export interface AdminHandler {
  /** Answers a request. Never rejects. */
  answer(request: AdminRequest): Promise<AdminAnswer>;
  /** Returns null as long as there is nothing to report. */
  status(withLog: boolean): AdminStatus | null;
}

interface Client {
  readonly socket: Socket;
  pushing: NodeJS.Timeout | null;
  /** Whether it wants to hear of Raft messages. */
  wantsMessages: boolean;
  wantsLog: boolean;
}

export class AdminServer {
  readonly #server: Server;
  readonly #handler: AdminHandler;
  readonly #clients = new Set<Client>();
  #hasSubscribers = false;
  readonly #removeSocket: () => void;

  private constructor(path: string, handler: AdminHandler) {
    this.#handler = handler;
    this.#server = createServer((socket) => this.#serve(socket));
    this.#server.maxConnections = connectionsMax;
    this.#removeSocket = () => rmSync(path, { force: true });
  }

  /** Listens at `path` with mode 0600. A socket there that nobody answers any more is replaced. Rejects if it cannot listen. */
  static async listen(path: string, handler: AdminHandler): Promise<AdminServer> {
    if (await isAnswered(path)) throw new Error(`another process listens at ${path}`);
    const admin = new AdminServer(path, handler);
    admin.#removeSocket();
    const listening = once(admin.#server, 'listening');
    // Others must be kept out from the start, and the socket is bound within this call. The mask takes nothing from the owner, because it
    // also applies to the folders that other members of this process are making.
    const mask = process.umask(0o077);
    try {
      admin.#server.listen(path);
    } finally {
      process.umask(mask);
    }
    await listening;
    chmodSync(path, 0o600);
    admin.#server.unref();
    process.once('exit', admin.#removeSocket);
    return admin;
  }

  /** Immediately pushes the status to all clients that asked for pushes. */
  changed(): void {
    for (const client of this.#clients) if (client.pushing !== null) this.#push(client);
  }

  /** Whether anybody wants to hear of Raft messages. */
  get hasSubscribers(): boolean {
    return this.#hasSubscribers;
  }

  /** Reports Raft messages to all clients that asked for them. Those who do not read them miss some. */
  tell(push: AdminPush): void {
    for (const client of this.#clients)
      if (client.wantsMessages && client.socket.writableLength <= unreadBytesMax) this.#send(client, push);
  }

  #countSubscribers(): void {
    this.#hasSubscribers = [...this.#clients].some(({ wantsMessages }) => wantsMessages);
  }

  async close(): Promise<void> {
    process.off('exit', this.#removeSocket);
    const closed = new Promise<void>((done) => this.#server.close(() => done()));
    for (const { socket } of this.#clients) socket.destroy();
    await closed;
    this.#removeSocket();
  }

  #serve(socket: Socket): void {
    const client: Client = { socket, pushing: null, wantsMessages: false, wantsLog: false };
    this.#clients.add(client);
    let pending = '';
    socket.unref();
    socket.setEncoding('utf8');
    socket.on('error', () => socket.destroy()); // the client is gone
    socket.once('close', () => {
      this.#clients.delete(client);
      this.#countSubscribers();
      clearTimeout(client.pushing ?? undefined);
    });
    socket.on('data', (text: string) => {
      pending += text;
      for (let end = pending.indexOf('\n'); end >= 0; end = pending.indexOf('\n')) {
        const line = pending.slice(0, end);
        pending = pending.slice(end + 1);
        void this.#onMessage(client, line);
      }
      if (pending.length > adminLineBytesMax) socket.destroy();
    });
  }

  async #onMessage(client: Client, line: string): Promise<void> {
    const request = parseAdminRequest(line);
    if (!request.ok) {
      this.#send(client, { ...request.error, ok: false });
      return;
    }
    if (request.value.op === 'messages') {
      client.wantsMessages = request.value.on && !client.socket.destroyed;
      this.#countSubscribers();
    }
    if (request.value.op === 'status') client.wantsLog = request.value.log === true;
    this.#send(client, await this.#handler.answer(request.value));
    if (request.value.op === 'status') this.#schedule(client, request.value.everyMs);
  }

  #schedule(client: Client, everyMs: number): void {
    clearTimeout(client.pushing ?? undefined);
    client.pushing = null;
    if (everyMs > 0 && !client.socket.destroyed) this.#pushNext(client, Math.max(everyMs, pushIntervalMinMs));
  }

  /** All members push at the same moments of the wall clock, at multiples of the interval, so that their figures can be compared. */
  #pushNext(client: Client, intervalMs: number): void {
    const restMs = intervalMs - (Date.now() % intervalMs);
    // A timer may be a little early. Its push then counts for the moment that it was meant for.
    const waitMs = restMs < earlyMaxMs ? restMs + intervalMs : restMs;
    client.pushing = setTimeout(() => {
      this.#push(client);
      this.#pushNext(client, intervalMs);
    }, waitMs).unref();
  }

  #push(client: Client): void {
    const status = this.#handler.status(client.wantsLog);
    if (status === null || client.socket.writableLength > unreadBytesMax) return;
    this.#send(client, { event: 'status', status });
  }

  #send({ socket }: Client, message: AdminAnswer | AdminPush): void {
    if (socket.writable) socket.write(`${JSON.stringify(message)}\n`);
  }
}

function isAnswered(path: string): Promise<boolean> {
  return new Promise((done) => {
    const socket = createConnection(path);
    socket.once('error', () => done(false));
    socket.once('connect', () => {
      socket.destroy();
      done(true);
    });
  });
}
