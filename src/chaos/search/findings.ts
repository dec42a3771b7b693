/** Confirms the failures of one phase, and keeps one finding for each cause. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import { answersLine } from '../scenario/answers.ts';
import { confirm, isAsReliable, type Repeater, unconfirmed } from './confirm.ts';
import type { FindingList, FindingRecord } from './finding-list.ts';
import type { Ran, Script } from './lab.ts';
import type { TrialLedger } from './ledger.ts';
import type { Entry, Failure, Phase, Sighting } from './phase.ts';
import type { Finding } from './result.ts';
import type { Priority } from './scheduler.ts';
import type { Violations } from './violations.ts';

export interface FindingsOptions extends Pick<Repeater, 'phase' | 'hasTime'> {
  readonly ledger: TrialLedger;
  readonly list: FindingList;
  readonly violations: Violations;
  /** Runs a trial, judged as the sighting was. Resolves to null if there is no verdict. */
  repeat(trial: Failure['trial'], sighting: Sighting, priority: Priority): Promise<Ran | null>;
  /** Runs the scenario of an earlier search. A live phase has none: its stack may share data with a second one. */
  replay?(script: Script, priority: Priority): Promise<Ran | null>;
}

/** A finding, and the moves of one sighting that are known or assumed to cause it. */
interface Blame {
  /** Undefined if the search has had enough findings before. */
  readonly record: FindingRecord | undefined;
  /** Null if the repetitions have not singled out any. */
  readonly moves: readonly unknown[] | null;
}

const rejectedText = 'the same work fails without faults';

export class Findings {
  /** Why the phase cannot go on, or null. */
  problem: string | null = null;
  readonly #options: FindingsOptions;
  readonly #ledger: TrialLedger;
  readonly #list: FindingList;
  /** The findings whose repetitions have not ended, by the cause of their first sighting. */
  readonly #drafts = new Map<string, FindingRecord>();
  /** The other findings. */
  readonly #byCause = new Map<string, FindingRecord>();
  readonly #confirming = new Map<string, Promise<unknown>>();
  /** For each cause that is being confirmed, the first other sighting of it, if possible one that is not marginal. */
  readonly #rivals = new Map<string, Sighting>();

  constructor(options: FindingsOptions) {
    this.#options = options;
    this.#ledger = options.ledger;
    this.#list = options.list;
  }

  get confirming(): number {
    return this.#confirming.size;
  }

