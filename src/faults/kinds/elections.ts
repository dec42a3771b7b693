/** An election storm: the leadership moves after each interval. Effective after the first transfer. */

import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { numberFrom } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { defineEtcdFault, planOnCluster } from '../model/kind.ts';
import { namesOf } from '../model/link-resolver.ts';
import { isAwake } from '../model/live-state.ts';
import { type FaultTools, type Steps, success } from '../model/tools.ts';
import { delayMaxMs, flagValue, formatMs, milliseconds } from '../model/words.ts';

/** Leaders that change more often never get to do anything. */
const everyMinMs = 100;
const timeoutMs = 10_000;

export const elections = defineEtcdFault<{ readonly type: 'elections'; readonly everyMs: number }>({
  type: 'elections',
  usage: 'elections',
  summary: 'Transfer the leadership repeatedly',
  example: 'elections --every 2s',
  flags: { every: { takes: 'value', valueName: 'TIME', summary: 'How often leadership moves' } },
  lasts: true,
  fields: { everyMs: numberFrom(everyMinMs, delayMaxMs) },
  parse(words) {
    if (words.operands.length > 0) return err('expected no arguments');
    const every = flagValue(words, 'every') ?? '1s';
    const everyMs = milliseconds(every);
    return everyMs === null || everyMs < everyMinMs
      ? err(`--every ${every}: expected a time such as 2s, of ${everyMinMs} ms at least`)
      : ok({ type: 'elections', everyMs });
  },
  format: ({ everyMs }) => ['--every', formatMs(everyMs)],
  clusterOffers: [['A new leader every second', { type: 'elections', everyMs: 1_000 }]],
  harm: () => 'none',
  plan: (command, resolver) =>
    planOnCluster(resolver, command, `the cluster gets another leader every ${formatMs(command.everyMs)}`),
  steps: ({ command, targets }, tools) => storming(targets, command.everyMs, tools),
});

function storming(names: readonly string[], everyMs: number, tools: FaultTools): Steps {
  /** The members whose last leadership transfer failed. */
  const failed = new Set<string>();
  /** Hands over to the next member in the order that runs and can take over. Resolves to whether one has. */
  const move = async (signal: AbortSignal) => {
    const leader = await tools.leaderOf(names);
    if (leader === null) return false;
    const at = names.indexOf(leader);
    const awake = namesOf(tools.processes.all().filter(isAwake));
    const successors = [...names.slice(at + 1), ...names.slice(0, at)].filter((name) => awake.includes(name));
    // A member that is cut off costs an election timeout, so it comes last from now on.
    for (const successor of [
      ...successors.filter((name) => !failed.has(name)),
      ...successors.filter((name) => failed.has(name)),
    ]) {
      if (signal.aborted) return false;
      if ((await tools.moveLeader(leader, successor)).ok) {
        failed.delete(successor);
        return true;
      }
      failed.add(successor);
    }
    return false;
  };
  const goOn = async (signal: AbortSignal) => {
    while (!signal.aborted) {
      await pause(everyMs, signal);
      if (!signal.aborted) await move(signal);
    }
    return success;
  };
  let storm = Promise.resolve(success);
  return {
    async begin(signal) {
      const hasMoved = await pollUntil(() => move(signal), { timeoutMs, signal });
      storm = goOn(signal);
      return hasMoved || signal.aborted
        ? success
        : err(
            `no other member has taken over leadership within ${timeoutMs / 1000} s: check with clusterctl status that a quorum is running`,
          );
    },
    end: () => storm,
  };
}
