/** Raises an alarm of a member. All members of its cluster then refuse writes, until the alarm is disarmed. */
import { oneOf } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { removeAlarmNote, writeAlarmNote } from '../../supervisor/etcd/fault-notes.ts';
import { callOptions, clientOf, clusterOf, insist } from '../etcd/cluster-calls.ts';
import { type CommandOn, defineEtcdFault, planOn } from '../model/kind.ts';
import type { ProcessHandle } from '../model/processes.ts';
import { type FaultTools, processCalled, type Steps, success } from '../model/tools.ts';
import { oneFlagOf, only, targetField } from '../model/words.ts';

interface AlarmCommand extends CommandOn<'alarm'> {
  readonly alarm: (typeof names)[number];
}

const names = ['nospace', 'corrupt'] as const;
const actions = { get: 0, activate: 1, deactivate: 2 } as const;
const alarms = { nospace: 1, corrupt: 2 } as const;
const texts = { nospace: 'has no space left by its quota (NOSPACE)', corrupt: 'counts as corrupt (CORRUPT)' } as const;
const disarmTimeoutMs = 3_000;

export const alarm = defineEtcdFault<AlarmCommand>({
  type: 'alarm',
  usage: 'alarm NAME FLAG',
  summary: 'Raise an alarm',
  example: 'alarm leader --nospace',
  operands: 'targets',
  flags: {
    nospace: { summary: 'Raise NOSPACE: the cluster refuses writes' },
    corrupt: { summary: 'Raise CORRUPT: the cluster refuses writes' },
  },
  lasts: true,
  fields: { target: targetField, alarm: oneOf(names) },
  parse(words) {
    const target = only(words.operands, 'member name, as in alarm --nospace leader');
    if (!target.ok) return target;
    const which = oneFlagOf(words, names, `missing alarm type; ${words.possible}`);
    return which.ok ? ok({ type: 'alarm', target: target.value, alarm: which.value }) : which;
  },
  format: ({ target, alarm }) => [target, `--${alarm}`],
  memberOffers: (target) => [[`Alarm of ${target}: no space left`, { type: 'alarm', target, alarm: 'nospace' }]],
  harm: () => 'stops-cluster',
  plan(command, resolver) {
    const name = resolver.awakeMember(command.target);
    if (!name.ok) return name;
    return ok(planOn(name.value, command, `${name.value} ${texts[command.alarm]}, so that the cluster refuses writes`));
  },
  needsQuorum: true,
  lastsUntilUndone: true,
  outlastsRun: true,
  // The cluster knows only one alarm of each kind for a member.
  subject: ({ target, alarm }) => `alarm ${alarm} of ${target}`,
  isShared: true,
  steps: ({ command }, tools) => raising(command, tools),
});

function raising({ target, alarm }: AlarmCommand, tools: FaultTools): Steps {
  /** Null until it is known who raises the alarm. */
  let raised: { readonly memberId: bigint; readonly process: ProcessHandle } | null = null;
  return {
    async begin(signal) {
      const process = processCalled(target, tools);
      const { endpoint, generated } = process;
      if (endpoint === null)
        return err(`${target} has no client endpoint: set etcd.endpoint for it in clusterctl.yaml`);
      using client = await tools.connect([endpoint]);
      const status = await insist(() => client.call('/etcdserverpb.Maintenance/Status', {}, callOptions), signal);
      const memberId = status.header?.memberId ?? 0n;
      raised = { memberId, process };
      if (generated !== null) writeAlarmNote(generated.dataDir, memberId);
      await call(client, { action: actions.activate, memberId, alarm: alarms[alarm] }, signal);
      return success;
    },
    async end({ deadline }) {
      if (raised === null) return success;
      const { memberId, process } = raised;
      const members = clusterOf(process, tools);
      // A reload has taken the cluster out of the run. If it is a generated one, its next run disarms the alarm,
      // because the note is left.
      if (members.length === 0) return success;
      using client = await clientOf(members, tools);
      await call(client, { action: actions.deactivate, memberId, alarm: alarms[alarm] }, deadline);
      const left = await call(client, { action: actions.get }, deadline);
      // The member may have raised the other alarm as well, by another fault.
      if (process.generated !== null && !left.alarms.some((active) => active.memberId === memberId)) {
        removeAlarmNote(process.generated.dataDir);
      }
      return success;
    },
  };
}

/** Disarms all alarms of the member `name`. Rejects after some seconds without a quorum. */
export async function disarmAll(name: string, memberId: bigint, tools: FaultTools): Promise<void> {
  using client = await clientOf(clusterOf(processCalled(name, tools), tools), tools);
  for (const alarm of Object.values(alarms)) {
    await call(client, { action: actions.deactivate, memberId, alarm }, AbortSignal.timeout(disarmTimeoutMs));
  }
}

function call(client: EtcdClient, request: { action: number; memberId?: bigint; alarm?: number }, signal: AbortSignal) {
  return insist(() => client.call('/etcdserverpb.Maintenance/Alarm', request, callOptions), signal);
}
