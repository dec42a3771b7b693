/** Stops a process if it runs, and starts it again. */

import { ok } from '../../base/result.ts';
import { type CommandOn, defineProcessFault, planOn } from '../kind.ts';
import {
  type ReleaseChange,
  releaseFields,
  releaseFlags,
  releaseIn,
  releaseRequirement,
  releaseText,
  releaseWords,
  restartAs,
} from '../release-change.ts';
import { targetField, whom, withTarget } from '../words.ts';

export const restart = defineProcessFault<CommandOn<'restart'> & ReleaseChange>({
  type: 'restart',
  usage: 'restart NAME',
  summary: 'Stop a process and start it again',
  operands: 'targets',
  takesAll: true,
  flags: releaseFlags,
  fields: { target: targetField, ...releaseFields },
  parse(words) {
    const release = releaseIn(words);
    return release.ok ? withTarget(words, whom, { type: 'restart', ...release.value }) : release;
  },
  format: (command) => [command.target, ...releaseWords(command)],
  samples: [[2, 'PROCESS', 'PROCESS is restarted']],
  requires: [releaseRequirement],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode refuse --for 2s` }),
  worksRemotely: true,
  plan(command, resolver) {
    const found = resolver.process(command.target);
    return found.ok
      ? ok(planOn(found.value.name, command, `${found.value.name} is restarted${releaseText(command)}`))
      : found;
  },
  onProcess: 'hinders',
  causesExits: true,
  steps: ({ command }, tools) => ({
    begin: (over) =>
      restartAs(command, [command.target], () => tools.processes.control('restart', command.target), tools, over),
  }),
});