  /** Settles the trial that has caused the failure. `begun` are the trials of its stack, including the `suspect`. */
  async followUp(sighting: Sighting, suspect?: Entry, begun: readonly Entry[] = []): Promise<void> {
    const { symptom, ran } = sighting;
    this.#options.violations.markReported(ran);
    const verdict = { detail: `${symptom.check}: ${symptom.detail}`, evidence: ran.evidence, symptom };
    if (suspect !== undefined) this.#ledger.settle(suspect, { ...verdict, outcome: 'failed' });
    const blame = await this.#blame(sighting);
    if (!blame.ok) this.problem = blame.error;
    if (suspect === undefined) return;
    if (!blame.ok) return this.#ledger.settle(suspect, { outcome: 'not-tried', detail: blame.error });
    const { record, moves } = blame.value;
    if (record === undefined) return;
    const { finding } = record;
    const nameOf = (move: unknown) => JSON.stringify(this.#options.phase.termsOf(move));
    const names = moves?.slice(-1).map(nameOf) ?? [];
    const culprit =
      begun.find(({ trial }) => trial.includes(moves?.at(-1))) ??
      // Shrinking may have copied the move.
      [suspect, ...begun].find(({ trial }) => trial.some((move) => names.includes(nameOf(move)))) ??
      suspect;
    if ((moves === null || moves.length > culprit.trial.length) && begun.length > 1) {
      const detail = `one or more of the ${begun.length} trials of its stack have caused ${finding.file}`;
      return this.#ledger.settle(suspect, { outcome: 'inconclusive', detail, finding });
    }
    this.#ledger.settle(culprit, { ...verdict, outcome: 'failed', finding });
    if (culprit !== suspect)
      this.#ledger.retry(suspect, { outcome: 'not-tried', detail: 'an earlier trial had damaged its stack' });
  }

  /** Reports a failure that the search has had no time to repeat, unless a finding has the same cause. */
  reportUnconfirmed(sighting: Sighting, suspect: Entry): void {
    const { symptom, ran, trial } = sighting;
    const record = this.#reportedLike(sighting) ?? this.#report(unconfirmed(sighting, trial), this.#causeOf(sighting));
    if (record === undefined) return;
    const { finding } = record;
    const detail = `not confirmed: it looks like ${finding.file}`;
    this.#ledger.settle(suspect, { outcome: 'inconclusive', detail, evidence: ran.evidence, symptom, finding });
  }

  async #blame(sighting: Sighting): Promise<Result<Blame, string>> {
    const cause = this.#causeOf(sighting);
    const rival = this.#rivals.get(cause);
    if (this.#confirming.has(cause) && (rival === undefined || this.#isSturdier(sighting, rival)))
      this.#rivals.set(cause, sighting);
    while (this.#confirming.has(cause)) await this.#confirming.get(cause);
    const known = this.#reportedLike(sighting);
    if (known !== undefined && this.#explains(known.failure, sighting)) {
      this.#withdrawDraft(cause, duplicateText(known));
      return ok({ record: known, moves: sighting.trial });
    }
    if (this.#list.hasEnough && !this.#drafts.has(cause)) return ok({ record: known, moves: null });

    this.#saveDraft(sighting);
    const others: Sighting[] = [];
    const confirming = this.#confirm(sighting, cause, others).finally(() => this.#confirming.delete(cause));
    this.#confirming.set(cause, confirming);
    const blame = await confirming;
    for (const other of others) {
      if (!blame.ok) this.#withdrawDraft(this.#causeOf(other), rejectedText);
      else if (this.#drafts.has(this.#causeOf(other))) await this.followUp(other);
    }
    return blame;
  }

  /** The draft has all moves of the stack, because nothing has shown yet that the suspected ones are enough. */
  #saveDraft(sighting: Sighting): void {
    const cause = this.#causeOf(sighting);
    if (this.#drafts.has(cause) || this.#reportedLike(sighting) !== undefined || this.#list.hasEnough) return;
    const failure = unconfirmed(sighting, sighting.history);
    this.#drafts.set(cause, this.#list.addDraft(failure, this.#options.phase, sighting.trial));
  }

  #withdrawDraft(cause: string, reason: string): void {
    const draft = this.#drafts.get(cause);
    this.#drafts.delete(cause);
    if (draft !== undefined) this.#list.withdraw(draft, reason);
  }

  /** Whether a sighting that looks like a known failure needs no repetition. */
  #explains(known: Failure, { trial, history, symptom, isDelayed }: Sighting): boolean {
    // Damage that is known to show late may come from any trial of the stack.
    const isAmbiguous = isDelayed
      ? trial.length > 1
      : known.isDelayed && symptom.type === 'promise' && history.length > trial.length;
    return !isAmbiguous && (this.#isReliable(known) || !this.#options.hasTime());
  }

  #isReliable({ isRepeated, failures, runs }: Failure): boolean {
    return isRepeated && (failures === runs || !this.#options.phase.shrinking.isDeterministic);
  }

  async #confirm(sighting: Sighting, cause: string, others: Sighting[]): Promise<Result<Blame, string>> {
    const { phase, repeat, replay } = this.#options;
    const alike = this.#reportedLike(sighting);
    const failure = await this.#mostReliable(sighting, cause, this.#repeaterFor(sighting, cause, others));

    const control = phase.shrinking.control?.(failure) ?? null;
    const controlled = control && (await repeat(control.trial, sighting, 'confirmation'));
    const failedStep = controlled?.result.steps.find(({ outcome }) => outcome === 'failed');
    if (control !== null && failedStep !== undefined) {
      this.#withdrawDraft(cause, rejectedText);
      return err(control.problem(failedStep.detail));
    }

    if (replay !== undefined)
      await this.#list.recall(failure, phase, (script) => replay(script, this.#priorityOf(sighting, cause)));
    const record = this.#report(failure, cause, failure.isRepeated ? undefined : alike);
    // The next failure that looks like a late comeback at first sight may be one that never ends.
    if (record !== undefined && !record.failure.symptom.isLate) this.#byCause.set(cause, record);
    return ok({ record, moves: failure.isRepeated ? failure.trial : null });
  }

  /** Before each further repetition, which may have to wait, the draft gets the best result so far. */
  #repeaterFor(sighting: Sighting, cause: string, others: Sighting[]): Repeater {
    const { phase, hasTime, repeat } = this.#options;
    let best: Failure | undefined;
    return {
      phase,
      hasTime,
      repeat: (trial, like) => {
        const draft = this.#drafts.get(cause);
        if (draft !== undefined && best !== undefined && draft.failure !== best) this.#list.improve(draft, best);
        return repeat(trial, like, this.#priorityOf(sighting, cause));
      },
      onMeasured: (failure) => {
        const mayBeWithdrawn = phase.shrinking.control?.(failure) != null || this.#reportedLike(failure) !== undefined;
        if (failure.isRepeated && !mayBeWithdrawn && isAsReliable(failure, best ?? failure)) best = failure;
      },
      onOther: (other) => {
        others.push(other);
        this.#saveDraft(other);
      },
    };
  }

  #priorityOf(sighting: Sighting, cause: string): Priority {
    // After a stale read, the trials go on by a weaker guarantee, so they need not wait.
    if (sighting.history.length === 0 && sighting.symptom.stillHolds === undefined) return 'start-check';
    const record = this.#drafts.get(cause) ?? this.#reportedLike(sighting);
    return record === undefined || this.#list.isUndecided(record) ? 'confirmation' : 'improvement';
  }

  /** If the trial is marginal or fails only sometimes, another trial with the same cause may make a better scenario. */
  async #mostReliable(sighting: Sighting, cause: string, repeater: Repeater): Promise<Failure> {
    this.#rivals.delete(cause);
    const failure = await confirm(sighting, repeater);
    const rival = this.#rivals.get(cause);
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
  #report(failure: Failure, cause: string, alike?: FindingRecord): FindingRecord | undefined {
    const known = this.#reportedLike(failure) ?? alike;
    if (known !== undefined && (this.#isReliable(known.failure) || !this.#isReliable(failure))) {
      this.#withdrawDraft(cause, duplicateText(known));
      return known;
    }

    const draft = this.#drafts.get(cause);
    this.#drafts.delete(cause);
    if (draft === undefined && this.#list.hasEnough) return known;
    const record = draft ? this.#list.finish(draft, failure) : this.#list.addFinal(failure, this.#options.phase);
    this.#byCause.set(this.#causeOf(failure), record);
    return record;
  }

  #causeOf({ symptom, trial }: Sighting | Failure): string {
    return this.#options.phase.shrinking.causesOf(symptom, trial)[0];
  }

  #reportedLike({ symptom, trial }: Sighting | Failure): FindingRecord | undefined {
    const alike = this.#options.phase.shrinking.causesOf(symptom, trial).map((cause) => this.#byCause.get(cause));
    return alike.findLast((reported) => reported?.failure.isRepeated) ?? alike[0];
  }
}

function duplicateText({ finding }: FindingRecord): string {
  return `it has the same cause as ${finding.file}`;
}

/** `fileOf` returns the path for a scenario with this name. */
export function findingOf(failure: Failure, phase: Phase, fileOf: (name: string) => string): Finding {
  const { trial, symptom, ran, runs, failures, isRepeated } = failure;
  const { check, detail, type, kind, writes, race } = symptom;
  const { name, ...text } = phase.wording.explain(failure);
  // A busy machine can make an application miss a time limit once. It does not explain a crash or wrong data.
  const mayBeSlowness =
    type === 'outage' ||
    type === 'recovery' ||
    kind === 'action' ||
    kind === 'atomic' ||
    kind === 'race' ||
    symptom.failure?.code === 'timeout';
  return {
    ...text,
    outcome: isRepeated || !mayBeSlowness ? 'failed' : 'inconclusive',
    severity: symptom.severity,
    check,
    detail,
    faults: phase.wording.describe(trial).faults,
    runs,
    failures,
    repeated: isRepeated,
    file: fileOf(name),
    evidence: ran.evidence,
    ...(race && { race }),
    ...(writes && { writes, accept: answersLine(writes.answers) }),
    ...(ran.result.calls && { calls: ran.result.calls }),
  };
}
