/**
 * Keeps a member down while the log goes on, until the others no longer have the entries that it needs next. When it starts again, it
 * catches up by a snapshot.
 *
 * The entries revoke a lease that does not exist. They go through the log like any others, but change nothing, so that no client notices.
 */

import { isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { httpGet } from '../../etcd/client/http-get.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { FaultProcess } from '../processes.ts';
import { callOptions, clientWithout, explained, othersOf } from './cluster-calls.ts';
import { type ProcedureTools, processCalled, type Steps } from './steps.ts';

/** The only id that no lease can have, since clients may choose any other. */
const noLease = 0n;
/** Proposals that are under way at the same time. etcd refuses more than some thousands. */
const atOnce = 200;
const roundsAtOnce = 5;
/** Real members keep this many entries before a snapshot, for members that are slightly behind (etcd's DefaultSnapshotCatchUpEntries). */
const keptEntries = 5_000;
/** With default settings, members from 3.6 on need 15,000 entries, and earlier ones 105,000. */
const entriesMax = 250_000;
const metricsTimeoutMs = 2_000;

export class Outdating implements Steps {
  readonly #name: string;
  readonly #tools: ProcedureTools;

  constructor({ name }: { readonly name: string }, tools: ProcedureTools) {
    this.#name = name;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const { processes, status } = this.#tools;
    const client = await clientWithout(this.#name, this.#tools);
    try {
      // Without the rights for an entry, the member would be down for nothing.
      const first = await proposeOne(client);
      if (!first.ok && isAboutRights(first.error)) throw new Error(explained(first.error));
      const last = (await status(this.#name))?.lastIndex ?? null;
      if (processCalled(this.#name, this.#tools).state === 'running') await processes.kill(this.#name);
      const others = othersOf(this.#name, this.#tools).filter(({ state }) => state === 'running');
      const logs = others.map((process) => new OtherLog(process, last, this.#tools));
      await Promise.all(logs.map((log) => log.hasMoved(0)));
      for (let entries = 0; entries < entriesMax && !over.aborted; ) {
        entries += await propose(client);
        const moved = await Promise.all(logs.map((log) => log.hasMoved(entries)));
        if (moved.every((has) => has)) return null;
      }
      return over.aborted
        ? null
        : `after ${entriesMax} entries the others still keep the log: start them with a lower --snapshot-count`;
    } finally {
      client.close();
    }
  }

  async end(): Promise<string | null> {
    return null; // the member is started by whoever heals the fault
  }
}

function proposeOne(client: EtcdClient) {
  return client.call('/etcdserverpb.Lease/LeaseRevoke', { id: noLease }, callOptions);
}

/** Adds entries to the log. Resolves to their number. */
async function propose(client: EtcdClient): Promise<number> {
  let entries = 0;
  const one = async () => {
    for (let round = 0; round < roundsAtOnce; round++) {
      const answer = await proposeOne(client);
      // The log has it only if the answer is that there is no such lease.
      if (answer.ok || answer.error.message.includes('lease not found')) entries++;
      else await new Promise((done) => setTimeout(done, 10));
    }
  };
  await Promise.all(Array.from({ length: atOnce }, one));
  return entries;
}

/** The log of one of the members that keep running. */
class OtherLog {
  readonly #process: FaultProcess;
  /** The last index of the member that is down. Null if only real members know. */
  readonly #last: number | null;
  readonly #tools: ProcedureTools;
  /** The number of snapshots of a real member when last asked. */
  #snapshots: number | null = null;
  #hasMoved = false;

  constructor(process: FaultProcess, last: number | null, tools: ProcedureTools) {
    this.#process = process;
    this.#last = last;
    this.#tools = tools;
  }

  /** Returns whether the log begins after what the member needs next. `entries` have been added since that is down. */
  async hasMoved(entries: number): Promise<boolean> {
    const { name, endpoint } = this.#process;
    const status = this.#last === null ? null : await this.#tools.status(name);
    if (status !== null && this.#last !== null) return status.firstIndex > this.#last + 1;
    const snapshots = endpoint === null ? null : await snapshotsOf(endpoint);
    if (snapshots === null) return this.#hasMoved;
    // A real member drops entries with each snapshot.
    this.#hasMoved ||=
      this.#snapshots !== null && snapshots > this.#snapshots && entries > keptEntries + 2 * atOnce * roundsAtOnce;
    this.#snapshots = snapshots;
    return this.#hasMoved;
  }
}

async function snapshotsOf(endpoint: MemberEndpoint): Promise<number | null> {
  const page = await httpGet(endpoint, '/metrics', metricsTimeoutMs);
  const text = page.ok ? page.value.body : '';
  const [, count] = /^etcd_debugging_snap_save_total_duration_seconds_count (\d+)/m.exec(text) ?? [];
  return count === undefined ? null : Number(count);
}
