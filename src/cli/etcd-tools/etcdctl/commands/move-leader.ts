/** `etcdctl move-leader` */
import { badArguments, onlyArgument } from '../../cobra/failure.ts';
import { parseId } from '../numbers.ts';
import type { Session } from '../session.ts';

const path = '/etcdserverpb.Maintenance/MoveLeader';

export async function moveLeader(session: Session, args: readonly string[]): Promise<void> {
  const text = onlyArgument(args, 'move-leader command needs 1 argument');
  const target = parseId(text);
  if (!target.ok) throw badArguments(target.error);
  const { endpoints, format } = await session.settings();
  for (const endpoint of endpoints) {
    const client = await session.connect({ endpoints: [endpoint] });
    const { header, leader } = await session.ask(client, '/etcdserverpb.Maintenance/Status', {});
    if (header?.memberId !== leader) continue;
    const response = await session.ask(client, path, { targetId: target.value });
    if (format !== 'simple') return session.show(path, response);
    const [from, to] = [leader, target.value].map((id) => id.toString(16));
    session.host.print(`Leadership transferred from ${from} to ${to}\n`);
    return;
  }
  throw badArguments(`no leader endpoint given at [${endpoints.join(' ')}]`);
}
