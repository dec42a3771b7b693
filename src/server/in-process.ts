/**
 * A member as an object of a process that has other things to do, such as running more members. This does what `main.ts` does for a member
 * with a process of its own, but touches nothing that belongs to the process: no signal, no exit, and no standard stream.
 */
import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import type { InProcessProgram, ProgramCall } from '../base/in-process.ts';
import { parseCommand } from './config/command.ts';
import type { EtcdConfig } from './config/config.ts';
import { logAndExit, startLogging } from './config/startup.ts';
import { logEnd, logInterrupt, logNotStarted } from './ending.ts';
import { type EtcdServer, startEtcdServer } from './etcd-server.ts';
import { logCrash } from './log/crash.ts';
import type { RootLogger } from './log/logger.ts';
import type { SinkIo } from './log/sink.ts';
import { MemberScope, outsideMembers } from './member-scope.ts';
import { isCorruption } from './storage/bolt/errors.ts';

/** The exit code for a command line that starts no member. */
const exitUsage = 2;

export class InProcessMember implements InProcessProgram {
  readonly ended: Promise<number | null>;
  readonly #call: ProgramCall;
  readonly #scope = new MemberScope((error, origin) => this.#crash(error, origin));
  readonly #aborted = new AbortController();
  /** Null before the command is parsed, and after an abort: a process that is killed logs nothing more either. */
  #logger: RootLogger | null = null;
  /** Null until the member takes part in its cluster. */
  #server: EtcdServer | null = null;
  /** Null unless the member has ended by itself. */
  #exitCode: number | null = null;
  #isStopping = false;
  #onClosed: () => void = () => {};

  constructor(call: ProgramCall) {
    this.#call = call;
    this.ended = this.#scope
      .run(() => this.#run())
      .catch((error: unknown) => this.#crash(error, 'unhandledRejection'))
      .then(() => {
        this.#abort(null);
        return this.#exitCode;
      });
  }

  stop(): void {
    const server = this.#server;
    // A process that is still starting dies of the signal as well.
    if (server === null || this.#logger === null) this.abort();
    else if (!this.#isStopping) {
      logInterrupt(this.#logger, 'SIGTERM');
      this.#close(() => server.stop());
    }
  }

  abort(): void {
    this.#abort(null);
  }

  /** Resolves when the member has closed everything. */
  async #run(): Promise<void> {
    const { args, environment } = this.#call;
    const readFile = (path: string) => readTextFile(path, yamlBytesMax).text;
    const command = await parseCommand({ program: 'etcd', args, environment, readFile });
    const io: SinkIo = { write: (descriptor, bytes) => this.#write(descriptor, bytes), sleep: () => {} };
    if (this.#aborted.signal.aborted) return;
    if (command.type === 'invalid') return this.#abort(logAndExit(command, io).exitCode);
    if (command.type !== 'run') {
      this.#print(
        'stderr',
        Buffer.from(command.type === 'usageError' ? command.text : 'these flags do not start a member\n'),
      );
      return this.#abort(command.type === 'usageError' ? command.exitCode : exitUsage);
    }
    const logging = startLogging(command.config.log, command.lines, io);
    if (logging.type === 'exit') return this.#abort(logging.exitCode);
    this.#logger = logging.logger;
    await this.#serve(command.config, logging.logger);
  }

  async #serve(config: EtcdConfig, logger: RootLogger): Promise<void> {
    const aborted = this.#aborted.signal;
    const started = await startEtcdServer(config, logger, {
      environment: this.#call.environment,
      printError: (text) => void this.#print('stderr', Buffer.from(text)),
      aborted,
    });
    if (!started.ok) return this.#abort(logNotStarted(logger, started.error));
    const server = started.value;
    if (aborted.aborted) return server.abort();
    this.#server = server;
    void server.ended.then((reason) => {
      if (aborted.aborted) return;
      const exitCode = logEnd(logger, reason);
      if (reason.type === 'failed') return this.#abort(exitCode);
      this.#exitCode = exitCode;
      this.#close(() => server.stop());
    });
    await new Promise<void>((closed) => {
      this.#onClosed = closed;
    });
  }

  #crash(error: unknown, origin: string): void {
    if (this.#aborted.signal.aborted) return;
    if (this.#logger === null) this.#print('stderr', Buffer.from(`crashed: ${String(error)}\n`));
    this.#abort(this.#logger === null ? exitUsage : logCrash(this.#logger, isCorruption, error, origin));
  }

  /** Does what the exit of a process does. `exitCode` is null if somebody else ends the member. */
  #abort(exitCode: number | null): void {
    if (this.#aborted.signal.aborted) return;
    this.#aborted.abort();
    this.#exitCode = exitCode ?? this.#exitCode;
    this.#logger?.close();
    this.#logger = null;
    this.#scope.close();
    const server = this.#server;
    this.#server = null;
    if (server !== null) this.#close(() => server.abort());
  }

  #close(close: () => Promise<void>): void {
    this.#isStopping = true;
    void this.#scope
      .run(async () => close())
      .catch((error: unknown) => this.#crash(error, 'unhandledRejection'))
      .finally(() => this.#onClosed());
  }

  /** Works like write(2) on a pipe that does not block. */
  #write(descriptor: number, bytes: Uint8Array): number {
    if (this.#print(descriptor === 1 ? 'stdout' : 'stderr', bytes)) return bytes.length;
    throw Object.assign(new Error('the output is not being read'), { code: 'EAGAIN' });
  }

  #print(stream: 'stdout' | 'stderr', bytes: Uint8Array): boolean {
    return outsideMembers(() => this.#call.print(stream, bytes));
  }
}
