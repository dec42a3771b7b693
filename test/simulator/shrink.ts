/** Finds a shorter scenario with the same violation: with fewer faults, and nothing after the violation. */
import { runScenario } from './run.ts';
import type { Scenario } from './scenario.ts';

export async function shrink(scenario: Scenario, check: string, print: (line: string) => void): Promise<Scenario> {
  const fails = async (candidate: Scenario): Promise<boolean> =>
    (await runScenario(candidate)).violation?.check === check;
  let best = scenario;
  let runs = 0;
  const attempt = async (candidate: Scenario): Promise<boolean> => {
    runs++;
    if (!(await fails(candidate))) return false;
    best = candidate;
    return true;
  };
  const { tookMs } = await runScenario(scenario);
  if (tookMs < scenario.durationMs) await attempt({ ...scenario, durationMs: Math.ceil(tookMs) + 1 });
  // First halves of the faults are removed, then quarters, and finally single ones, until none can be removed.
  for (let size = Math.ceil(best.faults.length / 2); size >= 1;) {
    const before = best.faults.length;
    for (let at = 0; at < best.faults.length;) {
      const faults = [...best.faults.slice(0, at), ...best.faults.slice(at + size)];
      if (!(await attempt({ ...best, faults }))) at += size;
    }
    if (size > 1) size = Math.ceil(size / 2);
    else if (best.faults.length === before) break;
  }
  print(`${scenario.faults.length} faults are ${best.faults.length} after ${runs} runs`);
  return best;
}
