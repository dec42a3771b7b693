/**
 * The clients of a simulated cluster. They write, read, and compare and swap a few keys, hold and release leases, and compact, at any
 * member that accepts calls. Some give up, and try again at another member. Every answer is checked.
 */

import type { Random } from '../../../src/base/ports.ts';
import type { RequestOp } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { alarmAction, alarmType } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import type { Burst, ClientHabits, RequestPlan } from '../choices.ts';
import type { Cluster } from '../cluster.ts';
import { flawsOf } from '../model/request-flaws.ts';
import type { Scenario } from '../scenario.ts';
import type { Machine } from '../world/machine.ts';
import { type Attempt, anyServer, hurry, type Request } from './channel.ts';
import { callOf, read, readInChunks, refused, type WritePath, write } from './checked-calls.ts';
import { LeaseClients } from './lease-clients.ts';
import { type KnownCluster, Requests } from './requests.ts';
import { RetryingClient } from './retrying-client.ts';

const allKeys = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

/** How often clients read at a member soon after a burst, and for how long. */
const looksAfter = 2;
const looksMs = 100;

/** The reads that come alone, at any time. No write that follows helps them on. */
const loneReads = 8;

/** The requests that come while a member stops or installs a snapshot, and within which time. */
const upheavalRequests = 10;
const upheavalMs = 200;

/** One client in this many is in a hurry. It gives up while a long read is under way, or while a write is. */
const hurriedOneIn = 10;
const readTimeoutMaxMs = 150;
const writeTimeoutMaxMs = 2_000;

/** When clients try again that have reached no member. */
const waitMs = 100;

export class Clients {
  /** The number of requests so far. */
  requests = 0;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #plan: RequestPlan;
  readonly #habits: ClientHabits;
  readonly #texts: Requests;
  readonly #leases: LeaseClients;
  readonly #retrying: RetryingClient;
  #isStopped = false;

