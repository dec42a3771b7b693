/** The check `race` of one pair of actions on one stack: runs its controls, overlaps it, and judges the difference. */

import type { Result } from '../../../base/result.ts';
import { err, ok } from '../../../base/result.ts';
import type { CallCommand } from '../../../faults/calls/call-words.ts';
import { success } from '../../../faults/model/tools.ts';
import { commandCaller } from '../../../supervisor/participant.ts';
import type { AttemptResult } from '../../../supervisor/ready/check.ts';
import { compareRace, excusedTargets, possibleRace, raceQuestionText } from '../../races/compare.ts';
import { interleavingOf } from '../../races/interleaving.ts';
import type { RaceDifference } from '../../result/race.ts';
import { raceTitles } from '../../result/race.ts';
import type { CheckReport } from '../../result/result.ts';
import type { Question } from '../../result/write-comparison.ts';
import type { Answers } from '../../scenario/answers.ts';
import { givenAnswers, mergedAnswers } from '../../scenario/answers.ts';
import { briefOutcome, outcomeText, type ScenarioAction } from './action.ts';
import type { OverlappedPair } from './pair.ts';
import { Pair, type PairResult, type Side } from './pair.ts';

export interface RaceReport {
  /** What the two executions have reported. */
  readonly reported: string;
  /** Why they have not overlapped, or null. */
  readonly miss: string | null;
  /** This check compares differences, so the stack can go on after it has failed. */
  readonly race: CheckReport | null;
  /** In a search, this replaces a race that the wire cannot decide. */
  readonly question: Question | null;
  /** Another check that has not passed. The stack cannot serve a further trial. */
  readonly violation: CheckReport | null;
  /** What limits a pass. */
  readonly notes: readonly string[];
}

/** Half of them run in each order. */
const firstControls = 4;
/** These follow a difference, because the data that has grown since the first ones may explain it. */
const laterControls = 2;

export class RaceCheck {
  readonly #actions: readonly [ScenarioAction, ScenarioAction];
  readonly #pair: Pair;
  readonly #answers: Answers;
  readonly #isSearch: boolean;
  readonly #controls: PairResult[] = [];
  /** Whether `expect` holds after the executions in a row. With one id, it need not. */
  #isExpected = true;

  constructor(first: Side, second: Side, hasSameId: boolean, isSearch: boolean) {
    this.#isSearch = isSearch;
    this.#actions = [first.action, second.action];
    this.#pair = new Pair(first, second, hasSameId);
    this.#answers = mergedAnswers(...this.#actions.map(({ plan }) => plan.atomic ?? {}));
  }

