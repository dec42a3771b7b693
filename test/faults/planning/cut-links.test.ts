/** Scenarios, the dashboard, the timeline and recordings agree on which faults cut a member off. */
import { describe, expect, it } from 'vitest';
import { recordSchema } from '../../../src/chaos/recording/format.ts';
import { sidesOf } from '../../../src/chaos/scenario/sides.ts';
import { planFault } from '../../../src/faults/planning/plan.ts';
import { isInjection } from '../../../src/faults/table.ts';
import type { FaultFacts } from '../../../src/supervisor/observe/model.ts';
import { RunEvents } from '../../../src/supervisor/observe/run-events.ts';
import { reachOf } from '../../../src/ui/view-model/roles.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { liveMember } from '../../support/faults/participants.ts';
import { calm } from '../../ui/observations.ts';

/** Returns a fault that is injected at 1000 into three members, of which etcd1 leads. */
function inject(line: string): FaultFacts {
  const views = [liveMember('etcd1', { role: 'leader' }), liveMember('etcd2'), liveMember('etcd3')];
  const command = faultOf(line);
  const plan = isInjection(command) ? planFault(command, views, { below: () => 0 }) : null;
  if (plan?.ok !== true) throw new Error(`${line} cannot be planned`);
  const { text, targets, links = [] } = plan.value;
  const times = { delayMs: null, injectedMs: 1_000, effectiveMs: null, healsMs: null };
  return { id: 'f1', type: command.type, command: line, text, targets, links, ...times };
}

/** Returns the time without a leader if etcd2 wins an election at 2000. */
function downtimeAfter(fault: FaultFacts): number | null {
  const events = new RunEvents(() => {});
  const claim = (process: string, term: number, atMs: number) =>
    events.step({
      type: 'claim',
      claim: { process, cluster: 'c', member: process, term, role: 'leader', leader: process, atMs },
    });
  claim('etcd1', 2, 100);
  events.addFault({ type: 'fault-injected', atMs: 1_000, fault });
  claim('etcd2', 3, 2_000);
  const last = events.all.at(-1);
  return last?.type === 'leader-changed' ? last.downtimeMs : null;
}

/** Returns a fault as it comes from a recording. */
function replayed(fault: object): FaultFacts {
  const record = recordSchema.parse({ type: 'event', at: 0, event: { type: 'fault-injected', atMs: 0, fault } });
  if (record.type !== 'event' || record.event.type !== 'fault-injected') throw new Error('no fault');
  return record.event.fault;
}

describe.each<readonly [string, (fault: FaultFacts) => FaultFacts]>([
  ['while it is active', (fault) => fault],
  ['in a recording', replayed],
  [
    'in a recording whose links have no rules',
    (fault) => replayed({ ...fault, links: fault.links.map(({ from, to }) => ({ from, to })) }),
  ],
])('%s', (_, seen) => {
  it.each([
    ['partition --isolate etcd1', ['etcd1'], 'cut-off', 1_000],
    ['loss 100% --member etcd1', ['etcd1'], 'cut-off', 1_000],
    ['loss 100%', ['etcd2', 'etcd3'], 'cut-off', 1_000],
    ['loss 100% --member etcd2', ['etcd2'], 'partly', 0],
    ['loss 99% --member etcd1', [], 'whole', 0],
    ['partition --isolate etcd1 --messages MsgSnap', [], 'whole', 0],
    ['loss 100% --messages MsgSnap', [], 'whole', 0],
  ])('%s has the minority %j, and leaves the leader %s', (line, minority, reach, downtimeMs) => {
    const fault = seen(inject(line));
    const observation = { ...calm, faults: [fault] };
    const found = [sidesOf(observation).minority, reachOf('etcd1', observation), downtimeAfter(fault)];
    expect(found).toEqual([minority, reach, downtimeMs]);
  });
});
