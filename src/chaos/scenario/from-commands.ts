/** Writes the scenario that `--action` stands for. Pure. */
import { Document } from 'yaml';

/** The name of the action if there is only one. */
export const soleActionName = 'action';
/** The file that `chaos init --action` writes by default. */
export const actionsFile = 'actions.yaml';

/** `cwd` leads from the scenario to the folder of the commands, and `procfile` from there to the Procfile. */
export function scenarioOfCommands(
  commands: readonly string[],
  accept: readonly string[],
  { procfile, cwd = '' }: { readonly procfile: string; readonly cwd?: string },
): string {
  const document = new Document({});
  const inline = (value: unknown) => document.createNode(value, { flow: true });
  if (cwd !== '') document.set('cwd', cwd);
  document.set('cluster', inline({ procfile }));
  for (const [at, exec] of commands.entries()) {
    const name = soleActionName + (commands.length === 1 ? '' : at + 1);
    document.setIn(['actions', name], { exec, atomic: accept.length === 0 || inline({ accept }) });
  }
  document.set('explore', inline({ only: ['call'] }));
  return document.toString({ lineWidth: 0 });
}
