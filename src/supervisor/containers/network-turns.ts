/**
 * Lets the Compose clients of a run set up their networks one after the other. Each client looks for its project's
 * network and creates it if it is missing. Before Docker 25, two at once leave two networks of one name, after which no
 * client can start a container of the project.
 */
import { deferred } from '../../base/deferred.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { within } from '../../base/within.ts';
import type { Exchange } from './engine-socket.ts';

/** A client that pulls or builds an image during its turn holds up the others for no longer than this. */
const turnMsMax = 5_000;

export class NetworkTurns {
  readonly #queue = new SerialQueue();
  /** The turns that have begun or are waiting, by the tag of their process. */
  readonly #byTag = new Map<string, { readonly begun: Promise<void>; end(): void }>();

  /** Resolves when the request may go on. A turn lasts from a request about networks to one that changes a container. */
  async admit(tag: string, { method, path, isByCompose, closed }: Exchange): Promise<void> {
    if (!isByCompose) return;
    const turn = this.#byTag.get(tag);
    if (path.startsWith('/networks')) await (turn?.begun ?? this.#take(tag, closed));
    else if (method === 'POST' && path.startsWith('/containers/')) turn?.end();
  }

  #take(tag: string, closed: Promise<void>): Promise<void> {
    const begun = deferred();
    const ended = deferred();
    this.#byTag.set(tag, { begun: begun.promise, end: ended.resolve });
    void this.#queue.run(async () => {
      begun.resolve();
      await within(Promise.race([ended.promise, closed]), turnMsMax);
      this.#byTag.delete(tag);
    });
    return begun.promise;
  }
}
