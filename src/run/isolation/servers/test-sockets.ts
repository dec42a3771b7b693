/** The listeners that a test opens for its own programs: ports of 127.0.0.1, and unix sockets in a private folder. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ListenOptions, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Address } from '../../../supervisor/participant.ts';
import { socketParent } from './place.ts';
import { socketOptions } from './sockets.ts';

export class TestSockets {
  readonly #servers = new Set<Server>();
  readonly #sockets = new Set<Socket>();
  readonly #announced: string[] = [];
  #folder: string | null = null;
  #onFolder: (folder: string) => void = () => {};
  #isClosed = false;

  /** The real path of a folder that only this user can enter. Reading it creates the folder. */
  get folder(): string {
    if (this.#folder !== null) return this.#folder;
    this.#folder = realpathSync(mkdtempSync(join(socketParent(null), 'clusterctl-guard-')));
    this.announceFolder(this.#folder);
    return this.#folder;
  }

  /** Calls `listener` with the folder as soon as it exists, and with each announced one. */
  onFolder(listener: (folder: string) => void): void {
    this.#onFolder = listener;
    for (const folder of this.#announced) listener(folder);
  }

  /** Has a temporary folder removed even if this process is killed. */
  announceFolder(folder: string): void {
    this.#announced.push(folder);
    this.#onFolder(folder);
  }

  /** `onClient` gets paused sockets, which are closed with the listeners. */
  async listenOnPort(onClient: (socket: Socket) => void, port = 0): Promise<Address> {
    const address = (await this.#listen({ host: '127.0.0.1', port }, onClient)).address();
    return { host: '127.0.0.1', port: typeof address === 'object' ? (address?.port ?? 0) : 0 };
  }

  /** Resolves to the path of a new unix socket. */
  async listenOnPath(onClient: (socket: Socket) => void): Promise<string> {
    if (this.#isClosed) throw new Error('the test has ended');
    const path = join(this.folder, `${this.#servers.size}.sock`);
    await this.#listen({ path }, onClient);
    return path;
  }

  close(): void {
    this.#isClosed = true;
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
    if (this.#folder !== null) rmSync(this.#folder, { recursive: true, force: true });
  }

  async #listen(options: ListenOptions, onClient: (socket: Socket) => void): Promise<Server> {
    if (this.#isClosed) throw new Error('the test has ended');
    const server = createServer(socketOptions, (socket) => {
      this.#sockets.add(socket);
      // An error ends the socket, which its reader notices.
      onClient(socket.on('error', () => {}).once('close', () => this.#sockets.delete(socket)));
    });
    this.#servers.add(server);
    await once(server.listen(options), 'listening');
    // A connection that cannot be accepted fails for its client.
    return server.on('error', () => {});
  }
}

/** Writes files into a folder beside the socket of a replacement, and returns that folder. */
export function writeBeside(socket: string, files: Readonly<Record<string, string>>): string {
  const folder = `${socket}.d`;
  // Running programs may be reading the files, which would be the same.
  if (mkdirSync(folder, { recursive: true }) !== undefined)
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}
