/** Follows how each caller in the relay uses etcd. */
import type { EtcdUse } from '../model/etcd-use.ts';
import { EtcdClientState } from '../protocols/http/etcd-client-state.ts';
import { EtcdUseReader } from '../protocols/http/etcd-use-reader.ts';

export class EtcdClients {
  readonly #members: readonly string[];
  readonly #clients = new Map<string, EtcdClientState>();

  constructor(members: readonly string[]) {
    this.#members = members;
  }

  /** Returns undefined unless the connection is from a client to a member. */
  readerFor(caller: string, server: string): EtcdUseReader | undefined {
    if (!this.#members.includes(server) || this.#members.includes(caller)) return undefined;
    const client = this.#clients.get(caller) ?? new EtcdClientState(() => performance.now());
    this.#clients.set(caller, client);
    return new EtcdUseReader(client);
  }

  /** `readersOf` returns the readers of a caller's working connections. */
  uses(readersOf: (caller: string) => readonly EtcdUseReader[]): readonly EtcdUse[] {
    const watchesOf = (caller: string) => readersOf(caller).flatMap(({ watches }) => watches);
    return [...this.#clients].map(([caller, client]) => client.use(caller, watchesOf(caller)));
  }
}
