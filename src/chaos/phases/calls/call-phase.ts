/** The phase of a search that fails each call of one action in turn. Pure. */

import { qualifier, qualifiersOf, textsOf } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import type { Bypass } from '../../../faults/links/bypasses.ts';
import { phaseOf } from '../../../faults/model/call.ts';
import { delayMaxMs, formatMs } from '../../../faults/model/words.ts';
import type { Unchecked } from '../../../faults/model/write.ts';
import { unreadDatabaseOf } from '../../atomic/opaque-writes.ts';
import { defaultsLine } from '../../atomic/words.ts';
import { callNames, type Profile } from '../../call-sites.ts';
import { type CallSequence, sequenceOf } from '../../result/call-sequence.ts';
import { distinctQuestions } from '../../result/write-comparison.ts';
import type { AtomicReview, AtomicScope } from '../../runner/actions/atomic-check.ts';
import { overwrittenNote, recheckedExecutions } from '../../runner/actions/recheck.ts';
import { actionPhrase } from '../../scenario/from-commands.ts';
import type { ActionPlan, Scenario } from '../../scenario/scenario.ts';
import type { LiveStack, Script } from '../../search/lab.ts';
import type { Entry, Limits, LivePhase, Performed, Proposal, Shrinking, Wording } from '../../search/phase.ts';
import type { TrialSelection } from '../../search/selection.ts';
import {
  type CallMove,
  type CallTrial,
  type DataChecks,
  runsOf,
  SweepPlan,
  stepOf,
  termsOf,
  victimOf,
} from './plan.ts';
import { callShrinking } from './shrinking.ts';
import { callWording, missText, trialClause } from './wording.ts';

export interface CallPhaseOptions {
  readonly scenario: Scenario;
  /** The groups that must not be killed. */
  readonly spared: readonly string[];
  /** The databases that the first run has changed without any call. */
  readonly files?: readonly Unchecked[];
  readonly selection: TrialSelection;
  readonly clock: Clock;
}

type CallEntry = Entry<CallMove>;

/** A background retry may come as late as `settleWithin`, so the default `settle` of a sweep is this much longer. */
const settleMarginMs = 5_000;
/** A guess at the time of a trial before the first, and at the time that a kill adds. */
const guessMs = 2_000;

export class CallPhase implements LivePhase<CallMove> {
  readonly type = 'live';
  readonly shrinking: Shrinking<CallMove>;
  readonly wording: Wording<CallMove>;
  readonly watchName: string;
  readonly watchMs: number;
  readonly termsOf = termsOf;
  sequence: CallSequence | null = null;
  readonly #action: string;
  readonly #options: CallPhaseOptions;
  readonly #unseen = new Map<string, string>();
  #plan: SweepPlan | null = null;
  #profile: Profile | null = null;
  #hasWatched = false;
  #scope: AtomicScope | undefined;
  /** Only the watch shows all writes, so each stack needs the watch. */
  #hasLateWrites = false;
  #firstProposals: readonly Proposal<CallMove>[] = [];
  readonly #performed = new Set<CallTrial>();
  /** The move of each execution under faults, by the execution's id. */
  readonly #moves = new Map<number, CallMove>();
  readonly #reviews: AtomicReview[] = [];
  /** The latest stack, until it has been reviewed. */
  #stack: LiveStack | null = null;
  /** The time of the executions under faults so far, without `addedMs`, and of one check of `expect` in each. */
  readonly #measured = { executions: 0, executionsMs: 0, checksMs: 0 };

  constructor({ name, settleWithinMs }: ActionPlan, options: CallPhaseOptions) {
    this.#action = name;
    this.#options = options;
    this.shrinking = callShrinking(name);
    this.wording = callWording(name, options.scenario, () => ({
      profile: this.#profile,
      skipped: this.#plan?.skipped ?? 0,
      hasWatched: this.#hasWatched,
      scope: this.#scope,
      gaps: this.#gaps(),
    }));
    this.watchName = `late calls of ${name} (settleWithin is ${formatMs(settleWithinMs)})`;
    this.watchMs = settleWithinMs;
  }

