/** `etcdctl downgrade` */

import { downgradeAction } from '../../../../etcd/proto/etcdserverpb-maintenance.ts';
import { badArguments } from '../../cobra/failure.ts';
import type { Session } from '../session.ts';

export async function validate(session: Session, args: readonly string[]): Promise<void> {
  await downgrade(session, downgradeAction.validate, targetOf(args));
}

export async function enable(session: Session, args: readonly string[]): Promise<void> {
  await downgrade(session, downgradeAction.enable, targetOf(args));
}

export async function cancel(session: Session): Promise<void> {
  await downgrade(session, downgradeAction.cancel, '');
}

function targetOf(args: readonly string[]): string {
  const [version] = args;
  if (version === undefined) throw badArguments('TARGET_VERSION not provided');
  if (args.length > 1) throw badArguments('too many arguments');
  if (version === '') throw badArguments('target version not provided');
  return version;
}

async function downgrade(session: Session, action: number, version: string): Promise<void> {
  const client = await session.connect();
  const request = { action, version };
  const path = '/etcdserverpb.Maintenance/Downgrade';
  await session.show(path, await session.ask(client, path, request), request);
}
