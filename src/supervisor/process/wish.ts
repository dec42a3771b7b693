/** What somebody wants of a process, until it has been carried out. Pure. */
import type { Signal, State } from './machine.ts';

/** `signal` asks the instance that runs to end. */
export type Wish =
  | { readonly type: 'stop'; readonly signal: Signal }
  /** A new instance is to run. */
  | {
      readonly type: 'run';
      readonly signal: Signal;
      /** The processes that it waits for beside its dependencies. */
      readonly also: readonly string[];
      /** The dependencies that it does not wait for. */
      readonly without: readonly string[];
      /** One of those that it waits for is down. */
      readonly isGivenUp: boolean;
    };

/** Whether somebody has stopped or killed the process, or nobody has ever asked for it. Changed files do not start such a process. */
export function isKeptDown({ state, wish }: { readonly state: State; readonly wish: Wish | null }): boolean {
  if (wish !== null) return wish.type === 'stop';
  switch (state.type) {
    case 'idle':
      return !state.retry;
    case 'stopping':
      return state.next === 'rest';
    case 'sweeping':
      return state.next === 'rest' && state.told;
    default:
      return false;
  }
}
