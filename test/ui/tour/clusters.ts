/** Three members at moments of the tour. */

import type { FaultFacts, Observation } from '../../../src/supervisor/observe/model.ts';
import { cutLinks } from '../../support/faults/fault-links.ts';
import { calm, facts, member, startMs } from '../observations.ts';

/** All run and follow one of them. Members count from 0. */
export function led(leader: number, term: number, atMs = 60_000): Observation {
  const id = member(leader).memberId;
  const processes = [0, 1, 2].map((index) => {
    const role = index === leader ? 'leader' : 'follower';
    return facts(index, { member: member(index, { role, term, leader: id, raftIndex: 500, appliedIndex: 500 }) });
  });
  return { ...calm, atMs: startMs + atMs, processes };
}

/** Changes what one member reports, or its process. */
export function changed(
  observation: Observation,
  index: number,
  changes: Parameters<typeof member>[1],
  process: Parameters<typeof facts>[1] = {},
): Observation {
  const processes = observation.processes.map((one, at) =>
    at === index && one.member !== null ? { ...one, ...process, member: { ...one.member, ...changes } } : one,
  );
  return { ...observation, processes };
}

export function fault(command: string, target: string): FaultFacts {
  const links = command.startsWith('partition') ? cutLinks(`${target}>etcd3`) : [];
  const times = { injectedMs: startMs, effectiveMs: startMs, healsMs: null };
  const [type = ''] = command.split(' ');
  return { id: 'f1', type, delayMs: null, command, text: command, targets: [target], links, ...times };
}

/** One member is cut off and has missed 100 entries. Another one leads. */
export function stranded(index: number, leader: number, term: number): Observation {
  const behind = { raftIndex: 400, appliedIndex: 400, lag: [0, 100] };
  const alone = changed(led(leader, term), index, { role: 'follower', leader: '0', ...behind });
  return { ...alone, faults: [fault('partition --isolate', `etcd${index + 1}`)] };
}

/** The same after an election to which the old leader had called the new one. */
export function handedOver(observation: Observation, leader: number): Observation {
  const [from, to] = [member(leader).memberId ?? '', member((leader + 1) % 3).memberId ?? ''];
  const term = observation.processes[leader]?.member?.term ?? 0;
  const log = { logTerm: term - 1, index: 500, commit: 500, entries: 0, contextBytes: 16 };
  const sent = {
    atMs: observation.atMs,
    seen: 'sent',
    type: 'MsgVote',
    fate: null,
    silentMs: 1,
    reject: false,
  } as const;
  return { ...observation, messages: [{ ...sent, ...log, from, to, term }] };
}
