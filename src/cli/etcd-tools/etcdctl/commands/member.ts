/** `etcdctl member` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { goQuote } from '../../../../base/go/quote.ts';
import { parsePeerUrls } from '../../../../server/cluster/peer-urls.ts';
import { badArguments, exitCode, Failure, onlyArgument } from '../../cobra/failure.ts';
import type { memberAddFlags, memberListFlags, memberUpdateFlags } from '../flags.ts';
import { parseId } from '../numbers.ts';
import type { Session } from '../session.ts';
import { isSerializable } from './get.ts';

export async function add(
  session: Session,
  args: readonly string[],
  flags: FlagValues<typeof memberAddFlags>,
): Promise<void> {
  const [name] = args;
  if (name === undefined) throw badArguments('member name not provided');
  if (args.length > 1) {
    const urls = args.filter((arg) => /^http/i.test(arg));
    throw badArguments(`too many arguments${urls.map((url) => `, did you mean --peer-urls=${url}`).join('')}`);
  }
  const peerUrls = urlsOf(flags['peer-urls']);
  const client = await session.connect();
  checkUrls(peerUrls);
  const path = '/etcdserverpb.Cluster/MemberAdd';
  const response = await session.ask(client, path, { peerUrls, isLearner: flags.learner });
  await session.show(path, response);
  const { format } = await session.settings();
  if (format !== 'simple') return;
  const cluster = response.members.flatMap((member) => {
    const shown = member.id === response.member?.id ? name : member.name;
    return member.peerUrls.map((url) => `${shown}=${url}`);
  });
  session.host.print(
    `\nETCD_NAME=${goQuote(name)}\n` +
      `ETCD_INITIAL_CLUSTER=${goQuote(cluster.join(','))}\n` +
      `ETCD_INITIAL_ADVERTISE_PEER_URLS=${goQuote(flags['peer-urls'])}\n` +
      'ETCD_INITIAL_CLUSTER_STATE="existing"\n',
  );
}

export async function remove(session: Session, args: readonly string[]): Promise<void> {
  const id = memberId(args);
  const client = await session.connect();
  const path = '/etcdserverpb.Cluster/MemberRemove';
  await session.show(path, await session.ask(client, path, { id }), { id });
}

export async function update(
  session: Session,
  args: readonly string[],
  flags: FlagValues<typeof memberUpdateFlags>,
): Promise<void> {
  const id = memberId(args);
  const peerUrls = urlsOf(flags['peer-urls']);
  const client = await session.connect();
  checkUrls(peerUrls);
  const path = '/etcdserverpb.Cluster/MemberUpdate';
  await session.show(path, await session.ask(client, path, { id, peerUrls }), { id });
}

export async function promote(session: Session, args: readonly string[]): Promise<void> {
  const id = memberId(args);
  const client = await session.connect();
  const path = '/etcdserverpb.Cluster/MemberPromote';
  await session.show(path, await session.ask(client, path, { id }), { id });
}

export async function list(
  session: Session,
  _args: readonly string[],
  { consistency }: FlagValues<typeof memberListFlags>,
): Promise<void> {
  const linearizable = !isSerializable(consistency);
  const client = await session.connect();
  const path = '/etcdserverpb.Cluster/MemberList';
  await session.show(path, await session.ask(client, path, { linearizable }));
}

function memberId(args: readonly string[]): bigint {
  const text = onlyArgument(args, 'member ID is not provided');
  const id = parseId(text);
  if (!id.ok) throw badArguments(`bad member ID arg (${id.error}), expecting ID in Hex`);
  return id.value;
}

function urlsOf(text: string): readonly string[] {
  if (text === '') throw badArguments('member peer urls not provided');
  return text.split(',');
}

function checkUrls(urls: readonly string[]): void {
  const parsed = parsePeerUrls(urls);
  if (!parsed.ok) throw new Failure(exitCode.failed, parsed.error);
}
