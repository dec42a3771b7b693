/**
 * Maintains the databases of a healthy cluster at the moments that matter to them: while the leader replaces one, while clients write, and
 * again after a crash. The databases are larger than in other runs, and have free pages everywhere.
 */

import type { Random } from '../../../src/base/ports.ts';
import { putRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import {
  encodeCompactionRequest,
  encodeDeleteRangeRequest,
  encodePutRequest,
} from '../../support/member/kv-requests.ts';
import type { Some } from '../choices.ts';
import type { MaintenanceClients } from '../clients/maintenance-clients.ts';
import type { Cluster } from '../cluster.ts';
import { carryOut } from '../faults/faults.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { recover, recoveryMs } from './recovery.ts';

const rounds = 4;
/** The keys of this trial, and the size of their values. Each may need several pages. */
const keysMax = 60;
const valueBytesMax = 5_000;
/** A member that has missed this many writes needs a new database to catch up. */
const writesToLag = 130;
/** After a leader has sent its database, it keeps all of its log for so long. */
const keptMs = 31_000;
/** How long a member is cut off that is to get a new database, and when it has it at the latest. */
const cutOffMs = 100;
const replacedMs = 2_500;
/** How long clients write during a defragmentation, and the longest pause between two writes. */
const writes = 40;
const gapMaxMs = 6;
/** How long a slow disk takes for a sync, how often clients ask meanwhile, and which of these requests are for a defragmentation. */
const busySyncMaxMs = 400;
const busyGapMs = 25;
const defragmentOneIn = 6;
/** The most steps of a defragmentation before its process ends. */
const stepsMax = 60;

/**
 * `replacing`: a member that is up gets another database. `writing`: clients write and save while a member defragments. `falling`: a process
 * ends during a defragmentation, and the next one defragments again.
 */
type Situation = 'replacing' | 'writing' | 'falling';
const situations: Some<Situation> = ['replacing', 'replacing', 'writing', 'writing', 'falling'];

export async function tryMaintenance(cluster: Cluster, clients: MaintenanceClients, random: Random): Promise<void> {
  clients.watch();
  for (let left = rounds; left > 0 && cluster.checks.violation === null; left--)
    await new Round(cluster, clients, random).run();
  if (cluster.checks.violation === null) await new Round(cluster, clients, random).replaceBusy();
}

class Round {
  readonly #cluster: Cluster;
  readonly #clients: MaintenanceClients;
  readonly #random: Random;

  constructor(cluster: Cluster, clients: MaintenanceClients, random: Random) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#random = random;
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const situation = situations[this.#random.below(situations.length)] ?? situations[0];
    const others = cluster.memberMachines().filter((machine) => machine !== cluster.leader());
    const machine = oneOf(others, this.#random);
    if (machine === undefined) return;
    cluster.tell(machine, () => `maintenance: ${situation}`);
    await this.#fill();
    if (this.#random.below(2) === 0) await this.#restart(machine);
    if (situation === 'replacing') await this.#replace(machine);
    else if (situation === 'writing') await this.#write(machine);
    else await this.#fall(machine);
    await this.#settle();
    // Only the next process reads everything from the disk again.
    await this.#restart(machine);
  }

  /** Writes values of all sizes, and deletes some of them, so that there are free pages between others. */
  async #fill(): Promise<void> {
    for (let left = keysMax; left > 0; left--) this.#put();
    await this.#cluster.pass(50);
    for (let left = keysMax / 6; left > 0; left--) this.#delete();
    this.#compact();
    await this.#cluster.pass(200);
    for (const machine of this.#cluster.running()) this.#clients.ask(machine, 'hashDatabase');
    for (let left = keysMax / 6; left > 0; left--) this.#put();
    await this.#cluster.pass(50);
  }

  /** Cuts a member off until it needs the leader's database. Clients ask it for all kinds of things when that arrives. */
  async #replace(machine: Machine): Promise<void> {
    const { number: target } = machine;
    await this.#cluster.pass(keptMs);
    this.#lag();
    await this.#cluster.pass(100);
    // It takes a while to delete so many revisions.
    this.#clients.ask(machine, 'compact');
    await this.#cluster.pass(20);
    carryOut(this.#cluster, { type: 'isolate', target, ways: 'both', forMs: cutOffMs });
    this.#lag();
    await this.#cluster.pass(replacedMs);
  }

  /**
   * Lets a follower get another database while its own is in use: it may be part of a snapshot, clients read, and an operator defragments it
   * again and again. The disk of the databases is slow, so all of this takes long.
   */
  async replaceBusy(): Promise<void> {
    const cluster = this.#cluster;
    const machine = cluster.target('follower');
    if (machine === null) return;
    cluster.tell(machine, () => 'maintenance: busy');
    const slow = { syncMs: 50 + this.#random.below(busySyncMaxMs), sparesLog: true };
    await this.#fill();
    // Then records are read from the file.
    await this.#restart(machine);
    await cluster.pass(keptMs);
    machine.slowDisks.add(slow);
    this.#lag();
    await cluster.pass(20);
    carryOut(cluster, { type: 'isolate', target: machine.number, ways: 'both', forMs: cutOffMs });
    this.#lag();
    const endMs = cluster.world.nowMs + replacedMs;
    for (let count = 0; cluster.world.nowMs < endMs && cluster.checks.violation === null; count++) {
      this.#clients.ask(machine, count % defragmentOneIn === 0 ? 'defragment' : 'read');
      await cluster.pass(busyGapMs);
    }
    machine.slowDisks.delete(slow);
    await this.#settle();
    await this.#restart(machine);
  }

  #lag(): void {
    const leader = this.#cluster.leader();
    for (let left = writesToLag; left > 0 && leader !== null; left--) this.#cluster.put(leader, 'lag', `${left}`);
  }

  /** Writes and saves while a member defragments its database. */
  async #write(machine: Machine): Promise<void> {
    this.#clients.ask(machine, 'defragment');
    for (let left = writes; left > 0; left--) {
      this.#put();
      // Hashing and saving need everything to be committed.
      this.#clients.ask(machine, this.#random.below(3) === 0 ? 'save' : 'hashDatabase');
      await this.#cluster.pass(this.#random.below(gapMaxMs));
    }
  }

  async #fall(machine: Machine): Promise<void> {
    const cluster = this.#cluster;
    this.#clients.ask(machine, 'defragment');
    machine.after(this.#random.below(stepsMax), () => cluster.kill(machine, this.#random.below(3) === 0));
    await this.#cluster.pass(300);
    await this.#restart(machine);
    for (let left = keysMax / 3; left > 0; left--) this.#delete();
    this.#compact();
    await this.#cluster.pass(300);
    this.#clients.ask(machine, 'defragment');
  }

  async #restart(machine: Machine): Promise<void> {
    machine.calmDown();
    this.#cluster.kill(machine, false);
    this.#cluster.start(machine);
    await recover(this.#cluster);
  }

  /** Waits until everybody has an answer. */
  async #settle(): Promise<void> {
    const { checks, world } = this.#cluster;
    await recover(this.#cluster);
    const isOver = (): boolean => !checks.clients.isAwaited(this.#cluster.running().map(({ member }) => member));
    await this.#cluster.run(world.nowMs + recoveryMs, isOver);
    checks.verify(() => {
      if (!isOver()) throw new Violation('maintenance', `a client has no answer after ${recoveryMs} ms`);
    });
  }

  #key(): Buffer {
    return Buffer.from(`large${this.#random.below(keysMax)}`);
  }

  #put(): void {
    const value = Buffer.alloc(this.#random.below(valueBytesMax), 'v');
    this.#propose(internalField.put, encodePutRequest(putRequest.create({ key: this.#key(), value })));
  }

  #delete(): void {
    const request = { key: this.#key(), rangeEnd: new Uint8Array(0), prevKv: false };
    this.#propose(internalField.deleteRange, encodeDeleteRangeRequest(request));
  }

  #compact(): void {
    const revision = this.#cluster.leader()?.member?.store.revision ?? 1;
    this.#propose(internalField.compaction, encodeCompactionRequest({ revision, physical: false }));
  }

  #propose(field: number, request: Uint8Array): void {
    this.#cluster.leader()?.runMember((member) => member.propose(field, request, () => undefined));
  }
}
