/** Writes the scenario that `--action` stands for. Pure. */
import { Document } from 'yaml';
import { formatMs } from '../../faults/model/words.ts';
import type { Answers } from './answers.ts';
import { givenAnswers } from './answers.ts';

/** The name of the action if there is only one. */
export const soleActionName = 'action';
/** The file that `chaos init --action` writes by default. */
export const actionsFile = 'actions.yaml';

export interface ActionCommands {
  readonly commands: readonly string[];
  readonly prepare: string | null;
  /** Null for the default. */
  readonly settleWithinMs: number | null;
  readonly answers: Answers;
}

/** `cwd` leads from the scenario to the folder of the commands, and `procfile` from there to the Procfile. */
export function scenarioOfCommands(
  { commands, prepare, settleWithinMs, answers }: ActionCommands,
  { procfile, cwd = '', races }: { readonly procfile: string; readonly races?: true; readonly cwd?: string },
): string {
  const given = givenAnswers(answers);
  const document = new Document({}, { aliasDuplicateObjects: false });
  const inline = (value: unknown) => document.createNode(value, { flow: true });
  if (cwd !== '') document.set('cwd', cwd);
  document.set('cluster', inline({ procfile }));
  for (const [at, exec] of commands.entries()) {
    const name = soleActionName + (commands.length === 1 ? '' : at + 1);
    document.setIn(['actions', name], {
      ...(prepare !== null && { prepare }),
      exec,
      ...(settleWithinMs !== null && { settleWithin: formatMs(settleWithinMs) }),
      atomic: given.length === 0 || inline(Object.fromEntries(given)),
    });
  }
  if (races) document.set('explore', inline({ races }));
  return document.toString({ lineWidth: 0 });
}

export function actionPhrase(action: string): string {
  return action === soleActionName ? 'the action' : action;
}
