/**
 * Long work in steps. At each `yield`, the caller may do other work first, or give this work up with `return`. Work that holds on to
 * something releases it in a `finally`.
 */
export type Work<T> = Generator<undefined, T, undefined>;

/** Does all of the work at once. */
export function finish<T>(work: Work<T>): T {
  let step = work.next();
  while (step.done !== true) step = work.next();
  return step.value;
}

/** Ends unfinished work, so that it releases what it holds. It must not be in the middle of a step. */
export function giveUp(work: Work<unknown>): void {
  work.return(undefined);
}
