/** One control connection of a supervisor. The connection's requests are handled sequentially. */
import type { Socket } from 'node:net';
import type { Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { RunEvent } from '../observe/model.ts';
import type { TerminalViewer } from '../process/leader.ts';
import { type DashboardBackend, DashboardStream } from './dashboard-stream.ts';
import { newNonce, nonceOf, ProvenLines } from './proof.ts';
import {
  type AnyRequest,
  type ControlReply,
  type DashboardUpdate,
  type EventLine,
  isHello,
  parseDashboardInput,
  parseRequest,
  parseTerminalInput,
  requestBytesMax,
  type TerminalInput,
  type TerminalOutput,
  type TerminalRequest,
  tokenOf,
  wrongToken,
} from './protocol.ts';
import { isToken } from './token.ts';

/** How long the client may take to read the last response. */
export const closeGraceMs = 500;
/**
 * The timeout from a client's first byte to the end of its first valid request. The timeout does not start at connect, because
 * some programs connect long before they send a request.
 */
const firstRequestMs = 10_000;
/** A follower that leaves more new output than this unread is cut off. */
const unreadBytesMax = 1024 * 1024;

/** The terminal of a process, as a remote client uses it. */
export interface RemoteTerminal {
  take(input: TerminalInput): void;
  close(): void;
}

export interface Handler {
  answer(request: AnyRequest): Promise<ControlReply>;
  /** Streams events until the returned function is called. First replays the events since `sinceMs`, unless `sinceMs` is null. */
  follow(sinceMs: number | null, onMessage: (event: RunEvent) => void): () => void;
  /** Streams the output of these processes as complete JSON lines, until the returned function is called. */
  lines(names: readonly string[], onMessage: (records: Buffer) => void): () => void;
  /** Connects `viewer` to the terminal of a process. Returns null if the process has no terminal any more. */
  terminal(name: string, viewer: TerminalViewer): RemoteTerminal | null;
  /** Absent if `answer` refuses `dashboard` requests. */
  readonly dashboard?: DashboardBackend;
}

export class ControlConnection {
  readonly #socket: Socket;
  /** The token that clients over TCP must know. Null on the private socket. */
  readonly #token: string | null;
  readonly #handler: Handler;
  /** Returns whether one more client can be served. Called once, before the first response. */
  readonly #admit: () => boolean;
  #admitted = false;
  #firstRequestTimer: NodeJS.Timeout | null = null;
  #proven: ProvenLines | null = null;
  /** Set after a `terminal` or `dashboard` request. All further lines are input for that stream. */
  #onInput: ((line: string) => void) | null = null;
  #dashboard: DashboardStream | null = null;
  #pending = '';
  #answering: Promise<void> | null = null;
  #isClosing = false;
  #hasLeft = false;
  readonly #onData = (text: string) => this.#take(text);

  constructor(socket: Socket, token: string | null, handler: Handler, admit: () => boolean) {
    this.#socket = socket;
    this.#token = token;
    this.#handler = handler;
    this.#admit = admit;
    socket.setEncoding('utf8');
    socket.once('data', () => {
      this.#firstRequestTimer = setTimeout(() => socket.destroy(), firstRequestMs);
    });
    socket.on('data', this.#onData);
    socket.once('end', () => {
      this.#hasLeft = true;
      if (this.#answering !== null) return; // the connection ends after the pending response
      if (this.#isClosing || this.#onInput !== null) socket.end();
      else this.#take('');
    });
    socket.once('close', () => clearTimeout(this.#firstRequestTimer ?? undefined));
  }

  /** Whether the client has closed its end. The client may still be waiting for responses, as `nc -N` does. */
  get hasLeft(): boolean {
    return this.#hasLeft;
  }

  /** Stops accepting requests. Resolves when the request in flight has its response. */
  async finish(): Promise<void> {
    this.#isClosing = true;
    await this.#answering;
    this.#dashboard?.end();
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #take(text: string): void {
    this.#pending += text;
    if (this.#answering !== null) {
      if (this.#pending.length > requestBytesMax) this.#socket.pause();
      return;
    }
    if (!this.#pending.includes('\n')) {
      if (this.#hasLeft) this.#socket.end();
      else if (this.#pending.length > requestBytesMax) this.#socket.destroy();
      return;
    }
    this.#answering = this.#answerAll().finally(() => {
      this.#answering = null;
      if (this.#isClosing) return;
      this.#socket.resume();
      this.#take('');
    });
  }

  /** Handles all complete requests in the buffer. */
  async #answerAll(): Promise<void> {
    for (let end = this.#pending.indexOf('\n'); end >= 0 && !this.#isClosing; end = this.#pending.indexOf('\n')) {
      const line = this.#pending.slice(0, end);
      this.#pending = this.#pending.slice(end + 1);
      await this.#answerLine(line);
    }
  }

  async #answerLine(line: string): Promise<void> {
    if (this.#token !== null && this.#proven === null && isHello(line)) {
      this.#greet(this.#token, line);
      return;
    }
    const text = this.#allowed(line);
    if (text === null) {
      this.#refuse(wrongToken);
      return;
    }
    if (!this.#admitted && !this.#admit()) {
      this.#refuse('too many connections: try again when one has closed');
      return;
    }
    this.#admitted = true;
    clearTimeout(this.#firstRequestTimer ?? undefined);
    if (this.#onInput !== null) {
      this.#onInput(text);
      return;
    }
    const request = parseRequest(text);
    const reply: ControlReply = request.ok ? await this.#answer(request.value) : request;
    this.#send(reply);
    if (request.ok && reply.ok) this.#follow(request.value);
    if (this.#hasLeft && (this.#isClosing || this.#onInput !== null)) this.#socket.end();
  }

  /** A request that throws fails alone: the run goes on. */
  async #answer(request: AnyRequest): Promise<ControlReply> {
    try {
      return await this.#handler.answer(request);
    } catch (error) {
      return { ok: false, error: messageOf(error) };
    }
  }

  #greet(token: string, hello: string): void {
    const client = nonceOf(hello);
    if (client === null) {
      this.#refuse('a hello has a nonce of 32 to 128 hex digits');
      return;
    }
    const nonces = { client, supervisor: newNonce() };
    this.#socket.write(`${JSON.stringify({ ok: true, nonce: nonces.supervisor })}\n`);
    this.#proven = new ProvenLines(token, nonces, 'supervisor');
  }

  /** Returns the request in a line, or null if its sender does not know the token. */
  #allowed(line: string): string | null {
    if (this.#proven !== null) return this.#proven.check(line);
    return this.#token === null || isToken(tokenOf(line), this.#token) ? line : null;
  }

  /** Sends an error, and reads nothing more from this connection. */
  #refuse(error: string): void {
    const reply: ControlReply = { ok: false, error };
    this.#ignoreRest();
    this.#socket.end(`${JSON.stringify(reply)}\n`);
    const timer = setTimeout(() => this.#socket.destroy(), closeGraceMs);
    this.#socket.once('close', () => clearTimeout(timer));
  }

  /** Reads on only to notice when the client closes the connection. */
  #ignoreRest(): void {
    this.#isClosing = true;
    this.#pending = '';
    this.#socket.off('data', this.#onData);
    this.#socket.resume();
  }

  #send(message: ControlReply | EventLine | TerminalOutput | DashboardUpdate): void {
    this.#sendLine(JSON.stringify(message));
  }

  #sendLine(line: string): void {
    if (this.#socket.writable) this.#socket.write(`${this.#proven?.prove(line) ?? line}\n`);
  }

  #follow(request: AnyRequest): void {
    if (request.command === 'terminal') this.#connectTerminal(request);
    if (request.command === 'dashboard' && this.#handler.dashboard) this.#connectDashboard(this.#handler.dashboard);
    const { command } = request;
    if (command !== 'events' && command !== 'lines') return;
    this.#ignoreRest();
    const socket = this.#socket;
    // Past events are sent in one burst, faster than any client can read.
    let unreadMax = Number.POSITIVE_INFINITY;
    const bounded = () => {
      if (socket.writableLength > unreadMax) socket.destroy();
    };
    const tell = (event: RunEvent) => {
      this.#send({ event });
      bounded();
    };
    const pass = (records: Buffer) => {
      if (this.#proven === null) {
        if (socket.writable) socket.write(records);
      } else for (const line of records.toString().split('\n').slice(0, -1)) this.#sendLine(line);
      bounded();
    };
    const end =
      command === 'events' ? this.#handler.follow(request.sinceMs, tell) : this.#handler.lines(request.names, pass);
    unreadMax = socket.writableLength + unreadBytesMax;
    if (socket.destroyed) end();
    else socket.once('close', end);
  }

  #connectTerminal({ name, columns, rows }: TerminalRequest): void {
    const socket = this.#socket;
    const terminal = this.#handler.terminal(name, {
      onOutput: (bytes) => {
        this.#send({ output: bytes.toString('base64') });
        if (socket.writableLength > unreadBytesMax) socket.destroy();
      },
      ended: () => socket.end(),
    });
    if (terminal === null) {
      socket.end();
      return;
    }
    terminal.take({ columns, rows });
    this.#routeInput(parseTerminalInput, terminal);
  }

  #connectDashboard(backend: DashboardBackend): void {
    const stream = new DashboardStream(backend, {
      send: (update) => this.#send(update),
      isFull: () => this.#socket.writableNeedDrain,
    });
    this.#dashboard = stream;
    this.#socket.on('drain', () => stream.flush());
    this.#routeInput(parseDashboardInput, stream);
  }

  /** Passes all further lines to `stream`, and closes the stream with the connection. */
  #routeInput<Input>(
    parse: (line: string) => Result<Input, string>,
    stream: { take(input: Input): void; close(): void },
  ): void {
    this.#onInput = (line) => {
      const input = parse(line);
      if (input.ok) stream.take(input.value);
      else this.#send({ ok: false, error: input.error });
    };
    if (this.#socket.destroyed) stream.close();
    else this.#socket.once('close', () => stream.close());
  }
}
