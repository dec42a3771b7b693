/** Confirms the failures of one phase, and reports each cause once. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import { answersLine } from '../scenario/answers.ts';
import { confirm, isAsReliable, type Repeater, unconfirmed } from './confirm.ts';
import type { TrialLedger } from './ledger.ts';
import type { Entry, Failure, Phase, Sighting } from './phase.ts';
import type { Finding } from './result.ts';
import type { Violations } from './violations.ts';

export interface FindingListener {
  /** A failure with a new cause is about to be repeated. Returns a function that is called after the repetitions. */
  sighted(failure: Failure, phase: Phase): () => void;
  /** Is awaited before `found`, to look for a saved scenario that still fails for the same cause. */
  recall?(failure: Failure, phase: Phase): Promise<void> | undefined;
  found(failure: Failure, phase: Phase): Finding;
  /** Whether the search wants no further findings. */
  hasEnough?(): boolean;
}

interface Reported {
  readonly failure: Failure;
  readonly finding: Finding;
}

/** A finding, and the moves of one sighting that are known or assumed to cause it. */
interface Blame {
  /** Absent if the search has had enough findings before. */
  readonly finding?: Finding;
  /** Null if the repetitions have not singled out any. */
  readonly moves: readonly unknown[] | null;
}

export class Findings {
  /** Why the phase cannot go on, or null. */
  problem: string | null = null;
  readonly #repeater: Omit<Repeater, 'onOther'>;
  readonly #ledger: TrialLedger;
  readonly #listener: FindingListener;
  readonly #violations: Violations;
  readonly #byCause = new Map<string, Reported>();
  readonly #confirming = new Map<string, Promise<unknown>>();
  /** For each cause that is being confirmed, the first other sighting of it. */
  readonly #rivals = new Map<string, Sighting>();

  constructor(
    repeater: Omit<Repeater, 'onOther'>,
    ledger: TrialLedger,
    listener: FindingListener,
    violations: Violations,
  ) {
    this.#repeater = repeater;
    this.#ledger = ledger;
    this.#listener = listener;
    this.#violations = violations;
  }

  get confirming(): number {
    return this.#confirming.size;
  }

