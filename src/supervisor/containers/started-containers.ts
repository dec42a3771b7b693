/** Remembers which containers the clients of a process have started, also detached or as dependencies. Pure. */
import type { Container, ListedContainer } from './container.ts';

export class StartedContainers {
  readonly #ids = new Set<string>();
  /** The Compose projects that clients have brought up. */
  readonly #projects = new Set<string>();
  /** The Compose services that clients have started or found running, as `PROJECT/SERVICE`. */
  readonly #services = new Set<string | null>();

  /** Call this before the engine gets a request to start the container. */
  add({ id, composeService, isOneOff }: Pick<Container, 'id' | 'composeService' | 'isOneOff'>): void {
    this.#ids.add(id);
    if (composeService !== null && !isOneOff) this.#services.add(composeService);
  }

  /** Call this when Compose looks for the containers of a project in order to start these services, as far as the services are known. */
  addComposeCall(project: string, services: readonly string[]): void {
    this.#projects.add(project);
    for (const service of services) this.#services.add(`${project}/${service}`);
  }

  get ids(): readonly string[] {
    return [...this.#ids];
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Whether a client has brought up the project of this service, which is given as `PROJECT/SERVICE`. */
  hasProjectOf(composeService: string | null): boolean {
    return this.#projects.has(composeService?.split('/')[0] ?? '');
  }

  /**
   * Returns the containers that the clients have started, or would have had to start. Compose sends no request about a
   * container that is already running, as after an earlier `up -d db`. So the running containers of the services count too.
   */
  among(all: readonly ListedContainer[]): readonly ListedContainer[] {
    return all.filter(
      ({ id, isAlive, composeService, isOneOff }) =>
        this.has(id) || (isAlive && !isOneOff && this.#services.has(composeService)),
    );
  }
}
