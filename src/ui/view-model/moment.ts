/**
 * Makes a past moment agree with itself. The facts about processes are samples, whereas events and messages are exact, so at the moment of
 * a step the last sample does not show it yet. Pure.
 */
import {
  type MemberFacts,
  type MessageFacts,
  type Observation,
  type ProcessFacts,
  type Role,
  type RunEvent,
  takesPartInRaft,
} from '../../supervisor/observe/model.ts';

/** The messages that only one role sends. */
const senderRoles: Readonly<Record<string, Role>> = {
  MsgVote: 'candidate',
  MsgApp: 'leader',
  MsgHeartbeat: 'leader',
  MsgSnap: 'leader',
};

/** Returns the observation with the states, roles, terms and votes that follow from its own events and messages. */
export function agreedMoment(observation: Observation): Observation {
  const processes = observation.processes.map((sampled) => {
    const process = withLife(withResume(withPause(sampled, observation), observation.events), observation.events);
    const { name, member } = process;
    if (member === null || !takesPartInRaft(process)) return process;

    // A live run names the sender by its member id, and a recording by its process.
    const sent = observation.messages.filter(({ from }) => from === member.memberId || from === name);
    const agreed = withRole(name, withTerm(member, sent), observation);
    return { ...process, member: withVote(agreed, member.term, sent) };
  });
  const clusters = observation.clusters?.map((cluster) => {
    const last = observation.events.findLast((event) => isAboutLeader(event) && event.cluster === cluster.name);
    return last === undefined ? cluster : { ...cluster, leader: last.type === 'leader-changed' ? last.to : null };
  });
  return { ...observation, processes, ...(clusters && { clusters }) };
}

/** A pause begins with its fault, which may be newer than the sample. */
function withPause(process: ProcessFacts, { faults }: Observation): ProcessFacts {
  const { name, state, member } = process;
  const isPaused = faults.some(
    ({ type, targets, injectedMs }) =>
      type === 'pause' && targets.includes(name) && (member?.updatedMs ?? 0) <= injectedMs,
  );
  return state === 'running' && member !== null && isPaused ? { ...process, state: 'paused' } : process;
}

/** A pause ends with its fault. The heal is reported last, so a target that leads again shows the end too. */
function withResume(process: ProcessFacts, events: readonly RunEvent[]): ProcessFacts {
  if (process.state !== 'paused' || process.member === null) return process;
  const at = events.findLastIndex(
    (event) =>
      event.type === 'fault-injected' && event.fault.type === 'pause' && event.fault.targets.includes(process.name),
  );
  const pause = events[at];
  if (pause?.type !== 'fault-injected') return process;
  const { id, targets } = pause.fault;
  const end = events
    .slice(at)
    .find(
      (event) =>
        (event.type === 'fault-healed' && event.id === id) ||
        (event.type === 'leader-changed' && targets.includes(event.to)),
    );
  // A member that has reported since then was suspended again, from outside.
  return end !== undefined && process.member.updatedMs <= end.atMs ? { ...process, state: 'running' } : process;
}

function withLife(process: ProcessFacts, events: readonly RunEvent[]): ProcessFacts {
  const last = events.findLast((event) => 'name' in event && event.name === process.name);
  if (last?.type === 'member-exited')
    return {
      ...process,
      state: 'stopped',
      pid: null,
      cpu: null,
      rssBytes: null,
      exit: { code: last.code, signal: last.signal },
    };
  if (last?.type !== 'member-started' || process.pid !== null) return process;
  const member = process.member && { ...process.member, role: null };
  return { ...process, state: 'running', pid: last.pid, exit: null, idle: null, member };
}

/** A member is at least in the term of the last message that it has sent. A pre-vote is about a term that has not begun. */
function withTerm(member: MemberFacts, sent: readonly MessageFacts[]): MemberFacts {
  const last = sent.findLast(({ type }) => !type.startsWith('MsgPreVote'));
  if (last === undefined || member.term === null || last.term < member.term) return member;
  const role = senderRoles[last.type] ?? (member.role === 'learner' ? 'learner' : 'follower');
  const hasWon = member.role === 'candidate' && role === 'leader';
  return last.term > member.term || hasWon ? { ...member, term: last.term, role } : member;
}

/**
 * A vote and a refusal hold for one term, so those of a sample from another term are dropped. A candidate or leader
 * has voted for itself, and any other vote follows from the member's response.
 */
function withVote(member: MemberFacts, sampledTerm: number | null, sent: readonly MessageFacts[]): MemberFacts {
  if (member.vote === undefined) return member;

  const current = member.term === sampledTerm ? member : { ...member, vote: '0', refusal: null };
  if (member.role === 'candidate' || member.role === 'leader') return { ...current, vote: member.memberId ?? '0' };

  const grant = sent.findLast(({ type, term, reject }) => type === 'MsgVoteResp' && term === member.term && !reject);
  return grant === undefined ? current : { ...current, vote: grant.to };
}

function withRole(name: string, member: MemberFacts, { events, atMs }: Observation): MemberFacts {
  const last = events
    .filter(isAboutLeader)
    .findLast(
      (event) => event.cluster === member.clusterId || event.from === name || ('to' in event && event.to === name),
    );
  const isAhead = (member.term ?? 0) > (last?.term ?? Number.POSITIVE_INFINITY);
  if (last?.type === 'leader-changed' && last.to === name) {
    const isLater = member.updatedMs <= atMs && isAhead;
    return isLater ? member : { ...member, role: 'leader', leader: member.memberId, term: last.term ?? member.term };
  }
  // A leader that is cut off still believes in itself, but the table follows the events. Only a newer term is ahead of them.
  const isDeposed = last !== undefined && !isAhead && !isRival(name, events, member.clusterId);
  const isEarly = member.updatedMs > atMs;
  return member.role === 'leader' && (isDeposed || isEarly) ? { ...member, role: 'follower', leader: '0' } : member;
}

/** Whether the events say that this member claims to lead at the same time as another. */
function isRival(name: string, events: readonly RunEvent[], cluster: string | null): boolean {
  const last = events.findLast(
    (event) => (event.type === 'two-leaders' || event.type === 'two-leaders-ended') && event.cluster === cluster,
  );
  return last?.type === 'two-leaders' && last.members.includes(name);
}

function isAboutLeader(event: RunEvent): event is Extract<RunEvent, { type: 'leader-changed' | 'leader-lost' }> {
  return event.type === 'leader-changed' || event.type === 'leader-lost';
}
