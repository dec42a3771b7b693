/** Plans the trial that rehearses what operators do to an etcd on purpose. Pure. */
import { shellWord } from '../../../base/shell/shell-word.ts';
import { releaseNames } from '../../../etcd/releases.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { planFaults } from '../../../faults/planning/all-target.ts';
import { parseFault } from '../../../faults/planning/parse.ts';
import { isInjection, kindOf } from '../../../faults/table.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { declaredClusters, isEtcd } from '../../../supervisor/participant.ts';
import { operationsPattern } from '../../scenario/scenario.ts';
import type { Topology } from '../../topology.ts';
import { healthyRunOf } from './aims.ts';
import { aimAtAll, type FaultChoice } from './choices.ts';

export interface Operations {
  /** In the order of the trial. */
  readonly choices: readonly FaultChoice[];
  /** What the members cannot do, each with the reason. */
  readonly leftOut: readonly string[];
}

interface Operation {
  /** As the last lines name it, if it is left out. */
  readonly name: string;
  readonly words: readonly string[];
  readonly says: string;
  /** A guess at its duration. */
  readonly ms: number;
}

/** A guess at how long a member takes to stop and to start. */
const restartMs = 2_000;

/** `version` is what the members report, such as `3.6.5`. Each new member stays a learner for `learnerMs`. */
export function operationsOf(topology: Topology, version: string, learnerMs: number): Operations {
  const members = topology.participants.filter(isEtcd).map(({ name }) => name);
  const isMain = declaredClusters(topology.participants).length === 0;
  const newest = releaseNames.at(-1) ?? '';
  const upgrade: Operation = {
    name: 'the upgrade',
    words: ['rolling-restart', ...(isMain ? [] : [etcdCluster]), '--etcd-version', newest],
    says: `etcd is upgraded to ${newest}, member by member`,
    ms: members.length * restartMs,
  };
  const isNewest = version.startsWith(`${newest}.`);
  const operations: readonly Operation[] = [
    { name: 'the transfer', words: ['move-leader'], says: "etcd's leadership is transferred", ms: 0 },
    {
      name: 'the defragmentation',
      words: ['defrag', isMain ? 'all' : `all:${etcdCluster}`],
      says: 'etcd is defragmented',
      ms: 0,
    },
    { name: 'the compaction', words: ['compact'], says: 'etcd is compacted', ms: 0 },
    ...(isNewest ? [] : [upgrade]),
    // The new address comes last, so that a client with fixed endpoints reaches a quorum throughout.
    ...members.map((name, at) => replacementOf(name, learnerMs, at === members.length - 1)),
  ];

  const healthy = healthyRunOf(topology);
  const choices: FaultChoice[] = [];
  const leftOut = new Map<string, string>(isNewest ? [[upgrade.name, `the members are etcd ${newest} already`]] : []);
  for (const { name, words, says, ms } of operations) {
    const parsed = parseFault(words);
    if (!parsed.ok || !isInjection(parsed.value)) throw new Error(`not an operation: ${words.join(' ')}`);
    const plans = planFaults(parsed.value, healthy, { below: () => 0 });
    if (!plans.ok) {
      if (!leftOut.has(name)) leftOut.set(name, plans.error.replace(/: .*/, ''));
      continue;
    }
    const text = words.map(shellWord).join(' ');
    choices.push({
      verb: parsed.value.type,
      words: text,
      sample: text,
      says,
      rank: 2,
      harm: kindOf(parsed.value).harm?.(parsed.value) ?? 'stops',
      timing: 'instant',
      goesBackTo: null,
      aliases: [`${operationsPattern} ${text.replace(/\ball:\S+/, 'all')}`],
      aim: aimAtAll([etcdCluster]),
      operation: { ms },
    });
  }
  return { choices, leftOut: [...leftOut].map(([name, reason]) => `${name} (${reason})`) };
}

function replacementOf(member: string, learnerMs: number, hasNewAddress: boolean): Operation {
  const flags = ['--learner', '--promote-after', formatMs(learnerMs), ...(hasNewAddress ? ['--new-address'] : [])];
  return {
    name: 'the replacements',
    words: ['replace', member, ...flags],
    says: `${member} is replaced through a learner${hasNewAddress ? ' at a new address' : ''}`,
    ms: learnerMs + restartMs,
  };
}
