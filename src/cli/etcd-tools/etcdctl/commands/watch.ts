/** `etcdctl watch`: prints changes as they happen, and runs a command for each. */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { parseFlags } from '../../../../base/cobra/parse-flags.ts';
import { goQuote } from '../../../../base/go/quote.ts';
import { errorText } from '../../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../../etcd/client/etcd-client.ts';
import { Watch } from '../../../../etcd/client/watch.ts';
import {
  type WatchCreateRequest,
  type WatchResponse,
  watchResponse,
} from '../../../../etcd/proto/etcdserverpb-watch.ts';
import { badArguments, exitCode, Failure } from '../../cobra/failure.ts';
import type { Host } from '../../cobra/host.ts';
import { checkCommandEnd } from '../command-end.ts';
import { watchFlags } from '../flags.ts';
import { eventNames, nameOfValue, quoted } from '../printers/text.ts';
import type { Session } from '../session.ts';
import { typedWords } from '../typed-words.ts';
import { type WatchedByEnvironment, type WatchWords, watchRequest, watchWords } from './watch-words.ts';

const path = '/etcdserverpb.Watch/Watch';

export async function watch(
  session: Session,
  _args: readonly string[],
  { interactive }: FlagValues<typeof watchFlags>,
): Promise<void> {
  const { ETCDCTL_WATCH_KEY: key = '', ETCDCTL_WATCH_RANGE_END: end = '' } = session.host.env;
  if (key === '' && end !== '')
    throw badArguments(`ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${goQuote(end)}`);
  if (interactive) return watchLines(session, { key, end });
  const words = watchWords(session.parsed, { key, end });
  if (!words.ok) throw badArguments(words.error);
  const client = await session.connect();
  const request = watchRequest(words.value);
  if (!request.ok) throw badArguments(request.error);
  await new Follower(session, client).follow(request.value, words.value.command);
  throw new Failure(exitCode.interrupted, 'watch is canceled by the server');
}

/** Starts a watch for each line that the user types. */
async function watchLines(session: Session, environment: WatchedByEnvironment): Promise<void> {
  const { host } = session;
  const follower = new Follower(session, await session.connect());
  /** Rejects when a command fails that a watch has run. */
  let fail = (_: unknown) => {};
  const failure = new Promise<never>((_, reject) => {
    fail = reject;
  });
  while (true) {
    const line = await Promise.race([host.readLine(), failure]);
    if (!line.endsWith('\n')) throw new Failure(exitCode.badInput, 'error reading watch request line: EOF');
    const text = line.slice(0, -1);
    const [verb, ...words] = typedWords(text);
    if (verb === undefined) host.complain(`Invalid command: ${text} (watch and progress supported)\n`);
    else if (verb === 'progress') follower.requestProgress();
    else if (verb !== 'watch') host.complain(`Invalid command ${text} (only support watch)\n`);
    else if (words.length === 0 && environment.key === '')
      host.complain(`Invalid command ${text} (command type or key is not provided)\n`);
    else {
      const meant = wordsOf(words, environment);
      const request = watchRequest(meant);
      if (request.ok) follower.follow(request.value, meant.command).catch(fail);
      else host.complain(`Invalid command ${text} (${request.error})\n`);
    }
  }
}

function wordsOf(typed: readonly string[], environment: WatchedByEnvironment): WatchWords {
  const parsed = parseFlags(watchFlags, typed);
  const words = parsed.ok ? watchWords(parsed.value, environment) : parsed;
  if (words.ok) return words.value;
  throw badArguments(words.error);
}

/** Prints what watches bring. */
class Follower {
  readonly #session: Session;
  readonly #client: EtcdClient;
  readonly #watches = new Set<Watch>();

  constructor(session: Session, client: EtcdClient) {
    this.#session = session;
    this.#client = client;
  }

  requestProgress(): void {
    for (const watch of this.#watches) watch.requestProgress();
  }

  /** Resolves when the server has ended the watch. Rejects with a Failure if the command for an event fails. */
  async follow(request: Partial<WatchCreateRequest>, command: readonly string[]): Promise<void> {
    const { host } = this.#session;
    const watch = new Watch(this.#client, request, { requiresLeader: true });
    this.#watches.add(watch);
    for await (const { type, response } of watch) {
      if (type === 'created') continue;
      if (type === 'progress') host.print(`progress notify: ${response.header?.revision}\n`);
      await this.#session.show(path, response);
      if (command.length > 0) await runForEach(response, command, host);
    }
    this.#watches.delete(watch);
    const { reason, response } = endOf(watch);
    host.complain(`watch was canceled (${reason})\n`);
    await this.#session.show(path, response);
  }
}

/** Returns why the server has ended a watch, and what it has sent. A watch that could not even begin has no answer of the server to show. */
function endOf({ failure, cancellation }: Watch): { readonly reason: string; readonly response: WatchResponse } {
  const reason = failure === null ? 'context canceled' : errorText(failure);
  const nothing = watchResponse.create({ canceled: true });
  if (cancellation === null) return { reason, response: nothing };
  const { created, cancelReason } = cancellation;
  return created ? { reason: cancelReason, response: nothing } : { reason, response: cancellation };
}

async function runForEach({ header, events }: WatchResponse, command: readonly string[], host: Host): Promise<void> {
  for (const { type, kv } of events) {
    if (kv === null) continue;
    const end = await host.run(command, {
      ...(host.env as Record<string, string>), // the values are all there
      ETCD_WATCH_REVISION: String(header?.revision ?? 0),
      ETCD_WATCH_EVENT_TYPE: `"${nameOfValue(eventNames, type)}"`,
      ETCD_WATCH_KEY: quoted(kv.key),
      ETCD_WATCH_VALUE: quoted(kv.value),
    });
    const outcome = checkCommandEnd(end);
    if (outcome.ok) continue;
    host.complain(`command [${command.map(goQuote).join(' ')}] error (${outcome.error})\n`);
    throw new Failure(exitCode.failed, '');
  }
}
