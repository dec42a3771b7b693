/**
 * Checks that at most one live lease holds a lock, or leads an election. Only one place of a queue is the first. So it suffices that a client
 * is told of its win only if its place was the first, and that the place then stays until the client gives it up or its lease ends.
 */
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
    const model = this.#model;
    const key = this.keyOf(lease);
    const from = model.after(Math.min(committedIndex, model.appliedIndex)).revision;
    for (let revision = model.keys.newest; revision >= from; revision--) {
      const own = model.keys.at(key, revision)?.createRevision;
      const queue = model.keys.range(`${this.#name}/`, `${this.#name}0`, revision);
      if (own !== undefined && queue.every(({ version }) => version.createRevision >= own)) return own;
    }
    throw new Violation('locks', `${key} gets the lock, although it has not been the first since revision ${from}`);
  }

  /** Checks that a winner still has its place, before it gives it up. */
  held(lease: bigint, createRevision: number): void {
    const { keys } = this.#model;
    const key = this.keyOf(lease);
    if (this.#model.hasLease(lease) && keys.at(key, keys.newest)?.createRevision !== createRevision)
      throw new Violation('locks', `${key} was deleted while its client held the lock`);
  }
}
