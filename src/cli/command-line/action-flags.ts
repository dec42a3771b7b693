/** The flags that stand for a scenario with atomic actions. */

import { type Answer, answersLine, answerTable, givenAnswers, mapAnswers } from '../../chaos/scenario/answers.ts';
import type { ActionCommands } from '../../chaos/scenario/from-commands.ts';
import { durationFlag, grouped, listFlag, taking, textFlag, type Values } from './flags.ts';

const answerFlag = (answer: Answer) => listFlag(`This table or key ${answerTable[answer].meaning}`, 'NAME');

export const actionFlags = {
  ...grouped('What to test', {
    action: listFlag('Check that this command is atomic; can be repeated', 'COMMAND'),
    prepare: taking('COMMAND', textFlag('Run this command before each execution of an action')),
    'settle-within': durationFlag('Give the application this long to recover (default 10s)'),
  }),
  ...grouped('Answers to questions', {
    'may-lose': answerFlag('mayLose'),
    'may-repeat': answerFlag('mayRepeat'),
    'may-remain': answerFlag('mayRemain'),
    'comes-later': answerFlag('comesLater'),
    require: answerFlag('require'),
    accept: answerFlag('accept'),
  }),
};

export function actionCommandsOf(flags: Values<typeof actionFlags>): ActionCommands {
  return {
    commands: flags.action,
    prepare: flags.prepare,
    settleWithinMs: flags['settle-within'],
    answers: mapAnswers((answer) => flags[answerTable[answer].flag]),
  };
}

export function actionFlagsProblem(flags: Values<typeof actionFlags>): string | null {
  if (flags['settle-within'] === 0) return 'invalid --settle-within 0: expected a duration such as 30s';
  if (flags.action.length > 0) return null;
  if (flags['settle-within'] !== null)
    return '--settle-within requires --action: in a scenario file, give the action settleWithin: DURATION';
  if (flags.prepare !== null) return '--prepare requires --action: in a scenario file, use prepare: COMMAND';
  const [answer] = givenAnswers(actionCommandsOf(flags).answers)[0] ?? [];
  return answer === undefined
    ? null
    : `--${answerTable[answer].flag} requires --action: in a scenario file, use ${answersLine({ [answer]: ['NAME'] })}`;
}
