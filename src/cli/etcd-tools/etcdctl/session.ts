/** One command that talks to a cluster: its connections, and how it prints the answers. */

import type { ParsedFlags } from '../../../base/cobra/parse-flags.ts';
import { launch } from '../../../base/launch/handover.ts';
import type { Result } from '../../../base/result.ts';
import { type CallFailure, errorText, statusText } from '../../../etcd/client/call-failure.ts';
import { type CallOptions, EtcdClient } from '../../../etcd/client/etcd-client.ts';
import type { User } from '../../../etcd/client/login.ts';
import type { TlsSettings } from '../../../etcd/client/socket.ts';
import type { MethodPath, RequestOf, ResponseOf } from '../../../etcd/proto/methods.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import type { Host } from '../cobra/host.ts';
import { Log } from '../cobra/log.ts';
import type { Call } from '../cobra/program.ts';
import { keepAliveOf } from './keep-alive.ts';
import type { Style } from './printers/answer-printer.ts';
import { readSettings, type Settings } from './settings.ts';

/** Where to connect to, if not where the global flags say. */
export interface Destination {
  readonly endpoints: readonly string[];
  readonly tls: TlsSettings | null;
  readonly user: User | null;
}

export class Session {
  readonly host: Host;
  readonly #call: Call;
  #settings: Promise<Settings> | null = null;
  readonly #clients = new Set<EtcdClient>();
  /** --print-value-only */
  isValueOnly = false;

  /** The words of the command, and its flags. */
  get parsed(): ParsedFlags {
    return this.#call.parsed;
  }

  constructor(call: Call) {
    this.host = call.host;
    this.#call = call;
  }

  /** Resolves to what the global flags and the environment say. They are read once, when they are needed first. */
  settings(): Promise<Settings> {
    this.#settings ??= readSettings(this.#call);
    return this.#settings;
  }

  /** Resolves to a client of the cluster, which the session closes in the end. Logs in if there is a user. */
  async connect(to: Partial<Destination> = {}, logger = 'etcd-client'): Promise<EtcdClient> {
    const { flags, ...settings } = await this.settings();
    const { endpoints, tls, user }: Destination = { ...settings, ...to };
    const jwt = to.user === undefined ? (flags['auth-jwt-token'] ?? '') : '';
    const named = user?.name === '' || user?.password === '' ? null : user;
    if (endpoints.length === 0) throw new Failure(exitCode.badConnection, 'etcdclient: no available endpoints');
    const loginMs = flags['dial-timeout'].ms;
    const [send, receive] = [flags['max-request-bytes'], flags['max-recv-bytes']];
    if (receive > 0 && send > receive) {
      const message = `gRPC message recv limit (${receive} bytes) must be greater than send limit (${send} bytes)`;
      throw new Failure(exitCode.badConnection, message);
    }
    const log = new Log(this.host, 'json', 'etcdctl/session.ts', logger);
    const client = new EtcdClient({
      endpoints,
      tls,
      user: jwt === '' ? named : { name: '', password: '', token: jwt },
      loginTimeoutMs: loginMs > 0 ? loginMs : null,
      keepAlive: keepAliveOf(flags['keepalive-time'].ms, flags['keepalive-timeout'].ms),
      ...(send > 0 && { sendBytesMax: send }),
      ...(receive > 0 && { receiveBytesMax: receive }),
      onFailedAttempt: ({ path, attempt, failure }) =>
        log.warn('retrying of unary invoker failed', {
          target: `etcd-endpoints:///${endpoints[0]?.replace(/^\w+:\/\//, '')}`,
          method: path,
          attempt,
          error: statusText(failure),
        }),
    });
    this.#clients.add(client);
    const token = await client.caller.login?.token();
    if (token?.ok === false) throw new Failure(exitCode.badConnection, errorText(token.error));
    return client;
  }

  /** Calls a method that must succeed for the command to go on. It may take as long as --command-timeout says. */
  async ask<Path extends MethodPath>(
    client: EtcdClient,
    path: Path,
    request: Partial<RequestOf<Path>>,
  ): Promise<Readonly<ResponseOf<Path>>> {
    return succeeded(await client.call(path, request, await this.limit()));
  }

  /** Connects, makes one call, and prints its answer. As with etcdctl's users and roles, --command-timeout does not apply. */
  async callAndShow<Path extends MethodPath>(path: Path, request: Partial<RequestOf<Path>>): Promise<void> {
    const client = await this.connect();
    await this.show(path, succeeded(await client.call(path, request)) as ResponseOf<Path>, request); // only Readonly differs
  }

  async limit(): Promise<CallOptions> {
    const { flags } = await this.settings();
    return { timeoutMs: flags['command-timeout'].ms };
  }

  async style(): Promise<Style> {
    const { flags } = await this.settings();
    return { release: this.#call.release, isHex: flags.hex, isValueOnly: this.isValueOnly };
  }

  /** Prints the answer to a request in the format that the user has chosen. */
  async show<Path extends MethodPath>(
    path: Path,
    response: ResponseOf<Path>,
    request: Partial<RequestOf<Path>> = {},
  ): Promise<void> {
    for (const block of await this.#printed(path, response, request)) this.host.print(block);
  }

  /** Prints an answer without waiting for the reader, so that the command can go on with its work. See `Host.report`. */
  async report<Path extends MethodPath>(path: Path, response: ResponseOf<Path>): Promise<void> {
    this.host.report(Buffer.concat([...(await this.#printed(path, response, {}))]));
  }

  async #printed<Path extends MethodPath>(
    path: Path,
    response: ResponseOf<Path>,
    request: Partial<RequestOf<Path>>,
  ): Promise<Iterable<Uint8Array>> {
    const { format } = await this.settings();
    const { printedBlocks } = await import('./printers/answer.ts');
    return printedBlocks(format, path, response, request, await this.style());
  }

  /** Ends all connections. */
  close(): void {
    for (const client of this.#clients) client.close();
    if (this.#clients.size > 0) launch().warmedUp();
  }
}

/** Returns the answer, or ends the command with the reason why there is none. `attempt` says what has failed. */
export function succeeded<T>(answer: Result<T, CallFailure>, code: number = exitCode.failed, attempt = ''): T {
  if (answer.ok) return answer.value;
  const reason = errorText(answer.error);
  throw new Failure(code, attempt === '' ? reason : `${attempt} (${reason})`);
}
