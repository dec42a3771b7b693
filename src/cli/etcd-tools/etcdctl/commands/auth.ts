/** `etcdctl auth` */
import { errorText } from '../../../../etcd/client/call-failure.ts';
import { badArguments, exitCode, Failure } from '../../cobra/failure.ts';
import type { Session } from '../session.ts';

function expectNone(args: readonly string[], command: string): void {
  if (args.length !== 0) throw badArguments(`auth ${command} command does not accept any arguments`);
}

export async function authStatus(session: Session, args: readonly string[]): Promise<void> {
  expectNone(args, 'status');
  const client = await session.connect();
  const path = '/etcdserverpb.Auth/AuthStatus';
  await session.show(path, await session.ask(client, path, {}));
}

/** If the user `root` lacks the role `root`, makes that role and grants it first. */
export async function enable(session: Session, args: readonly string[]): Promise<void> {
  expectNone(args, 'enable');
  const client = await session.connect();
  const path = '/etcdserverpb.Auth/AuthEnable';
  const first = await client.call(path, {}, await session.limit());
  if (!first.ok) {
    if (first.error.message !== 'etcdserver: root user does not have root role')
      throw new Failure(exitCode.failed, errorText(first.error));
    await session.ask(client, '/etcdserverpb.Auth/RoleAdd', { name: 'root' });
    await session.ask(client, '/etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' });
    await session.ask(client, path, {});
  }
  session.host.print('Authentication Enabled\n');
}

export async function disable(session: Session, args: readonly string[]): Promise<void> {
  expectNone(args, 'disable');
  const client = await session.connect();
  await session.ask(client, '/etcdserverpb.Auth/AuthDisable', {});
  session.host.print('Authentication Disabled\n');
}
