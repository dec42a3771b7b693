/** Plans faults against an inventory before anything runs: for lint, the search, and the start of a run. Pure. */
import { ok, type Result } from '../../base/result.ts';
import {
  canLead,
  hasDataFolder,
  isClient,
  isEtcd,
  isInCluster,
  isRemoteMember,
  type Participant,
  whyNoLinkFaults,
} from '../../supervisor/participant.ts';
import { endsOf, namesOf, othersThan } from '../model/link-resolver.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { TargetResolver } from '../model/target-resolver.ts';
import { parseUse } from '../model/used-member.ts';
import { type FaultCommand, type Injection, isInjection } from '../table.ts';
import { planFaults } from './all-target.ts';
import { withNestedFaults } from './parse.ts';
import { type FaultPlan, isOnDisk, isOnLinks, targetsOf } from './plan.ts';

/**
 * Returns the participants as they are in a healthy run with the tap. `usedBy` returns the servers to which a caller
 * has open connections. Of the members that can lead a cluster, the one at `leaderIndex`, modulo their number, does.
 */
export function healthyRun(
  participants: readonly Participant[],
  usedBy: (caller: string) => readonly string[],
  leaderIndex = 0,
): readonly LiveParticipant[] {
  const names = namesOf(participants);
  return participants.map((participant) => {
    const { name, cluster, process, etcd } = participant;
    const members = participants.filter((other) => other.cluster === cluster && canLead(other));
    const role = members[leaderIndex % members.length] === participant ? 'leader' : 'follower';
    // Bundled members apply link rules themselves, and generated ones have the fabric.
    const isTapped = process !== undefined && !etcd?.isBundled && !etcd?.isGenerated;
    return {
      ...participant,
      state: 'running',
      paused: false,
      role: cluster === undefined ? undefined : role,
      relay: isTapped
        ? { servers: othersThan([name], names), used: usedBy(name), isTapped }
        : { servers: isClient(participant) ? names : [], used: [] },
    };
  });
}

/**
 * Returns the plans that a command can have in a healthy run, whoever `leader`, `random` and `used-by:` turn out to
 * be. Fails only if the command is refused for every such choice.
 */
export function possiblePlans(
  command: Injection,
  participants: readonly Participant[],
): Result<readonly FaultPlan[], string> {
  const names = namesOf(participants);
  const members = namesOf(participants.filter(isEtcd));
  const planWith = (leaderIndex: number, choice: number) => {
    const usedBy = (caller: string) => {
      const index = (names.indexOf(caller) + choice) % members.length;
      return members.slice(index, index + 1);
    };
    return planFaults(command, healthyRun(participants, usedBy, leaderIndex), { below: (bound) => choice % bound });
  };
  const choices = targetsOf(command).includes('random') ? participants : participants.filter(isInCluster);
  const first = planWith(0, 0);
  const results = [first, ...choices.flatMap((_, index) => [planWith(index, index), planWith(index, index + 1)])];
  const plans = results.flatMap((result) => (result.ok ? result.value : []));
  return plans.length > 0 ? ok(plans) : first;
}

/** Returns why a run with these participants would refuse the command in any state, or null. */
export function faultProblem(command: FaultCommand, participants: readonly Participant[]): string | null {
  const members = namesOf(participants.filter(isEtcd));
  const resolver = new TargetResolver(
    healthyRun(participants, () => members),
    { below: () => 0 },
  );
  const targets = targetsOf(command).flatMap((target) =>
    resolver.groupOf(target) === null ? resolver.ends(target) : [],
  );
  const unknown = targets.find((found) => !found.ok);
  if (unknown !== undefined) return unknown.error;
  // The size of a cluster that runs elsewhere is unknown, and the user's commands decide what it allows.
  const isLocal = targets.length > 0 && targets.every((found) => found.ok && !found.value.some(isRemoteMember));
  if (!isInjection(command) || (participants.some(isRemoteMember) && !isLocal)) return null;
  const plans = possiblePlans(command, participants);
  if (!plans.ok) return plans.error;
  const [, nested] = withNestedFaults(command);
  return nested === undefined ? null : faultProblem(nested, participants);
}

/** Returns the processes whose disks a run has to trace from its start for this command. */
export function tracedBy(command: Injection, participants: readonly Participant[]): readonly Participant[] {
  if (!isOnDisk(command)) return [];
  const plans = possiblePlans(command, participants);
  // A command without a plan may fit later, when the run has been scaled.
  const mayBeHit = ({ name }: Participant) => !plans.ok || plans.value.some(({ targets }) => targets.includes(name));
  return participants.filter(hasDataFolder).filter(mayBeHit);
}

/** Returns why the command cannot work if it needs a link of a member with real addresses. Otherwise returns null. */
export function realAddressProblem(command: Injection, participants: readonly Participant[]): string | null {
  const reason = whyNoLinkFaults(participants);
  if (reason === null || !isOnLinks(command)) return null;

  const plans = possiblePlans(command, participants);
  // The names that a sequence gives to members have no plan yet.
  if (!plans.ok) return reason;

  const ends = endsOf(plans.value.flatMap(({ links = [] }) => links));
  return whyNoLinkFaults(participants.filter(({ name }) => ends.includes(name)));
}

/** Whether a run has to start with the relay for this command. */
export function usesRelay(command: Injection, participants: readonly Participant[]): boolean {
  const targets = targetsOf(command);
  if (targets.some((target) => parseUse(target) !== null)) return true;
  if (!isOnLinks(command)) return false;
  const plans = possiblePlans(command, participants);
  // The command may fit later, when the run has been scaled.
  if (!plans.ok) return !participants.some(isRemoteMember) && !participants.every(isEtcd);
  return plans.value.some(({ links = [] }) => links.some(({ isRelayed }) => isRelayed));
}
