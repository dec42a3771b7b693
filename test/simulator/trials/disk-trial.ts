/**
 * Tries crashes at the moments that matter to the files of a member: when something is about to become durable, has just become durable, or
 * gets its name. Meanwhile the member does what changes these files.
 */

import type { Random } from '../../../src/base/ports.ts';
import type { PutRequest, RequestOp } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { putRequest, rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { encodeCompactionRequest, encodePutRequest, encodeTxnRequest } from '../../support/member/kv-requests.ts';
import { hasCompacted } from '../checks/state-checks.ts';
import type { Some } from '../choices.ts';
import type { Clients } from '../clients/clients.ts';
import type { Cluster } from '../cluster.ts';
import { Violation } from '../violation.ts';
import type { NamedOperation } from '../world/disk.ts';
import type { Machine } from '../world/machine.ts';
import { recoveryMs } from './recovery.ts';

const crashes = 5;
/** How long a machine stays down. */
const restMs = 200;
/** How long clients wait for a crash. */
const timeoutMs = 700;
const triesMax = 3;
const keysMax = 8;
const allKeys = Buffer.from([0]);
/** A member that has missed this many writes needs a new database to catch up. */
const writesToLag = 130;
/** A member gets this many writes in a few messages, as long as the others keep them in their logs. */
const writesToMiss = 25;
/** While a database is being sent, clients write as much again, in this many bursts with this interval. */
const bursts = 12;
const burstIntervalMs = 10;

type Part = 'log' | 'database' | 'snapshots';

/** An operation at which a machine falls. */
interface Moment {
  readonly part: Part;
  readonly type: NamedOperation['type'];
  /** How many such operations pass before. */
  readonly skip: number;
  /** Whether the operation is carried out before the machine falls. */
  readonly isDone: boolean;
  readonly power: boolean;
  /** Whether only operations count during which an entry is half applied. */
  readonly whileApplying: boolean;
}

/**
 * What a member does meanwhile. `writing`: it applies writes. `tidying`: it reads, writes and compacts at the same time. `defragmenting`: it
 * replaces its database. `lagging`: it gets another database from the leader. `missing`: it gets many entries at once.
 */
type Work = 'writing' | 'tidying' | 'defragmenting' | 'lagging' | 'missing';
const works: Some<Work> = ['writing', 'writing', 'tidying', 'tidying', 'defragmenting', 'lagging', 'missing'];

/** The operations that matter to each of them. */
const operations: Readonly<Record<Work, Some<readonly [Part, NamedOperation['type']]>>> = {
  writing: [
    ['log', 'sync'],
    ['log', 'sync'],
    ['database', 'sync'],
  ],
  tidying: [['database', 'sync']],
  defragmenting: [
    ['database', 'rename'],
    ['database', 'sync'],
    ['snapshots', 'sync'],
  ],
  lagging: [
    ['snapshots', 'rename'],
    ['snapshots', 'sync'],
    ['database', 'sync'],
    ['log', 'sync'],
  ],
  missing: [['log', 'sync']],
};

/** Makes the machines of a healthy cluster crash, one after the other. */
export async function tryCrashes(cluster: Cluster, clients: Clients, random: Random): Promise<void> {
  const { world } = cluster;
  for (let left = crashes; left > 0 && cluster.checks.violation === null; left--) {
    const machines = cluster.memberMachines();
    const machine = machines[random.below(machines.length)];
    if (machine === undefined) return;
    await new Crash(cluster, clients, random, machine).run();
    const isOver = (): boolean => {
      const index = cluster.leader()?.member?.appliedIndex();
      return machines.every(({ member }) => member !== null && member.appliedIndex() === index && hasCompacted(member));
    };
    await cluster.run(world.nowMs + recoveryMs, isOver);
    cluster.checks.verify(() => {
      if (!isOver()) throw new Violation('progress', `${machine.name} has not recovered after ${recoveryMs} ms`);
    });
  }
}

class Crash {
  readonly #cluster: Cluster;
  readonly #clients: Clients;
  readonly #random: Random;
  readonly #machine: Machine;
  /** Whether the machine has yet to fall, for the first time or again. */
  #isDue = true;

  constructor(cluster: Cluster, clients: Clients, random: Random, machine: Machine) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#random = random;
    this.#machine = machine;
  }

  async run(): Promise<void> {
    const machine = this.#machine;
    const work = this.#pick(works);
    this.#cluster.tell(machine, () => `${work}`);
    const slow = { syncMs: 20 + this.#random.below(200) };
    if (this.#random.below(3) === 0) machine.slowDisks.add(slow);
    if (work === 'lagging') await this.#lag();
    if (work === 'missing') await this.#miss(writesToMiss);
    if (work === 'tidying') await this.#forget();
    this.#fallAt(this.#moment(work), true);
    await this.#do(work);
    for (let left = triesMax; left > 0 && this.#isDue; left--) {
      await this.#cluster.pass(timeoutMs);
      this.#put();
      commit(machine);
    }
    if (this.#isDue) this.#fall(this.#chance(), null);
    await this.#cluster.pass(3 * restMs);
    machine.slowDisks.delete(slow);
    machine.disk.watcher = null;
    this.#cluster.sent.delete(this.#sending);
    this.#cluster.start(machine);
  }

  #moment(work: Work): Moment {
    const [part, type] = this.#pick(operations[work]);
    // A new database gets its last name with the second rename. Only a loss of power can damage a file that was just renamed.
    const renames = part === 'database' ? 1 : this.#random.below(3);
    if (type === 'rename') return { part, type, skip: renames, isDone: true, power: true, whileApplying: false };
    // Only some of a long write may survive then.
    if (work === 'missing')
      return { part, type, skip: this.#random.below(3), isDone: false, power: true, whileApplying: false };
    const power = this.#chance();
    // Two syncs complete a commit of the database.
    if (work === 'tidying' && this.#chance()) return { part, type, skip: 1, isDone: true, power, whileApplying: true };
    const skip = this.#random.below(work === 'tidying' ? 16 : 4);
    // A process that ends leaves everything that it has written, synced or not.
    return { part, type, skip, isDone: power && this.#chance(), power, whileApplying: false };
  }

  /** Returns when the next process falls: when it makes durable what it has found, or what it has written first. */
  #next(part: Part): Moment {
    const moment = { part, type: 'sync', power: true, whileApplying: false } as const;
    if (part === 'database') return { ...moment, skip: 0, isDone: false };
    return { ...moment, skip: 1 + this.#random.below(2), isDone: this.#chance() };
  }

  #chance(): boolean {
    return this.#random.below(2) === 0;
  }

  #pick<T>(from: Some<T>): T {
    return from[this.#random.below(from.length)] ?? from[0];
  }

  /**
   * Makes the machine fall at a moment. If only its process ends, nothing is lost yet. So with `again`, the machine loses power when the next
   * process makes the same part durable.
   */
  #fallAt(moment: Moment, again: boolean): void {
    const { disk } = this.#machine;
    const { part, type, isDone, power, whileApplying } = moment;
    let { skip } = moment;
    disk.watcher = (operation) => {
      if (operation.type !== type || partOf(operation.path) !== part) return false;
      if ((whileApplying && !this.#isApplying()) || skip-- > 0) return false;
      disk.watcher = null;
      const next = again && (!power || this.#chance()) ? this.#next(part) : null;
      const fall = (): void => this.#fall(power, next);
      if (isDone) this.#cluster.world.soon(fall);
      else fall();
      return !isDone;
    };
  }

  #fall(power: boolean, next: Moment | null): void {
    const cluster = this.#cluster;
    const machine = this.#machine;
    this.#isDue = next !== null;
    machine.disk.watcher = null;
    cluster.kill(machine, power);
    cluster.world.after(restMs, () => {
      if (next !== null) this.#fallAt(next, false);
      cluster.start(machine);
    });
  }

  async #do(work: Work): Promise<void> {
    const machine = this.#machine;
    switch (work) {
      case 'writing':
        // Nobody writes after the crash, so that the machine need not save anything before it acknowledges what it has found.
        for (let left = 20; left > 0 && machine.isRunning; left--) {
          this.#put();
          if (this.#random.below(4) === 0) commit(machine);
          await this.#cluster.pass(this.#random.below(12));
        }
        return;
      case 'tidying':
        for (let left = 3; left > 0; left--) await this.#tidy();
        return;
      case 'defragmenting':
        for (let left = 5; left > 0; left--) this.#put();
        await this.#cluster.pass(20);
        machine.runMember((member) => void member.defragment());
        return;
      case 'lagging':
        this.#compact();
        this.#cluster.start(machine);
        return;
      case 'missing':
        this.#cluster.start(machine);
    }
  }

  /** Reads, compacts, writes and commits at the same time. */
  async #tidy(): Promise<void> {
    const { machines } = this.#cluster;
    for (const revisions of [2, 6]) {
      for (const machine of machines) this.#clients.lookBack(machine, revisions);
      await this.#cluster.pass(1);
    }
    this.#compact();
    this.#putSlowly();
    for (let left = 20; left > 0; left--) {
      if (this.#isApplying() || this.#random.below(3) === 0) commit(this.#machine);
      await this.#cluster.pass(1);
    }
    for (let left = keysMax; left > 0; left--) this.#put();
    await this.#cluster.pass(20);
  }

  /** Returns whether the machine is in the middle of an entry. */
  #isApplying(): boolean {
    return this.#machine.member?.appliedState.isChanging === true;
  }

  /** Starts the machine again, so that what was written before is only in its files. */
  async #forget(): Promise<void> {
    const cluster = this.#cluster;
    const machine = this.#machine;
    for (let left = 2 * keysMax; left > 0; left--) this.#put();
    await this.#cluster.pass(20);
    commit(machine);
    await this.#cluster.pass(restMs);
    cluster.kill(machine, false);
    cluster.start(machine);
    const isReady = (): boolean => machine.member !== null && cluster.leader() !== null;
    await cluster.run(cluster.world.nowMs + recoveryMs, isReady);
    await this.#cluster.pass(restMs);
  }

  /** Keeps the machine down until it needs the leader's database. */
  async #lag(): Promise<void> {
    await this.#miss(writesToLag);
    this.#cluster.sent.add(this.#sending);
  }

  /** Ends the machine's process, and lets the others write without it. */
  async #miss(writes: number): Promise<void> {
    const cluster = this.#cluster;
    cluster.kill(this.#machine, false);
    await cluster.run(cluster.world.nowMs + recoveryMs, () => cluster.leader() !== null);
    for (let left = writes; left > 0; left--) this.#put();
    await this.#cluster.pass(100);
  }

  /** Lets clients go on while the leader sends its database. */
  readonly #sending = (leader: Machine, { type }: Message): void => {
    if (type !== messageType.snap) return;
    this.#cluster.sent.delete(this.#sending);
    for (let burst = 0; burst < bursts; burst++) {
      this.#cluster.world.after(burst * burstIntervalMs, () => {
        for (let left = writesToLag / bursts; left > 0; left--) this.#put();
        commit(leader);
      });
    }
  };

  #put(): void {
    this.#write(internalField.put, encodePutRequest(this.#newPut()));
  }

  #newPut(): PutRequest {
    const key = Buffer.from(`k${this.#random.below(keysMax)}`);
    const value = Buffer.alloc(this.#random.below(4) === 0 ? 1_500 : 10, 'v');
    return putRequest.create({ key, value });
  }

  /** Puts several keys in a transaction that pauses after each, because it also reads many. */
  #putSlowly(): void {
    const ops = Array.from({ length: 5 }, (): RequestOp[] => [
      { type: 'put', request: this.#newPut() },
      { type: 'range', request: rangeRequest.create({ key: allKeys, rangeEnd: allKeys }) },
    ]);
    this.#write(internalField.txn, encodeTxnRequest({ compare: [], success: ops.flat(), failure: [] }));
  }

  /** Compacts to the current revision. */
  #compact(): void {
    const revision = this.#cluster.leader()?.member?.store.revision ?? 1;
    this.#write(internalField.compaction, encodeCompactionRequest({ revision, physical: false }));
  }

  #write(field: number, request: Uint8Array): void {
    this.#cluster.leader()?.runMember((member) => member.propose(field, request, () => undefined));
  }
}

/** Makes the database of a machine commit what it has, because only then can it be hashed. */
function commit(machine: Machine): void {
  machine.runMember((member) => member.hash(() => undefined));
}

/** Returns the part of a member's data to which a path belongs. */
function partOf(path: string): Part {
  if (path.includes('/wal')) return 'log';
  return /\/snap\/db[^/]*$/.test(path) ? 'database' : 'snapshots';
}
