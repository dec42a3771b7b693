/**
 * Screens the clients of a test's process that stop or remove containers and volumes, such as `docker compose down` in a trap or a
 * stop command. These clients have a socket of their own, so that their requests do not change what the process owns.
 */
import type { ClientFolder } from './client-folder.ts';
import { DockerEngine } from './docker-engine.ts';
import { EngineSocket, type Exchange } from './engine-socket.ts';
import { type RequestScreen, targetOf } from './owned-containers.ts';
import { volumeRequestOf } from './volume-request.ts';

export class StopScreen {
  readonly folder: ClientFolder;
  readonly #socket: EngineSocket;
  readonly #screen: RequestScreen;
  /** The engine of the first client. A client of another engine goes direct. */
  #engine: DockerEngine | null = null;

  constructor(folder: ClientFolder, screen: RequestScreen) {
    this.folder = folder;
    this.#screen = screen;
    this.#socket = new EngineSocket(folder.socket, {
      upstream: () => {
        folder.respond(({ engine }) => {
          this.#engine ??= new DockerEngine(engine);
          return this.#engine.socket === engine;
        });
        return this.#engine?.socket ?? null;
      },
      onRequest: (exchange) => this.#admits(exchange),
    });
  }

  /** Listens again if a cleaner has deleted the socket. */
  renew(): void {
    this.#socket.renew(this.folder);
  }

  close(): void {
    this.#socket.close();
  }

  async #admits(exchange: Exchange): Promise<boolean> {
    const [target, engine] = [targetOf(exchange), this.#engine];
    if (engine === null) return true;
    if (target !== null) {
      const found = await engine.inspect(target.reference);
      if (!found.ok || found.value === null) return found.ok;
      if (!(await this.#screen({ verb: target.verb, container: found.value, engine, isOfStopCommand: true })))
        return false;
    }
    return this.#screen(await volumeRequestOf(exchange, engine));
  }
}
