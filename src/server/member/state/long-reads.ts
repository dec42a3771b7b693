/** Reads of many keys. They pause while others are served, and their result is that of a single moment. */
import type { Caller } from '../../../base/async/caller.ts';
import { giveUp, type Work } from '../../../base/async/work.ts';
import { err, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { KvStore } from '../../mvcc/store.ts';
import type { Slices } from './slices.ts';
import type { CurrentState } from './state.ts';

export type ReadWork<T> = (store: KvStore) => Work<Result<T, RpcError>>;

export class LongReads {
  readonly #slices: Slices;
  readonly #states: CurrentState;
  #stopped = false;

  constructor(slices: Slices, states: CurrentState) {
    this.#slices = slices;
    this.#states = states;
  }

  /** See MemberApi. */
  read<T>(begin: ReadWork<T>, caller: Caller | null, done: (outcome: Result<T, RpcError>) => void): void {
    let isDone = false;
    const onDone = (outcome: Result<T, RpcError>): void => {
      isDone = true;
      done(outcome);
    };
    const giveUpReading = this.#slices.run(this.#reading(begin), onDone, 'isolated');
    if (!isDone) caller?.tellOfCancel({ callCancelled: giveUpReading });
  }

  /** Starts again if a snapshot replaces the state meanwhile: the keys that were not read yet are gone with the old state. */
  *#reading<T>(begin: ReadWork<T>): Work<Result<T, RpcError>> {
    while (!this.#stopped) {
      const state = this.#states.current;
      const work = begin(state.store);
      try {
        while (!this.#stopped && this.#states.current === state) {
          const step = work.next();
          if (step.done === true) return step.value;
          yield;
        }
      } finally {
        giveUp(work);
      }
    }
    return err(rpcErrors.stopped);
  }

  /** Answers the reads in progress with an error. */
  stop(): void {
    this.#stopped = true;
  }
}
