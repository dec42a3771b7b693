/**
 * The trials of one phase: which trials wait, how the other trials have ended, and what a pass still requires. Pure.
 */
import { firstOf } from '../../base/text/english.ts';
import type { Entry, Phase, Proposal } from './phase.ts';
import type { TrialSelection } from './selection.ts';

export type Verdict = Pick<Entry, 'outcome' | 'detail'> &
  Partial<Pick<Entry, 'evidence' | 'checks' | 'hasMissed' | 'symptom' | 'finding'>>;

/** Something that a pass requires, with the trials of which one must be tried. */
export interface Essential {
  readonly name: string;
  readonly entries: readonly Entry[];
}

export function isTried({ outcome }: Pick<Entry, 'outcome'>): boolean {
  return outcome !== 'not-tried';
}

/** Whether the trial has run to its end, but has no verdict, because its stack was not checked for late damage. */
export function isUnchecked(entry: Entry): boolean {
  return entry.wasSurvived === true && !isTried(entry) && !entry.hasMissed;
}

/** Whether the trial counts among the trials that the search has tried. A pass requires `isTried`. */
export function hasRun(entry: Entry): boolean {
  return isTried(entry) || isUnchecked(entry);
}

export class TrialLedger {
  readonly #phase: Phase;
  readonly #selection: TrialSelection;
  readonly #entries: Entry[] = [];

  constructor(phase: Phase, selection: TrialSelection) {
    this.#phase = phase;
    this.#selection = selection;
  }

  /** In the order of their ranks. */
  get entries(): readonly Entry[] {
    return this.#entries;
  }

  /** The trials that have passed once come last. */
  get waiting(): readonly Entry[] {
    const hasPassed = ({ outcome }: Entry) => Number(outcome === 'passed');
    return this.#entries.filter(({ state }) => state === 'waiting').sort((a, b) => hasPassed(a) - hasPassed(b));
  }

  /** A phase that names no essential trial still needs one trial of any kind, unless it is lenient. */
  get essentials(): readonly Essential[] {
    const planned = this.#entries.filter(({ exclusion }) => exclusion === undefined);
    const named = [...Map.groupBy(planned, ({ essential }) => essential)].flatMap(([name, entries]) =>
      name === undefined ? [] : { name, entries },
    );
    return named.length > 0 || planned.length === 0 || this.#phase.isLenient
      ? named
      : [{ name: `a trial of ${this.#phase.wording.name}`, entries: planned }];
  }

  /** The next trial for each essential that has no verdict and no running trial. */
  get urgent(): readonly Entry[] {
    const isCovering = (entry: Entry) =>
      entry.state === 'running' || entry.outcome === 'passed' || (entry.state === 'done' && isTried(entry));
    return this.essentials
      .filter(({ entries }) => !entries.some(isCovering))
      .flatMap(({ entries }) => entries.find(({ state }) => state === 'waiting') ?? []);
  }

