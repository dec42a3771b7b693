/** Aggregates the attempts of a probe in bounded memory, and checks the attempts against the probe's limits. Pure. */

import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { AttemptFailure } from '../../../supervisor/ready/check.ts';
import { clockText } from '../../evidence/time-scale.ts';
import type { Coverage } from '../../history/coverage.ts';
import { Latencies } from '../../result/latencies.ts';
import type { CheckCode, Conclusion, ResponseCounts, Span } from '../../result/result.ts';
import { addWrongAnswers, type WrongAnswers, wrongAnswerText } from '../../result/wrong-answers.ts';
import type { PolledProbe } from '../../scenario/scenario.ts';
import { failureRateText, type IntermittentFailures, Steadiness } from '../context/steadiness.ts';
import type { TimedAttempt } from '../context/timed-attempt.ts';
import type { Disruption } from '../faults/disruptions.ts';

/** With more spans than this, the two closest spans are merged. Verdicts do not depend on the spans. */
export const spansMax = 200;

/** A probe without `outage` has this long to come back after a heal. */
export const comebackMs = 10_000;
/** A probe is said to have never come back only if it was watched for this long beyond its limit. */
export const lingerMinMs = 5_000;

/** A slow probe needs no longer stretch if it has not failed, or has missed its limit anyway. */
const flawlessMs = 10_000;
/** The longest intervals of a probe that has yet to stay up: after a success, and after a failure. */
const hurriedMs = { good: 100, bad: 500 };

export interface Attempt extends TimedAttempt {
  /** The disruption in which the attempt has ended. Without one, each success ends an outage. */
  readonly disruption?: Disruption | null;
  /** The probe has not come back in time after a heal. */
  readonly isOverdue?: boolean;
  /** A dependency was cut off, so `latency` applies even if the attempt has failed or is excused. */
  readonly isUnderCut?: boolean;
  /** The run is only waiting for delayed failures. Successes must not improve the percentages measured under faults. */
  readonly isSettling?: boolean;
}

/** Lasts from the start of the first failed attempt until the first response of a steady stretch of successes. */
interface Outage extends Span {
  /** Present if some attempts of the outage have succeeded. */
  readonly intermittent?: IntermittentFailures & { readonly disruption: Disruption };
  /** The first failure. */
  readonly failure: AttemptFailure;
  readonly isOverdue: boolean;
  /** The last and the longest run of failures of one kind. */
  readonly last: Streak;
  readonly longest: Streak;
}

interface Streak extends Span {
  readonly failure: AttemptFailure;
}

export class ProbeTally {
  /** Of all attempts, also the failed and the excused ones. */
  readonly latencies = new Latencies();
  readonly #probe: Pick<PolledProbe, 'everyMs' | 'limits' | 'isInvariant'>;
  readonly #startMs: number;
  readonly #bad: Span[] = [];
  #attempts = 0;
  #failures = 0;
  #excused = 0;
  #failedAtOnce = false;
  #slowest: Span = { fromMs: 0, toMs: 0 };
  /** Shares are weighted by time. Otherwise a hang of seconds would count as little as one fast response. */
  readonly #weights = { all: 0, good: 0, timed: 0, slow: 0 };
  /** Present if the slowest response was an error. */
  #slowestFailure: AttemptFailure | undefined;
  /** Wrong answers: all wrong answers, the answers that faults excuse, and the first wrong answer to an invariant. */
  #wrong: WrongAnswers | undefined;
  #excusedWrong: WrongAnswers | undefined;
  #violation: { readonly when: Span; readonly failure: AttemptFailure } | null = null;
  readonly #steadiness = new Steadiness();
  /** Null while each success ends an outage, which is always so without a limit on outages. */
  #disruption: Disruption | null = null;
  /** The failures since the last success. */
  #open: Outage | null = null;
  /** The last outage, which may have ended. */
  #latest: Outage | null = null;
  #first: Outage | null = null;
  #longest: Outage | null = null;

  /** Messages count their times from `startMs`. */
  constructor(probe: Pick<PolledProbe, 'everyMs' | 'limits' | 'isInvariant'>, startMs: number) {
    this.#probe = probe;
    this.#startMs = startMs;
  }

