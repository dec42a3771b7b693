/**
 * The supervisor's handle on the calls in the relay: the handle arms faults, passes on their hits, and reads traces.
 */

import type { Result } from '../../base/result.ts';
import type { TlsFallback } from '../calls/tls-policies.ts';
import type { CallFault, TracedCall } from '../model/call.ts';
import type { EtcdUse } from '../model/etcd-use.ts';
import type { Link } from '../model/link-backend.ts';
import { type Steps, success } from '../model/tools.ts';
import type { ProxyThread } from '../proxy/thread.ts';

export class RelayCalls {
  readonly #proxy: ProxyThread;
  #lastId = 0;

  constructor(proxy: ProxyThread) {
    this.#proxy = proxy;
  }

  /** Returns the steps that arm and disarm a fault. */
  steps(fault: CallFault, links: readonly Link[]): Steps {
    const id = ++this.#lastId;
    const proxy = this.#proxy;
    return {
      begin(_signal, trigger) {
        if (trigger !== undefined) proxy.triggers.set(id, trigger);
        return proxy.ask('addCallRule', { ...fault, id, links });
      },
      async end() {
        const calls = await proxy.ask('removeCallRule', id);
        if (calls.ok && calls.value !== null) proxy.triggers.get(id)?.unhit(calls.value);
        proxy.triggers.delete(id);
        return calls.ok ? success : calls;
      },
    };
  }

  /** Keeps these values out of labels. Rejects if the relay has failed. */
  async hideCredentials(values: readonly string[]): Promise<void> {
    valueOrThrow(await this.#proxy.ask('hideCredentials', [...new Set(values)]));
  }

  /**
   * Adds `CallWrites` to the traced calls of all later connections, and declines PostgreSQL's optional TLS on loopback,
   * except for `tlsCallers`. The ids of actions count up from `firstActionId`. Rejects if the relay has failed.
   */
  async recordWrites(
    firstActionId: number,
    tlsCallers: readonly string[] = [],
    comparesColumns = false,
  ): Promise<void> {
    valueOrThrow(await this.#proxy.ask('recordWrites', firstActionId, tlsCallers, comparesColumns));
  }

  /** Rejects if the relay has failed. */
  async tlsFallbacks(): Promise<readonly TlsFallback[]> {
    return valueOrThrow(await this.#proxy.ask('tlsFallbacks'));
  }

  /** Reads the requests of all later connections for `hasWritten` and `inSteps`. Rejects if the relay has failed. */
  async watchForWrites(): Promise<void> {
    valueOrThrow(await this.#proxy.ask('watchForWrites'));
  }

  /** From now on, requests count for `inSteps`. Rejects if the relay has failed. */
  async beginSteps(): Promise<void> {
    valueOrThrow(await this.#proxy.ask('beginSteps'));
  }

  /** Also reads the later connections to these members, for `etcdUses` and `holds`. Rejects if the relay has failed. */
  async followEtcdClients(members: readonly string[]): Promise<void> {
    valueOrThrow(await this.#proxy.ask('followEtcdClients', members));
  }

  /** Empty if the relay has failed or is closed. */
  async etcdUses(): Promise<readonly EtcdUse[]> {
    const uses = await this.#proxy.ask('etcdUses');
    return uses.ok ? uses.value : [];
  }

  /** Resolves to the previous trace. Rejects if the relay has failed. */
  async startTrace(): Promise<readonly TracedCall[]> {
    return valueOrThrow(await this.#proxy.ask('startTrace'));
  }

  /** Resolves to the calls since `startTrace`. Rejects if the relay has failed. */
  async trace(): Promise<readonly TracedCall[]> {
    return valueOrThrow(await this.#proxy.ask('trace'));
  }
}

function valueOrThrow<T>(result: Result<T, string>): T {
  if (!result.ok) throw new Error(result.error);
  return result.value;
}
