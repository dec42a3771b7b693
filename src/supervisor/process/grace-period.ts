/** Times the grace period of a process, and logs why its stop takes long. */
import type { LogChannel } from '../output/log-mux.ts';
import { nameOf } from './inspect.ts';
import type { Fallback } from './servers.ts';
import type { StoppedProgram } from './stop-group.ts';

/** Timers and polls are late by less than this, which an announced time leaves out. */
const roundingMs = 500;
const extensionMs = 250;
const overdueNamesMax = 3;

export class GracePeriod {
  readonly #log: LogChannel;
  #timer: NodeJS.Timeout | null = null;
  #extension: NodeJS.Timeout | undefined;
  #lengthMs = 0;
  /** When the stop began, and when its grace period was last restarted, on the clock of `performance.now`. */
  #begunMs = 0;
  #restartedMs = 0;
  #trouble: string | null = null;

  constructor(log: LogChannel) {
    this.#log = log;
  }

  /** What the last stop had to kill, or the setting that would have shortened it. Null if there is nothing to tell. */
  get trouble(): string | null {
    return this.#trouble;
  }

  get remainingMs(): number {
    return Math.max(0, this.#restartedMs + this.#lengthMs - performance.now());
  }

  /** Call this when a new instance starts. */
  forget(): void {
    this.#trouble = null;
  }

  /** Begins a period, in place of any other. It does not elapse while `isExtended` holds. */
  begin(lengthMs: number, onElapsed: () => void, isExtended = () => false): void {
    this.cancel();
    this.#lengthMs = lengthMs;
    this.#begunMs = performance.now();
    this.#restartedMs = this.#begunMs;
    const elapse = () => {
      if (isExtended()) this.#extension = setTimeout(elapse, extensionMs);
      else onElapsed();
    };
    this.#timer = setTimeout(elapse, lengthMs);
  }

  /** Gives the next part of the command a whole period, also after the last one has elapsed. */
  restart(): void {
    this.#restartedMs = performance.now();
    clearTimeout(this.#extension);
    this.#timer?.refresh();
  }

  cancel(): void {
    clearTimeout(this.#extension);
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }

  noteFallback({ name, pid }: StoppedProgram, { kind, signal, afterMs }: Fallback): void {
    const sending = `${this.#stillRunning(afterMs ?? this.#lengthMs)}: sending ${signal} to ${name} (pid ${pid})`;
    const purpose = ' for its fast shutdown; to let it drain longer, set grace for it in clusterctl.yaml';
    this.#log.note(kind === 'fast-shutdown' ? sending + purpose : sending);
  }

  noteEndedByFallback({ name }: StoppedProgram, { kind }: Fallback): void {
    if (kind !== 'sigterm' || this.#trouble !== null) return;
    this.#trouble = `${name} outlasted SIGINT, and exited on SIGTERM: set stopSignal: TERM for it in clusterctl.yaml`;
    this.#log.note(`hint: ${this.#trouble}`);
  }

  /** `victim` describes all that gets SIGKILL, and `pids` are the processes that have outlived their grace period. */
  noteKill(victim: string, pids: readonly number[]): void {
    const stillRunning = this.#stillRunning(this.#lengthMs);
    const hint = overdueHint(pids);
    this.#log.note(`${stillRunning}: killing ${victim}${hint === null ? '' : `; ${hint}`}`);
    this.#trouble = `killed, because it was ${stillRunning}${hint === null ? '' : `; ${hint}`}`;
  }

  /** Call this when the user does not wait for the end of the period. */
  cutShort(): void {
    if (this.#timer !== null) this.#trouble ??= 'killed before the end of its grace period';
  }

  /** `plannedMs` is the earliest time at which this can be said. */
  #stillRunning(plannedMs: number): string {
    const lateMs = Math.max(0, performance.now() - this.#begunMs - plannedMs);
    return `still running after ${(plannedMs + Math.floor(lateMs / roundingMs) * roundingMs) / 1000} s`;
  }
}

/** Names the processes that have outlived their grace period, and the settings that help. Null if all have exited. */
function overdueHint(pids: readonly number[]): string | null {
  const names = pids.flatMap((pid) => {
    const name = nameOf(pid);
    return name === '' ? [] : `${name} (pid ${pid})`;
  });
  if (names.length === 0) return null;
  const more = names.length > overdueNamesMax ? ` and ${names.length - overdueNamesMax} more` : '';
  return `${names.slice(0, overdueNamesMax).join(', ')}${more} held up the stop: set stopSignal, signalChildren or grace in clusterctl.yaml`;
}