  /** Fails if the pair cannot be run, or cannot be judged. */
  async overlap(hold: CallCommand, stallMs: number | null): Promise<Result<RaceReport, string>> {
    const learned = this.#controls.length === 0 ? await this.#learn() : success;
    if (!learned.ok) return learned;
    const ran = await this.#pair.overlapping(hold, stallMs);
    if (!ran.ok) return ran;
    const {
      results: [first, second],
      miss,
      periods,
    } = ran.value;
    const compare = () =>
      compareRace(this.#controls, ran.value, this.#answers) ??
      (this.#isSearch ? possibleRace(this.#controls, ran.value, this.#answers) : null);
    const hang = first.hang ?? second.hang;
    const unmet = hang === null && this.#isExpected ? await this.#unmetAfter(ran.value) : null;
    const violation = hang ?? (unmet && withRace(unmet, ran.value));
    const isSuspect = violation === null && miss === null && compare() !== null;
    const added =
      isSuspect && this.#controls.length === firstControls ? await this.#addControls(laterControls) : success;
    if (!added.ok) return added;
    const found = isSuspect ? compare() : null;
    const question = found !== null && this.#isSearch ? this.#questionAbout(found, ran.value) : null;
    const difference = question === null ? found : null;
    const excused = found === null ? excusedTargets(this.#controls, ran.value, this.#answers) : [];
    const hasError = ({ results }: PairResult): boolean => results.some(({ attempt }) => isServerError(attempt));
    return ok({
      reported: `the first execution ${briefOutcome(first.attempt)}, and the second ${briefOutcome(second.attempt)}`,
      miss,
      question,
      race: difference && {
        kind: 'race',
        outcome: 'failed',
        code: difference.code,
        detail: `${raceTitles[difference.code]}: one after the other, ${difference.inRow}; overlapping, ${difference.overlapping}`,
        race: { ...difference, calls: interleavingOf(periods, difference.targets[0]) },
        when: { fromMs: first.execution.fromMs, toMs: first.execution.toMs },
      },
      violation: violation ?? (await this.#actions[0].runUntilSuccess()),
      notes: [
        ...(this.#pair.isSpread || this.#actions[0].caller === commandCaller
          ? []
          : ['one instance was tried, so a lock in memory passes: set replicas: 2 to try two']),
        ...(this.#isExpected ? [] : ['expect was not checked where it also fails after two executions in a row']),
        ...(difference === null && hasError(ran.value) && !this.#controls.some(hasError)
          ? ['an overlapping execution has got a server error, but the data is intact']
          : []),
        ...(excused.length === 0
          ? []
          : [
              `differences in ${excused.join(', ')} were taken for bookkeeping, times or keys that expire: require those that matter`,
            ]),
      ],
    });
  }

  #questionAbout(difference: RaceDifference, pair: PairResult): Question | null {
    const text = raceQuestionText(this.#controls, pair, this.#answers, difference);
    const answered = (answers: Partial<Answers>) =>
      Object.fromEntries(givenAnswers(mergedAnswers(this.#answers, answers)));
    if (text === null) return null;
    const { targets } = difference;
    const [{ plan }] = this.#actions;
    return {
      action: plan.name,
      text,
      harmless: answered({ mayRepeat: targets }),
      harmful: answered({ require: targets }),
    };
  }

  async #learn(): Promise<Result<void, string>> {
    const [action] = this.#actions;
    const added = await this.#addControls(firstControls);
    const last = this.#controls.at(-1);
    if (!added.ok || last === undefined) return added;
    if (!action.hasExpect && this.#controls.every(({ writes }) => writes.every(({ verb }) => verb === 'opaque')))
      return err('the relay can read no write of the two executions: check the data with expect');
    this.#isExpected = (await this.#unmetAfter(last)) === null;
    const broken = this.#isExpected ? null : ((await action.runUntilSuccess()) ?? (await action.unmetExpectation()));
    return broken === null
      ? success
      : err(
          `expect failed after two executions without an overlap, and a further execution did not pass either (${broken.detail}): if ids never repeat in your application, add "race same" to explore.except`,
        );
  }

  async #addControls(count: number): Promise<Result<void, string>> {
    for (let at = 0; at < count; at++) {
      const control = await this.#pair.inRow(at % 2 === 1);
      if (!control.ok) return control;
      // The execution that comes first has nothing in its way. If it fails, as on an instance without the login, nothing can race.
      const { attempt } = control.value.results[at % 2 === 1 ? 1 : 0];
      if (attempt.type !== 'passed')
        return err(`an execution ${outcomeText(attempt)} without any overlap: it must work on each instance`);
      this.#controls.push(control.value);
    }
    return success;
  }

  /** An id counts as succeeded if one of its executions has. */
  async #unmetAfter({ results }: PairResult): Promise<CheckReport | null> {
    for (const [at, { execution }] of results.entries()) {
      const isOutdone =
        execution.outcome === 'failed' &&
        results.some((other) => other.execution.id === execution.id && other.execution.outcome === 'succeeded');
      const unmet = isOutdone ? null : await this.#actions[at]?.unmetExpectation(execution);
      if (unmet) return unmet;
    }
    return null;
  }
}

/** Adds the drawing to a failure of `expect`. It shows the first target that an execution writes after the release. */
function withRace(unmet: CheckReport, { periods }: OverlappedPair): CheckReport {
  if (unmet.outcome !== 'failed') return unmet;
  const released = [...periods.before.filter(({ effect }) => effect !== undefined), ...periods.after];
  const [write] = released.flatMap(({ executed, committed }) => executed ?? committed ?? []);
  const calls = interleavingOf(periods, write?.target);
  return {
    ...unmet,
    race: { code: 'expectation-unmet', targets: [], inRow: 'expect holds', overlapping: unmet.detail, calls },
  };
}

/** A command shows the status only in its output, as `curl -f` does. */
function isServerError(attempt: AttemptResult): boolean {
  return attempt.type !== 'passed' && ((attempt.status ?? 0) >= 500 || /\b50[0-4]\b/.test(attempt.message));
}
