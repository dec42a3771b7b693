/**
 * The lessons of the tour: what the cluster must be like before, how the members show that the action has happened, and what the answer to
 * the question is. Their words are in `texts`. Pure.
 */

import { quorumOf } from '../../base/algorithms/quorum.ts';
import { campaignsIn } from '../../supervisor/observe/campaigns.ts';
import { countText, latencyText } from '../../supervisor/observe/format.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import {
  isolatedIn,
  latestTermIn,
  leaderIn,
  memberCalled,
  membersOf,
  missingAt,
  runningIn,
  spareIn,
  strandedIn,
} from './cluster-view.ts';
import type { Values } from './texts.ts';

export interface Lesson {
  readonly name: 'leader' | 'write' | 'kill' | 'terms' | 'minority' | 'reads' | 'catch-up' | 'replace';
  /** `whole`: all members run and follow one leader. `stranded`: one of them is cut off, and behind. */
  readonly begins: 'whole' | 'stranded';
  /** Whether the gentle load is on from the beginning. */
  readonly hasLoad: boolean;
  /** Whether the overview shows the members' Raft logs in place of their output. */
  readonly showsRaftLogs?: true;
  /** Returns what has happened since the task was set, or null while the action has not shown its effect. */
  outcome(begun: Observation, now: Observation): Values | null;
  /** Returns what people can choose from. */
  choices(now: Observation): readonly string[];
  /** Returns the right one of these, or null if there is none at the moment. */
  answer(now: Observation): string | null;
  /** Returns the right one then, if the question still has one after the user has healed the fault. */
  pastAnswer?(outcome: Values): string | undefined;
}

/** So many new entries come only from clients. */
const writesMin = 5;

export const lessons: readonly Lesson[] = [
  {
    name: 'leader',
    begins: 'whole',
    hasLoad: false,
    outcome(begun, now) {
      const change = changeOf(begun, now);
      if (change === null || memberCalled(change.old, now)?.member.role !== 'follower') return null;
      // A leader that was killed, or was too slow, has handed nothing over.
      return campaignsIn(now, change.new, Number(change.term)).at(-1)?.isHandedOver === true ? change : null;
    },
    choices: names,
    answer: (now) => leaderIn(now)?.name ?? null,
  },
  {
    name: 'write',
    showsRaftLogs: true,
    begins: 'whole',
    hasLoad: false,
    outcome(begun, now) {
      const before = Math.max(...membersOf(begun).map(({ member }) => member.raftIndex ?? 0));
      const having = membersOf(now).filter(({ member }) => (member.raftIndex ?? 0) >= before + writesMin);
      return having.length >= quorumOf(membersOf(now).length) ? {} : null;
    },
    choices: (now) => membersOf(now).map((_, at) => String(at + 1)),
    answer: (now) => String(quorumOf(membersOf(now).length)),
  },
  {
    name: 'kill',
    begins: 'whole',
    hasLoad: true,
    outcome(begun, now) {
      const change = changeOf(begun, now);
      if (change === null || memberCalled(change.old, now)?.state !== 'stopped') return null;
      const elected = now.events.findLast((event) => event.type === 'leader-changed');
      const gapMs = elected?.type === 'leader-changed' ? elected.downtimeMs : null;
      return gapMs === null ? null : { ...change, gap: latencyText(gapMs) };
    },
    choices: counts,
    answer: (now) => String(spareIn(now)),
  },
  {
    name: 'terms',
    begins: 'whole',
    hasLoad: true,
    outcome(begun, now) {
      const change = changeOf(begun, now);
      return change !== null && memberCalled(change.old, now)?.state === 'paused' ? change : null;
    },
    choices(now) {
      // The place of the right term says nothing about it.
      const term = latestTermIn(now);
      return [0, 1, 2].map((by) => String(term - (term % 3) + by));
    },
    answer: (now) => String(latestTermIn(now)),
  },
  {
    name: 'minority',
    showsRaftLogs: true,
    begins: 'whole',
    hasLoad: true,
    outcome(begun, now) {
      const change = changeOf(begun, now);
      return change !== null && isolatedIn(now)?.name === change.old ? change : null;
    },
    choices: names,
    answer: (now) => isolatedIn(now)?.name ?? null,
    pastAnswer: ({ old }) => old,
  },
  {
    name: 'reads',
    begins: 'whole',
    hasLoad: true,
    outcome(_, now) {
      const stranded = strandedIn(now);
      return stranded === null ? null : { member: stranded.name };
    },
    choices: names,
    answer: (now) => strandedIn(now)?.name ?? null,
  },
  {
    name: 'catch-up',
    showsRaftLogs: true,
    begins: 'stranded',
    hasLoad: true,
    outcome(begun, now) {
      const name = strandedIn(begun)?.name ?? '';
      const member = memberCalled(name, now);
      const leader = leaderIn(now);
      if (member === null || leader === null || member.member.leader !== leader.member.memberId) return null;
      return missingAt(member, now) < writesMin ? { member: name } : null;
    },
    choices: names,
    answer: (now) => leaderIn(now)?.name ?? null,
  },
  {
    name: 'replace',
    begins: 'whole',
    hasLoad: true,
    outcome(begun, now) {
      const fresh = runningIn(now).find(({ name, ready, member }) => {
        const before = memberCalled(name, begun)?.member.memberId;
        return ready && member.memberId !== null && member.memberId !== before && member.role === 'follower';
      });
      const before = fresh === undefined ? null : memberCalled(fresh.name, begun)?.member.memberId;
      return fresh === undefined || !before ? null : { member: fresh.name, before, after: fresh.member.memberId ?? '' };
    },
    choices: counts,
    answer: (now) => String(spareIn(now)),
  },
];

/** Returns what all texts can name, as it is now. */
export function valuesOf(now: Observation): Values {
  const leader = leaderIn(now);
  const stranded = strandedIn(now);
  return {
    members: String(membersOf(now).length),
    running: String(runningIn(now).length),
    quorum: String(quorumOf(membersOf(now).length)),
    ...(leader !== null && { leader: leader.name, term: String(leader.member.term ?? 0) }),
    ...(stranded !== null && { member: stranded.name, lag: countText(stranded.member.lag.at(-1) ?? 0) }),
  };
}

/** Returns who led then and who leads now, with their terms, or null if that is the same member, or nobody leads. */
function changeOf(begun: Observation, now: Observation) {
  const [old, leader] = [leaderIn(begun), leaderIn(now)];
  if (old === null || leader === null || old.name === leader.name) return null;
  const [before, term] = [String(old.member.term ?? 0), String(leader.member.term ?? 0)];
  return { old: old.name, new: leader.name, before, term };
}

function names(now: Observation): readonly string[] {
  return membersOf(now).map(({ name }) => name);
}

/** From 0 to the smallest number that nobody could take for right. */
function counts(now: Observation): readonly string[] {
  return membersOf(now).map((_, at) => String(at));
}
