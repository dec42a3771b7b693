/**
 * Checks that at most one live lease holds a lock, or leads an election. Only one place of a queue is the first. So it suffices that a client
 * is told of its win only if its place was the first, and that the place then stays until the client gives it up or its lease ends.
 */
import type { KeyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { type NamedVersion, textOf } from '../model/key-history.ts';
import type { StateModel } from '../model/state-model.ts';
import { Violation } from '../violation.ts';
import type { Asked } from './client-checks.ts';

export class LockChecks {
  readonly #model: StateModel;
  readonly #name: string;

  constructor(model: StateModel, name: string) {
    this.#model = model;
    this.#name = name;
  }

  keyOf(lease: bigint): string {
    return `${this.#name}/${lease.toString(16)}`;
  }

  /** Checks a win: the place was the first at some moment of the call. Returns the revision at which it was created. */
  won(lease: bigint, { committedIndex }: Asked): number {
    const key = this.keyOf(lease);
    const own = this.#firstsSince(committedIndex).findLast((first) => first?.key === key);
    if (own !== undefined) return own.version.createRevision;
    throw new Violation(
      'locks',
      `${key} gets the lock, although it has not been the first since entry ${committedIndex}`,
    );
  }

  /** Checks who a client is told leads, or that nobody does: this was so at some moment since an entry. */
  told(leader: KeyValue | null, sinceIndex: number): void {
    const told = leader === null ? 'nobody' : `${textOf(leader.key)} at ${leader.modRevision}`;
    const firsts = this.#firstsSince(sinceIndex).map((one) =>
      one === undefined ? 'nobody' : `${one.key} at ${one.version.modRevision}`,
    );
    if (!firsts.includes(told))
      throw new Violation('locks', `a client is told that ${told} leads, not ${firsts.at(-1)}`);
  }

  /** Checks that a proclamation is written if it succeeds, and is refused only if the place is lost. `revision` is null if it is refused. */
  proclaimed(lease: bigint, createRevision: number, value: string, revision: number | null): void {
    const { keys } = this.#model;
    const key = this.keyOf(lease);
    const version = keys.at(key, revision ?? keys.newest);
    const hasPlace = version?.createRevision === createRevision;
    if (revision === null ? hasPlace : !hasPlace || version.value !== value)
      throw new Violation(
        'locks',
        `${key} has ${version?.value}, after ${value} was ${revision === null ? 'refused' : 'proclaimed'}`,
      );
  }

  /** Returns the first place of the queue, if any, at each revision since an entry. */
  #firstsSince(index: number): (NamedVersion | undefined)[] {
    const model = this.#model;
    const from = model.after(Math.min(index, model.appliedIndex)).revision;
    return Array.from({ length: model.keys.newest - from + 1 }, (_, later) =>
      model.keys
        .range(`${this.#name}/`, `${this.#name}0`, from + later)
        .sort((a, b) => a.version.createRevision - b.version.createRevision)
        .at(0),
    );
  }

  /** Checks that a winner still has its place, before it gives it up. */
  held(lease: bigint, createRevision: number): void {
    const { keys } = this.#model;
    const key = this.keyOf(lease);
    if (this.#model.hasLease(lease) && keys.at(key, keys.newest)?.createRevision !== createRevision)
      throw new Violation('locks', `${key} was deleted while its client held the lock`);
  }
}
