/** Faults that wait for a moment at which a member has just promised something to others. */
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { Cluster } from '../cluster.ts';
import type { Fault, PromiseMoment } from '../scenario.ts';
import type { Machine } from '../world/machine.ts';

type FaultOf<Type extends Fault['type']> = Extract<Fault, { readonly type: Type }>;

/** Makes the next member that reaches this moment fall, when its message has been sent. */
export function fallWhen(cluster: Cluster, { moment }: FaultOf<'fallWhen'>, fall: (machine: Machine) => void): void {
  const sent = (machine: Machine, message: Message): void => {
    if (!isMoment(moment, message)) return;
    cluster.sent.delete(sent);
    cluster.world.soon(() => fall(machine));
  };
  cluster.sent.add(sent);
}

function isMoment(moment: PromiseMoment, { type, reject, entries }: Message): boolean {
  switch (moment) {
    case 'candidate':
      return type === messageType.vote;
    case 'vote':
      return type === messageType.voteResp && !reject;
    case 'acknowledgement':
      return type === messageType.appResp && !reject;
    case 'append':
      return type === messageType.app && entries.length > 0;
    case 'handover':
      return type === messageType.timeoutNow;
  }
}

/** Makes every leader fall, including the current one. */
export function unrest(cluster: Cluster, { reignMs, forMs }: FaultOf<'unrest'>, fall: (leader: Machine) => void): void {
  const { world } = cluster;
  const { healings } = cluster;
  let newestTerm = 0;
  const sent = (machine: Machine, { type, term }: Message): void => {
    if (type !== messageType.app || term <= newestTerm) return;
    newestTerm = term;
    world.after(reignMs, () => {
      if (cluster.healings === healings) fall(machine);
    });
  };
  cluster.sent.add(sent);
  world.after(forMs, () => cluster.sent.delete(sent));
}
