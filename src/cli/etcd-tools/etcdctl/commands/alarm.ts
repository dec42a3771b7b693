/** `etcdctl alarm` */

import { type AlarmMember, alarmAction } from '../../../../etcd/proto/etcdserverpb-maintenance.ts';
import { badArguments } from '../../cobra/failure.ts';
import type { Session } from '../session.ts';

const path = '/etcdserverpb.Maintenance/Alarm';

export async function listAlarms(session: Session, args: readonly string[]): Promise<void> {
  if (args.length !== 0) throw badArguments('alarm list command accepts no arguments');
  const client = await session.connect();
  await session.show(path, await session.ask(client, path, { action: alarmAction.get }));
}

/** Ends all alarms, one after the other, and prints them. */
export async function disarm(session: Session, args: readonly string[]): Promise<void> {
  if (args.length !== 0) throw badArguments('alarm disarm command accepts no arguments');
  const client = await session.connect();
  const { alarms } = await session.ask(client, path, { action: alarmAction.get });
  const ended: AlarmMember[] = [];
  for (const { memberId, alarm } of alarms) {
    const answer = await session.ask(client, path, { action: alarmAction.deactivate, memberId, alarm });
    ended.push(...answer.alarms);
  }
  await session.show(path, { header: null, alarms: ended });
}
