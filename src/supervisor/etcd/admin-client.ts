/** Talks to bundled members over their admin sockets (etcd/admin-protocol.ts). */
import { createConnection, type Socket } from 'node:net';
import { tryOr } from '../../base/try-or.ts';
import {
  type AdminAnswer,
  type AdminMessage,
  type AdminPush,
  type AdminRequest,
  type AdminStatus,
  adminLineBytesMax,
} from '../../etcd/admin-protocol.ts';

/** A request without its id, which the connection adds. */
export type AdminCommand = AdminRequest extends infer R ? (R extends AdminRequest ? Omit<R, 'id'> : never) : never;

export type AdminReply =
  | { readonly type: 'answer'; readonly answer: AdminAnswer }
  /** Nobody listens there. The member is down, or not ready yet. */
  | { readonly type: 'absent' }
  /** The member does not answer. It may still carry out the command, for example when it was suspended and goes on. */
  | { readonly type: 'silent' };

/** The delay between two attempts to connect. */
const retryMs = 200;
/** The most commands that wait for their answers on one connection. Further ones count as unanswered. */
const pendingMax = 64;

/**
 * Sends one command over a connection of its own, so that it reaches whoever listens there now. Resolves after `timeoutMs` at the latest, and
 * never rejects.
 */
export async function askMember(path: string, command: AdminCommand, timeoutMs: number): Promise<AdminReply> {
  const connection = new Connection(path, { onStatus: () => {}, onConnected: () => {}, onClosed: () => {} });
  const reply = await connection.send(command, timeoutMs);
  connection.end();
  return reply;
}

export interface AdminEvents {
  /** Called for each push, and for the answer to a request for the status. */
  onStatus(status: AdminStatus): void;
  /** The connection has been made. Pushes have to be requested again. */
  onConnected(): void;
  /** Called with Raft messages, if they were requested. */
  onMessages?(messages: readonly AdminMessage[]): void;
  onGone(): void;
}

/** Stays in touch with one member. It connects as soon as the member listens, and again when it is back after a restart. */
export class AdminClient {
  readonly #path: string;
  readonly #events: AdminEvents;
  /** Null between two attempts to connect. */
  #connection: Connection | null = null;
  #retry: NodeJS.Timeout | null = null;
  #open = false;

  constructor(path: string, events: AdminEvents) {
    this.#path = path;
    this.#events = events;
  }

  get connected(): boolean {
    return this.#connection?.connected ?? false;
  }

  /** Tries to connect until it succeeds, and again whenever the connection breaks, until `close`. */
  open(): void {
    if (this.#open) return;
    this.#open = true;
    this.#connect();
  }

  /** Closes the connection. No events are reported from now on. */
  close(): void {
    this.#open = false;
    clearTimeout(this.#retry ?? undefined);
    this.#connection?.destroy();
  }

  /** Does not wait for the next attempt to connect, because the member may listen by now. */
  async send(command: AdminCommand, timeoutMs: number): Promise<AdminReply> {
    if (this.#open && this.#connection === null) this.#connect();
    return this.#connection?.send(command, timeoutMs) ?? { type: 'absent' };
  }

  #connect(): void {
    clearTimeout(this.#retry ?? undefined);
    this.#connection = new Connection(this.#path, {
      ...this.#events,
      onClosed: (wasConnected) => this.#closed(wasConnected),
    });
  }

  #closed(wasConnected: boolean): void {
    this.#connection = null;
    if (!this.#open) return;
    if (wasConnected) this.#events.onGone();
    this.#retry = setTimeout(() => this.#connect(), retryMs).unref();
  }
}

interface ConnectionEvents extends Pick<AdminEvents, 'onStatus' | 'onConnected' | 'onMessages'> {
  /** The connection has ended, or was never made. */
  onClosed(wasConnected: boolean): void;
}

/** One connection. Commands that are sent before it is made wait for it. */
class Connection {
  readonly #socket: Socket;
  readonly #events: ConnectionEvents;
  #connected = false;
  /** What has arrived of a line that has not ended yet. */
  #text = '';
  #lastId = 0;
  readonly #pending = new Map<number, (reply: AdminReply) => void>();

  constructor(path: string, events: ConnectionEvents) {
    this.#events = events;
    this.#socket = createConnection(path, () => {
      this.#connected = true;
      events.onConnected();
    });
    this.#socket.unref();
    this.#socket.setEncoding('utf8');
    this.#socket.on('data', (chunk: string) => this.#read(chunk));
    this.#socket.on('error', () => {}); // 'close' follows, and that is all we need to know
    this.#socket.once('close', () => this.#closed());
  }

  get connected(): boolean {
    return this.#connected;
  }

  send(command: AdminCommand, timeoutMs: number): Promise<AdminReply> {
    if (this.#pending.size >= pendingMax) return Promise.resolve({ type: 'silent' });
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      const settle = (reply: AdminReply) => {
        clearTimeout(timer);
        this.#pending.delete(id);
        resolve(reply);
      };
      const timer = setTimeout(() => settle({ type: 'silent' }), timeoutMs);
      this.#pending.set(id, settle);
      this.#socket.write(`${JSON.stringify({ id, ...command })}\n`);
    });
  }

  /** Sends nothing more. A suspended member can still read what was sent when it goes on. */
  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #closed(): void {
    const wasConnected = this.#connected;
    this.#connected = false;
    for (const settle of [...this.#pending.values()]) settle({ type: wasConnected ? 'silent' : 'absent' });
    this.#events.onClosed(wasConnected);
  }

  #read(chunk: string): void {
    this.#text += chunk;
    for (let end = this.#text.indexOf('\n'); end >= 0; end = this.#text.indexOf('\n')) {
      const line = this.#text.slice(0, end);
      this.#text = this.#text.slice(end + 1);
      this.#onLine(line);
    }
    if (this.#text.length > adminLineBytesMax) this.#socket.destroy();
  }

  #onLine(line: string): void {
    const message = parse(line);
    if (message === null) return;
    if ('event' in message) {
      if (message.event === 'status') this.#events.onStatus(message.status);
      else this.#events.onMessages?.(message.messages);
      return;
    }
    if (message.ok && message.status !== undefined) this.#events.onStatus(message.status);
    this.#pending.get(message.id)?.({ type: 'answer', answer: message });
  }
}

function parse(line: string): AdminAnswer | AdminPush | null {
  // The line comes from a child of ours, at a path that only this user can reach. A bundled member keeps to the protocol.
  return tryOr(() => JSON.parse(line) as AdminAnswer | AdminPush, null);
}
