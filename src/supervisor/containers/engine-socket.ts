/** A unix socket that passes the connections of Docker's client to the engine unchanged, and reports their requests. */
import { existsSync } from 'node:fs';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import { Transform } from 'node:stream';
import { type EngineRequest, RequestReader } from './request-reader.ts';

export interface Exchange extends EngineRequest {
  /** Resolves to the first bytes of the response, or to null if the engine closes the connection. */
  readonly responded: Promise<Buffer | null>;
  /** Resolves when the client's connection has closed. */
  readonly closed: Promise<void>;
  /** Whether the client still has the connection. */
  isOpen(): boolean;
}

export interface RequestListener {
  /** Returns the path of the engine's socket, or null to refuse the connection. */
  upstream(): string | null;
  /** The request is held until this resolves. False drops the request with its connection. Must not reject. */
  onRequest(exchange: Exchange): Promise<boolean>;
}

export class EngineSocket {
  readonly #path: string;
  #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #listener: RequestListener;

  /** Listens at once. If listening fails, `path` does not exist, and the shim lets the client connect directly. */
  constructor(path: string, listener: RequestListener) {
    this.#listener = listener;
    this.#path = path;
    this.#server = this.#listen();
  }

  /** Listens again if the socket has been deleted, and its folder can be created. Open connections stay. */
  renew(folder: { create(): boolean }): void {
    if (existsSync(this.#path) || !folder.create()) return;
    this.#server.close();
    this.#server = this.#listen();
  }

  #listen(): Server {
    const server = createServer({ allowHalfOpen: true }, (client) => this.#serve(client));
    return server
      .on('error', () => {})
      .listen(this.#path)
      .unref();
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #serve(client: Socket): void {
    const path = this.#listener.upstream();
    if (path === null) {
      client.destroy();
      return;
    }
    const engine = createConnection({ path, allowHalfOpen: true });
    for (const socket of [client, engine]) {
      this.#sockets.add(socket);
      socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket));
    }
    let onResponse = (_: Buffer | null) => {};
    const closed = new Promise<void>((resolve) => client.once('close', () => resolve()));
    const isOpen = () => !client.destroyed;
    const reader = new RequestReader();
    const admit = async (bytes: Buffer): Promise<boolean> => {
      for (const request of reader.read(bytes)) {
        const responded = new Promise<Buffer | null>((resolve) => {
          onResponse = resolve;
        });
        const isAdmitted = await this.#listener.onRequest({ ...request, responded, closed, isOpen });
        if (!isAdmitted || engine.destroyed) {
          onResponse(null);
          return false;
        }
      }
      return true;
    };
    const gate = new Transform({
      transform(bytes: Buffer, _, done) {
        void admit(bytes).then((isAdmitted) => (isAdmitted ? done(null, bytes) : engine.destroy()));
      },
    });
    client.pipe(gate).pipe(engine).pipe(client);
    engine.on('data', (bytes: Buffer) => onResponse(bytes));
    engine.on('close', () => {
      onResponse(null);
      client.destroySoon();
    });
    // A client that has died may have a request in flight, whose response the listener still waits for.
    client.on('close', () => {
      gate.end();
      engine.on('data', () => engine.destroy()).resume();
    });
  }
}