  /** Settles the trial that has caused the failure. `begun` are the trials of its stack, including the `suspect`. */
  async followUp(sighting: Sighting, suspect?: Entry, begun: readonly Entry[] = []): Promise<void> {
    const { symptom, ran } = sighting;
    this.#violations.markReported(ran);
    const verdict = { detail: `${symptom.check}: ${symptom.detail}`, evidence: ran.evidence, symptom };
    if (suspect !== undefined) this.#ledger.settle(suspect, { ...verdict, outcome: 'failed' });
    const blame = await this.#blame(sighting);
    if (!blame.ok) this.problem = blame.error;
    if (suspect === undefined) return;
    if (!blame.ok) return this.#ledger.settle(suspect, { outcome: 'not-tried', detail: blame.error });
    const { finding, moves } = blame.value;
    if (finding === undefined) return;
    const nameOf = (move: unknown) => JSON.stringify(this.#repeater.phase.termsOf(move));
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
    const known = this.#reportedLike(sighting);
    if (known === undefined && this.#listener.hasEnough?.()) return;
    const { finding } = known ?? this.#report(unconfirmed(sighting, trial), undefined);
    const detail = `not confirmed: it looks like ${finding.file}`;
    this.#ledger.settle(suspect, { outcome: 'inconclusive', detail, evidence: ran.evidence, symptom, finding });
  }

  async #blame(sighting: Sighting): Promise<Result<Blame, string>> {
    const [cause] = this.#repeater.phase.shrinking.causesOf(sighting.symptom, sighting.trial);
    if (this.#confirming.has(cause) && !this.#rivals.has(cause)) this.#rivals.set(cause, sighting);
    while (this.#confirming.has(cause)) await this.#confirming.get(cause);
    const known = this.#reportedLike(sighting);
    if (known !== undefined && this.#explains(known.failure, sighting))
      return ok({ finding: known.finding, moves: sighting.trial });
    if (this.#listener.hasEnough?.()) return ok({ moves: null });
    const others: Sighting[] = [];
    const confirming = this.#confirm(sighting, cause, others).finally(() => this.#confirming.delete(cause));
    this.#confirming.set(cause, confirming);
    const blame = await confirming;
    for (const other of blame.ok ? others : []) if (this.#reportedLike(other) === undefined) await this.followUp(other);
    return blame;
  }

  /** Whether a sighting that looks like a known failure needs no repetition. */
  #explains(known: Failure, { trial, history, symptom, isDelayed }: Sighting): boolean {
    // Damage that is known to show late may come from any trial of the stack.
    const isAmbiguous = isDelayed
      ? trial.length > 1
      : known.isDelayed && symptom.type === 'promise' && history.length > trial.length;
    return !isAmbiguous && (this.#isReliable(known) || !this.#repeater.hasTime());
  }

  #isReliable({ isRepeated, failures, runs }: Failure): boolean {
    return isRepeated && (failures === runs || !this.#repeater.phase.shrinking.isDeterministic);
  }

  async #confirm(sighting: Sighting, cause: string, others: Sighting[]): Promise<Result<Blame, string>> {
    const { phase } = this.#repeater;
    const alike = this.#reportedLike(sighting);
    const end = alike?.failure.isRepeated
      ? undefined
      : this.#listener.sighted(unconfirmed(sighting, sighting.trial), phase);
    const failure = await this.#mostReliable(sighting, cause, others);
    const control = phase.shrinking.control?.(failure) ?? null;
    const controlled = control && (await this.#repeater.repeat(control.trial, failure.ran));
    end?.();
    const failedStep = controlled?.result.steps.find(({ outcome }) => outcome === 'failed');
    if (control !== null && failedStep !== undefined) return err(control.problem(failedStep.detail));
    await this.#listener.recall?.(failure, phase);
    if (this.#listener.hasEnough?.()) return ok({ moves: null });
    const reported = this.#report(failure, failure.isRepeated ? undefined : alike);
    // The next failure that looks like a late comeback at first sight may be one that never ends.
    if (!reported.failure.symptom.isLate) this.#byCause.set(cause, reported);
    return ok({ finding: reported.finding, moves: failure.isRepeated ? failure.trial : null });
  }

  /** If the trial is marginal or fails only sometimes, another trial with the same cause may make a better scenario. */
  async #mostReliable(sighting: Sighting, cause: string, others: Sighting[]): Promise<Failure> {
    const repeater = { ...this.#repeater, onOther: (other: Sighting) => others.push(other) };
    this.#rivals.delete(cause);
    const failure = await confirm(sighting, repeater);
    const rival = this.#rivals.get(cause);
    const isSturdy = failure.failures === failure.runs && !repeater.phase.shrinking.isMarginal?.(failure);
    if (!rival?.trial.length || isSturdy || !repeater.hasTime()) return failure;
    const other = await confirm(rival, repeater);
    return other.isRepeated && isAsReliable(other, failure) ? other : failure;
  }

  /** Shrinking may have shown that the cause of a failure is known. */
  #report(failure: Failure, alike: Reported | undefined): Reported {
    const { phase } = this.#repeater;
    const known = this.#reportedLike(failure) ?? alike;
    if (known !== undefined && (this.#isReliable(known.failure) || !this.#isReliable(failure))) return known;
    const reported = { failure, finding: this.#listener.found(failure, phase) };
    this.#byCause.set(phase.shrinking.causesOf(failure.symptom, failure.trial)[0], reported);
    return reported;
  }

  #reportedLike({ symptom, trial }: Sighting | Failure): Reported | undefined {
    const alike = this.#repeater.phase.shrinking.causesOf(symptom, trial).map((cause) => this.#byCause.get(cause));
    return alike.findLast((reported) => reported?.failure.isRepeated) ?? alike[0];
  }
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
