/** Follows how each caller in the relay uses etcd. */
import type { EtcdHolding } from '../../supervisor/observe/model.ts';
import type { EtcdUse } from '../model/etcd-use.ts';
import { EtcdClientState } from '../protocols/http/etcd-client-state.ts';
import { EtcdUseReader } from '../protocols/http/etcd-use-reader.ts';

export class EtcdClients {
  readonly members = new Set<string>();
  readonly #clients = new Map<string, EtcdClientState>();

  /** Returns undefined unless the connection is from a client to a member. */
  readerFor(caller: string, server: string): EtcdUseReader | undefined {
    if (!this.members.has(server) || this.members.has(caller)) return undefined;
    const client = this.#clients.getOrInsertComputed(caller, () => new EtcdClientState(() => performance.now()));
    return new EtcdUseReader(client, server);
  }

  /** Call this when a client or a member has exited. */
  exited(name: string): void {
    for (const [caller, client] of this.#clients) client.detachLeases(caller === name ? null : name);
  }

  /** `readers` are those of the working connections from the caller to the member. */
  holdingsOf(caller: string, member: string, readers: readonly EtcdUseReader[]): readonly EtcdHolding[] {
    const watches = readers.flatMap((reader) => reader.watches);
    return this.#clients.get(caller)?.holdingsOn(member, watches) ?? [];
  }

  /** `readersOf` returns the readers of a caller's working connections. */
  uses(readersOf: (caller: string) => readonly EtcdUseReader[]): readonly EtcdUse[] {
    const watchesOf = (caller: string) => readersOf(caller).flatMap(({ watches }) => watches);
    return [...this.#clients].map(([caller, client]) => client.use(caller, watchesOf(caller)));
  }
}
