/**
 * Accounts for the failed checks of all runs of a search. Pure.
 *
 * The lab records each run here, whatever the run was for. Code that shows a failure to the user marks its run as
 * reported. A failure that is left over prevents a pass, so a new kind of run cannot lose a violation. For example, the
 * run that lists file calls is not a trial, and nothing repeats that run. If that run loses a write, the search is
 * inconclusive.
 */
import type { Purpose, Ran } from './lab.ts';
import type { Finding } from './result.ts';
import { sightedSymptoms } from './sighted-symptoms.ts';
import type { Symptom } from './symptom.ts';

type Findings = readonly Pick<Finding, 'check' | 'isNote'>[];

export interface Violation {
  readonly ran: Ran;
  readonly symptom: Symptom;
}

export class Violations {
  readonly #failedRuns = new Map<Ran, Purpose>();
  readonly #reportedRuns = new Set<Ran>();

  record(ran: Ran, purpose: Purpose): void {
    if (ran.symptoms.length > 0) this.#failedRuns.set(ran, purpose);
  }

  /** The caller promises that the result of the search shows the `sightedSymptoms` of this run. */
  markReported(ran: Ran): void {
    this.#reportedRuns.add(ran);
  }

  /** Describes all failed checks of these runs, and forgets the runs. The caller must show the texts. */
  take(runs: readonly Ran[]): readonly string[] {
    for (const ran of runs) this.#failedRuns.delete(ran);
    return violationTexts(violationsOf(runs));
  }

  /** Describes the failed checks that nothing else reports, each once. Any such check prevents a pass. */
  unreported(findings: Findings): readonly string[] {
    const reported = [...this.#reportedRuns].flatMap(({ symptoms }) => sightedSymptoms(symptoms));
    const repeatsReported = ({ symptoms }: Ran) =>
      symptoms.some(({ key, check }) => reported.some((other) => other.key === key || other.check === check));
    const runs = [...this.#failedRuns]
      .filter(([ran, purpose]) => !this.#reportedRuns.has(ran) && !(purpose === 'repetition' && repeatsReported(ran)))
      .map(([ran]) => ran);

    // A note excuses a check only under its own faults.
    const failing = findings.filter(({ isNote }) => !isNote);
    const firsts = violationsOf(runs).filter(({ ran, symptom }) => symptom === ran.symptoms[0]);
    return violationTexts(notAmong(firsts, failing));
  }

  /**
   * Describes the safety checks that have failed only beside another check, such as a lost write beside a stale read.
   * The checks of one history get only one finding.
   */
  secondary(findings: Findings): readonly string[] {
    const later = violationsOf([...this.#failedRuns.keys()]).filter(({ ran, symptom }) => symptom !== ran.symptoms[0]);
    return violationTexts(notAmong(later, findings).filter(({ symptom }) => isAboutSafety(symptom)));
  }
}

export function violationsOf(runs: readonly Ran[]): readonly Violation[] {
  return runs.flatMap((ran) => ran.symptoms.map((symptom) => ({ ran, symptom })));
}

/** Describes the first violation of each check. */
function violationTexts(violations: readonly Violation[]): readonly string[] {
  const texts = new Map<string, string>();
  for (const { ran, symptom } of violations) {
    const where = ran.evidence === null ? '' : ` (${ran.evidence})`;
    if (!texts.has(symptom.check))
      texts.set(symptom.check, `the check "${symptom.check}" has failed${where}: ${symptom.detail}`);
  }
  return [...texts.values()];
}

function notAmong(violations: readonly Violation[], findings: Findings): readonly Violation[] {
  return violations.filter(({ symptom }) => !findings.some(({ check }) => check === symptom.check));
}

function isAboutSafety({ kind, code }: Symptom): boolean {
  return kind === 'history' ? code !== 'write-gap' : kind === 'one-leader' || kind === 'terms' || kind === 'assertion';
}
