/** Makes a member defragment its database. */
import { err, ok } from '../../base/result.ts';
import { explained, maintenanceOptions } from '../etcd/cluster-calls.ts';
import { type CommandOn, defineEtcdFault, planOn } from '../model/kind.ts';
import { type FaultTools, type Outcome, processCalled, success } from '../model/tools.ts';
import { targetField, whichMember, withTarget } from '../model/words.ts';

export const defrag = defineEtcdFault<CommandOn<'defrag'>>({
  type: 'defrag',
  usage: 'defrag NAME',
  summary: "Defragment a member's database",
  operands: 'targets',
  takesAll: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whichMember, { type: 'defrag' }),
  format: ({ target }) => [target],
  memberOffers: (target) => [[`Defragment ${target}`, { type: 'defrag', target }]],
  plan(command, resolver) {
    const name = resolver.awakeMember(command.target);
    if (!name.ok) return name;
    return ok(planOn(name.value, command, `${name.value} defragments its database, and answers nobody meanwhile`));
  },
  steps: ({ command }, tools) => ({ begin: () => defragment(command.target, tools) }),
});

async function defragment(name: string, tools: FaultTools): Promise<Outcome> {
  const { endpoint } = processCalled(name, tools);
  if (endpoint === null) return err(`${name} has no client endpoint: set etcd.endpoint for it in clusterctl.yaml`);
  using client = await tools.connect([endpoint]);
  const done = await client.call('/etcdserverpb.Maintenance/Defragment', {}, maintenanceOptions);
  return done.ok ? success : err(explained(done.error));
}
