/**
 * Applies the rule of scenarios to the exits in `clusterctl test` and in the libraries: an exit passes if the restart
 * policy has brought the process back, unless the process keeps crashing.
 */

import { asHint, type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import type { Span } from '../../result/result.ts';
import { pause } from '../waits.ts';
import { crashGraceMs, isCrashLoop, stabilityPollMs, stabilityTimeoutMs } from './crash-loop.ts';
import { type Crashes, taskAdvice } from './crashes.ts';

export interface TestEnd {
  readonly clock: Clock;
  /** Ends the wait. */
  readonly signal: AbortSignal;
  /** Returns the faults so far. An active fault lasts until now. */
  faults(): readonly Span[];
  /**
   * Whether to watch a process that has crashed since the last heal until the process stays up or loops, as a scenario
   * does. Watching takes 5 s or more, so a test waits only if the warning would fail the test.
   */
  readonly awaitsRestarts: boolean;
  /** Is called once, with the first process that is watched. */
  readonly onWait?: ((name: string) => void) | undefined;
}

/**
 * Resolves to an item for each process whose exits would not pass a scenario, and forgets the exits so far. An exit with
 * 0 before the first fault is only a hint, because the process is probably a task.
 */
export async function crashesOfTest(
  crashes: Pick<Crashes, 'restarts' | 'takeChecks' | 'takeEarlyExits'>,
  end: TestEnd,
): Promise<readonly Qualifier[]> {
  const looping = await loopingProcesses(crashes, end);
  const failures = (await crashes.takeChecks()).flatMap(({ outcome, subject = '', detail }) => {
    if (outcome === 'failed') return detail;
    return looping.includes(subject) ? `${subject} keeps crashing without a fault: ${detail}` : [];
  });
  const early = crashes.takeEarlyExits().map((name) => `${name} exited with code 0 before any fault: ${taskAdvice}`);
  return [...qualifiersOf('crash', failures), ...qualifiersOf('crash', early).map(asHint)];
}

async function loopingProcesses(
  crashes: Pick<Crashes, 'restarts'>,
  { clock, signal, faults, awaitsRestarts, onWait }: TestEnd,
): Promise<readonly string[]> {
  const endMs = clock.monotonicMs();
  // The grace period is for what a fault leaves behind, such as a lock that has to expire.
  const graceMs = faults().length === 0 ? 0 : crashGraceMs;
  for (let isFirst = true; ; isFirst = false) {
    const unstable = (await crashes.restarts(faults())).filter(
      ({ uptimeMs, requiredMs, lives, healMs }) => uptimeMs < requiredMs && lives.some(({ toMs }) => toMs > healMs),
    );
    const isOverdue = clock.monotonicMs() > endMs + stabilityTimeoutMs;
    const looping = unstable.filter(
      ({ lives, healMs }) => isOverdue || isCrashLoop(lives, healMs, awaitsRestarts ? endMs : healMs, graceMs),
    );
    const [watched] = unstable;
    if (watched === undefined || looping.length > 0 || !awaitsRestarts || signal.aborted)
      return looping.map(({ name }) => name);

    if (isFirst) onWait?.(watched.name);
    await pause(stabilityPollMs, signal, clock);
  }
}
