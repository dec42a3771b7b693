/** Watches a started process by its check: first until it is ready, then whether it stays so. */

import type { ShellPlace } from '../../base/shell/shell.ts';
import { tryOr } from '../../base/try-or.ts';
import { LinePattern } from '../output/line-pattern.ts';
import { holderText } from '../ports/holder.ts';
import { QuietCheck } from '../ports/quiet-check.ts';
import { isLocalhost } from '../services/connection-string.ts';
import { attempt, stillListens } from './attempt.ts';
import { type AttemptResult, describeCheck, type PolledCheck, type ReadyCheck } from './check.ts';
import { shellRunner } from './command.ts';
import { type PriorServers, remainingListeners } from './prior-listeners.ts';

/** If a process is not ready after this time, the log says what is missing. */
const slowAfterMs = 10_000;
/** The shortest interval between two polls of a process that is ready. It is long enough to cost nothing. */
const livenessIntervalMs = 1_000;
/** The interval at which a port in use is examined again. That costs more than a check. */
const conflictIntervalMs = 500;
/** A container client exits within this time if the port belongs to another project's container. */
const containerStartMs = 3_000;
/** The interval at which a starting container is looked for. */
const containerIntervalMs = 100;
/** An etcd prints this when it begins to serve clients. The check is then repeated at once. */
const servesClients = 'ready to serve client requests';
/** A process counts as lost after this many failed attempts in a row. A single one may be a coincidence. */
const failuresUntilLost = 2;

export interface Watched extends ShellPlace {
  /** The check is not attempted while one of these servers would answer it. */
  readonly priors?: PriorServers | undefined;
  /** Resolves to true while the process cannot be the one that passes the check, because its container has yet to start. */
  readonly isEarly?: (() => Promise<boolean>) | undefined;
  /** Passes its output to `onOutput`, in blocks of lines, until `signal` aborts. */
  listen(onOutput: (block: Buffer) => void, signal: AbortSignal): void;
}

export interface ReadyEvents {
  /** Called at most once. No event follows a `close`. */
  onReady(): void;
  /** The process was ready, but its check has failed twice in a row since. */
  onLost(reason: string): void;
  /** Its check succeeds again. */
  onRegained(): void;
  /** The process takes long to be ready. `reason` says what its check waits for. */
  onSlow(reason: string): void;
  /** The check passes, but has a new warning. */
  onWarning?(warning: string): void;
}

export class ReadyWatch {
  readonly #abort = new AbortController();
  readonly #events: ReadyEvents;
  readonly #slowTimer: NodeJS.Timeout;
  /** Why the last attempt failed. */
  #reason: string;
  #conflict: string | null = null;
  #warning: string | undefined;

  constructor(check: Exclude<ReadyCheck, { type: 'finished' }>, watched: Watched, events: ReadyEvents) {
    this.#events = events;
    this.#reason = `waiting for ${describeCheck(check)}`;
    this.#slowTimer = setTimeout(() => events.onSlow(this.#conflict ?? this.#reason), slowAfterMs).unref();
    if (check.type === 'log') this.#listen(check.pattern, watched);
    else if (check.type === 'started') void this.#untilDue(watched).then(() => this.#ready());
    else void this.#poll(check, watched);
  }

  /** Names the server that has the port of the check, while there is one. */
  get conflict(): string | null {
    return this.#conflict;
  }

  /** Ends the watch together with any attempt that is under way. */
  close(): void {
    clearTimeout(this.#slowTimer);
    this.#abort.abort();
  }

  #ready(): void {
    if (this.#abort.signal.aborted) return;
    clearTimeout(this.#slowTimer);
    this.#events.onReady();
  }

  async #attempt(check: PolledCheck, place: ShellPlace): Promise<AttemptResult> {
    const { signal } = this.#abort;
    const variable = (name: string) => place.env[name];
    const result = await attempt(check, { timeoutMs: check.timeoutMs, signal, run: shellRunner(place), variable });
    if (result.type === 'passed' && result.warning !== this.#warning && !signal.aborted) {
      this.#warning = result.warning;
      if (result.warning !== undefined) this.#events.onWarning?.(result.warning);
    }
    return result;
  }

  async #poll(check: PolledCheck, watched: Watched): Promise<void> {
    const { signal } = this.#abort;
    /** Null if no such line is expected, or if the attempt that follows it has been taken. */
    let served = check.type === 'etcd' ? this.#untilServed(watched) : null;
    if (watched.priors !== undefined) await this.#untilReleased(watched.priors);
    // Before the start of its container, a command could only call another server, which would end the test for a lesser reason.
    if (check.type === 'exec') await this.#untilDue(watched);
    while (!signal.aborted) {
      const result = await this.#attempt(check, watched);
      if (result.type === 'passed') {
        // Another server may have passed, so only an attempt after the container's start counts.
        if (await this.#untilDue(watched)) continue;
        this.#ready();
        break;
      }
      this.#reason = check.type === 'exec' ? `\`${check.command}\` ${result.message}` : result.message;
      const isServed = await Promise.race([pause(check.intervalMs), ...(served === null ? [] : [served])]);
      if (isServed) served = null;
    }
    // A command is not run again once it has succeeded: that would be a new process every second.
    if (check.type !== 'exec') await this.#keepPolling(check, watched);
  }

  /** Waits while `isEarly` holds. Resolves to whether it had to wait. */
  async #untilDue({ isEarly }: Watched): Promise<boolean> {
    let hasWaited = false;
    while (!this.#abort.signal.aborted && (await isEarly?.())) {
      hasWaited = true;
      this.#reason = 'waiting for its container to start';
      await pause(containerIntervalMs);
    }
    return hasWaited;
  }

