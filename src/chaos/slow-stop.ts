/** A cancelled job has seconds to live, so its report cannot wait for processes that are slow to stop. */
import { pause, timers } from '../base/async/pause.ts';

/** Most runs have stopped by then, and their report has all of their output. */
const stopMaxMs = 1_500;

/** Resolves to true if `running` is still pending shortly after `interrupted` has aborted, and to false once it settles. */
export async function isSlowToStop(
  running: Promise<unknown>,
  interrupted: AbortSignal,
  clock = timers,
): Promise<boolean> {
  const settled = new AbortController();
  const settle = () => settled.abort();
  running.then(settle, settle);
  const woken = AbortSignal.any([settled.signal, interrupted]);
  if (!woken.aborted) await new Promise((resolve) => woken.addEventListener('abort', resolve));
  await pause(stopMaxMs, settled.signal, clock);
  return !settled.signal.aborted;
}