  /** The outages, and the responses that were too slow. */
  get bad(): readonly Span[] {
    return this.#bad;
  }

  get responses(): ResponseCounts {
    return { all: this.#attempts + this.#excused, good: this.#attempts - this.#failures, excused: this.#excused };
  }

  /** The start of the current outage, or null. */
  get downSinceMs(): number | null {
    return this.#open?.fromMs ?? null;
  }

  /** Whether the probe has failed in this disruption, and has not stayed up since. */
  get isPending(): boolean {
    // No verdict depends on the stretch of a probe that has missed its limit.
    const isBack = this.isViolated && this.#steadiness.hasWorkedFor(flawlessMs);
    return this.#disruption !== null && this.#steadiness.isPending && !isBack;
  }

  /** Whether the probe has stayed up in this disruption, or need not. */
  get isSteady(): boolean {
    return this.#disruption === null || this.#steadiness.isSteady || this.#steadiness.isFlawless(flawlessMs);
  }

  /** Returns the time from the last attempt to the next. It is short while the probe has yet to stay up. */
  intervalMs(isHurried = this.isPending): number {
    return this.#intervalAfter(this.#open === null, isHurried);
  }

  #intervalAfter(isGood: boolean, isHurried: boolean): number {
    const { everyMs } = this.#probe;
    return isHurried ? Math.min(everyMs, isGood ? hurriedMs.good : hurriedMs.bad) : everyMs;
  }

