/**
 * Removes a member from its cluster, which goes on as a smaller one. Undoing it adds a new member at the same address:
 * etcd never takes one back that it has removed. In a declared cluster, the user's commands do both.
 */

import { pause } from '../../base/async/pause.ts';
import { flag, orElse } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { hasToBeReplaced, hasToJoin, replaceData, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import { callOptions, clientOf, clientWithout, explained, insist, requireRoot } from '../etcd/cluster-calls.ts';
import { addMember, memberAt, removeMember } from '../etcd/membership-calls.ts';
import { type CommandOn, defineEtcdFault, planOn } from '../model/kind.ts';
import type { Target } from '../model/target-resolver.ts';
import {
  type Closing,
  type FaultTools,
  type Outcome,
  ownMember,
  processCalled,
  requestSendMs,
  type Steps,
  success,
} from '../model/tools.ts';
import { flagValue, flagWords, targetField, whichMember, withTarget } from '../model/words.ts';
import {
  admitUnlessRemoved,
  askFlag,
  forceFlag,
  isDeclared,
  isExitOfRemoved,
  membershipOf,
  notReplaced,
  startReplacement,
} from './replace.ts';

interface RemoveCommand extends CommandOn<'remove'> {
  readonly isForced: boolean;
  /** The member that gets a single request. Absent by default. */
  readonly ask?: Target | undefined;
}

export const remove = defineEtcdFault<RemoveCommand>({
  type: 'remove',
  usage: 'remove NAME',
  summary: 'Remove a member from the cluster',
  operands: 'targets',
  flags: { force: forceFlag, ask: askFlag },
  lasts: true,
  fields: { target: targetField, isForced: flag, ask: orElse(targetField, undefined) },
  parse(words) {
    const ask = flagValue(words, 'ask');
    const isForced = words.flags.has('force');
    return withTarget(words, whichMember, { type: 'remove' as const, isForced, ...(ask !== null && { ask }) });
  },
  format: ({ target, isForced, ask = null }) => [target, ...flagWords({ force: isForced, ask })],
  retarget: (command, replace) => ({
    ...command,
    target: replace(command.target),
    ...(command.ask !== undefined && { ask: replace(command.ask) }),
  }),
  memberOffers: (target) => [
    [
      `Remove ${target} from the cluster`,
      { type: 'remove', target, isForced: false },
      `Remove ${target}? On etcd, its data is deleted when a new member takes its place.`,
    ],
  ],
  takesData: () => true,
  requires: ['removable'],
  plan(command, resolver) {
    const name = resolver.removable(command.target, command.isForced || command.ask !== undefined);
    if (!name.ok) return name;
    const asked = command.ask === undefined ? null : resolver.asked(command.ask, name.value);
    if (asked?.ok === false) return asked;
    const plan =
      asked === null
        ? planOn(name.value, command, `${name.value} is removed from its cluster`)
        : planOn(name.value, { ...command, ask: asked.value }, `${asked.value} is asked to remove ${name.value}`);
    return ok({ ...plan, ...(isDeclared(name.value, resolver) && { isDeclared: true }) });
  },
  admit: admitUnlessRemoved,
  keepsDown: ({ ask }) => ask === undefined,
  explainsExit: isExitOfRemoved,
  // A member that was removed is never ready.
  isUndone: (hasStarted, process) => hasStarted && process?.ready !== false,
  needsQuorum: true,
  lastsUntilUndone: true,
  bringsNewMember: true,
  subject: membershipOf,
  steps: ({ command: { target, ask } }, tools) =>
    ask === undefined
      ? { begin: (signal) => takeOut(target, tools, signal), end: (closing) => putBack(target, tools, closing) }
      : requestSteps(target, ask, tools),
  declaredSteps: ({ command: { target: member, ask: node } }, changes) => ({
    async begin(signal) {
      if (node === undefined) return changes.remove(member, signal);
      await changes.request({ key: 'remove', member, node }, signal);
      return success;
    },
    end: async ({ begun }) =>
      begun.aborted || !changes.absent.includes(member) ? success : changes.addAgain(member, begun),
  }),
});

/** Only sends the request. The member is replaced at the heal if the cluster has removed it after all. */
function requestSteps(name: string, asked: string, tools: FaultTools): Steps {
  const { peerUrl } = ownMember(name, tools);
  let client: EtcdClient | undefined;
  return {
    async begin(signal) {
      client = await clientOf([processCalled(asked, tools)], tools);
      const listed = await memberAt(client, peerUrl, false);
      if (!listed.ok) return err(`${asked} does not list its members: ${explained(listed.error)}`);
      if (listed.value === undefined) return success;
      const request = client.call('/etcdserverpb.Cluster/MemberRemove', { id: listed.value.id }, callOptions);
      await Promise.race([request, pause(requestSendMs, signal)]);
      return success;
    },
    async end(closing) {
      client?.close();
      if (closing.begun.aborted) return success;
      if (!hasToJoin(ownMember(name, tools).dataDir)) {
        if (await isStillListed(name, tools, closing.deadline)) return success;
        await takeOut(name, tools, closing.deadline);
      }
      return putBack(name, tools, closing);
    },
  };
}

async function isStillListed(name: string, tools: FaultTools, signal: AbortSignal): Promise<boolean> {
  using client = await clientWithout(name, tools);
  // This request goes through the log. Once it is committed, an earlier removal is committed too, or never will be.
  await insist(() => client.call('/etcdserverpb.Maintenance/Alarm', {}, callOptions), signal);
  return (await insist(() => memberAt(client, ownMember(name, tools).peerUrl), signal)) !== undefined;
}

async function takeOut(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const { dataDir, peerUrl } = ownMember(name, tools);
  await requireRoot(name, tools);
  using client = await clientWithout(name, tools);
  await tools.processes.kill(name);
  writeFaultNote(dataDir, { type: 'removed' });
  await removeMember(client, peerUrl, signal);
  return success;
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
