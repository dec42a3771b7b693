/**
 * Operators and their scripts. They compact and wait until that is done, compare hashes, save and defragment databases, and give up reading
 * many keys. Every such request must be answered, also if the member gets another database from its leader meanwhile. Only then may it fail.
 */

import type { Random } from '../../../src/base/ports.ts';
import type { Result } from '../../../src/base/result.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import { encodeCompactionRequest } from '../../support/member/kv-requests.ts';
import type { Asked } from '../checks/client-checks.ts';
import type { Some } from '../choices.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { read } from './checked-calls.ts';
import { numbered } from './request-number.ts';
import { openSaved } from './saved-database.ts';

/** The longest time between a request's failure and the arrival of the database that caused it. */
const replacementMs = 15_000;
/** How soon clients give up reading. */
const waitMaxMs = 60;
/** How many requests a member gets at most until another database is in place, and the longest time between two of them. */
const requestsMeanwhile = 40;
const meanwhileGapMs = 10;

const allKeys = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

export type Chore = 'compact' | 'hashKeys' | 'hashDatabase' | 'save' | 'read' | 'defragment';
const chores: Some<Chore> = ['compact', 'hashKeys', 'hashDatabase', 'save', 'read', 'read', 'defragment'];

export class MaintenanceClients {
  readonly #cluster: Cluster;
  readonly #random: Random;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Asks now and then until `endMs`. */
  begin(endMs: number, gapMaxMs: number): void {
    const { world } = this.#cluster;
    const next = (): void => {
      if (world.nowMs >= endMs) return;
      const machine = oneOf(this.#cluster.running(), this.#random);
      if (machine !== undefined) this.askAnything(machine);
      world.after(this.#random.below(gapMaxMs), next);
    };
    world.after(this.#random.below(gapMaxMs), next);
    this.watch();
  }

  /** Asks members from now on that are about to get another database, until the cluster is healed. */
  watch(): void {
    this.#cluster.sent.add(this.#sending);
  }

  /** Asks members that are about to lose their state. */
  readonly #sending = (_: Machine, { type, to }: Message): void => {
    const machine = this.#cluster.machines.find(({ memberId }) => memberId === to);
    if (type !== messageType.snap || machine === undefined) return;
    const state = machine.member?.appliedState;
    let left = requestsMeanwhile;
    const next = (): void => {
      if (left-- === 0 || machine.member?.appliedState !== state) return;
      this.ask(machine, this.#random.below(2) === 0 ? 'hashKeys' : 'read');
      this.#cluster.world.after(this.#random.below(meanwhileGapMs), next);
    };
    next();
  };

  askAnything(machine: Machine): void {
    this.ask(machine, chores[this.#random.below(chores.length)] ?? chores[0]);
  }

  ask(machine: Machine, chore: Chore): void {
    const { checks, world } = this.#cluster;
    if (chore === 'read') {
      this.#read(machine);
      return;
    }
    machine.runMember((member) => {
      const asked = checks.clients.ask(world.nowMs, member);
      this.#cluster.tell(machine, () => `is asked to ${chore}`);
      switch (chore) {
        case 'compact':
          this.#compact(machine, member, asked);
          return;
        case 'hashKeys':
          this.#hashKeys(machine, member, asked);
          return;
        case 'hashDatabase':
          member.hash(this.#answered(machine, member, asked));
          return;
        case 'save':
          void this.#save(machine, member, asked);
          return;
        case 'defragment':
          void member.defragment().then(this.#answered(machine, member, asked));
      }
    });
  }

  /** Returns what must be called with the answer. */
  #answered(
    machine: Machine,
    member: LocalMember,
    asked: Asked,
  ): (outcome: Result<unknown, { readonly message: string }>) => void {
    const failed = this.#failed(machine, member);
    return (outcome) => {
      this.#cluster.checks.clients.settled(asked);
      if (!outcome.ok) failed(outcome.error.message);
    };
  }

  /**
   * Returns what must be called if a request fails that is made now. It may fail only because another database takes the place of the
   * member's, because the member stops, or because the disk was made to fail.
   */
  #failed(machine: Machine, member: LocalMember): (problem: string) => void {
    const { checks, world } = this.#cluster;
    const state = member.appliedState;
    return (problem) => {
      if (problem.includes('injected failure')) return;
      world.after(replacementMs, () =>
        checks.verify(() => {
          if (machine.member === member && !machine.isPaused && member.appliedState === state)
            throw new Violation('maintenance', `${machine.name} fails: ${problem}`);
        }),
      );
    };
  }

  /** Compacts, and waits until the old revisions are deleted. */
  #compact({ name }: Machine, member: LocalMember, asked: Asked): void {
    const { checks } = this.#cluster;
    const revision = Math.max(1, member.store.revision - this.#random.below(10));
    const request = numbered(encodeCompactionRequest({ revision, physical: true }), asked.number);
    member.propose(internalField.compaction, request, (outcome) => {
      if (!outcome.ok || outcome.value.type !== 'compaction') {
        checks.clients.settled(asked);
        return;
      }
      outcome.value.physical.then(
        () => {
          checks.clients.settled(asked);
          checks.verify(() => checks.states.compacted(member.appliedState, revision, name));
        },
        () => checks.clients.settled(asked),
      );
    });
  }

  #hashKeys(machine: Machine, member: LocalMember, asked: Asked): void {
    const { checks } = this.#cluster;
    const answered = this.#answered(machine, member, asked);
    member.hashKv(0, (outcome) => {
      answered(outcome);
      if (outcome.ok) this.#cluster.compare(member, () => checks.states.hashed(outcome.value, machine.name));
    });
  }

  /** Reads all keys, but often gives up in the middle. */
  #read(machine: Machine): void {
    const { member } = machine;
    if (member === null) return;
    const failed = this.#failed(machine, member);
    const timeoutMs = this.#random.below(2) === 0 ? this.#random.below(waitMaxMs) : undefined;
    read(this.#cluster, machine, rangeRequest.create({ ...allKeys, serializable: true }), { timeoutMs }, (reply) => {
      if (reply?.outcome.ok === false) failed(reply.outcome.error.message);
    });
  }

  /** Saves the database like `etcdctl snapshot save`. It must hold everything that the member had applied. */
  async #save(machine: Machine, member: LocalMember, asked: Asked): Promise<void> {
    const { checks, world } = this.#cluster;
    const answered = this.#answered(machine, member, asked);
    const { index } = member.appliedState.applied;
    const pieces: Uint8Array[] = [];
    try {
      const snapshot = await member.snapshot();
      try {
        for await (const piece of snapshot.chunks()) pieces.push(piece);
      } finally {
        snapshot.release();
      }
    } catch (error) {
      answered({ ok: false, error: { message: String(error) } });
      return;
    }
    answered({ ok: true, value: null });
    if (machine.config === null) return;
    const who = `what ${machine.name} saved`;
    try {
      const state = await openSaved(Buffer.concat(pieces), member.clusterId, machine.config, world);
      this.#cluster.compare(member, () => {
        if (state.applied.index < index)
          throw new Violation('saved databases', `${who} ends with entry ${state.applied.index}, not ${index}`);
        checks.states.check(state, who);
      });
    } catch (error) {
      checks.verify(() => {
        throw error;
      });
    }
  }
}
