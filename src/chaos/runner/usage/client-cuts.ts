/**
 * Finds cuts that have missed a client of `endpointsOf()`. Any earlier connection makes a cut effective, so a test also
 * passes if its client has since moved to the members' own addresses, as etcd's Go client does with AutoSyncInterval.
 */

import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import type { Relay } from '../../../faults/links/relay.ts';
import type { Call } from '../../../faults/proxy/proxy.ts';
import type { Run } from '../../../run/run.ts';
import { isPartition } from '../../../supervisor/observe/links.ts';
import type { FaultWatch } from '../faults/fault-watch.ts';
import type { FaultRecord } from '../faults/timeline.ts';
import { pause } from '../waits.ts';

/** The kernel does not report attempts to connect, so the relay looks for them this often. */
const sampleMs = 25;

export interface RelayedRun extends Pick<Run, 'participants'> {
  readonly relay: Pick<Relay, 'ownServers' | 'hasContactSince' | 'missedAmong' | 'callsOn'> | null;
}

interface Cut {
  readonly client: string;
  /** Aborting it ends the watch after one more sample. */
  readonly ended: AbortController;
  readonly hasContact: Promise<boolean>;
}

export class ClientCuts {
  /** By the id of their fault. */
  readonly #cuts = new Map<string, readonly Cut[]>();
  readonly #run: RelayedRun;
  readonly #clock: Clock;

  constructor(run: RelayedRun, faults: FaultWatch, clock: Clock) {
    this.#run = run;
    this.#clock = clock;
    faults.follow({ onInjected: (record) => this.#watch(record), onHealed: ({ fault }) => this.#end(fault.id) });
  }

  /** Ends the watch of a fault, and resolves to a warning for each client that has not met its cut. */
  async judge({ fault }: FaultRecord): Promise<readonly Qualifier[]> {
    const cuts = this.#cuts.get(fault.id) ?? [];
    this.#end(fault.id);
    this.#cuts.delete(fault.id);
    const contacts = await Promise.all(cuts.map(({ hasContact }) => hasContact));
    const advice =
      'send requests during the cut, only to the URLs of endpointsOf(), and do not let the client sync its endpoints';
    return cuts
      .filter((_, at) => !contacts[at])
      .map(({ client }) =>
        qualifier(
          'idle-cut',
          `${client} had no connection open or attempted during \`${fault.command}\`, so the cut may prove nothing: ${advice}`,
        ),
      );
  }

  close(): void {
    for (const id of this.#cuts.keys()) this.#end(id);
  }

  #watch({ fault }: FaultRecord): void {
    const { relay, participants } = this.#run;
    if (relay === null || !isPartition(fault.type)) return;
    // A client need not use the member that has gone offline.
    const isMeant = (client: string) => fault.type === 'partition' || fault.targets.includes(client);
    const clients = [...relay.ownServers].filter(
      ([client]) => isMeant(client) && !participants.some(({ name }) => name === client),
    );
    const cuts = clients.flatMap(([client, servers]): readonly Cut[] => {
      const isCut = (server: string) =>
        fault.links.some(({ from, to }) => (from === client && to === server) || (from === server && to === client));
      const calls = [...servers].filter(isCut).map((server): Call => ({ caller: client, server }));
      if (calls.length === 0) return [];
      const ended = new AbortController();
      const hasContact = this.#sample(() => relay.hasContactSince(calls, fault.injectedMs), ended.signal);
      return [{ client, ended, hasContact }];
    });
    if (cuts.length > 0) this.#cuts.set(fault.id, cuts);
  }

  async #sample(hasContact: () => Promise<boolean>, ended: AbortSignal): Promise<boolean> {
    for (; !ended.aborted; await pause(sampleMs, ended, this.#clock)) if (await hasContact()) return true;
    return hasContact();
  }

  #end(id: string): void {
    for (const { ended } of this.#cuts.get(id) ?? []) ended.abort();
  }
}
