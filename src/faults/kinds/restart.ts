/** Stops a process if it runs, and starts it again. */

import { ok } from '../../base/result.ts';
import { defineRestartFault, type RestartChange, restartFields } from '../etcd/restart-change.ts';
import { type CommandOn, planOn } from '../model/kind.ts';
import { targetField, whom, withTarget } from '../model/words.ts';

export const restart = defineRestartFault<CommandOn<'restart'> & RestartChange>({
  type: 'restart',
  usage: 'restart NAME',
  summary: 'Stop a process and start it again',
  operands: 'targets',
  takesAll: true,
  fields: { target: targetField, ...restartFields },
  parse: (words) => withTarget(words, whom, { type: 'restart' }),
  format: ({ target }) => [target],
  samples: [[2, 'PROCESS', 'PROCESS is restarted']],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode refuse --for 2s` }),
  worksRemotely: true,
  plan(command, resolver) {
    const found = resolver.process(command.target);
    return found.ok ? ok(planOn(found.value.name, command, `${found.value.name} is restarted`)) : found;
  },
  restart: ({ command }, { processes }) => processes.control('restart', command.target),
});
