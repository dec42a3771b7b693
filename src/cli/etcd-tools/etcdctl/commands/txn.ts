/** `etcdctl txn`: reads conditions and requests from standard input, and carries them out as one. */

import { type Command, defineCommand } from '../../../../base/cobra/command.ts';
import type { FlagTable, FlagValues } from '../../../../base/cobra/flags.ts';
import { interpret } from '../../../../base/cobra/interpret.ts';
import {
  type RequestOpMessage,
  rangeRequest as rangeMessage,
  type TxnRequestMessage,
} from '../../../../etcd/proto/etcdserverpb-kv-tables.ts';
import { badArguments, exitCode, Failure } from '../../cobra/failure.ts';
import type { Host } from '../../cobra/host.ts';
import { type Compare, parseCompare } from '../compare.ts';
import { delFlags, getFlags, putFlags, type txnFlags } from '../flags.ts';
import { type Session, succeeded } from '../session.ts';
import { noRequest } from '../txn-parts.ts';
import { typedWords } from '../typed-words.ts';
import { deleteRequest } from './del.ts';
import { rangeRequest } from './get.ts';
import { putRequest } from './put.ts';

export async function txn(
  session: Session,
  args: readonly string[],
  { interactive }: FlagValues<typeof txnFlags>,
): Promise<void> {
  if (args.length !== 0) throw badArguments('txn command does not accept argument');
  const client = await session.connect();
  const { host } = session;
  const prompt = (title: string) => interactive && host.print(`${title}\n`);
  prompt('compares:');
  const compare = await readUntilBlank<Compare>(host, compareOf);
  prompt('success requests (get, put, del):');
  const success = await readUntilBlank(host, (line) => requestOf(line, host));
  prompt('failure requests (get, put, del):');
  const failure = await readUntilBlank(host, (line) => requestOf(line, host));
  const request: TxnRequestMessage = { compare, success, failure };
  await session.show('/etcdserverpb.KV/Txn', succeeded(await client.call('/etcdserverpb.KV/Txn', request)));
}

async function readUntilBlank<T>(host: Host, read: (line: string) => T | Promise<T>): Promise<readonly T[]> {
  const items: T[] = [];
  while (true) {
    const line = await host.readLine();
    if (!line.endsWith('\n')) throw wrongInput('EOF');
    if (line.trim() === '') return items;
    items.push(await read(line.trim()));
  }
}

function wrongInput(message: string): Failure {
  return new Failure(exitCode.badInput, message);
}

function compareOf(line: string): Compare {
  const compare = parseCompare(line);
  if (!compare.ok) throw wrongInput(compare.error);
  return compare.value;
}

type RequestMaker = (args: readonly string[], flags: Readonly<Record<string, unknown>>) => Promise<RequestOpMessage>;

/** Reads a request, which is written like the command that makes it alone. */
async function requestOf(line: string, host: Host): Promise<RequestOpMessage> {
  const words = typedWords(line);
  if (words.length < 2) throw wrongInput(`invalid txn compare request: ${line}`);
  const order = interpret(requests(host), words);
  if (order.type !== 'run') throw wrongInput(`invalid txn request: ${line}`);
  return order.action(order.parsed.args, order.parsed.values);
}

function requests(host: Host): Command<RequestMaker> {
  const noInput = async () => '';
  return defineCommand({
    use: 'txn',
    summary: '',
    commands: [
      maker('put', putFlags, async (args, flags) => ({
        ...noRequest,
        requestPut: await putRequest(args, flags, noInput),
      })),
      maker('get', getFlags, async (args, flags) => ({
        ...noRequest,
        requestRange: rangeMessage.create(rangeRequest(args, flags)),
      })),
      maker('del', delFlags, async (args, flags) => ({
        ...noRequest,
        requestDeleteRange: await deleteRequest(args, flags, host),
      })),
    ],
  });
}

function maker<F extends FlagTable>(
  use: string,
  flags: F,
  make: (args: readonly string[], flags: FlagValues<F>) => Promise<RequestOpMessage>,
): Command<RequestMaker> {
  // The values were parsed by the same table.
  return defineCommand({ use, summary: '', flags, action: (args, values) => make(args, values as FlagValues<F>) });
}
