/** Makes the leader hand over to another member. */

import { pause } from '../../base/async/pause.ts';
import { orElse, orNull } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { canLead } from '../../supervisor/participant.ts';
import { defineEtcdFault, type Plan } from '../model/kind.ts';
import { isAwake } from '../model/live-state.ts';
import type { Target, TargetResolver } from '../model/target-resolver.ts';
import { requestSendMs, success } from '../model/tools.ts';
import { flagValue, flagWords, targetField } from '../model/words.ts';
import { askFlag, isDeclared } from './replace.ts';

interface MoveCommand {
  readonly type: 'move-leader';
  /** If null, any other voter takes over. */
  readonly to: Target | null;
  /** The member that gets a single request. Absent by default. */
  readonly ask?: Target | undefined;
}

const needsSuccessor = '--ask needs the name of the next leader, as in move-leader follower --ask leader';

export const moveLeader = defineEtcdFault<MoveCommand>({
  type: 'move-leader',
  usage: 'move-leader [NAME]',
  summary: 'Transfer the leadership',
  operands: 'targets',
  flags: { ask: askFlag },
  fields: { to: orNull(targetField), ask: orElse(targetField, undefined) },
  parse(words) {
    const [[to = null, ...others], ask] = [words.operands, flagValue(words, 'ask')];
    if (others.length > 0) return err('expected at most one member name');
    if (to === null && ask !== null) return err(needsSuccessor);
    return ok({ type: 'move-leader', to, ...(ask !== null && { ask }) });
  },
  checkTogether: ({ to, ask }) => (to === null && ask !== undefined ? err(needsSuccessor) : success),
  format: ({ to, ask = null }) => (to === null ? [] : [to, ...flagWords({ ask })]),
  retarget: (command, replace) => ({
    ...command,
    to: command.to && replace(command.to),
    ...(command.ask !== undefined && { ask: replace(command.ask) }),
  }),
  needsLeader: ({ ask }) => ask === undefined,
  samples: [[2, '', 'another member takes the lead']],
  harm: () => 'none',
  requires: ['transferable'],
  plan(command, resolver) {
    const { to, ask } = command;
    const plan = to === null || ask === undefined ? planTransfer(command, resolver) : planRequest(to, ask, resolver);
    if (!plan.ok || !plan.value.targets.some((name) => isDeclared(name, resolver))) return plan;
    return ok({ ...plan.value, isDeclared: true });
  },
  steps: ({ targets: [from = '', to = ''], command }, tools) => ({
    async begin(signal) {
      const moved = tools.moveLeader(from, to);
      if (command.ask === undefined) return moved;
      await Promise.race([moved, pause(requestSendMs, signal)]);
      return success;
    },
  }),
  declaredSteps: ({ targets: [node = '', member = ''], command }, changes) => ({
    async begin(signal) {
      if (command.ask === undefined) return changes.moveLeader(member, signal);
      await changes.request({ key: 'moveLeader', member, node });
      return success;
    },
  }),
});

function planTransfer({ type, to }: MoveCommand, resolver: TargetResolver): Result<Plan<MoveCommand>, string> {
  const wanted = to === null ? null : resolver.anyMember(to);
  if (wanted !== null && !wanted.ok) return wanted;
  const unnamed = () => (resolver.members().length > 0 ? resolver.cluster() : resolver.mainCluster());
  const cluster = wanted === null ? unnamed() : ok(resolver.clusterOf(wanted.value.name));
  if (!cluster.ok) return cluster;
  const running = cluster.value.filter(isAwake);
  const leader = running.find(({ role }) => role === 'leader');
  if (leader === undefined) return err('the cluster has no leader: wait for an election');
  const others = running.filter((member) => member !== leader && canLead(member));
  const successor = wanted?.value ?? others.find(({ name }) => leader.cutFrom?.has(name) !== true) ?? others[0];
  if (successor === undefined) return err(`${leader.name} is the only running voter: start another one first`);
  if (successor.name === leader.name) return err(`${leader.name} is already the leader: name another member`);
  if (!running.includes(successor)) return err(`${successor.name} is not running`);
  if (!canLead(successor)) return err(`${successor.name} is not a voter of this cluster: name another member`);
  const text = `${leader.name} hands leadership to ${successor.name}`;
  return ok({ command: { type, to: successor.name }, text, targets: [leader.name, successor.name] });
}

function planRequest(to: Target, ask: Target, resolver: TargetResolver): Result<Plan<MoveCommand>, string> {
  const successor = resolver.anyMember(to);
  if (!successor.ok) return successor;
  const { name } = successor.value;
  const asked = resolver.asked(ask, name);
  if (!asked.ok) return asked;
  const text = `${asked.value} is asked to hand leadership to ${name}`;
  return ok({ command: { type: 'move-leader', to: name, ask: asked.value }, text, targets: [asked.value, name] });
}