  /** Whether a limit is exceeded, regardless of later attempts. */
  get isViolated(): boolean {
    const { outageMs, goodPercent, latency } = this.#probe.limits;
    if (this.#violation !== null) return true;
    if (latency?.percentile === 100 && this.#weights.slow > 0) return true;
    if (this.#longest === null) return false;
    return outageMs === null ? goodPercent === null : lengthOf(this.#longest) > outageMs;
  }

  /** The wrong answers that have not failed the probe, unless the user has said what such answers mean. */
  get excusedWrongAnswers(): WrongAnswers | undefined {
    if (this.#probe.isInvariant !== undefined) return undefined;
    return (this.#outageProblem() ?? this.#shareProblem()) === null ? this.#wrong : this.#excusedWrong;
  }

  /**
   * Records an attempt that is not an outage, and ends any open outage. The attempt can still be wrong, or slow under a
   * cut.
   */
  excuse(attempt: Attempt): void {
    const { askedMs, answeredMs, result, isUnderCut } = attempt;
    this.#excused++;
    this.#open = null;
    this.#enter(attempt);
    this.#steadiness.excuse();
    addSpan(this.#bad, { fromMs: askedMs, toMs: answeredMs });
    this.#checkContent(attempt);
    if (result.type === 'wrong')
      this.#excusedWrong = addWrongAnswers(this.#excusedWrong, { count: 1, examples: [result] });
    if (isUnderCut) this.#checkLatency(attempt);
  }

  add(attempt: Attempt): void {
    const { askedMs, answeredMs, result, isUnderCut, isOverdue = false } = attempt;
    const { limits } = this.#probe;
    const tookMs = answeredMs - askedMs;
    this.#enter(attempt);
    if (result.type === 'passed') this.#steadiness.succeed(tookMs);
    else this.#steadiness.fail(askedMs);
    const weight = this.#weightOf(attempt);
    const span = { fromMs: askedMs, toMs: answeredMs };
    this.#attempts++;
    this.#weights.all += weight;
    this.#checkContent(attempt);
    if (result.type === 'passed' || isUnderCut) this.#checkLatency(attempt);
    if (result.type !== 'passed') {
      this.#failures++;
      this.#failedAtOnce ||= this.#attempts + this.#excused === 1;
      this.#extend({ ...span, failure: result }, isOverdue);
      return;
    }
    // A response slower than the outage limit is an outage, even if it arrives before the timeout.
    if (this.#open !== null || tookMs > (limits.outageMs ?? Number.POSITIVE_INFINITY))
      this.#extend({ ...span, failure: this.#open?.last.failure ?? lateAnswer(tookMs) }, isOverdue);
    this.#open = null;
    this.#weights.good += weight;
  }

  #enter({ askedMs, answeredMs, disruption = null }: Attempt): void {
    this.latencies.add({ atMs: askedMs, tookMs: answeredMs - askedMs });
    if (disruption === this.#disruption || this.#probe.limits.outageMs === null) return;
    this.#disruption = disruption;
    this.#steadiness.restart();
  }

  #checkContent({ askedMs, answeredMs, result }: Attempt): void {
    if (result.type !== 'wrong') return;
    this.#wrong = addWrongAnswers(this.#wrong, { count: 1, examples: [result] });
    if (this.#probe.isInvariant) this.#violation ??= { when: { fromMs: askedMs, toMs: answeredMs }, failure: result };
  }

  #checkLatency(attempt: Attempt): void {
    const { askedMs, answeredMs, result } = attempt;
    const span = { fromMs: askedMs, toMs: answeredMs };
    this.#weights.timed += this.#weightOf(attempt);
    if (lengthOf(span) > lengthOf(this.#slowest)) {
      this.#slowest = span;
      this.#slowestFailure = result.type === 'passed' ? undefined : result;
    }
    if (!this.#isSlow(attempt)) return;
    this.#weights.slow += this.#weightOf(attempt);
    if (this.#open === null) addSpan(this.#bad, span);
  }

  #isSlow({ askedMs, answeredMs }: Attempt): boolean {
    return answeredMs - askedMs > (this.#probe.limits.latency?.ms ?? Number.POSITIVE_INFINITY);
  }

  #weightOf(attempt: Attempt): number {
    const { askedMs, answeredMs, result, isSettling } = attempt;
    if (isSettling && result.type === 'passed' && !this.#isSlow(attempt)) return 0;
    return Math.max(this.#intervalAfter(result.type === 'passed', this.isPending), answeredMs - askedMs);
  }

  /** Begins an outage, or makes the open outage last until the end of this attempt. */
  #extend(attempt: Streak, isOverdue: boolean): void {
    const { toMs } = attempt;
    const before = this.#open ?? { ...attempt, isOverdue, last: attempt, longest: attempt };
    const last = isAlike(before.last.failure, attempt.failure) ? { ...before.last, toMs } : attempt;
    const open = { ...before, toMs, last, longest: lengthOf(last) > lengthOf(before.longest) ? last : before.longest };
    this.#open = open;
    if (this.#first === null || (open.isOverdue && this.#first.fromMs === open.fromMs)) this.#first = open;
    const whole = this.#withEarlierFailures(open);
    this.#latest = whole;
    if (this.#longest === null || lengthOf(whole) > lengthOf(this.#longest)) this.#longest = whole;
    addSpan(this.#bad, { fromMs: whole.fromMs, toMs });
  }

  /** Returns the outage of which these failures are the last part. An unbroken outage above the limit stands alone. */
  #withEarlierFailures(open: Outage): Outage {
    const [failures, disruption] = [this.#steadiness.intermittent, this.#disruption];
    if (failures === null || disruption === null || this.#isTooLong(open)) return open;
    return { ...open, fromMs: failures.fromMs, isOverdue: false, intermittent: { ...failures, disruption } };
  }

  #isTooLong(outage: Outage | null): boolean {
    return outage !== null && lengthOf(outage) > (this.#probe.limits.outageMs ?? Number.POSITIVE_INFINITY);
  }

  /** The outage that has broken the limit, rather than a shorter one that was open when the polling ended. */
  get #worst(): Outage | null {
    return this.#isTooLong(this.#longest) && !this.#isTooLong(this.#open)
      ? this.#longest
      : (this.#open ?? this.#longest);
  }

  /** `isCutShort`: the polling has stopped before the end of the steps. */
  verdict(coverage: Coverage, isCutShort = false): Conclusion {
    if (this.#violation !== null) {
      const { when, failure } = this.#violation;
      const share = `${this.#wrong?.count} of ${this.#attempts + this.#excused} answers were wrong`;
      const detail = `${share}, the first at ${clockText(when.fromMs - this.#startMs)}: ${wrongAnswerText(failure)}`;
      return { outcome: 'failed', code: 'wrong-answer', detail, when, failure };
    }
    if (this.#attempts + this.#excused === 0)
      return { outcome: 'inconclusive', code: 'undecided', detail: 'no attempt was made' };
    const problems = [this.#outageProblem(isCutShort), this.#shareProblem(), this.#latencyProblem()].filter(
      (problem) => problem !== null,
    );
    if (problems.length > 0) {
      const hint = this.#failedAtOnce ? ['the probe already failed before the first step'] : [];
      return { outcome: 'failed', detail: [...problems, ...hint].join('; '), ...this.#cause() };
    }
    const { all, good, excused } = this.responses;
    const facts = [
      `${good} of ${all} answers were good${excused === 0 ? '' : `, and faults excuse ${excused} of the others`}`,
      ...(this.#longest === null ? [] : [`the longest outage lasted ${durationText(lengthOf(this.#longest))}`]),
      ...(this.#failures === 0 ? [] : [`failures cost ${durationText(this.#weights.all - this.#weights.good)} in all`]),
      `the slowest answer took ${durationText(lengthOf(this.#slowest))}${this.#excused === 0 ? '' : ', not counting excused delays'}`,
    ];
    return { outcome: 'passed', detail: facts.join('; '), coverage };
  }

  /** Returns what the first problem is about. The time of an outage ends when the outage has become too long. */
  #cause(): {
    readonly code: CheckCode;
    readonly when: Span;
    readonly failure?: AttemptFailure;
    readonly backAfterMs?: number;
    readonly staysDown?: true;
    readonly isIntermittent?: true;
  } {
    const { outageMs, goodPercent } = this.#probe.limits;
    if (this.#first === null || (this.#outageProblem() ?? this.#shareProblem()) === null)
      return { code: 'too-slow', when: this.#slowest };
    const isTooLong = (outageMs ?? goodPercent) !== null && this.#outageProblem() !== null;
    const outage = (isTooLong ? this.#worst : null) ?? this.#first;
    const { fromMs, toMs, isOverdue } = outage;
    const failure = this.#lastingFailure(outage);
    const when = { fromMs, toMs: Math.min(toMs, fromMs + (outageMs ?? Number.POSITIVE_INFINITY)) };
    if (!isOverdue) return { code: 'outage', when, failure, ...(outage.intermittent && { isIntermittent: true }) };
    return {
      code: 'not-recovered',
      when,
      failure,
      ...(this.#open?.fromMs === fromMs ? this.staysDown && { staysDown: true } : { backAfterMs: toMs - fromMs }),
    };
  }

  #outageProblem(isCutShort = false): string | null {
    const { outageMs, goodPercent } = this.#probe.limits;
    const [first, worst] = [this.#first, this.#worst];
    if (first === null || worst === null) return null;
    const open = worst === this.#open ? worst : null;
    const decisive = outageMs !== null ? worst : goodPercent === null ? first : open;
    if (decisive?.isOverdue && lengthOf(decisive) > (outageMs ?? 0)) return this.#comebackProblem(decisive);
    if (outageMs === null && goodPercent === null)
      return `${this.#failures} of ${this.#attempts} attempts failed, the first at ${this.#begin(first)}`;
    if (open !== null && isCutShort && outageMs !== null && lengthOf(open) > outageMs)
      return `down for more than ${durationText(outageMs)}, from ${this.#begin(open)}`;
    if (open !== null)
      return `still down ${isCutShort ? 'when the run was stopped' : 'in the end'}, for ${durationText(lengthOf(open))} from ${this.#begin(open)}`;
    if (outageMs === null || !this.#isTooLong(worst)) return null;
    const [length, limit, { intermittent }] = [durationText(lengthOf(worst)), durationText(outageMs), worst];
    if (intermittent === undefined) return `down for ${length}, more than ${limit}, from ${this.#begin(worst)}`;
    const failed = `${failureRateText(intermittent, 'request')} for ${length} ${intermittent.disruption.during(worst)}`;
    return `${failed} (limit ${limit}), from ${this.#begin(worst)}`;
  }

  #comebackProblem(outage: Outage): string {
    const limitMs = this.#probe.limits.outageMs ?? comebackMs;
    const state = outage !== this.#open ? 'back too late' : this.staysDown ? 'never came back' : 'not back yet';
    const time = `down for ${durationText(lengthOf(outage))} after the fault (limit ${durationText(limitMs)})`;
    return `${state}: ${time}, from ${clockText(outage.fromMs - this.#startMs)} into the run: ${this.#failureText(outage)}`;
  }

  /** Whether the current outage has lasted so far beyond its limit that the probe is not expected back. */
  get staysDown(): boolean {
    return this.#open !== null && this.lostOutage !== null;
  }

  /** The outage that has not ended, if it has lasted that far beyond its limit. */
  get lostOutage(): Span | null {
    const outage = this.#open !== null || (this.isPending && this.#latest?.intermittent) ? this.#latest : null;
    return outage !== null && lengthOf(outage) >= patienceMs(this.#probe.limits) ? outage : null;
  }

  #shareProblem(): string | null {
    const { goodPercent } = this.#probe.limits;
    const { good, all } = this.#weights;
    const percent = 100 * (good / all);
    if (goodPercent === null || this.#first === null || percent >= goodPercent) return null;
    return `good ${percentText(percent)} of the time, less than ${goodPercent}%, first down at ${this.#begin(this.#first)}`;
  }

  #latencyProblem(): string | null {
    const { latency } = this.#probe.limits;
    const { slow, timed } = this.#weights;
    const percent = 100 * (1 - slow / timed);
    if (latency === null || slow === 0 || percent >= latency.percentile) return null;
    const slowest = `the slowest answer took ${durationText(lengthOf(this.#slowest))}`;
    const error =
      this.#slowestFailure === undefined
        ? ''
        : `: ${this.#slowestFailure.message} (latency also limits errors while a dependency is unreachable)`;
    const when = `from ${clockText(this.#slowest.fromMs - this.#startMs)}${error}`;
    return latency.percentile === 100
      ? `${slowest}, more than ${durationText(latency.ms)}, ${when}`
      : `within ${durationText(latency.ms)} ${percentText(percent)} of the time, less than ${latency.percentile}%: ${slowest}, ${when}`;
  }

  #begin(outage: Outage): string {
    return `${clockText(outage.fromMs - this.#startMs)}: ${this.#failureText(outage)}`;
  }

  #failureText(outage: Outage): string {
    const [first, lasting] = [outage.failure, this.#lastingFailure(outage)];
    const earlier = isAlike(first, lasting) ? '' : ` (at first: ${first.message})`;
    return `${lasting.message}${earlier}`;
  }

  /** The first error of an outage is often just the error of a restart. */
  #lastingFailure(outage: Outage): AttemptFailure {
    return (outage === this.#open ? outage.last : outage.longest).failure;
  }
}

/** Returns how long a probe must be down before it is not expected back. */
export function patienceMs({ outageMs }: PolledProbe['limits']): number {
  return (outageMs ?? comebackMs) + lingerMinMs;
}

function isAlike(a: AttemptFailure, b: AttemptFailure): boolean {
  return a.code === b.code && a.status === b.status && a.exitCode === b.exitCode;
}

/** Returns the failure for a correct response that arrives too late. */
export function lateAnswer(tookMs: number): AttemptFailure {
  return { type: 'unavailable', code: 'timeout', message: `answered only after ${durationText(tookMs)}` };
}

function lengthOf({ fromMs, toMs }: Span): number {
  return toMs - fromMs;
}

/** Rounds down, so that a share below its limit never reads as equal to the limit. */
function percentText(percent: number): string {
  return `${Math.floor(percent * 100) / 100}%`;
}

/** Appends a span that ends no earlier than the other spans, and keeps at most `spansMax`. */
export function addSpan(spans: Span[], span: Span): void {
  // An intermittent outage covers the spans of its parts.
  while ((spans.at(-1)?.fromMs ?? Number.NEGATIVE_INFINITY) >= span.fromMs) spans.pop();
  spans.push(span);
  const gaps = spans.slice(1).map(({ fromMs }, at) => fromMs - (spans[at]?.toMs ?? fromMs));
  const smallest = Math.min(...gaps);
  if (smallest > 0 && spans.length <= spansMax) return;
  const at = gaps.indexOf(smallest);
  const [before = span, after = span] = spans.slice(at);
  spans.splice(at, 2, { fromMs: Math.min(before.fromMs, after.fromMs), toMs: after.toMs });
}