  async learn(stack: LiveStack): Promise<readonly Proposal<CallMove>[]> {
    this.#review();
    this.#stack = stack;
    const profile = await (this.#hasLateWrites ? stack.lateProfile(this.#action) : stack.profile(this.#action));
    const scope = stack.atomicCheck(this.#action)?.scope;
    // A later stack that has nothing to compare would pass every trial.
    if (scope?.problem || scope?.qualifiers.some(({ level }) => level === 'blocker')) this.#scope = scope;
    if (!profile.ok || stack.hasEnded || this.#plan !== null) return [];
    this.#plan = new SweepPlan(stack.participants, this.#options.scenario.explore.holdMs, this.#options.spared);
    this.#firstProposals = await this.#propose(stack, profile.value, 0);
    return this.#firstProposals;
  }

  async watch(stack: LiveStack): Promise<readonly Proposal<CallMove>[]> {
    const earlyScope = stack.atomicCheck(this.#action)?.scope;
    const profile = await stack.lateProfile(this.#action);
    if (!profile.ok || stack.hasEnded) return [];
    this.#hasWatched = true;
    this.#hasLateWrites = stack.atomicCheck(this.#action)?.scope !== earlyScope;
    const again = this.#firstProposals
      .filter(({ trial }) => this.#hasLateWrites && this.#performed.has(trial))
      .map((proposal) => ({
        ...proposal,
        essential: proposal.essential && `${proposal.essential}, compared with the late writes`,
      }));
    return [...again, ...(await this.#propose(stack, profile.value, this.watchMs + profile.value.tailMs))];
  }

  async #propose(stack: LiveStack, profile: Profile, waitMs: number): Promise<readonly Proposal<CallMove>[]> {
    this.#profile = profile;
    this.#scope = stack.atomicCheck(this.#action)?.scope;
    if (profile.sites.length > 0) this.sequence = sequenceOf(this.#action, profile.sites, 'succeeded');
    for (const bypass of await stack.bypasses()) this.#addGap(bypass, '');
    // A worker that the action wakes also polls sooner, so only the process that handles the action counts.
    for (const call of profile.disguised ?? []) {
      const mayWrite = call.access === 'write' || unreadDatabaseOf(call) !== undefined;
      if (!mayWrite || call.caller !== profile.sites[0]?.call.caller) continue;
      const text = `${this.#action} makes the call ${callNames([call])}, which looks like one of the background: turn that work off for the search`;
      this.#addGap({ ...call, text }, call.label);
    }
    return this.#plan?.propose(this.#action, profile.sites, waitMs, this.#dataChecks, profile.idle) ?? [];
  }

  get #dataChecks(): DataChecks {
    if (this.#scope?.problem !== null) return 'expect';
    return this.#options.scenario.expect.checks.length === 0 ? 'atomic' : 'both';
  }

  /** Notes calls that no fault can reach, unless `only` or `except` leave them out. */
  #addGap({ caller, server, text }: Bypass, label: string): void {
    const wanted = this.#plan
      ?.termsOn({ caller, server }, label)
      .filter((terms) => this.#options.selection.allows(terms));
    const pattern = `call ${server} ${label}`.trim();
    if (wanted?.length)
      this.#unseen.set(
        `${caller} ${pattern}`,
        `${text}. The sweep cannot fail these calls, and passes only if explore.except has "${pattern}"`,
      );
  }

  /** A kill would end the repairs that a process keeps in memory, and a late call needs a wait of its own. */
  canShareWait(trial: CallTrial): boolean {
    return trial.every((move) => move.waitMs === 0 && move.faults.every((fault) => victimOf(fault) === null));
  }

  /** A stored job may still complete, which withdraws the question about the job. */
  needsStack(): boolean {
    return this.#stack?.atomicCheck(this.#action)?.hasStoredJob() === true;
  }

  async settle(stack: LiveStack, isRepeatable: boolean): Promise<boolean> {
    return (await stack.atomicCheck(this.#action)?.settlePending(isRepeatable)) ?? true;
  }

  async perform(stack: LiveStack, trial: CallTrial, sharesWait = false): Promise<Performed<CallMove>> {
    this.#performed.add(trial);
    const performed = await this.#perform(stack, trial, sharesWait);
    return { ...performed, isPending: stack.atomicCheck(this.#action)?.hasPending === true };
  }

  async #perform(stack: LiveStack, trial: CallTrial, sharesWait: boolean): Promise<Performed<CallMove>> {
    const { clock } = this.#options;
    const followUps: Proposal<CallMove>[] = [];
    let detail = '';
    for (const move of trial.flatMap((repeated) => Array.from({ length: repeated.times }, () => repeated))) {
      const startMs = clock.monotonicMs();
      const report = await stack.trial(
        this.#action,
        move.faults.map(({ command }) => command),
        sharesWait,
      );
      if (!report.ok || stack.hasEnded) break;
      const { miss, reported, sites, checkMs, atomic, execution } = report.value;
      this.#moves.set(execution.id, move);
      if (atomic?.violation) return { hasMissed: false, detail, followUps, violation: atomic.violation };
      if (miss !== null) return { hasMissed: true, detail: missText(move, miss), followUps };
      this.#measured.executions++;
      this.#measured.executionsMs += Math.max(0, clock.monotonicMs() - startMs - addedMs(move));
      this.#measured.checksMs += checkMs;
      const caused = sites.filter((site) => !stack.atomicCheck(this.#action)?.isTimer(site));
      followUps.push(...(this.#plan?.followUp(move, caused, this.#dataChecks) ?? []));
      detail = `${this.#action} ${reported}`;
    }
    return { hasMissed: false, detail, followUps };
  }

  expectedMs(trial: CallTrial): number {
    const { executions, executionsMs } = this.#measured;
    return trial.reduce(
      (sum, move) => sum + move.times * ((executions === 0 ? guessMs : executionsMs / executions) + addedMs(move)),
      0,
    );
  }

  closingMs(history: CallTrial): number {
    const { executions, checksMs } = this.#measured;
    const settleMs = this.#options.scenario.settleMs ?? this.watchMs + settleMarginMs;
    return settleMs + (runsOf(history) * checksMs) / Math.max(1, executions);
  }

  limits(entries: readonly CallEntry[]): Limits {
    this.#review();
    const questions = distinctQuestions(this.#reviews.flatMap((review) => review.questions)).map(
      ({ executionId, ...question }) => {
        const move = this.#moves.get(executionId);
        return {
          ...question,
          text: `${move ? `when ${trialClause(this.#action, move, this.#profile)}` : 'after a trial'}: ${question.text}`,
        };
      },
    );
    const gaps = this.#gaps();
    const qualifiers = [
      ...(gaps.length === 0 ? [] : [qualifier('not-covered', 'the sweep could not see or fail all calls')]),
      ...qualifiersOf('untested', [...gaps, ...overwriteGaps(entries)]),
      ...qualifiersOf('unchecked-writes', this.#uncheckedWrites()),
      ...qualifiersOf('caveat', this.#shortenedDelays()),
    ];
    return { qualifiers, questions };
  }

  #review(): void {
    const review = this.#stack?.atomicCheck(this.#action)?.review();
    if (review !== undefined) this.#reviews.push(review);
    this.#stack = null;
  }

  #gaps(): readonly string[] {
    const unseen = [...this.#unseen.values()];
    const subject = `${actionPhrase(this.#action)}${this.#hasWatched ? '' : ' without its late calls'}`;
    if (this.#scope?.problem) unseen.push(`atomic cannot judge ${subject}: ${this.#scope.problem}`);
    for (const text of textsOf(this.#scope?.qualifiers ?? [], 'not-covered'))
      unseen.push(`${actionPhrase(this.#action)} cannot pass: ${text}`);
    if (!this.#hasWatched || this.sequence !== null) return unseen;
    return [
      ...unseen,
      `${this.#action} makes no call that can be failed: choose an action that makes a process of the run call another process or a declared service over TCP (the connections of a command itself count only with atomic)`,
    ];
  }

  #shortenedDelays(): readonly string[] {
    const { holdMs } = this.#options.scenario.explore;
    if (holdMs === null || holdMs <= delayMaxMs) return [];
    return [`explore.hold is ${formatMs(holdMs)}, but --late delays a response for at most ${formatMs(delayMaxMs)}`];
  }

  #uncheckedWrites(): readonly string[] {
    const prefix = this.#options.scenario.actions.length > 1 ? `${this.#action}: ` : '';
    const limits = [
      ...textsOf(this.#scope?.qualifiers ?? [], 'unchecked-writes'),
      ...new Set(this.#reviews.flatMap((review) => review.limits)),
    ];
    for (const { what, remedy } of this.#scope === undefined ? [] : (this.#options.files ?? []))
      if (!limits.some((limit) => limit.includes(what))) limits.push(`unchecked: ${what}: ${remedy}`);
    const defaults = [...new Set(this.#reviews.flatMap(({ defaults }) => defaults))];
    return [...limits, ...(defaults.length === 0 ? [] : [defaultsLine(defaults)])].map((limit) => prefix + limit);
  }

  scriptOf(trial: CallTrial): Script {
    return {
      steps: trial.map((move) => stepOf(this.#action, move)),
      isQuiet: true,
      settleMs: this.watchMs + settleMarginMs,
    };
  }

  /** A further violation at the same call, or at a read between the same writes, would show the same bug. */
  supersedes({ outcome, symptom, finding, trial: [done] }: CallEntry, [move]: CallTrial): string | null {
    if (outcome !== 'failed' || finding === undefined || done?.faults.length !== 1 || move === undefined) return null;
    const [[failed], [next]] = [done.faults, move.faults];
    if (failed === undefined || next === undefined) return null;
    const [isUnmet, isAtomic] = [symptom?.code === 'expectation-unmet', symptom?.kind === 'atomic'];
    const isSameKill = next.command.effect.type === 'kill-caller' && phaseOf(failed.command.effect) === 'response';
    if (failed.site.id === next.site.id && (isUnmet || move.times > 1 || (symptom?.code === 'half-done' && isSameKill)))
      return `skipped: ${finding.file} is a finding at the same call`;
    const isInStretch = ({ place, faults }: CallMove): boolean =>
      place?.role !== 'write' &&
      place?.stretch === done.place?.stretch &&
      (isAtomic || faults.every(({ site }) => site.call.access === 'read'));
    return (isUnmet || isAtomic) && done.times === 1 && isInStretch(done) && isInStretch(move)
      ? `skipped: ${finding.file} is a finding between the same writes`
      : null;
  }
}

/** Returns how much longer than usual one execution of this move takes. */
function addedMs({ faults, waitMs }: CallMove): number {
  return faults.reduce((sum, { command: { effect } }) => {
    if (effect.type === 'late') return sum + effect.delayMs;
    return sum + (effect.type === 'kill-caller' || effect.type === 'before' ? guessMs : 0);
  }, waitMs);
}

/** These gaps do not prevent a pass, because an update is meant to overwrite. */
function overwriteGaps(entries: readonly CallEntry[]): readonly string[] {
  return entries
    .flatMap(({ checks }) => checks)
    .filter(({ coverage }) => coverage.some(({ what, seen }) => what === recheckedExecutions && seen === 0))
    .map(({ name }) => `${name}: ${overwrittenNote}. To notice late retries, let each execution write data of its own`);
}
