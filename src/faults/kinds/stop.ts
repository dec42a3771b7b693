/** Stops a process with its stop signal. It stays down until the fault is healed. */
import { ok } from '../../base/result.ts';
import { type CommandOn, defineProcessFault, planOn } from '../model/kind.ts';
import { success, watchEnd } from '../model/tools.ts';
import { targetField, whom, withTarget } from '../model/words.ts';

export const stop = defineProcessFault<CommandOn<'stop'>>({
  type: 'stop',
  usage: 'stop NAME',
  summary: 'Stop a process gracefully',
  operands: 'targets',
  takesAll: true,
  lasts: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whom, { type: 'stop' }),
  format: ({ target }) => [target],
  samples: [[3, 'PROCESS', 'PROCESS is stopped']],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode refuse` }),
  worksRemotely: true,
  leaves: ({ target }) => ({ processes: [target], adjective: 'down' }),
  plan(command, resolver) {
    const found = resolver.running(command.target);
    return found.ok ? ok(planOn(found.value.name, command, `${found.value.name} is stopped`)) : found;
  },
  onProcess: 'silences',
  ends: 'gracefully',
  keepsDown: () => true,
  isUndone: (hasStarted) => hasStarted,
  watch: async ({ command }, tools) => watchEnd(command.target, tools),
  async apply({ command }, { processes }) {
    void processes.control('stop', command.target);
    return success;
  },
});
