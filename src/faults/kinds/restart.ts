/** Stops a process if it runs, and starts it again. */
import { ok } from '../../base/result.ts';
import { type CommandOn, type FaultKind, planOn } from '../kind.ts';
import { targetField, whom, withTarget } from '../words.ts';

export const restart: FaultKind<CommandOn<'restart'>> = {
  type: 'restart',
  usage: 'restart NAME',
  operands: 'targets',
  takesAll: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whom, { type: 'restart' }),
  format: ({ target }) => [target],
  plan(command, resolver) {
    const found = resolver.process(command.target);
    return found.ok ? ok(planOn(found.value.name, command, `${found.value.name} is restarted`)) : found;
  },
  causesExits: true,
  steps: ({ command }, { processes }) => ({ begin: () => processes.control('restart', command.target) }),
};
