/** Describes a failure of the sweep, and writes its scenario. */
import { abridged } from '../../base/shortened.ts';
import { explain } from '../explore/cause.ts';
import type { Ran } from '../explore/confirm.ts';
import { logsIn } from '../explore/lab.ts';
import type { Finding } from '../explore/result.ts';
import type { Subject } from '../explore/subject.ts';
import { symptomsOf } from '../explore/symptom.ts';
import { freeScenarioPath, headingOf } from '../explore/write.ts';
import { actionText } from '../scenario/schedule.ts';
import { writeDerivedScenario } from '../scenario-file.ts';
import { type CallFailure, isCrash } from './confirm.ts';
import { trialClause, trialFaults } from './plan.ts';
import { sweepScenario } from './stacks.ts';

const subjectCharsMax = 60;

export interface FindingOptions {
  readonly subject: Subject;
  /** The folder for the scenarios that are found. */
  readonly out: string;
  readonly baseline: Ran;
}

/** `baseline` is the run without faults. Throws file system errors. */
export function writeCallFinding(
  action: string,
  failure: CallFailure,
  { subject, out, baseline }: FindingOptions,
): Finding {
  const { trials, check, runs, failures, evidence, result } = failure;
  const ran = {
    result,
    evidence,
    symptoms: symptomsOf(result),
    logs: evidence === null ? [] : logsIn(evidence, result),
  };
  const symptom = ran.symptoms.find((candidate) => candidate.check === check.name);
  // A busy machine can make an action miss a time limit once. It does not explain a crash or wrong data.
  const mayBeSlowness = check.kind === 'action' || check.failure?.code === 'timeout';
  const finding: Finding = {
    title: failureTitle(action, failure),
    outcome: failures > 1 || !mayBeSlowness ? 'failed' : 'inconclusive',
    check: check.name,
    detail: check.detail,
    faults: trials.map((trial) => actionText(action, trialFaults(trial))).join(', then '),
    runs,
    failures,
    repeated: failures > 1,
    takesBackData: false,
    file: freeScenarioPath(out, action),
    evidence,
    ...(symptom && explain({ trial: [], symptom, ran }, baseline, subject.scenario)),
    ...(result.calls && { calls: result.calls }),
  };
  const text = sweepScenario(subject, action, trials, { seed: result.seed, ...headingOf(finding, subject) });
  writeDerivedScenario(finding.file, text, subject);
  return finding;
}

function failureTitle(action: string, { check, trials, result }: CallFailure): string {
  const hitNumbers = result.calls?.calls.flatMap(({ fault, number }) => (fault ? number : []));
  const [trial, another] = trials;
  const cause =
    trial === undefined || another !== undefined
      ? `after ${trials.length} runs of ${action} with a failed call`
      : `when ${trialClause(action, trial, hitNumbers)}`;
  const subject = abridged(
    (check.subject ?? check.name).replace(/^\.\/|^https?:\/\/[^/]+(\/[^?$]+).*/, '$1').replace(/\s+/g, ' '),
    subjectCharsMax,
  );
  if (isCrash(check)) return `${subject} crashes ${cause}`;
  if (check.kind === 'action') return `${subject} ${check.code === 'hangs' ? 'hangs' : 'stops working'} ${cause}`;
  return `${subject} fails ${cause}`;
}
