/**
 * Takes each failure of a phase from its first sighting to a finding, and keeps one finding for each cause. Pure.
 *
 *   sighting     a failed check that `sighted-symptoms.ts` has chosen. The running trial is the suspect.
 *      │ a reliable finding has the same cause, or another phase is repeating it → that finding stands for the sighting
 *   draft        its scenario is saved at once, with all moves of the stack
 *      │ a reliable finding has the same fix → the draft becomes a finding without repetitions
 *      │ `confirm.ts` repeats and shrinks the moves on fresh stacks. Later sightings of the cause wait.
 *   failure      the fewest moves that fail alike, with their failure rate
 *      │ the same work fails without faults, or the shrunk failure has a known cause → the draft is withdrawn
 *   finding      the draft gets those moves, and `blame.ts` decides which trial has failed
 *
 * Moves are the faults of a trial. Two failures have the same cause if they are crashes with the same error, or if their
 * phase groups them: for example by the failed check, the kind of failure and the targets of the faults.
 *
 * Example: "kill db" and "cut db" each make the probe `page` stay down. The first sighting becomes found/page-1.yaml,
 * and fails 3 of 3 runs. The second sighting has the same cause, so both trials have failed, and both name that file.
 *
 * A finding that is not a note keeps the search from passing. `finding.ts` decides whether the finding fails the
 * search.
 */

import { err, ok, type Result } from '../../base/result.ts';
import { culpritOf } from './blame.ts';
import type { Cause, Causes, SharedFix } from './causes.ts';
import { confirm, isAsReliable, type Repeater, runsWanted, unconfirmed } from './confirm.ts';
import type { FindingList, FindingRecord } from './finding-list.ts';
import { fixOf } from './fix.ts';
import type { Ran, Script } from './lab.ts';
import type { TrialLedger, Verdict } from './ledger.ts';
import type { Entry, Failure, Sighting } from './phase.ts';
import type { Priority } from './scheduler.ts';
import { bySeverity, type Symptom } from './symptom.ts';
import type { Violations } from './violations.ts';

export interface FindingsOptions extends Pick<Repeater, 'phase' | 'hasTime'> {
  readonly ledger: TrialLedger;
  readonly list: FindingList;
  readonly causes: Causes;
  readonly violations: Violations;
  /** Runs a trial, judged as the sighting was. Resolves to null if there is no verdict. */
  repeat(trial: Failure['trial'], sighting: Sighting, priority: Priority): Promise<Ran | null>;
  /**
   * Runs the scenario of an earlier search. A live phase has no `replay`: the live stack may share data with a second
   * stack.
   */
  replay?(script: Script, priority: Priority): Promise<Ran | null>;
}

/** What has become of a sighting. */
interface Resolution {
  /** Undefined if the search has had enough findings before. */
  readonly record: FindingRecord | undefined;
  /**
   * The moves that are known or assumed to cause the failure. Null if the repetitions have not singled out any moves.
   */
  readonly moves: readonly unknown[] | null;
}

export class Findings {
  /** Why the phase cannot go on, or null. */
  problem: string | null = null;
  readonly #options: FindingsOptions;
  readonly #ledger: TrialLedger;
  readonly #list: FindingList;

  constructor(options: FindingsOptions) {
    this.#options = options;
    this.#ledger = options.ledger;
    this.#list = options.list;
  }

