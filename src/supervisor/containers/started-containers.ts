/** Remembers which containers the clients of a process have started, also detached or as dependencies. Pure. */
import type { ListedContainer } from './container.ts';

export class StartedContainers {
  readonly #ids = new Set<string>();
  /** The arguments of each Compose client that has brought up a project, by the project. */
  readonly #composeCalls = new Map<string, Map<string, readonly string[]>>();

  /** Call this before the engine gets a request to start the container. */
  add(id: string): void {
    this.#ids.add(id);
  }

  /** Call this when Compose, with these arguments, looks for the containers of a project in order to start them. */
  addComposeCall(project: string, words: readonly string[]): void {
    const calls = this.#composeCalls.get(project) ?? new Map<string, readonly string[]>();
    this.#composeCalls.set(project, calls.set(words.join(' '), words));
  }

  get ids(): readonly string[] {
    return [...this.#ids];
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Whether a client has brought up the project of this service, which is given as `PROJECT/SERVICE`. */
  hasProjectOf(composeService: string | null): boolean {
    return this.#composeCalls.has(composeService?.split('/')[0] ?? '');
  }

  /**
   * Returns the containers that the clients have started, or would have had to start. Compose sends no request about a
   * container that is already running, as after an earlier `up -d db`. So the running containers of the services that
   * it was called with count too, with their dependencies.
   */
  among(all: readonly ListedContainer[]): readonly ListedContainer[] {
    const services = new Set<string | null>();
    for (const [project, calls] of this.#composeCalls)
      for (const words of calls.values())
        for (const { composeService } of namedByCompose(project, words, all)) services.add(composeService);
    for (const service of services)
      for (const { composeService, composeDependencies } of all)
        if (composeService === service) for (const dependency of composeDependencies) services.add(dependency);
    return all.filter(({ id, isAlive, composeService }) => this.has(id) || (isAlive && services.has(composeService)));
  }
}

/** Returns the containers of the services that Compose's arguments name, or all of the project if they name none. */
export function namedByCompose(
  project: string,
  words: readonly string[],
  all: readonly ListedContainer[],
): readonly ListedContainer[] {
  const known = all.filter(({ composeService }) => composeService?.startsWith(`${project}/`));
  const named = known.filter(({ composeService }) => words.includes(composeService?.slice(project.length + 1) ?? ''));
  // The container of `compose run --rm` is gone, but its dependencies have had their requests.
  return named.length > 0 || words.includes('run') ? named : known;
}
