/** A managed failover is the move of this phase. This file chooses the failovers, and turns them into steps. Pure. */
import { groupBy } from '../../../base/group-by.ts';
import { shellWord } from '../../../base/shell-word.ts';
import { formatMs } from '../../../faults/model/words.ts';
import type { CallFacts } from '../../../supervisor/observe/model.ts';
import { groupOf, isInCluster } from '../../../supervisor/participant.ts';
import { staleWindowMs } from '../../scenario/ending.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { recovered, type Script } from '../../search/lab.ts';
import type { Terms } from '../../search/selection.ts';
import type { Topology } from '../../topology.ts';

export const verb = 'stale-primary';

export interface Failover {
  readonly server: string;
  readonly serverGroup: string;
  /** The groups that write to the server. */
  readonly callers: readonly string[];
  /** The calls of these groups to the server, in the run without faults. */
  readonly calls: readonly CallFacts[];
}

/** The first execution may only find its connection reset, and the next execution opens a new connection. */
const executionsInWindow = 3;

/**
 * Returns a failover for each database that a running process writes to, also for MySQL, on which the fault cannot work.
 * A member of a declared cluster gets a real failover instead. TLS hides the writes, so such a link counts as written to.
 */
export function failoversOf({ participants, tasks, calls }: Topology): readonly Failover[] {
  const running = new Map(participants.filter(({ name }) => !tasks.includes(name)).map((one) => [one.name, one]));
  const writing = calls.filter(
    ({ caller, hasWritten, isEncrypted }) => running.has(caller) && (hasWritten || isEncrypted),
  );
  return [...groupBy(writing, ({ server }) => server)].flatMap(([name, own]) => {
    const server = running.get(name);
    if (server === undefined || isInCluster(server)) return [];
    const callers = own.flatMap(({ caller }) => running.get(caller) ?? []);
    // Instances of one entry cannot be named as both ends of a link.
    const names = callers.map((caller) => (groupOf(caller) === groupOf(server) ? caller.name : groupOf(caller)));
    return { server: name, serverGroup: groupOf(server), callers: [...new Set(names)].toSorted(), calls: own };
  });
}

/** Returns the fault in the words of `clusterctl fault`, without its duration. */
export function faultWords({ server, callers }: Failover): string {
  return `${verb} --link ${shellWord(callers.map((caller) => `${caller}=${server}`).join())}`;
}

export function termsOf(failover: Failover): Terms {
  const { server, serverGroup, callers } = failover;
  return [[faultWords(failover), ...callers, server, serverGroup].join(' ')];
}

/** The probes and the final check of the actions then require that the application writes again. */
export function scriptOf(trial: readonly Failover[], { actions }: Scenario): Script {
  const executions = Array.from({ length: executionsInWindow }, () => actions.map(({ name }) => ({ action: name })));
  const steps = trial.flatMap((failover) => [
    { fault: faultWords(failover), for: formatMs(staleWindowMs) },
    ...executions.flat(),
    recovered,
  ]);
  return trial.length === 0 ? { steps: [recovered] } : { steps, isLenient: true };
}
