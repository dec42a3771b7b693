/** Waits for states that nothing announces, such as those of other processes and files. */
import { setTimeout as passed } from 'node:timers/promises';

export interface UntilOptions {
  /** What is awaited, for the error. The default is the code of the question. */
  readonly what?: string | (() => string);
  /** Only ends a wait that hangs, so a busy machine must not reach it. The default is 60 s. */
  readonly withinMs?: number;
  /** The time between two questions. Asking all the time would slow down what is awaited. */
  readonly everyMs?: number;
}

/** Asks until the answer is neither false, null nor undefined, and resolves to it. Rejects when it has taken too long. */
export async function until<T>(
  ask: () => T | Promise<T>,
  { what = `${ask}`, withinMs = 60_000, everyMs = 2 }: UntilOptions = {},
): Promise<Exclude<T, false | null | undefined>> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const answer = await ask();
    if (isAnswer(answer)) return answer;
    if (performance.now() > deadline) {
      throw new Error(`not within ${withinMs / 1_000} s: ${typeof what === 'string' ? what : what()}`);
    }
    await passed(everyMs);
  }
}

function isAnswer<T>(answer: T): answer is Exclude<T, false | null | undefined> {
  return answer !== false && answer !== null && answer !== undefined;
}

/**
 * Resolves when this process has nothing left to do that changes the value, and returns it. Connections between two ends in this process
 * count as well.
 */
export async function settled<T>(value: () => T): Promise<T> {
  let last = value();
  for (let turn = 0; turn < 100; turn++) {
    await new Promise((done) => setImmediate(done));
    const current = value();
    if (current !== last) turn = 0;
    last = current;
  }
  return last;
}
