/** The wrong answers that a fault or a limit has excused. Only the user knows whether they are bugs. Pure. */
import { counted } from '../../base/text/english.ts';
import { quoted } from '../../base/text/shortened.ts';
import type { AttemptFailure } from '../../supervisor/ready/check.ts';

const examplesMax = 3;

export interface WrongAnswers {
  readonly count: number;
  /** The first few that differ in more than their numbers. */
  readonly examples: readonly AttemptFailure[];
}

export function addWrongAnswers(earlier: WrongAnswers | undefined, more: WrongAnswers): WrongAnswers {
  const examples = [...(earlier?.examples ?? [])];
  for (const example of more.examples)
    if (examples.length < examplesMax && !examples.some((known) => shapeOf(known) === shapeOf(example)))
      examples.push(example);
  return { count: (earlier?.count ?? 0) + more.count, examples };
}

function shapeOf({ status, exitCode, body = '' }: AttemptFailure): string {
  return `${status ?? exitCode} ${body.replace(/\d+/g, '0')}`;
}

/** Returns the message of a failure, with the start of the body unless the message is about it. */
export function wrongAnswerText({ code, message, body }: AttemptFailure): string {
  return code === 'status' && body ? `${message}: ${quoted(body)}` : message;
}

/** Returns the lines that quote the wrong answers of these probes. */
export function wrongAnswerLines(
  probes: readonly { readonly name: string; readonly excused?: WrongAnswers | undefined }[] = [],
): readonly string[] {
  return probes.flatMap(({ name, excused }) => {
    if (excused === undefined) return [];
    const heading = `probe ${name}: ${counted(excused.count, 'failed attempt')} tolerated, during a fault or within the probe's limits; set invariant: true if such a response is a bug`;
    return [heading, ...excused.examples.map((example) => `    ${wrongAnswerText(example)}`)];
  });
}
