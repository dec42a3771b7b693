/** Makes one attempt at a check within a scenario: responses are read to their end, and commands have a log file. */

import { invariant } from '../../../base/assert.ts';
import { expand } from '../../../base/shell/expand.ts';
import { type AttemptContext, attempt, defaultBodyBytesMax } from '../../../supervisor/ready/attempt.ts';
import type { AttemptResult, Check } from '../../../supervisor/ready/check.ts';
import type { CommandRunner } from '../../../supervisor/ready/command.ts';
import { withErrexitAdvice } from '../../scenario/scripts.ts';
import { lastWords, outputOf, type Program } from './program.ts';
import type { StepContext } from './step-context.ts';

/** Times are on the clock of the history. */
export interface TimedAttempt {
  readonly askedMs: number;
  /** When the response arrived, or the attempt timed out. */
  readonly answeredMs: number;
  readonly result: AttemptResult;
  /** The attempt has failed before the application had a part in it. */
  readonly isSkipped?: true;
}

interface AttemptOptions extends Pick<AttemptContext, 'variable'> {
  /** Unless the scenario gives a `status`, the `request` of an action or a probe succeeds with any status below 400. */
  readonly hasStatus?: boolean | undefined;
  /** The result of a command that succeeds has its whole output, instead of the last lines. */
  readonly keepsOutput?: boolean;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  start(command: string): Program;
}

/** Resolves when nothing of a command is alive any more. That cleanup is not part of the measured time. */
export async function timedAttempt(
  written: Check<string | number>,
  context: Pick<StepContext, 'clock' | 'expand' | 'end' | 'variable'> & Partial<Pick<StepContext, 'admits'>>,
  { timeoutMs, signal, start, hasStatus = false, keepsOutput = false, ...options }: AttemptOptions,
): Promise<TimedAttempt> {
  const check = expandCheck(written, context);
  const { variable } = context;
  const askedMs = context.clock.monotonicMs();
  if (context.admits?.(check) === false) {
    const result = { type: 'unavailable', code: 'no-response', message: 'names a server of development' } as const;
    return { askedMs, answeredMs: askedMs, result };
  }
  // This is outside of the attempt, so that a log file that cannot be opened is not blamed on the application.
  const program = check.type === 'exec' ? start(check.command) : null;
  let exitedMs: number | undefined;
  const run: CommandRunner = async () => {
    invariant(program !== null, 'only an exec check runs a command');
    const exit = await program.endedWithin(timeoutMs, signal);
    exitedMs = context.clock.monotonicMs();
    await context.end(program);
    return { exit, output: keepsOutput && exit?.code === 0 ? await outputOf(program) : lastWords(program) };
  };
  const result = await attempt(check, {
    variable,
    ...options,
    acceptsStatus: (status) => check.type === 'http' && check.request !== undefined && !hasStatus && status < 400,
    timeoutMs,
    signal,
    run,
    bodyBytesMax: defaultBodyBytesMax,
  });
  const answeredMs = exitedMs ?? context.clock.monotonicMs();
  const mayHaveStopped = check.type === 'exec' && program?.stopsAtFailure && result.type === 'wrong';
  if (!mayHaveStopped) return { askedMs, answeredMs, result };
  return { askedMs, answeredMs, result: { ...result, message: withErrexitAdvice(result.message, check.command) } };
}

export function expandCheck(check: Check<string | number>, context: Pick<StepContext, 'expand'>): Check {
  if (check.type === 'port') return { ...check, port: Number(context.expand(String(check.port))) };
  if (check.type !== 'http') return check;
  // Any other variable may be text that the response really contains.
  const fill = (text: string) =>
    expand(text, (name) => (name.startsWith('CLUSTERCTL_ACTION') ? context.expand(`$${name}`) : undefined));
  const { url, contains, json } = check;
  const values = Object.entries(json ?? {}).map(([path, value]) => [
    path,
    typeof value === 'string' ? fill(value) : value,
  ]);
  return {
    ...check,
    url: context.expand(url),
    ...(contains && { contains: fill(contains) }),
    ...(json && { json: Object.fromEntries(values) }),
  };
}