  async #untilReleased({ listeners, isOwnContainer }: PriorServers): Promise<void> {
    const port = listeners[0]?.port;
    if (port === undefined) return;
    let wasContainer = isOwnContainer();
    if (!wasContainer) {
      this.#conflict = `port ${port} was already in use${holderText(port)}, so its ready check cannot pass: stop that server, or choose another port`;
      this.#events.onSlow(this.#conflict);
    }
    let dueMs = performance.now() + (wasContainer ? containerStartMs : 0);
    for (let priors = listeners; priors.length > 0; priors = await remainingListeners(priors)) {
      await pause(conflictIntervalMs);
      if (this.#abort.signal.aborted) return;
      if (performance.now() < dueMs) continue;
      // A script may run the container client at any time. It counts once it has been seen twice in a row.
      const isContainer = isOwnContainer();
      if (isContainer && wasContainer) break;
      wasContainer = isContainer;
      dueMs = performance.now() + containerStartMs;
    }
    this.#conflict = null;
  }

  async #keepPolling(check: PolledCheck, environment: ShellPlace): Promise<void> {
    const { signal } = this.#abort;
    const quiet = quietCheckOf(check);
    let failures = 0;
    for (;;) {
      await pause(failures > 0 ? check.intervalMs : Math.max(check.intervalMs, livenessIntervalMs));
      if (signal.aborted) return;
      // After a failure, only a correct response shows that the process is back.
      if (failures === 0 && (await quiet?.showsUp())) continue;
      if (failures === 0 && check.type === 'http' && check.isQuiet && (await stillListens(check, signal))) continue;
      const result = await this.#attempt(check, environment);
      if (signal.aborted) return;
      if (result.type === 'passed' && failures >= failuresUntilLost) this.#events.onRegained();
      failures = result.type === 'passed' ? 0 : failures + 1;
      if (result.type !== 'passed' && failures === failuresUntilLost) this.#events.onLost(result.message);
    }
  }

  /** Resolves to true when the etcd says that it serves clients, which may be during a poll. */
  #untilServed(watched: Watched): Promise<true> {
    const listening = new AbortController();
    const end = () => listening.abort();
    this.#abort.signal.addEventListener('abort', end);
    return new Promise((resolve) => {
      watched.listen((block) => {
        if (!block.includes(servesClients)) return;
        end();
        this.#abort.signal.removeEventListener('abort', end);
        resolve(true);
      }, listening.signal);
    });
  }

  #listen(pattern: string, watched: Watched): void {
    const expression = new LinePattern(new RegExp(pattern, 'u'));
    let hasWarned = false;
    const onOutput = (block: Buffer) => {
      const lines = block.toString('utf8').split('\n').slice(0, -1);
      const found = expression.testAll(lines);
      const hard = lines[found.indexOf('undecided')];
      if (found.includes('match')) {
        this.#ready();
        this.close();
      } else if (hard !== undefined && !hasWarned) {
        hasWarned = true;
        this.#events.onSlow(expression.tooSlowOn(hard));
      }
    };
    watched.listen(onOutput, this.#abort.signal);
  }
}

/** Returns null if each repetition of the check must reach the server. */
function quietCheckOf(check: PolledCheck): QuietCheck | null {
  if (check.type === 'port') return new QuietCheck({ host: check.host ?? 'localhost', port: check.port }, 'port');
  const url = check.type === 'http' && check.isQuiet ? tryOr(() => new URL(check.url), null) : null;
  if (url === null || url.port === '' || !isLocalhost(url.hostname)) return null;
  return new QuietCheck({ host: 'localhost', port: Number(url.port) }, 'port');
}

/** Resolves to false after this time. */
function pause(ms: number): Promise<false> {
  return new Promise((resolve) => setTimeout(() => resolve(false), ms).unref());
}
