/** Restarts the members one after the other, or all running processes if there is no cluster. */
import { err, ok } from '../../base/result.ts';
import { defineProcessFault } from '../kind.ts';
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

export const rollingRestart = defineProcessFault<{ readonly type: 'rolling-restart' } & ReleaseChange>({
  type: 'rolling-restart',
  usage: 'rolling-restart',
  summary: 'Restart one member or process after the other',
  flags: releaseFlags,
  fields: releaseFields,
  parse(words) {
    if (words.operands.length > 0) return err('expected no arguments');
    const release = releaseIn(words);
    return release.ok ? ok({ type: 'rolling-restart', ...release.value }) : release;
  },
  format: releaseWords,
  samples: [[2, '']],
  harm: () => 'stops-in-turn',
  requires: [releaseRequirement],
  plan(command, resolver) {
    if (resolver.hasCluster) {
      const cluster = resolver.mainCluster();
      const text = `the cluster is restarted${releaseText(command)}, one member after the other`;
      return cluster.ok ? ok({ command, text, targets: cluster.value.map(({ name }) => name) }) : cluster;
    }
    const targets = resolver.awake().map(({ name }) => name);
    const text = 'the processes are restarted, one after the other';
    return targets.length === 0 ? err('no process is running') : ok({ command, text, targets });
  },
  onProcess: 'hinders',
  causesExits: true,
  steps: ({ command, targets }, tools) => ({
    begin: (over) => restartAs(command, targets, () => tools.processes.rollingRestart(targets), tools, over),
  }),
});
