/** The phase of a search that overlaps two executions of its actions. Pure. */

import { qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import { backgroundLines } from '../../atomic/background.ts';
import { unreadDatabaseLines } from '../../atomic/unread-databases.ts';
import type { Profile } from '../../call-sites.ts';
import { distinctQuestions, type Question } from '../../result/write-comparison.ts';
import { mergedAnswers } from '../../scenario/answers.ts';
import { actionPhrase } from '../../scenario/from-commands.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { LiveStack, Script } from '../../search/lab.ts';
import type { Entry, Limits, LivePhase, Performed, Proposal, Shrinking } from '../../search/phase.ts';
import type { Terms } from '../../search/selection.ts';
import { type RaceMove, raceProposals, stepOf } from './plan.ts';
import { raceWording } from './wording.ts';

type Trial = readonly RaceMove[];

/** Guesses at the time of an overlap, and at the TTL of a lock. */
const guessMs = { overlap: 1_500, stall: 10_000 } as const;

export class RacePhase implements LivePhase<RaceMove> {
  readonly type = 'live';
  readonly sequence = null;
  readonly watchMs = 0;
  readonly watchName = raceWording.name;
  readonly wording = raceWording;
  readonly shrinking: Shrinking<RaceMove> = {
    causesOf: ({ key, race }, trial) => [
      race?.targets.length ? `${race.code} ${race.targets.toSorted().join()}` : `${key} ${trial.map(pairOf).at(-1)}`,
    ],
  };
  readonly #scenario: Scenario;
  readonly #clock: Clock;
  /** The overlaps without a stall that have run, and their total time. */
  readonly #measured = { overlaps: 0, ms: 0 };
  readonly #questions: Question[] = [];
  readonly #notes = new Set<string>();
  /** The databases and writes that no overlap can compare, each with its remedies. */
  readonly #unread: string[] = [];
  /** The actions without a call to hold. Null until the trials are planned. */
  #unheld: readonly string[] | null = null;

  constructor(scenario: Scenario, clock: Clock) {
    this.#scenario = scenario;
    this.#clock = clock;
  }

  async learn(stack: LiveStack): Promise<readonly Proposal<RaceMove>[]> {
    if (this.#unheld !== null) return [];
    const profiles = new Map<string, Profile>();
    for (const { name, atomic } of this.#scenario.actions) {
      const profile = await stack.profile(name);
      if (!profile.ok || stack.hasEnded) return [];
      profiles.set(name, profile.value);
      const answers = mergedAnswers(atomic ?? {});
      const lines = [
        ...unreadDatabaseLines(profile.value.sites, answers, this.#scenario.expect.checks.length > 0),
        ...backgroundLines(profile.value, answers),
      ];
      this.#unread.push(...lines.map((line) => `${actionPhrase(name)} cannot pass: ${line}`));
    }
    const proposals = raceProposals(profiles, stack.participants, this.#scenario);
    this.#unheld = [...profiles.keys()].filter((name) => !proposals.some(({ trial }) => trial[0]?.action === name));
    return proposals;
  }

  async perform(stack: LiveStack, trial: Trial): Promise<Performed<RaceMove>> {
    let detail = '';
    for (const { action, hold, overlap } of trial) {
      const startMs = this.#clock.monotonicMs();
      const report = await stack.overlap(action, hold, overlap);
      if (!report.ok || stack.hasEnded) break;
      if (overlap.stallMs === null) {
        this.#measured.overlaps += 1;
        this.#measured.ms += this.#clock.monotonicMs() - startMs;
      }
      const { reported, miss, race, question, notes } = report.value;
      if (race !== null) return { hasMissed: false, detail, followUps: [], violation: race };
      if (question !== null) this.#questions.push(question);
      if (miss !== null) return { hasMissed: true, detail: miss, followUps: [] };
      for (const note of notes) this.#notes.add(note);
      detail = reported;
    }
    return { hasMissed: false, detail, followUps: [] };
  }

  /**
   * A race shows at most calls that lead up to its table or key, but says nothing about another table. A lock that has not
   * expired would cost each stall its whole time.
   */
  supersedes(
    { outcome, finding, symptom, hasMissed, detail, trial: [done] }: Entry<RaceMove>,
    [move]: Trial,
  ): string | null {
    if (done === undefined || move === undefined || pairOf(done) !== pairOf(move)) return null;
    // If only `expect` or the number of successes differs, the held commit is all that is known of the place.
    const raced = symptom?.race?.targets.length ? symptom.race.targets : done.targets;
    const isSamePlace =
      move.targets.length === 0
        ? move.site.id === done.site.id
        : move.targets.every((target) => raced.includes(target));
    if (outcome === 'failed' && finding?.repeated && isSamePlace)
      return `skipped: ${finding.file} is a race of the same actions at the same table or key`;
    return hasMissed && done.overlap.stallMs !== null && move.overlap.stallMs !== null ? detail : null;
  }

  limits(entries: readonly Entry<RaceMove>[]): Limits {
    const isUnchecked =
      this.#scenario.expect.checks.length === 0 && entries.some(({ outcome }) => outcome === 'passed');
    const qualifiers = [
      ...qualifiersOf('not-covered', [
        ...(this.#unheld ?? []).map(
          (name) => `no race of ${actionPhrase(name)} was tried, because it waits for no write`,
        ),
        ...(this.#unread.length === 0 ? [] : ['the races could not compare all writes']),
      ]),
      ...qualifiersOf('untested', this.#unread),
      ...[
        ...this.#notes,
        ...(isUnchecked ? ['a lost update with two different values shows only with an expect'] : []),
      ].map((note) => qualifier('unchecked-writes', `races: ${note}`)),
    ];
    return { qualifiers, questions: distinctQuestions(this.#questions) };
  }

  termsOf({ action, site: { call }, overlap }: RaceMove): Terms {
    return [
      `race ${action} ${overlap.action} ${overlap.hasSameId ? 'same' : 'different'} ${overlap.stallMs === null ? '' : 'stall'} ${call.server} ${call.label}`,
    ];
  }

  scriptOf(trial: Trial): Script {
    return { steps: trial.map(stepOf), isQuiet: true, settleMs: 0, hasRaces: trial.length === 0 };
  }

  expectedMs(trial: Trial): number {
    const { overlaps, ms } = this.#measured;
    const overlapMs = overlaps === 0 ? guessMs.overlap : ms / overlaps;
    return trial.reduce((sum, { overlap }) => sum + (overlap.stallMs === null ? overlapMs : guessMs.stall), 0);
  }

  closingMs(): number {
    return this.#scenario.settleMs ?? 0;
  }
}

function pairOf({ action, overlap }: RaceMove): string {
  return [action, overlap.action].sort().join();
}
