/**
 * Removes a member from its cluster, which goes on as a smaller one. Undoing it adds a new member at the same address:
 * etcd never takes one back that it has removed.
 */
import { flag } from '../../base/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { hasToBeReplaced, hasToJoin, replaceData, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import { clientWithout, requireRoot } from '../etcd/cluster-calls.ts';
import { addMember, removeMember } from '../etcd/membership-calls.ts';
import { type CommandOn, defineEtcdFault, type Plan, planOn } from '../model/kind.ts';
import { type Closing, type FaultTools, type Outcome, ownMember, processCalled, success } from '../model/tools.ts';
import { flagWords, targetField, whichMember, withTarget } from '../model/words.ts';
import { forceFlag, membershipOf, notReplaced, startReplacement } from './replace.ts';

export const remove = defineEtcdFault<CommandOn<'remove'> & { readonly isForced: boolean }>({
  type: 'remove',
  usage: 'remove NAME',
  summary: 'Remove a member from the cluster',
  operands: 'targets',
  flags: { force: forceFlag },
  lasts: true,
  fields: { target: targetField, isForced: flag },
  parse: (words) => withTarget(words, whichMember, { type: 'remove', isForced: words.flags.has('force') }),
  format: ({ target, isForced }) => [target, ...flagWords({ force: isForced })],
  memberOffers: (target) => [
    [
      `Remove ${target} from the cluster`,
      { type: 'remove', target, isForced: false },
      `Remove ${target}? Its data is deleted when a new member takes its place.`,
    ],
  ],
  takesData: () => true,
  requires: ['generated'],
  plan(command, resolver) {
    const name = resolver.removable(command.target, command.isForced);
    return name.ok ? ok(planOn(name.value, command, `${name.value} is removed from its cluster`)) : name;
  },
  admit: admitUnlessRemoved,
  keepsDown: () => true,
  // A member may need several starts until it is back in its cluster.
  explainsExit: ({ isMember }) => isMember,
  // A member that was removed is never ready.
  isUndone: (hasStarted, process) => hasStarted && process?.ready !== false,
  needsQuorum: true,
  lastsUntilUndone: true,
  bringsNewMember: true,
  subject: membershipOf,
  steps: ({ command: { target } }, tools) => ({
    begin: (signal) => takeOut(target, tools, signal),
    end: (closing) => putBack(target, tools, closing),
  }),
});

/** Admits a fault that changes the data of a member, unless the member is removed. */
export function admitUnlessRemoved(
  { command: { target } }: Plan<CommandOn<string>>,
  _: FaultTools,
  active: readonly Plan[],
): Outcome {
  return active.some(({ command, process }) => command.type === 'remove' && process === target)
    ? err(`${target} is removed from its cluster already: heal that fault first`)
    : success;
}

async function takeOut(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const { dataDir, peerUrl } = ownMember(name, tools);
  await requireRoot(name, tools);
  const client = await clientWithout(name, tools);
  try {
    await tools.processes.kill(name);
    writeFaultNote(dataDir, { type: 'removed' });
    await removeMember(client, peerUrl, signal);
    return success;
  } finally {
    client.close();
  }
}

async function putBack(name: string, tools: FaultTools, { begun, deadline }: Closing): Promise<Outcome> {
  const { dataDir, peerUrl } = ownMember(name, tools);
  if (hasToBeReplaced(dataDir)) {
    const client = await clientWithout(name, tools);
    try {
      await removeMember(client, peerUrl, deadline);
      await replaceData(dataDir, await addMember(client, peerUrl, false, deadline));
    } catch (error) {
      return notReplaced(name, error);
    } finally {
      client.close();
    }
  } else if (!hasToJoin(dataDir) || processCalled(name, tools).state === 'running') {
    return success; // another fault has put a new member in its place
  }
  return begun.aborted ? success : startReplacement(name, tools, deadline);
}
