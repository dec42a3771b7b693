/** One private server of any kind. It starts when its files say enough, or else when its first client has brought a login. */

import { SerialQueue } from '../../../base/async/serial-queue.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { messageOf } from '../../../base/thrown.ts';
import { releasePort } from '../../../supervisor/ports/claims.ts';
import { type DumpRequest, dumpOf, observeLogin, withObserved } from './dumps.ts';
import { claimFreePort } from './free-port.ts';
import type { Client, Development, FrontendServer, Login, Logins, RunningServer, ServerKind } from './kind.ts';
import { startServer } from './server-process.ts';

export interface ServerContext {
  /** Resolves to the program that starts the server, which may itself be told to call development, as by dblink or `MIGRATE`. */
  sandbox(): Promise<readonly string[] | undefined>;
  onProgress(text: string): void;
  /** Gets what the copy lacks, once it has started. */
  onUnread(unread: readonly string[]): void;
  /** Gets why a client cannot have its copy, with the remedy. */
  onRefused(reason: string): void;
  /** Gets how the server has ended, unless `close` has ended it. */
  onDied(clause: string): void;
}

const lookIntervalMs = 1_000;

export class PrivateServer implements FrontendServer {
  running: RunningServer | null = null;
  readonly #kind: ServerKind;
  readonly #request: DumpRequest;
  readonly #context: ServerContext;
  readonly #work = new SerialQueue();
  #frontend: Promise<(client: Client) => Promise<void>> | null = null;
  #waits = 0;
  #waitingSinceMs = 0;
  #endedWaitsMs = 0;
  #watch: { readonly look: () => Promise<Result<void, string>>; readonly timer: NodeJS.Timeout } | null = null;
  /** Once it has been refused or closed, nothing more is copied or started. */
  #failure: string | null = null;

  constructor(kind: ServerKind, development: Development, logins: Logins, context: ServerContext) {
    this.#kind = kind;
    this.#request = { scheme: kind.scheme, development, logins };
    this.#context = context;
  }

  get development(): Development {
    return this.#request.development;
  }

  get logins(): Logins {
    return withObserved(this.#request);
  }

  /** Whether a client waits for a copy or for the start. */
  get isAwaited(): boolean {
    return this.#waits > 0;
  }

  /** For how long that has been so, in total. */
  get waitedMs(): number {
    return this.#endedWaitsMs + (this.isAwaited ? performance.now() - this.#waitingSinceMs : 0);
  }

  /** Starts the server if its files say enough. The error is a reason with its remedy. */
  prepare(): Promise<Result<unknown, string>> {
    return this.#work.run(() => this.#start());
  }

  /** Makes only the dump that `prepare` would need. */
  dump(): Promise<Result<unknown, string>> {
    return dumpOf(this.#request, this.#context.onProgress);
  }

  /** Never rejects. */
  async serve(client: Client): Promise<void> {
    this.#frontend ??= this.#kind.load().then(({ frontendOf }) => frontendOf(this));
    await this.#frontend.then((serve) => serve(client)).catch(() => client.socket.destroy());
  }

  observe(login: Login): void {
    observeLogin(this.#request, login);
  }

  async start(): Promise<Result<RunningServer | null, string>> {
    return this.running === null ? this.whileWaiting(() => this.#start()) : ok(this.running);
  }

  whileWaiting<T>(
    work: (onProgress: (text: string) => void) => Promise<Result<T, string>>,
  ): Promise<Result<T, string>> {
    if (this.#waits++ === 0) this.#waitingSinceMs = performance.now();
    return this.#orRefuse(() => work(this.#context.onProgress)).finally(() => {
      if (--this.#waits === 0) this.#endedWaitsMs += performance.now() - this.#waitingSinceMs;
    });
  }

  /** Refuses the test if it has needed a database that the copy lacks. Call this before a verdict. */
  async look(): Promise<void> {
    if (this.#watch !== null) await this.#orRefuse(this.#watch.look);
  }

  /** Empty until it runs. */
  async tablesWithoutTransactions(): Promise<readonly string[]> {
    const { running } = this;
    return (running && (await (await this.#kind.load()).tablesWithoutTransactions?.(running, this.logins))) ?? [];
  }

  /** Resolves when the server and its data are gone. */
  async close(): Promise<void> {
    this.#failure ??= 'the test has ended';
    clearInterval(this.#watch?.timer);
    // A copy into the running server ends with it.
    await this.running?.stop();
    await this.#work.done;
    await this.running?.stop();
    if (this.running !== null) await releasePort(this.running.address.port);
  }

  #orRefuse<T>(work: () => Promise<Result<T, string>>): Promise<Result<T, string>> {
    return this.#work.run(async () => {
      if (this.#failure !== null) return err(this.#failure);
      const result = await work().catch((error: unknown) => err(messageOf(error)));
      if (!result.ok && this.#failure === null) {
        this.#failure = result.error;
        this.#context.onRefused(result.error);
      }
      return result;
    });
  }

  async #follow(running: RunningServer): Promise<void> {
    void running.ended.then((clause) => {
      if (this.#failure === null) this.#context.onDied(clause);
      this.#failure ??= `its private server ${clause}`;
    });
    const look = running.dump.leftOut?.length ? (await this.#kind.load()).leftOutWatchOf?.(running) : undefined;
    if (look !== undefined && this.#failure === null)
      this.#watch = { look, timer: setInterval(() => void this.look(), lookIntervalMs) };
  }

  async #start(): Promise<Result<RunningServer | null, string>> {
    if (this.running !== null) return ok(this.running);
    const dump = await dumpOf(this.#request, this.#context.onProgress);
    if (!dump.ok || dump.value === null) return dump.ok ? ok(null) : dump;
    const port = await claimFreePort();
    const started = port.ok ? await startServer(dump.value.template, port.value, await this.#context.sandbox()) : port;
    if (!started.ok) {
      if (port.ok) await releasePort(port.value);
      return err(`its private server does not start (${started.error})`);
    }
    this.running = { ...started.value, dump: dump.value };
    await this.#follow(this.running);
    if (dump.value.unread.length > 0) this.#context.onUnread(dump.value.unread);
    return ok(this.running);
  }
}