  constructor(
    cluster: Cluster,
    random: Random,
    { requests, habits, keys }: Pick<Scenario, 'requests' | 'habits' | 'keys'>,
  ) {
    this.#cluster = cluster;
    this.#plan = requests;
    this.#habits = habits;
    this.#random = random;
    this.#texts = new Requests(random, keys);
    this.#retrying = new RetryingClient(cluster, random);
    this.#leases = new LeaseClients(cluster, random, habits.lateRenewals, (attempt, machine) =>
      this.#try(writeTimeoutMaxMs, attempt, machine),
    );
  }

  /** Starts bursts of simultaneous requests, and a few single ones. */
  begin(durationMs: number): void {
    const plan = this.#plan;
    const { world, onUpheaval } = this.#cluster;
    if ('bursts' in plan) for (const burst of plan.bursts) world.after(burst.atMs, () => this.#burst(burst));
    else this.#beginEndless(plan);
    for (let count = loneReads; count > 0; count--)
      world.after(this.#random.below(durationMs), () => this.#read(this.#anyMachine(), false));
    onUpheaval.add((machine) => {
      for (let count = upheavalRequests; count > 0 && !this.#isStopped; count--)
        world.after(this.#random.below(upheavalMs), () => {
          const asked = count % 2 === 0 && machine.services?.isOpen === true ? machine : this.#anyMachine();
          this.#request(asked, 0);
        });
    });
  }

  #burst(burst: Burst): void {
    if (this.#isStopped) return;
    const machine = this.#anyMachine();
    // While no member can be reached, clients wait.
    if (machine === undefined) {
      this.#cluster.world.after(waitMs, () => this.#burst(burst));
      return;
    }
    for (let count = burst.requests; count > 0; count--) this.#request(burst.isAtOne ? machine : this.#anyMachine());
    // These come while the member applies what was written, maybe in the middle of a long entry.
    for (let count = looksAfter; count > 0; count--)
      this.#cluster.world.after(this.#random.below(looksMs), () => this.#read(machine, true));
    this.#afterBurst();
  }

  #beginEndless({ burstMax, gapMaxMs }: { readonly burstMax: number; readonly gapMaxMs: number }): void {
    const { world } = this.#cluster;
    const burst = (): void => {
      if (this.#isStopped) return;
      for (let count = 1 + this.#random.below(burstMax); count > 0; count--) this.#request(this.#anyMachine());
      this.#afterBurst();
      world.after(1 + this.#random.below(gapMaxMs), burst);
    };
    world.after(0, burst);
  }

  #afterBurst(): void {
    if (this.#random.below(3) === 0) this.#cluster.disarm();
    for (const join of this.#cluster.onBurst) join();
  }

  stop(): void {
    this.#isStopped = true;
    this.#retrying.isStopped = true;
  }

  #anyMachine(last: Machine | null = null): Machine | undefined {
    return anyServer(this.#cluster, this.#random, last);
  }

  #request(machine: Machine | undefined, extraReads = this.#habits.extraReads): void {
    if (machine === undefined) return;
    const texts = this.#texts;
    const known = this.#known(machine);
    const action = this.#random.below(200 + extraReads);
    if (action < 65) this.#change(machine, () => ({ type: 'put', request: texts.put(known) }));
    else if (action < 80) this.#change(machine, () => ({ type: 'deleteRange', request: texts.delete() }));
    else if (action < 120) this.#change(machine, () => ({ type: 'txn', request: texts.txn(known) }));
    else if (action < 172) this.#read(machine, action >= 160);
    else if (action < 179) {
      const revision = Math.max(1, known.revision + 1 - this.#random.below(this.#random.below(2) === 0 ? 4 : 20));
      this.#write(machine, '/etcdserverpb.KV/Compact', { revision });
    } else if (action < 180) {
      // Until these alarms are disarmed, the cluster believes that it is out of space.
      for (const { memberId } of [machine, this.#anyMachine() ?? machine]) {
        const alarm = { action: alarmAction.activate, memberId, alarm: alarmType.noSpace };
        this.#write(machine, '/etcdserverpb.Maintenance/Alarm', alarm);
      }
      this.#write(machine, '/etcdserverpb.Maintenance/Alarm', {
        action: alarmAction.get,
        alarm: this.#random.below(3),
      });
    } else if (action < 200) this.#leases.act(machine);
    else this.#read(machine, action % 2 === 0);
  }

  /** Reads all keys at a machine as they were this many revisions ago, even after `stop`. */
  lookBack(machine: Machine, revisions: number): void {
    if (machine.member === null) return;
    const { revision, compactRevision } = machine.member.store;
    const earlier = Math.max(1, compactRevision, revision - revisions);
    read(this.#cluster, machine, rangeRequest.create({ ...allKeys, revision: earlier, serializable: true }));
  }

  #known({ services }: Machine): KnownCluster {
    const { keys } = this.#cluster.checks.model;
    const revision = services?.member.store.revision ?? 1;
    return { revision, leases: this.#leases.ids, at: (key) => keys.at(key, revision) };
  }

  #read(first: Machine | undefined, serializable: boolean): void {
    if (first === undefined) return;
    const known = this.#known(first);
    const texts = this.#texts;
    const op = this.#flawless(first, () =>
      this.#random.below(4) === 0
        ? { type: 'txn', request: texts.readTxn(known, serializable) }
        : { type: 'range', request: texts.range(known, serializable) },
    );
    const inChunks = first.services?.member.release.hasRangeStream === true && this.#random.below(2) === 0;
    const attempt: Attempt = (machine, options, done) => {
      if (inChunks && op.type === 'range') readInChunks(this.#cluster, machine, op.request, options, done);
      else read(this.#cluster, machine, op.request, options, done);
    };
    this.#try(readTimeoutMaxMs, attempt, first);
  }

  #change(first: Machine, draw: () => RequestOp & { readonly type: 'put' | 'deleteRange' | 'txn' }): void {
    const { path, request } = callOf(this.#flawless(first, draw));
    if (path !== '/etcdserverpb.KV/Range') this.#write(first, path, request);
  }

  /** Draws requests until one has no flaw, and returns that. The machine must refuse the others. */
  #flawless<Op extends Exclude<RequestOp, { readonly type: 'none' }>>(machine: Machine, draw: () => Op): Op {
    for (;;) {
      const op = draw();
      const flaws = flawsOf(op);
      if (flaws.length === 0) return op;
      if (!this.#isStopped) refused(this.#cluster, machine, op, flaws);
    }
  }

  #write<Path extends WritePath>(first: Machine, path: Path, request: Request<Path>): void {
    const attempt: Attempt = (machine, options, done) =>
      write(this.#cluster, machine, path, request, options, (reply) => {
        done(reply);
        // After a change was acknowledged, another member must show it immediately.
        if (reply?.outcome.ok === true && this.#random.below(this.#habits.lookOneIn) === 0)
          this.#read(this.#anyMachine(machine), false);
      });
    this.#try(writeTimeoutMaxMs, attempt, first);
  }

  /** Makes a call with the product's client. If that gets no answer, every second application calls again, at another member. */
  #try(timeoutMaxMs: number, attempt: Attempt, machine = this.#anyMachine()): void {
    if (machine === undefined || this.#isStopped) return;
    this.requests++;
    this.#retrying.callOf(attempt)(machine, hurry(this.#random, hurriedOneIn, timeoutMaxMs), (reply) => {
      if (reply === null && this.#random.below(2) === 0) this.#try(timeoutMaxMs, attempt, this.#anyMachine(machine));
    });
  }
}