  /** Returns the entries of the proposals that `only`, `except` and the shard allow. */
  add(proposals: readonly Proposal[]): readonly Entry[] {
    const isSelected = ({ trial, shardKey }: Proposal) =>
      trial.every((move) => this.#selection.allows(this.#phase.termsOf(move))) && this.#selection.isInShard(shardKey);
    const added = proposals
      .filter((proposal) => proposal.exclusion !== undefined || isSelected(proposal))
      .map(
        (proposal): Entry => ({
          ...proposal,
          state: proposal.exclusion === undefined ? 'waiting' : 'done',
          outcome: 'not-tried',
          detail: proposal.exclusion ?? null,
          evidence: null,
          checks: [],
          isRetried: false,
        }),
      );
    for (const entry of added) this.#entries.push(entry);
    this.#entries.sort((a, b) => a.rank - b.rank);
    this.#skipSuperseded(added);
    return added.filter(({ exclusion }) => exclusion === undefined);
  }

  /** `trial` has the moves that will really run. */
  start(entry: Entry, trial = entry.trial): void {
    update(entry, { state: 'running', trial, symptom: undefined });
  }

  /**
   * Adds a trial that takes up a failed trial. If the same trial is already planned, the planned trial gets the
   * proposal's priority instead.
   */
  addRerun(proposal: Proposal): void {
    const wordsOf = ({ trial }: Proposal) => this.#phase.wording.describe(trial).faults;
    const twin = this.#entries.find((entry) => wordsOf(entry) === wordsOf(proposal));
    if (twin === undefined) this.add([proposal]);
    else if (twin.state === 'waiting' && proposal.priority !== undefined) update(twin, { priority: proposal.priority });
  }

  /** Queues a trial with other moves, and forgets its verdict. */
  replan(entry: Entry, trial: Entry['trial']): void {
    const unjudged = { outcome: 'not-tried', detail: null, evidence: null, checks: [], hasMissed: false } as const;
    update(entry, { ...unjudged, trial, state: 'waiting', isRetried: false, wasSurvived: false });
  }

  noteSurvival(entry: Entry): void {
    update(entry, { wasSurvived: true, hasMissed: false });
  }

  /** Queues trials again that their stack has not judged. */
  putBack(entries: readonly Entry[]): void {
    for (const entry of entries) update(entry, { state: 'waiting' });
    this.#skipSuperseded(entries);
  }

  settle(entry: Entry, verdict: Verdict): void {
    update(entry, { hasMissed: false, ...verdict, state: 'done' });
    if (verdict.outcome !== 'passed') this.#skipSuperseded(this.#entries);
  }

  /** Queues a trial again, but only once. The verdict stands unless that run brings another verdict. */
  retry(entry: Entry, verdict: Verdict): void {
    update(entry, { hasMissed: false, ...verdict, state: entry.isRetried ? 'done' : 'waiting', isRetried: true });
    this.#skipSuperseded(this.#entries);
  }

  /** Also queues a skipped trial again if a repetition has cleared the trial that superseded the skipped trial. */
  #skipSuperseded(entries: readonly Entry[]): void {
    const reasons = this.#entries.filter(
      ({ state, outcome, exclusion }) => state === 'done' && outcome !== 'passed' && exclusion === undefined,
    );
    for (const entry of entries.filter(({ state }) => state === 'waiting' || state === 'skipped')) {
      const [reason] = reasons.flatMap((done) => this.#phase.supersedes(done, entry.trial) ?? []);
      if (reason !== undefined) update(entry, { state: 'skipped', detail: entry.detail ?? reason });
      else if (entry.state === 'skipped')
        update(entry, { state: 'waiting', detail: entry.isRetried || isTried(entry) ? entry.detail : null });
    }
  }
}

/** Entries are read-only outside this file. */
function update(entry: Entry, change: Partial<Entry>): void {
  Object.assign(entry, change);
}

/** Continues a sentence that counts the tried trials. Empty if no trial is inconclusive. */
export function inconclusiveClause(entries: readonly Pick<Entry, 'outcome'>[]): string {
  const count = entries.filter(({ outcome }) => outcome === 'inconclusive').length;
  return count === 0 ? '' : `, ${count} of them inconclusive`;
}

/** Follows a sentence that counts the tried trials. */
export function uncheckedSentences(entries: readonly Entry[]): readonly string[] {
  const count = entries.filter(isUnchecked).length;
  return count === 0 ? [] : [`Not checked for late damage: ${count} of them.`];
}

/**
 * Follows a sentence that counts the tried trials of a batch phase, and names the trials whose stack the deadline has
 * ended.
 */
export function cutOffSentences<Move>(
  entries: readonly Entry<Move>[],
  wordsOf: (trial: readonly Move[]) => string,
  namesMax: number,
): readonly string[] {
  const names = entries.filter(isUnchecked).map(({ trial }) => `"${wordsOf(trial)}"`);
  return names.length === 0
    ? []
    : [`No failure so far, but the search ended before the final checks of ${firstOf(names, namesMax)}.`];
}
