/** The flags that stand for a scenario with atomic actions. */
import { listFlag } from './flags.ts';

export const actionFlags = {
  action: listFlag('Check that this command is atomic; can be repeated', 'COMMAND'),
  accept: listFlag('With --action: let this table or key be missing or doubled', 'NAME'),
};

export const acceptWithoutAction = '--accept requires --action: in a scenario file, use atomic: { accept: [NAME] }';
