/**
 * Replaces a member as an operator would after losing its machine: the others remove it, add a new one at the same
 * address or at another, and it starts with an empty folder. Observed when the new member runs, and votes.
 */

import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { flag, numberFrom, orElse } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { rpcErrors } from '../../etcd/grpc/status.ts';
import { dropFaultNote, hasToBeReplaced, replaceData, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import { awaitOtherVoters } from '../etcd/absent-voters.ts';
import { withClientPool } from '../etcd/client-pool.ts';
import { clientWithout, endpointsWithout, insist, requireRoot } from '../etcd/cluster-calls.ts';
import { addMember, memberAt, removeMember, tryPromotion } from '../etcd/membership-calls.ts';
import { type CommandOn, defineEtcdFault, type Plan, planOn } from '../model/kind.ts';
import type { TargetResolver } from '../model/target-resolver.ts';
import { type FaultTools, type Outcome, ownMember, processCalled, success } from '../model/tools.ts';
import {
  type Flag,
  flagValue,
  flagWords,
  formatMs,
  milliseconds,
  targetField,
  whichMember,
  withTarget,
} from '../model/words.ts';

interface ReplaceCommand extends CommandOn<'replace'> {
  readonly isLearnerFirst: boolean;
  readonly isForced: boolean;
  /** The new member has other ports for clients and peers. Absent if not. */
  readonly hasNewAddress?: boolean | undefined;
  /** How long the new member stays a learner after it has joined. Absent if that happens at once. */
  readonly learnerMs?: number | undefined;
}

const startTimeoutMs = 60_000;
/** How long to wait for members that do not learn of the new one, because they are cut off, for example. */
const newsTimeoutMs = 5_000;

const learnerMaxMs = 60 * 60_000;
const needsLearner = '--promote-after needs --learner';

export const forceFlag: Flag = { summary: 'Even if no quorum is left' };

export const replace = defineEtcdFault<ReplaceCommand>({
  type: 'replace',
  usage: 'replace NAME',
  summary: 'Replace a member with a new, empty one',
  operands: 'targets',
  flags: {
    learner: { summary: 'The new member joins as a learner' },
    'promote-after': { takes: 'value', valueName: 'TIME', summary: 'With --learner, it stays a learner for this time' },
    'new-address': { summary: 'The new member has other ports' },
    force: forceFlag,
  },
  fields: {
    target: targetField,
    isLearnerFirst: flag,
    isForced: flag,
    hasNewAddress: orElse(flag, undefined),
    learnerMs: orElse(numberFrom(1, learnerMaxMs), undefined),
  },
  parse(words) {
    const time = flagValue(words, 'promote-after');
    const learnerMs = time === null ? undefined : milliseconds(time, learnerMaxMs);
    if (learnerMs === null || (learnerMs ?? 1) < 1)
      return err(`--promote-after ${time}: expected a time such as 5s, of ${formatMs(learnerMaxMs)} at most`);
    if (learnerMs !== undefined && !words.flags.has('learner')) return err(needsLearner);
    return withTarget(words, whichMember, {
      type: 'replace',
      isLearnerFirst: words.flags.has('learner'),
      isForced: words.flags.has('force'),
      ...(words.flags.has('new-address') && { hasNewAddress: true }),
      ...(learnerMs !== undefined && { learnerMs }),
    });
  },
  checkTogether: ({ learnerMs, isLearnerFirst }) =>
    learnerMs === undefined || isLearnerFirst ? success : err(needsLearner),
  format: ({ target, isLearnerFirst, isForced, hasNewAddress = false, learnerMs }) => [
    target,
    ...flagWords({
      learner: isLearnerFirst,
      'promote-after': learnerMs !== undefined && formatMs(learnerMs),
      'new-address': hasNewAddress,
      force: isForced,
    }),
  ],
  memberOffers: (target) => [
    [
      `Replace ${target} by a new member`,
      { type: 'replace', target, isLearnerFirst: false, isForced: false },
      `Replace ${target}? On etcd, its data is deleted.`,
    ],
  ],
  takesData: () => true,
  requires: [
    'removable',
    { flag: '--learner', isSet: ({ isLearnerFirst }) => isLearnerFirst, requires: ['generated'] },
    { flag: '--new-address', isSet: ({ hasNewAddress }) => hasNewAddress === true, requires: ['generated'] },
  ],
  plan(command, resolver) {
    const name = resolver.removable(command.target, command.isForced);
    if (!name.ok) return name;
    if (isDeclared(name.value, resolver))
      return ok({ ...planOn(name.value, command, `${name.value} is removed and added again`), isDeclared: true });
    const time = command.learnerMs === undefined ? '' : ` for ${formatMs(command.learnerMs)}`;
    const learns = command.isLearnerFirst ? `, which learns${time} before it votes` : '';
    const where = command.hasNewAddress ? ' at a new address' : '';
    return ok(planOn(name.value, command, `${name.value} is replaced by a new member without data${where}${learns}`));
  },
  admit: (plan, tools, active) => (plan.isDeclared ? admitUnlessRemoved(plan, tools, active) : success),
  causesExits: true,
  explainsExit: isExitOfRemoved,
  bringsNewMember: true,
  subject: membershipOf,
  steps: ({ command }, tools) => ({ begin: (signal) => replaceMember(command, tools, signal) }),
  declaredSteps: ({ command: { target } }, changes) => ({ begin: (signal) => changes.addAgain(target, signal) }),
});

export const askFlag: Flag = {
  takes: 'value',
  valueName: 'NAME',
  summary: 'Send one request to this member, which may refuse it',
};

export function isDeclared(name: string, { everybody }: TargetResolver): boolean {
  return everybody.some((one) => one.name === name && one.declared !== undefined);
}

/** An etcd may need several starts until it is back in its cluster. Any other member is back when the fault ends. */
export function isExitOfRemoved({ isMember, isHealed }: { readonly isMember: boolean; readonly isHealed: boolean }) {
  return isMember || !isHealed;
}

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

/** Returns the subject of the faults that change whether a member belongs to its cluster. */
export function membershipOf({ target }: CommandOn<string>): string {
  return `membership of ${target}`;
}

async function replaceMember(
  { target, isLearnerFirst, isForced, hasNewAddress, learnerMs = 0 }: ReplaceCommand,
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Outcome> {
  const { dataDir, peerUrl } = ownMember(target, tools);
  await requireRoot(target, tools);
  // A member that is removed already has nothing left to lose.
  const mayBegin = isForced || hasToBeReplaced(dataDir) ? success : await awaitOtherVoters(target, tools, signal);
  if (!mayBegin.ok) return mayBegin;

  const client = await clientWithout(target, tools);
  // A request would wait for members that are stopping. The next start finishes the change.
  signal.addEventListener('abort', () => client.close(), { once: true });
  try {
    // After a run that was killed, the member waits for its replacement. Killing it would end that wait, and seem to
    // end the member.
    const isWaiting = hasToBeReplaced(dataDir) && processCalled(target, tools).state === 'changing';
    if (!isWaiting) await tools.processes.kill(target);
    writeFaultNote(dataDir, { type: 'removed' });
    await removeMember(client, peerUrl, signal);
    const moved = hasNewAddress ? await tools.giveNewAddress(target) : success;
    if (!moved.ok) return notReplaced(target, moved.error);
    const addition = await addMember(client, ownMember(target, tools).peerUrl, isLearnerFirst, signal);
    // The old data are useless from here on, because their member no longer exists.
    await replaceData(dataDir, addition);
    const started = await startNewMember(target, tools, signal);
    if (!started.ok) return started;
    if (learnerMs > 0) await untilJoined(client, ownMember(target, tools).peerUrl, signal);
    await pause(learnerMs, signal);
    signal.throwIfAborted();
    if (isLearnerFirst)
      await withClientPool(tools, (pool) =>
        insist(() => tryPromotion(addition.added.id, endpointsWithout(target, tools), pool), signal),
      );
    return await becomesReady(target, tools, signal);
  } catch (error) {
    return notReplaced(target, error);
  } finally {
    client.close();
  }
}

/** Clients find a new member only once it has published its name and client URLs, which may take seconds after its start. */
async function untilJoined(client: EtcdClient, peerUrl: string, signal: AbortSignal): Promise<void> {
  const hasJoined = async () => {
    const found = await memberAt(client, peerUrl, false);
    return found.ok && found.value?.name !== '';
  };
  await pollUntil(hasJoined, { timeoutMs: startTimeoutMs, signal });
}

/** Says what to do if the others do not accept a new member, because they have no quorum, for example. */
export function notReplaced(name: string, error: unknown): Outcome {
  const lacksVoter = messageOf(error) === rpcErrors.unhealthy.message;
  const condition = lacksVoter ? 'all other voters run and reach each other' : 'the others have a leader';
  const advice = `when ${condition}, use clusterctl fault replace ${name}`;
  return err(`${messageOf(error)}: ${name} is not replaced yet; ${advice}`);
}

/** Starts a new member that has been added and has no data yet. */
export async function startReplacement(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const started = await startNewMember(name, tools, signal);
  return started.ok ? becomesReady(name, tools, signal) : started;
}

/**
 * Starts the process once all others know the new member. A real etcd asks only one of them who belongs to the cluster,
 * and exits if it is not on that list.
 */
async function startNewMember(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const { peerUrl } = ownMember(name, tools);
  await Promise.all(
    endpointsWithout(name, tools).map(async (endpoint) => {
      const client = await tools.connect([endpoint]);
      const isKnown = async () => {
        const found = await memberAt(client, peerUrl, false);
        return found.ok && found.value?.name === '';
      };
      await pollUntil(isKnown, { timeoutMs: newsTimeoutMs, signal });
      client.close();
    }),
  );
  return tools.processes.startNewMember(name);
}

async function becomesReady(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const isReady = await pollUntil(() => processCalled(name, tools).ready, { timeoutMs: startTimeoutMs, signal });
  if (!isReady)
    return err(`the new ${name} is not ready after ${startTimeoutMs / 1000} s: see clusterctl logs ${name}`);
  dropFaultNote(ownMember(name, tools).dataDir);
  return success;
}
