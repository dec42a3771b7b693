/** Asks one probe again and again while a scenario runs. */
import { pause } from '../../base/pause.ts';
import { err, ok } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { durationText } from '../../supervisor/observe/event-text.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import { probe as checkOnce, type PolledCheck } from '../../supervisor/ready/probes.ts';
import type { ProbeResult } from '../evidence/result.ts';
import { clockMs } from '../recording/recorder.ts';
import type { PolledProbe, ProbeRequest } from '../scenario/scenario.ts';
import { type Attempt, ProbeTally, type Verdict } from './probe-tally.ts';
import { lastWords } from './program.ts';
import type { StepContext } from './step-context.ts';

/** How long an outage may last beyond the end of the run if `good` is the only limit on it. */
const lastOutageMs = 10_000;
/** The verdict waits for such an outage, so a rare probe is then asked at least this often. */
const lastEveryMaxMs = 1_000;

export type ProbeContext = Pick<StepContext, 'expand' | 'startAppending' | 'end'>;

export interface PollOptions {
  /** The start of the run. */
  readonly startMs: number;
  /** Aborted when the run is over, or `interrupted` aborts. */
  readonly ending: AbortSignal;
  /** Aborted when there is no point in asking any more. */
  readonly interrupted: AbortSignal;
  /** Called after each attempt. */
  readonly onAttempt?: () => void;
}

export interface ProbeReport {
  readonly verdict: Verdict;
  readonly result: ProbeResult;
}

/**
 * Asks until the run is over, and then once more. If that leaves an outage open, it asks until the outage ends or is too long.
 * Never rejects.
 */
export async function pollProbe(
  probe: PolledProbe,
  context: ProbeContext,
  { startMs, ending, interrupted, onAttempt }: PollOptions,
): Promise<ProbeReport> {
  const { name, everyMs, limits } = probe;
  const tally = new ProbeTally(probe, startMs);
  const fromMs = clockMs();
  let endMs: number | null = null;
  let cutShort: string | null = 'the run ended early';
  try {
    while (!interrupted.aborted) {
      if (ending.aborted) endMs ??= clockMs();
      const attempt = await ask(probe, context, interrupted);
      if (interrupted.aborted) break;
      tally.add(attempt);
      onAttempt?.();
      if (endMs !== null && clockMs() >= giveUpMs(limits, tally.downSinceMs, endMs)) {
        cutShort = null;
        break;
      }
      const nextMs = attempt.askedMs + everyMs - clockMs();
      await (endMs === null ? pause(nextMs, ending) : pause(Math.min(nextMs, lastEveryMaxMs), interrupted));
    }
  } catch (error) {
    cutShort = `cannot be asked: ${messageOf(error)}`;
  }
  const { outcome, detail } = tally.verdict();
  return {
    verdict:
      cutShort === null || outcome === 'failed'
        ? { outcome, detail }
        : { outcome: 'inconclusive', detail: `${cutShort}; ${detail}` },
    result: { name, fromMs, toMs: clockMs(), bad: tally.bad },
  };
}

/** Returns until when a probe is asked after the run has ended at `endMs`. */
function giveUpMs({ outageMs, goodPercent }: PolledProbe['limits'], downSinceMs: number | null, endMs: number): number {
  if (downSinceMs === null) return endMs;
  if (outageMs !== null) return downSinceMs + outageMs;
  return goodPercent === null ? endMs : endMs + lastOutageMs;
}

async function ask(probe: PolledProbe, context: ProbeContext, signal: AbortSignal): Promise<Attempt> {
  const { name, question, timeoutMs } = probe;
  if (question.type !== 'command') {
    const check = checkOf(question, context.expand(question.address), timeoutMs);
    const askedMs = clockMs();
    const answer = await checkOnce(check, { cwd: '/', env: {} }, signal);
    return { askedMs, answeredMs: clockMs(), answer };
  }
  const askedMs = clockMs();
  const program = context.startAppending(question.command, `probe-${name}`);
  const exit = await program.endedWithin(timeoutMs, signal);
  const answeredMs = clockMs();
  await context.end(program);
  if (exit?.code === 0) return { askedMs, answeredMs, answer: ok(undefined) };
  const ended = exit === null ? `not done within ${durationText(timeoutMs)}` : describeExit(exit);
  const words = lastWords(program);
  return { askedMs, answeredMs, answer: err(words === '' ? ended : `${ended}: ${words}`) };
}

/** `address` has its variables replaced. */
function checkOf(
  question: Exclude<ProbeRequest, { type: 'command' }>,
  address: string,
  timeoutMs: number,
): PolledCheck {
  const timing = { timeoutMs, intervalMs: 0 };
  if (question.type === 'tcp') return { type: 'port', port: Number(address.split(':').at(-1)), ...timing };
  const { status } = question;
  const isRedirect = status >= 300 && status < 400;
  return { type: 'http', url: address, status, ...timing, ...(!isRedirect && { followsRedirects: true }) };
}
