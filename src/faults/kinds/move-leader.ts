/** Makes the leader hand over to another member. */
import { orNull } from '../../base/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { canLead } from '../../supervisor/participant.ts';
import { defineEtcdFault } from '../model/kind.ts';
import { isAwake } from '../model/live-state.ts';
import type { Target } from '../model/target-resolver.ts';
import { targetField } from '../model/words.ts';

/** If `to` is null, any other voter takes over. */
export const moveLeader = defineEtcdFault<{ readonly type: 'move-leader'; readonly to: Target | null }>({
  type: 'move-leader',
  usage: 'move-leader [NAME]',
  summary: 'Transfer the leadership',
  operands: 'targets',
  fields: { to: orNull(targetField) },
  parse: ({ operands }) =>
    operands.length > 1
      ? err('expected at most one member name')
      : ok({ type: 'move-leader', to: operands[0] ?? null }),
  format: ({ to }) => (to === null ? [] : [to]),
  retarget: (command, replace) => (command.to === null ? command : { ...command, to: replace(command.to) }),
  needsLeader: () => true,
  samples: [[2, '', 'another member takes the lead']],
  harm: () => 'none',
  plan({ type, to }, resolver) {
    const wanted = to === null ? null : resolver.member(to);
    if (wanted !== null && !wanted.ok) return wanted;
    const cluster = wanted === null ? resolver.cluster() : ok(resolver.clusterOf(wanted.value.name));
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
  },
  steps: ({ targets: [from = '', to = ''] }, tools) => ({ begin: () => tools.moveLeader(from, to) }),
});
