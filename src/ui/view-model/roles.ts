/** Describes the state of a process with a word and a symbol, so that it is readable without colours. Pure. */
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { isCut } from '../../supervisor/observe/links.ts';
import {
  isEtcd,
  type Observation,
  type ProcessFacts,
  type ServiceFacts,
  waitsForClients,
} from '../../supervisor/observe/model.ts';
import type { StyleName } from '../theme.ts';
import { printable } from './line.ts';
import { outsideLeaders } from './outside-leaders.ts';

export interface RoleView {
  readonly badge: string;
  readonly text: string;
  readonly style: StyleName;
}

/** How many of its links a member has lost to faults. */
export type Reach = 'whole' | 'partly' | 'minority' | 'cut-off';

/** The sign of a process that has failed, or was killed. */
export const failedBadge = '✗';

export function roleView(process: ProcessFacts, reach: Reach): RoleView {
  switch (process.state) {
    case 'waiting':
      return { badge: '…', text: 'waiting', style: 'dim' };
    case 'stopping':
      return { badge: '▪', text: waitsForClients(process) ? 'stopping, has clients' : 'stopping', style: 'warn' };
    case 'stopped': {
      const { exit, remote } = process;
      if (remote !== undefined) return { badge: failedBadge, text: 'no answer', style: 'bad' };
      if (process.idle === 'done') return { badge: '✓', text: 'done', style: 'good' };
      if (process.idle === 'stopped') return { badge: '○', text: 'stopped', style: 'dim' };
      if (exit === null) return { badge: '○', text: 'not started', style: 'dim' };
      const text = `down, ${printable(exit.signal ?? `exit ${exit.code}`)}`;
      return exit.code === 0 && exit.signal === null
        ? { badge: '○', text, style: 'dim' }
        : { badge: failedBadge, text, style: 'bad' };
    }
    case 'paused':
      return { badge: '‖', text: 'paused', style: 'fault' };
    case 'running':
      return withReach(runningRole(process), reach);
  }
}

function runningRole(process: ProcessFacts): RoleView {
  const { member, ready } = process;
  const isUnreadable = member?.clientError != null && !isEtcd(process);
  const what = process.proxy === undefined ? 'running' : 'proxy';
  if (member === null) return { badge: '●', text: ready ? what : `${what}, not ready`, style: ready ? 'good' : 'warn' };
  switch (member.role) {
    case 'leader':
      return { badge: '★', text: 'leader', style: 'leader' };
    case 'follower':
      return member.leader === '0'
        ? { badge: '∘', text: 'no leader', style: 'bad' }
        : { badge: '●', text: 'follower', style: 'good' };
    case 'candidate':
      return { badge: '▲', text: 'candidate', style: 'warn' };
    case 'pre-candidate':
      return { badge: '△', text: 'pre-candidate', style: 'warn' };
    case 'learner':
      return { badge: '◇', text: 'learner', style: 'accent' };
    case null:
      return isUnreadable
        ? { badge: '?', text: 'no role', style: 'warn' }
        : { badge: '…', text: 'starting', style: 'dim' };
  }
}

/** Returns the role of a process in the table. One that claims to lead at the same time as another is marked. */
export function roleAmong(process: ProcessFacts, observation: Observation): RoleView {
  if (process.state === 'stopped' && outsideLeaders(observation).includes(process.name))
    return { badge: '★', text: 'leader, outside', style: 'leader' };

  const role = roleView(process, reachOf(process.name, observation));
  const isRival = observation.clusters?.some(({ rivals }) => rivals.includes(process.name)) === true;
  return isRival ? { badge: '‼', text: role.text, style: 'bad' } : role;
}

/** A service stays up under a link fault, because the supervisor's own connections bypass the relay. */
export function serviceRole({ name, isUp }: ServiceFacts, { faults }: Observation): RoleView {
  if (!isUp) return { badge: failedBadge, text: 'service, down', style: 'bad' };
  const fault = faults.findLast(({ links }) => links.some(({ from, to }) => from === name || to === name));
  return fault === undefined
    ? { badge: '●', text: 'service, up', style: 'good' }
    : { badge: '!', text: `service, ${printable(fault.type)}`, style: 'fault' };
}

function withReach(role: RoleView, reach: Reach): RoleView {
  if (reach === 'cut-off') return { ...role, text: `${role.text}, cut off`, style: 'fault' };
  if (reach === 'minority') return { ...role, text: `${role.text}, minority`, style: 'fault' };
  return reach === 'partly' ? { ...role, text: `${role.text}, link cut` } : role;
}

/** Returns whether faults cut all directions of all links of a member, some of them, or none. `minority`: it has peers, but too few. */
export function reachOf(name: string, { links, faults }: Pick<Observation, 'links' | 'faults'>): Reach {
  const mine = links.filter((link) => link.from === name || link.to === name);
  const cut = mine.filter((link) => isCut(faults, link.from, link.to)).length;
  if (cut === 0) return 'whole';
  if (cut === mine.length) return 'cut-off';
  const peers = mine.flatMap(({ from, to }) => (from === name ? to : []));
  const reached = peers.filter((peer) => !isCut(faults, name, peer) && !isCut(faults, peer, name)).length;
  return reached > 0 && reached + 1 < quorumOf(peers.length + 1) ? 'minority' : 'partly';
}