  /** Resolves when the blame is settled. `begun` are the trials of the stack, including the `suspect`. */
  async followUp(sighting: Sighting, suspect?: Entry, begun: readonly Entry[] = []): Promise<void> {
    const { symptom, ran } = sighting;
    this.#options.violations.markReported(ran);
    const failed = {
      outcome: 'failed',
      detail: `${symptom.check}: ${symptom.detail}`,
      evidence: ran.evidence,
    } as const;
    const settle = (entry: Entry, verdict: Verdict) => {
      if (!hasWorseFailure(entry, symptom)) this.#ledger.settle(entry, verdict);
    };
    if (suspect !== undefined) settle(suspect, { ...failed, symptom });

    const resolution = await this.#resolve(sighting);
    if (!resolution.ok) this.problem = resolution.error;
    if (suspect === undefined) return;
    if (!resolution.ok) return settle(suspect, { outcome: 'not-tried', detail: resolution.error });
    const { record, moves } = resolution.value;
    if (record === undefined) return;

    const { finding } = record;
    const nameOf = (move: unknown) => JSON.stringify(this.#options.phase.termsOf(move));
    const culprit = culpritOf({ suspect, begun, moves, nameOf });
    this.#list.addTrial(record, culprit ?? suspect);
    if (culprit === null) {
      const detail = `one or more of the ${begun.length} trials of its stack have caused ${finding.file}`;
      return settle(suspect, { outcome: 'inconclusive', detail, finding });
    }
    settle(culprit, { ...failed, symptom, finding });
    if (culprit !== suspect && !hasWorseFailure(suspect, symptom))
      this.#ledger.retry(suspect, { outcome: 'not-tried', detail: 'an earlier trial had damaged its stack' });
  }

  /** Reports a failure that the search has had no time to repeat, unless a finding has the same cause. */
  reportUnconfirmed(sighting: Sighting, suspect: Entry): void {
    const { symptom, ran, trial } = sighting;
    const record = this.#reportedLike(sighting) ?? this.#report(unconfirmed(sighting, trial), this.#causeOf(sighting));
    if (record === undefined) return;
    this.#list.addTrial(record, suspect);
    const { finding } = record;
    const detail = `not confirmed: it looks like ${finding.file}`;
    this.#ledger.settle(suspect, { outcome: 'inconclusive', detail, evidence: ran.evidence, symptom, finding });
  }

  /** The error says why the failure is no finding, and why the phase cannot go on. */
  async #resolve(sighting: Sighting): Promise<Result<Resolution, string>> {
    const cause = this.#causeOf(sighting);
    const { phase } = this.#options;
    if (cause.confirmation?.phase === phase && (cause.rival === undefined || this.#isSturdier(sighting, cause.rival)))
      cause.rival = sighting;
    while (cause.confirmation?.phase === phase) await cause.confirmation.done;
    // A live stack runs alone, so it must not wait for the repetitions of another phase.
    if (cause.confirmation !== undefined)
      return ok({ record: cause.draft ?? this.#reportedLike(sighting), moves: sighting.trial });

    const known = this.#reportedLike(sighting);
    if (known !== undefined && this.#explains(known.failure, sighting)) {
      this.#withdrawDraft(cause, known);
      return ok({ record: known, moves: sighting.trial });
    }
    if (this.#list.hasEnough && cause.draft === undefined) return ok({ record: known, moves: null });

    this.#saveDraft(sighting);
    /** The other failures that the repetitions show. */
    const others: Sighting[] = [];
    const done = this.#confirmUnlessKnown(sighting, cause, others).finally(() => {
      cause.confirmation = undefined;
      cause.rival = undefined;
    });
    cause.confirmation = { phase, done };
    const resolution = await done;

    for (const other of others) {
      if (!resolution.ok) this.#withdrawDraft(this.#causeOf(other));
      else if (this.#causeOf(other).draft !== undefined) await this.followUp(other);
    }
    return resolution;
  }

  /** The draft has all moves of the stack, because nothing has shown yet that the suspected moves are enough. */
  #saveDraft(sighting: Sighting): void {
    if (this.#reportedLike(sighting) !== undefined || this.#list.hasEnough) return;
    const failure = unconfirmed(sighting, sighting.history);
    this.#causeOf(sighting).draft ??= this.#list.addDraft(failure, this.#options.phase);
  }

  /** Without a finding that has the same cause, the reason is that the failure needs no fault. */
  #withdrawDraft(cause: Cause, known?: FindingRecord): void {
    const { draft } = cause;
    cause.draft = undefined;
    const reason = known ? duplicateText(known) : 'the same work fails without faults';
    if (draft !== undefined) this.#list.withdraw(draft, reason, known);
  }

  /** Whether a sighting that looks like a known failure needs no repetition. */
  #explains(known: Failure, { trial, history, symptom, isDelayed }: Sighting): boolean {
    // Damage that is known to show late may come from any trial of the stack.
    const isAmbiguous = isDelayed
      ? trial.length > 1
      : known.isDelayed && symptom.type === 'promise' && history.length > trial.length;
    return !isAmbiguous && (this.#isReliable(known) || !this.#options.hasTime());
  }

  #isReliable({ isRepeated, failures, runs, confirmedBy }: Failure): boolean {
    if (confirmedBy !== undefined) return true;
    return isRepeated && (failures === runs || !this.#options.phase.shrinking.isDeterministic);
  }

  /** Of the failures with one fix, only the first is repeated, unless it proves unreliable. */
  async #confirmUnlessKnown(sighting: Sighting, cause: Cause, others: Sighting[]): Promise<Result<Resolution, string>> {
    const { phase } = this.#options;
    const fix = this.#sharedFixOf(sighting);
    // Only repetitions can tell which trial of a batch is to blame. A live stack ends during the trial that breaks it.
    const { trial, history, isDelayed } = sighting;
    if (fix !== undefined && !isDelayed && (phase.type === 'live' || history.length === trial.length)) {
      while (phase.type === 'batch' && fix.confirmation !== undefined) await fix.confirmation;
      if (fix.confirmed !== undefined) {
        const failure = { ...unconfirmed(sighting, trial), confirmedBy: fix.confirmed.finding.file };
        return ok({ record: this.#report(failure, cause), moves: trial });
      }
    }

    const confirming = this.#confirm(sighting, cause, others);
    if (fix !== undefined) {
      const release = () => {
        fix.confirmation = undefined;
      };
      fix.confirmation ??= confirming.then(release, release);
    }
    return confirming;
  }

  #sharedFixOf(failed: Sighting | Failure): SharedFix | undefined {
    const id = fixOf(failed, this.#options.phase)?.shared?.id;
    return id === undefined ? undefined : this.#options.causes.sharedFix(id);
  }

  async #confirm(sighting: Sighting, cause: Cause, others: Sighting[]): Promise<Result<Resolution, string>> {
    const { phase, repeat, replay } = this.#options;
    const alike = this.#reportedLike(sighting);
    const failure = await this.#mostReliable(sighting, cause, this.#repeaterFor(sighting, cause, others));

    const control = phase.shrinking.control?.(failure) ?? null;
    const controlled = control && (await repeat(control.trial, sighting, 'confirmation'));
    const failedStep = controlled?.result.steps.find(({ outcome }) => outcome === 'failed');
    if (control !== null && failedStep !== undefined) {
      this.#withdrawDraft(cause);
      return err(control.problem(failedStep.detail));
    }

    if (replay !== undefined)
      await this.#list.recall(failure, phase, (script) => replay(script, this.#priorityOf(sighting, cause)));
    const record = this.#report(failure, cause, failure.isRepeated ? undefined : alike);
    // A finding of a late recovery stands for no later sighting, because that sighting may be an outage that never ends.
    if (record !== undefined && !record.failure.symptom.isLate) cause.reported = record;
    const fix = this.#sharedFixOf(failure);
    if (fix !== undefined && failure.failures >= runsWanted && failure.failures === failure.runs)
      fix.confirmed ??= record;
    return ok({ record, moves: failure.isRepeated ? failure.trial : null });
  }

  /** Before each further repetition, which may have to wait, the draft gets the best result so far. */
  #repeaterFor(sighting: Sighting, cause: Cause, others: Sighting[]): Repeater {
    const { phase, hasTime, repeat } = this.#options;
    let best: Failure | undefined;
    return {
      phase,
      hasTime,
      repeat: (trial, like) => {
        const { draft } = cause;
        if (draft !== undefined && best !== undefined && draft.failure !== best) this.#list.improve(draft, best, phase);
        return repeat(trial, like, this.#priorityOf(sighting, cause));
      },
      onMeasured: (failure) => {
        const hasControl = phase.shrinking.control?.(failure) != null;
        const mayBeWithdrawn = hasControl || this.#reportedLike(failure) !== undefined;
        if (failure.isRepeated && !mayBeWithdrawn && isAsReliable(failure, best ?? failure)) best = failure;
      },
      onOther: (other) => {
        others.push(other);
        this.#saveDraft(other);
      },
    };
  }

  #priorityOf(sighting: Sighting, { draft }: Cause): Priority {
    // A failure before any fault blocks all trials, unless a weaker guarantee holds by which the trials can be judged.
    if (sighting.history.length === 0 && sighting.symptom.stillHolds === undefined) return 'start-check';
    const record = draft ?? this.#reportedLike(sighting);
    return record === undefined || this.#list.isUndecided(record) ? 'confirmation' : 'improvement';
  }

  /** If the trial is marginal or fails only sometimes, another trial with the same cause may make a better scenario. */
  async #mostReliable(sighting: Sighting, cause: Cause, repeater: Repeater): Promise<Failure> {
    const failure = await confirm(sighting, repeater);
    const { rival } = cause;
    if (!rival?.trial.length || !repeater.hasTime()) return failure;
    if (failure.failures === failure.runs && !this.#isSturdier(rival, failure)) return failure;
    const other = await confirm(rival, repeater);
    return other.isRepeated && isAsReliable(other, failure) ? other : failure;
  }

  #isSturdier(sighting: Sighting, other: Sighting | Failure): boolean {
    const { shrinking } = this.#options.phase;
    return shrinking.isMarginal?.(other) === true && !shrinking.isMarginal(sighting);
  }

  /** Finishes the draft of `cause`, unless shrinking has shown that another finding stands for the failure. */
  #report(failure: Failure, cause: Cause, alike?: FindingRecord): FindingRecord | undefined {
    const { phase } = this.#options;
    const known = this.#reportedLike(failure) ?? alike;
    if (known !== undefined && (this.#isReliable(known.failure) || !this.#isReliable(failure))) {
      this.#withdrawDraft(cause, known);
      return known;
    }
    // An unreliable finding may be about another bug, unless both are crashes with the same error.
    if (known !== undefined && known === this.#causeOf(failure).reported && failure.symptom.error !== undefined) {
      this.#withdrawDraft(cause, known);
      return this.#list.finish(known, failure, phase);
    }

    const { draft } = cause;
    cause.draft = undefined;
    if (draft === undefined && this.#list.hasEnough) return known;
    const record = draft ? this.#list.finish(draft, failure, phase) : this.#list.addFinal(failure, phase);
    this.#causeOf(failure).reported = record;
    if (failure.isRepeated) this.#withdrawNotes(this.#causeOf(failure), record);
    return record;
  }

  /** A crash that was first seen as a note belongs to the finding with the same error. */
  #withdrawNotes({ lenient }: Cause, successor: FindingRecord): void {
    for (const cause of lenient) {
      if (cause.reported === undefined || cause.reported === successor) continue;
      this.#list.withdraw(cause.reported, duplicateText(successor), successor);
      cause.reported = successor;
    }
  }

  #causeOf(failed: Sighting | Failure): Cause {
    return this.#options.causes.of(failed, this.#options.phase);
  }

  #reportedLike(failed: Sighting | Failure): FindingRecord | undefined {
    return this.#options.causes.reportedLike(failed, this.#options.phase);
  }
}

function duplicateText({ finding }: FindingRecord): string {
  return `it has the same cause as ${finding.file}`;
}

/** A trial with two findings keeps the verdict of the worse finding, or of the first finding. */
function hasWorseFailure({ outcome, symptom: other }: Entry, symptom: Symptom): boolean {
  return outcome === 'failed' && other !== undefined && other !== symptom && bySeverity(other, symptom) <= 0;
}
