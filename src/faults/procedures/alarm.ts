/** Raises an alarm of a member. All members of its cluster then refuse writes, until the alarm is disarmed. */
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { removeAlarmNote, writeAlarmNote } from '../../supervisor/etcd/fault-notes.ts';
import type { Procedure } from '../effects.ts';
import type { FaultProcess } from '../processes.ts';
import { callOptions, clientFor, clientOf, clusterOf, insist } from './cluster-calls.ts';
import { type Closing, type ProcedureTools, processCalled, type Steps } from './steps.ts';

const actions = { get: 0, activate: 1, deactivate: 2 } as const;
const alarms = { nospace: 1, corrupt: 2 } as const;

export class Alarm implements Steps {
  readonly #procedure: Extract<Procedure, { type: 'alarm' }>;
  readonly #tools: ProcedureTools;
  /** Null until it is known who raises the alarm. */
  #raised: { readonly memberId: bigint; readonly process: FaultProcess } | null = null;

  constructor(procedure: Extract<Procedure, { type: 'alarm' }>, tools: ProcedureTools) {
    this.#procedure = procedure;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const process = processCalled(this.#procedure.name, this.#tools);
    const { endpoint, generated } = process;
    if (endpoint === null) return `${this.#procedure.name} cannot be asked`;
    const client = await clientFor([endpoint]);
    try {
      const status = await insist(() => client.call('/etcdserverpb.Maintenance/Status', {}, callOptions), over);
      const memberId = status.header?.memberId ?? 0n;
      this.#raised = { memberId, process };
      if (generated !== null) writeAlarmNote(generated.dataDir, memberId);
      await this.#order(client, actions.activate, memberId, over);
      return null;
    } finally {
      client.close();
    }
  }

  async end({ over }: Closing): Promise<string | null> {
    if (this.#raised === null) return null;
    const { memberId, process } = this.#raised;
    const members = clusterOf(process, this.#tools);
    // A reload has taken the cluster out of the run. If it is a generated one, its next run disarms the alarm, because the note is left.
    if (members.length === 0) return null;
    const client = await clientOf(members);
    try {
      await this.#order(client, actions.deactivate, memberId, over);
      const left = await insist(
        () => client.call('/etcdserverpb.Maintenance/Alarm', { action: actions.get }, callOptions),
        over,
      );
      // The member may have raised the other alarm as well, by another fault.
      if (process.generated !== null && !left.alarms.some((one) => one.memberId === memberId)) {
        removeAlarmNote(process.generated.dataDir);
      }
    } finally {
      client.close();
    }
    return null;
  }

  #order(client: EtcdClient, action: number, memberId: bigint, over: AbortSignal) {
    const request = { action, memberId, alarm: alarms[this.#procedure.alarm] };
    return insist(() => client.call('/etcdserverpb.Maintenance/Alarm', request, callOptions), over);
  }
}

const timeoutMs = 3_000;

/** Disarms whatever alarms a member has raised, which runs as `name`. Rejects if no quorum is there for some seconds. */
export async function disarmAll(name: string, memberId: bigint, tools: ProcedureTools): Promise<void> {
  const client = await clientOf(clusterOf(processCalled(name, tools), tools));
  try {
    for (const alarm of Object.values(alarms)) {
      const request = { action: actions.deactivate, memberId, alarm };
      await insist(
        () => client.call('/etcdserverpb.Maintenance/Alarm', request, callOptions),
        AbortSignal.timeout(timeoutMs),
      );
    }
  } finally {
    client.close();
  }
}
