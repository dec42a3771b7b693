/** Suspends and resumes a process many times a second. Effective when the kernel reports it as suspended. */

import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { where } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { type CommandOn, defineProcessFault, planOn } from '../model/kind.ts';
import { findProcess, type ProcessTools, processCalled, type Steps, success } from '../model/tools.ts';
import { formatShare, shareField, shareOf, targetField } from '../model/words.ts';

interface ThrottleCommand extends CommandOn<'throttle'> {
  /** The share of the time that the process gets, from 0 to 1. */
  readonly share: number;
}

/** The time in which a process runs once and stands still once. */
const periodMs = 50;
/** The periods between two scans for children outside the process group. A scan takes some milliseconds. */
const searchPeriods = 10;
/** How long a process may take to stand still. */
const timeoutMs = 5000;

export const throttle = defineProcessFault<ThrottleCommand>({
  type: 'throttle',
  usage: 'throttle NAME PERCENT',
  summary: 'Let a process run only a share of the time',
  example: 'throttle web 20%',
  operands: 'targets',
  takesAll: true,
  lasts: true,
  fields: { target: targetField, share: where(shareField, (share) => share < 1, 'less than 1') },
  parse({ operands }) {
    const target = operands.find((word) => shareOf(word) === null);
    const share = operands.map(shareOf).find((parsed) => parsed !== null) ?? null;
    return operands.length !== 2 || target === undefined || share === null || share === 1
      ? err('expected a process name and a percentage of CPU time below 100%, as in throttle leader 20%')
      : ok({ type: 'throttle', target, share });
  },
  format: ({ target, share }) => [target, formatShare(share)],
  memberOffers: (target) => [[`Throttle ${target} to 20 % of the time`, { type: 'throttle', target, share: 0.2 }]],
  samples: [[3, 'PROCESS 20%', 'PROCESS is short of CPU time']],
  harm: () => 'slows',
  requires: ['process', 'uncontained'],
  alternative: (target) => ({
    supervised: `delay 200ms --member ${target}`,
    process: `delay 200ms --member ${target}`,
  }),
  plan(command, resolver) {
    const found = resolver.running(command.target);
    if (!found.ok) return found;
    const { name, paused } = found.value;
    // The steps would resume it.
    if (paused) return err(`${name} is paused: resume it first`);
    return ok(planOn(name, command, `${name} runs for ${formatShare(command.share)} of the time`));
  },
  onProcess: 'hinders',
  isSuspending: true,
  steps: ({ command }, tools) => throttling(command, tools),
});

function throttling({ target, share }: ThrottleCommand, tools: ProcessTools): Steps {
  /**
   * Signals the current process group, which changes on restart. A paused process stays paused. A stopping process is
   * resumed and not suspended again, so that it can handle the stop signal.
   */
  const send = (signal: 'SIGSTOP' | 'SIGCONT') => {
    const process = findProcess(target, tools);
    if (process === undefined || process.paused || process.state === 'stopped') return;
    if (process.state === 'running' || signal === 'SIGCONT') process.signal(signal);
  };
  const runCycles = async (abortSignal: AbortSignal) => {
    for (let period = 1; !abortSignal.aborted; period++) {
      if (period % searchPeriods === 0) findProcess(target, tools)?.pids();
      send('SIGSTOP');
      await pause(periodMs * (1 - share), abortSignal);
      send('SIGCONT');
      await pause(periodMs * share, abortSignal);
    }
    return success;
  };
  let cycle = Promise.resolve(success);
  return {
    async begin(abortSignal) {
      const process = processCalled(target, tools);
      process.pids();
      process.signal('SIGSTOP');
      // On a busy machine, a thread may have to wait for its turn before it takes the signal.
      const isSuspended = await pollUntil(() => process.isSuspended() !== false, { timeoutMs, signal: abortSignal });
      process.signal('SIGCONT');
      if (!isSuspended)
        return err(
          `${target} was not suspended within ${timeoutMs / 1000} s: check that all its processes run as your user`,
        );
      cycle = runCycles(abortSignal);
      return success;
    },
    end: () => cycle,
  };
}
