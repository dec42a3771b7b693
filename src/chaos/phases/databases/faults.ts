/** Chooses the faults that a search tries on each database, and turns them into steps. Pure. */
import { shellWord } from '../../../base/shell/shell-word.ts';
import { whyUnsupported } from '../../../faults/model/read-only-calls.ts';
import { formatMs } from '../../../faults/model/words.ts';
import type { CallFacts } from '../../../supervisor/observe/model.ts';
import { groupOf, isInCluster } from '../../../supervisor/participant.ts';
import { staleWindowMs } from '../../scenario/ending.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { recovered, type Script, type WrittenStep } from '../../search/lab.ts';
import type { DatabaseFaultType } from '../../search/result.ts';
import type { Terms } from '../../search/selection.ts';
import type { Topology } from '../../topology.ts';

/** The words by which `only` and `except` name the faults. */
export const verbs = { failover: 'stale-primary', restart: 'restart', silence: 'silence' } as const;

export interface DatabaseFault {
  readonly type: DatabaseFaultType;
  readonly server: string;
  readonly serverGroup: string;
  /** The groups whose links it hits. */
  readonly callers: readonly string[];
  /** A restart refuses connections instead, because the server is a service, or must keep running. */
  readonly isImitated: boolean;
  readonly isEssential: boolean;
  /** Why the fault must not be tried. */
  readonly exclusion: string | undefined;
}

/** The first execution may only find its connection reset, and the next execution opens a new connection. */
const executionsInWindow = 3;
const protocols: readonly CallFacts['protocol'][] = ['postgres', 'redis', 'mysql'];

/**
 * Returns a failover for each database that a running process writes to. TLS hides the writes, so such a link counts as written to. With
 * actions, each database also gets a restart and silence; the probes alone have those among the single faults. A member of a declared
 * cluster gets a real failover instead. `spared` are the groups that must not be restarted.
 */
export function databaseFaultsOf(
  { participants, tasks, calls }: Topology,
  { actions }: Pick<Scenario, 'actions'>,
  spared: readonly string[] = [],
): readonly DatabaseFault[] {
  const running = new Map(participants.filter(({ name }) => !tasks.includes(name)).map((one) => [one.name, one]));
  const databases = new Set(calls.flatMap(({ server, protocol }) => (protocols.includes(protocol) ? server : [])));
  // A connection has no protocol until its first request.
  const toDatabases = calls.filter(
    ({ caller, server, protocol }) =>
      running.has(caller) && (protocol === undefined ? databases.has(server) : protocols.includes(protocol)),
  );
  const faults = [...Map.groupBy(toDatabases, ({ server }) => server)].flatMap(([name, own]) => {
    const server = running.get(name);
    const writing = own.filter(({ hasWritten, isEncrypted }) => hasWritten || isEncrypted);
    const isSentinel = writing.length === 0 && own.some(({ findsPrimary }) => findsPrimary);
    if (server === undefined || isInCluster(server) || isSentinel) return [];

    const faultOf = (type: DatabaseFaultType, hit: readonly CallFacts[], isEssential: boolean): DatabaseFault => {
      // Instances of one entry cannot be named as both ends of a link.
      const callers = hit
        .flatMap(({ caller }) => running.get(caller) ?? [])
        .map((caller) => (groupOf(caller) === groupOf(server) ? caller.name : groupOf(caller)));
      return {
        type,
        server: name,
        serverGroup: groupOf(server),
        callers: [...new Set(callers)].toSorted(),
        isImitated: type === 'restart' && (server.isService === true || spared.includes(groupOf(server))),
        isEssential,
        exclusion: type === 'failover' ? whyNoFailover(hit, calls) : undefined,
      };
    };
    const mayWrite = ({ inSteps, isEncrypted }: CallFacts): boolean =>
      inSteps === 'writes' || (inSteps !== undefined && isEncrypted === true && actions.length > 0);
    // A failover spares nobody, and a worker that has only read so far may write later.
    const failedOver = own.filter((call) => writing.includes(call) || whyNoFailover([call], calls) === undefined);
    const isUsed = own.some(({ inSteps }) => inSteps !== undefined);
    return [
      ...(writing.length === 0 ? [] : [faultOf('failover', failedOver, writing.some(mayWrite))]),
      ...(actions.length === 0 ? [] : [faultOf('restart', own, isUsed), faultOf('silence', own, false)]),
    ];
  });
  // A short search must not spend its time on the cache, and a pass does not require silence.
  const isCache = ({ server }: DatabaseFault): boolean =>
    toDatabases.some((call) => call.server === server && call.protocol === 'redis');
  const rankOf = (fault: DatabaseFault): number => 2 * Number(fault.type === 'silence') + Number(isCache(fault));
  return Object.keys(verbs)
    .flatMap((type) => faults.filter((fault) => fault.type === type))
    .toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Under the imitation, every way leads to the old primary, so a client that has another way to the new one would be blamed. */
function whyNoFailover(writing: readonly CallFacts[], all: readonly CallFacts[]): string | undefined {
  const finder = all.find(
    (call) =>
      call.findsPrimary && writing.some(({ caller, protocol }) => caller === call.caller && protocol === call.protocol),
  );
  if (finder === undefined) return writing.flatMap((call) => whyUnsupported(call) ?? [])[0];
  return `${finder.caller} finds the primary by itself, as with Sentinel or several hosts in a URL: run a standby too, and declare the cluster`;
}

/** Returns the fault in the words of `clusterctl fault`, without its duration. */
export function faultWords({ type, server, callers, isImitated }: DatabaseFault): string {
  const links = `--link ${shellWord(callers.map((caller) => `${caller}=${server}`).join())}`;
  if (type !== 'restart') return `${verbs[type]} ${links}`;
  return isImitated ? `partition ${links} --mode refuse` : `restart ${shellWord(server)}`;
}

/** Returns the value of `for`, or null if the fault has no duration. */
export function durationOf({ type, isImitated }: DatabaseFault): string | null {
  return type === 'failover' || isImitated ? formatMs(staleWindowMs) : null;
}

export function termsOf(fault: DatabaseFault): Terms {
  const { type, server, serverGroup, callers } = fault;
  const words = [faultWords(fault), ...callers, server, serverGroup].join(' ');
  return fault.isImitated ? [words, [verbs[type], server, serverGroup].join(' ')] : [words];
}

/** The probes and the actions then require that the application writes again. */
export function scriptOf(trial: readonly DatabaseFault[], { actions }: Scenario): Script {
  const steps = trial.flatMap((fault): readonly WrittenStep[] => {
    const duration = durationOf(fault);
    const length = fault.type === 'failover' ? executionsInWindow : 0;
    return [
      { fault: faultWords(fault), ...(duration !== null && { for: duration }) },
      ...Array.from({ length }, () => actions.map(({ name }) => ({ action: name }))).flat(),
      ...actions.map(({ name }) => ({ action: name, recovers: 'true' })),
      recovered,
    ];
  });
  return trial.length === 0 ? { steps: [recovered] } : { steps, isLenient: true };
}
