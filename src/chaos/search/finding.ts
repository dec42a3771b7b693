/** Turns a failure into the finding that the user reads, and decides whether the finding fails the search. Pure. */

import { answersLine } from '../scenario/answers.ts';
import { fixOf } from './fix.ts';
import type { Failure, Phase } from './phase.ts';
import type { Finding } from './result.ts';
import type { Symptom } from './symptom.ts';

/** `fileOf` returns the path for a scenario with this name. */
export function findingOf(failure: Failure, phase: Phase, fileOf: (name: string) => string): Finding {
  const { trial, symptom, ran, runs, failures, isRepeated, inconclusiveRuns, confirmedBy } = failure;
  const fix = fixOf(failure, phase);
  const { check, detail, writes, race } = symptom;
  const { name, ...text } = phase.wording.explain(failure);
  return {
    ...text,
    ...(fix && { fix }),
    outcome: isRepeated || confirmedBy !== undefined || !mayBeSlowness(symptom) ? 'failed' : 'inconclusive',
    severity: symptom.severity,
    check,
    detail,
    faults: phase.wording.describe(trial).faults,
    runs,
    failures,
    repeated: isRepeated,
    ...(inconclusiveRuns !== undefined && { inconclusiveRuns }),
    ...(confirmedBy !== undefined && { confirmedBy }),
    file: fileOf(name),
    evidence: ran.evidence,
    ...(race && { race }),
    ...(writes && { writes, accept: answersLine(writes.answers) }),
    ...(ran.result.calls && { calls: ran.result.calls }),
  };
}

/**
 * A busy machine can make an application miss a time limit once. A busy machine does not explain a crash or wrong data.
 */
function mayBeSlowness({ type, kind, failure, isCertain }: Symptom): boolean {
  if (isCertain) return false;
  return (
    type === 'outage' ||
    type === 'recovery' ||
    kind === 'action' ||
    kind === 'atomic' ||
    kind === 'race' ||
    failure?.code === 'timeout'
  );
}
