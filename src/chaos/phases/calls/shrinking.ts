/** Groups the failures under faults at calls, and tells leaks from rate limits. Pure. */

import { causeKey } from '../../result/write-comparison.ts';
import { cleanExecutions } from '../../runner/actions/learn.ts';
import { failureWords } from '../../runner/actions/recheck.ts';
import type { Control, Failure, Shrinking, Sighting } from '../../search/phase.ts';
import type { Symptom } from '../../search/symptom.ts';
import { leakRepetitions } from '../../search/timing.ts';
import type { CallMove, CallTrial } from './plan.ts';
import { runsOf } from './plan.ts';

export function callShrinking(action: string): Shrinking<CallMove> {
  return {
    /** The missing or doubled writes tell bugs apart, or else the words of the user's check, or else the server. */
    causesOf({ key, writes, code, failure }: Symptom, trial: CallTrial): readonly [string] {
      if (writes !== undefined) return [causeKey(writes, code === 'done-twice')];
      const words = code === 'expectation-unmet' && failure !== undefined ? failureWords(failure) : [];
      const telling = new Set(words.filter((word) => !['', 'succeeded', 'failed'].includes(word)));
      return [`${key} ${[...telling].join(' ') || trial.at(-1)?.faults.at(-1)?.site.call.server}`];
    },

    /** An action that stops working only after several trials may leak something in each. */
    amplified({ symptom, trial: [move] }: Sighting<CallMove>): CallTrial | null {
      return symptom.kind === 'action' && move?.times === 1 ? [{ ...move, times: leakRepetitions }] : null;
    },

    /** Or it may have run into a rate limit. */
    control({ symptom, trial }: Failure<CallMove>): Control<CallMove> | null {
      if (symptom.kind !== 'action' || runsOf(trial) < 2) return null;
      // Beside the executions that learn the calls, each execution under a fault is followed by one without.
      const times = 2 * (1 + cleanExecutions + runsOf(trial));
      return {
        trial: [{ faults: [], times, waitMs: 0 }],
        problem: (detail) =>
          `${action} cannot be repeated ${times} times: it ${detail}: the failure is not a finding; lift rate limits and quotas for the search`,
      };
    },
  };
}
