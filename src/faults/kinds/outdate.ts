/** Keeps a member down until the others no longer have the entries that it needs next. It then catches up by a snapshot. */
import { ok } from '../../base/result.ts';
import { clientWithout, othersOf } from '../etcd/cluster-calls.ts';
import { checkRights, outrunLog } from '../etcd/outrun-log.ts';
import { type CommandOn, defineEtcdFault, planOn } from '../model/kind.ts';
import { type FaultTools, type Outcome, processCalled, success } from '../model/tools.ts';
import { targetField, whichMember, withTarget } from '../model/words.ts';

export const outdate = defineEtcdFault<CommandOn<'outdate'>>({
  type: 'outdate',
  usage: 'outdate NAME',
  summary: 'Stop a member until it needs a snapshot',
  operands: 'targets',
  lasts: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whichMember, { type: 'outdate' }),
  format: ({ target }) => [target],
  memberOffers: (target) => [[`Keep ${target} down until it needs a snapshot`, { type: 'outdate', target }]],
  plan(command, resolver) {
    const name = resolver.expendable(command.target, false);
    return name.ok
      ? ok(planOn(name.value, command, `${name.value} is down, and can catch up only by a snapshot`))
      : name;
  },
  onProcess: 'hinders',
  keepsDown: () => true,
  // A member may need several starts until it is back in its cluster.
  explainsExit: ({ isMember }) => isMember,
  isUndone: (hasStarted) => hasStarted,
  steps: ({ command }, tools) => ({ begin: (signal) => leaveBehind(command.target, tools, signal) }),
});

async function leaveBehind(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  using client = await clientWithout(name, tools);
  // Without the rights for an entry, the member would be down for nothing.
  const allowed = await checkRights(client);
  if (!allowed.ok) return allowed;
  const last = (await tools.members.status(name))?.lastIndex ?? null;
  if (processCalled(name, tools).state === 'running') await tools.processes.kill(name);
  const others = othersOf(name, tools).filter(({ state }) => state === 'running');
  const outrun = await outrunLog(client, others, last, tools, signal);
  return outrun.ok ? success : outrun;
}
