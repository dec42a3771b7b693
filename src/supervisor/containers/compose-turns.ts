/**
 * Lets the Compose clients of a run create what they share one after the other. Each client looks for its project's
 * networks and containers, and creates those that are missing. If two look at once, one fails because the name of a
 * dependency is in use, and before Docker 25 they leave two networks of one name, after which no container starts.
 */

import { SerialQueue } from '../../base/async/serial-queue.ts';
import { isObject, parseObject } from '../../base/json/json-check.ts';
import { projectLabel } from './container.ts';
import type { Exchange } from './engine-socket.ts';
import { probeProject } from './shim-script.ts';

/** A turn ends this long after its client has last begun to create something, so that a pull does not hold up others. */
const turnMsMax = 5_000;

interface Turn {
  readonly begun: Promise<void>;
  renew(): void;
  end(): void;
}

export class ComposeTurns {
  /** By subject, such as `network shop_default`. */
  readonly #queues = new Map<string, SerialQueue>();
  /** For each process whose client has yet to create its containers: the turns that it has taken, by subject. */
  readonly #byTag = new Map<string, Map<string, Turn>>();

  /** Call this before a client of the process creates a project. It gets one turn for each subject. */
  expect(tag: string): void {
    this.#finish(tag);
    this.#byTag.set(tag, new Map());
  }

  /**
   * Resolves when the request may go on. A network's turn lasts for the requests about that network. A project's turn
   * lasts from the first listing of its containers to the second, or to a start.
   */
  async admit(tag: string, exchange: Exchange): Promise<void> {
    const turns = this.#byTag.get(tag);
    const { path, isByCompose, closed } = exchange;
    if (turns === undefined || !isByCompose) return;
    const subject = subjectOf(exchange);
    const taken = subject === null ? undefined : turns.get(subject);
    if (/\/(?:start|attach)$/.test(path) || (taken !== undefined && path === '/containers/json'))
      return this.#finish(tag);
    for (const [other, turn] of turns) {
      if (path.endsWith('/create')) turn.renew();
      const isOnSubject = path.startsWith('/networks') && (subject ?? other) === other;
      if (other.startsWith('network ') && !isOnSubject) turn.end();
    }
    if (subject === null) return;
    const turn = taken ?? this.#take(subject, closed);
    turns.set(subject, turn);
    await turn.begun;
  }

  #finish(tag: string): void {
    for (const turn of this.#byTag.get(tag)?.values() ?? []) turn.end();
    this.#byTag.delete(tag);
  }

  #take(subject: string, closed: Promise<void>): Turn {
    const queue = this.#queues.getOrInsertComputed(subject, () => new SerialQueue());
    const begun = Promise.withResolvers<void>();
    const ended = Promise.withResolvers<void>();
    let limit: NodeJS.Timeout | null = null;
    void queue.run(async () => {
      begun.resolve();
      limit = setTimeout(ended.resolve, turnMsMax);
      await Promise.race([ended.promise, closed]);
      clearTimeout(limit);
      limit = null;
    });
    return { begun: begun.promise, renew: () => limit?.refresh(), end: ended.resolve };
  }
}

/** Returns the project whose containers the request lists, or the network that it looks for. Otherwise null. */
function subjectOf(exchange: Exchange): string | null {
  const { method, path, query } = exchange;
  const project = listedProject(exchange);
  if (project !== null) return `project ${project}`;
  const network = path === '/networks' ? filterValues(query, 'name')[0] : /^\/networks\/([^/]+)$/.exec(path)?.[1];
  return method !== 'GET' || network === undefined ? null : `network ${network}`;
}

/** Returns the Compose project whose containers the request lists, or null. */
export function listedProject({ method, path, query }: Exchange): string | null {
  if (method !== 'GET' || path !== '/containers/json') return null;
  const label = filterValues(query, 'label').find((one) => one.startsWith(`${projectLabel}=`));
  const project = label?.slice(projectLabel.length + 1) ?? null;
  return project === probeProject ? null : project;
}

function filterValues(query: string, name: string): readonly string[] {
  const filter = parseObject(new URLSearchParams(query).get('filters') ?? '')?.[name];
  return Array.isArray(filter) ? filter.map(String) : isObject(filter) ? Object.keys(filter) : [];
}
