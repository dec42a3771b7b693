/** Suspends a process until it is resumed. */
import { err, ok } from '../../base/result.ts';
import { hasContainers } from '../../supervisor/participant.ts';
import { type CommandOn, defineProcessFault, planOn } from '../model/kind.ts';
import { findProcess, success } from '../model/tools.ts';
import { targetField, whom, withTarget } from '../model/words.ts';

export const pause = defineProcessFault<CommandOn<'pause'>>({
  type: 'pause',
  usage: 'pause NAME',
  summary: 'Suspend a process with SIGSTOP',
  operands: 'targets',
  takesAll: true,
  lasts: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whom, { type: 'pause' }),
  format: ({ target }) => [target],
  samples: [[1, 'PROCESS', 'PROCESS is paused']],
  requires: ['process'],
  alternative: (target) => ({
    supervised: `partition --isolate ${target} --mode hold`,
    process: `partition --isolate ${target}`,
  }),
  worksRemotely: true,
  leaves: ({ target }) => ({ processes: [target], adjective: 'paused' }),
  plan(command, resolver) {
    const found = resolver.running(command.target);
    if (!found.ok) return found;
    const { name, paused } = found.value;
    if (paused) return err(`${name} is already paused: resume it first`);
    const how = hasContainers(found.value) ? 'with its containers' : '(SIGSTOP)';
    return ok(planOn(name, command, `${name} is paused ${how}`));
  },
  onProcess: 'silences',
  healsFirst: true,
  isUndone: (_, process) => process?.paused !== true,
  watch: async (plan, tools) => () => {
    const process = findProcess(plan.process, tools);
    return process?.isSuspended() !== false && process?.containers?.states().includes('running') !== true;
  },
  async apply({ command }, tools) {
    tools.processes.pause(command.target);
    return findProcess(command.target, tools)?.containers?.settled() ?? success;
  },
  async lift({ command }, tools) {
    tools.processes.resume(command.target);
    return findProcess(command.target, tools)?.containers?.settled() ?? success;
  },
});
