/** The logs of a run: a channel for each name, which feeds the history, the observer and the listeners. */

import { setMaxListeners } from 'node:events';
import type { QualifierLevel } from '../../base/notices/qualifier.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { ownLogName } from '../../supervisor/history/files.ts';
import type { Observer } from '../../supervisor/observe/observer.ts';
import type { LogChannel, LogMux } from '../../supervisor/output/log-mux.ts';
import { isAlive } from '../../supervisor/process/alive.ts';
import type { Report } from '../report.ts';
import type { RunHistory } from './history.ts';

interface LogOptions {
  openHistory(): RunHistory;
  colourIndexOf(name: string): number;
  readerOf: Observer['logReader'];
  /** Whether the process is a member of a declared cluster. */
  isDeclared(name: string): boolean;
  readonly report: Report;
}

export class RunLogs {
  readonly mux: LogMux;
  history: RunHistory;
  readonly #options: LogOptions;
  /** The level of each line that `keepWarning` has got. */
  readonly #warnings = new Map<string, QualifierLevel>();
  readonly #channels = new Map<string, LogChannel>();
  /** Each of these subscribes a caller of `listen` to the channel of a process that is added later. */
  readonly #listeners = new Set<(channel: LogChannel, name: string) => void>();
  /** Aborted when nobody observes the run any more. */
  readonly #observing = new AbortController();

  constructor(mux: LogMux, options: LogOptions) {
    this.mux = mux;
    this.history = options.openHistory();
    this.#options = options;
    setMaxListeners(0, this.#observing.signal); // one for each process
  }

  channelOf(name: string): LogChannel {
    const known = this.#channels.get(name);
    if (known !== undefined) return known;
    const channel = this.mux.channel(name, this.#options.colourIndexOf(name));
    this.#keep(name, channel);
    const observe = this.#options.readerOf(name);
    channel.listen(observe, this.#observing.signal);
    // The user's patterns for roles see unfinished lines too. An etcd ends all of its lines.
    channel.listenToUnfinished((block) => this.#options.isDeclared(name) && observe(block), this.#observing.signal);
    this.#channels.set(name, channel);
    for (const subscribe of this.#listeners) subscribe(channel, name);
    return channel;
  }

  /** Writes a line into a log that exists. */
  note(name: string, text: string): void {
    this.#channels.get(name)?.note(text);
  }

  /** Writes a warning or hint of the run into the history. Standard error has shown it already. */
  keepWarning(line: string, level: QualifierLevel): void {
    if (this.#observing.signal.aborted) return;
    this.#warnings.set(line, level);
    this.history.writerOf(ownLogName)?.append(Date.now(), 'n', Buffer.from(`${plainText(line)}\n`));
  }

  /** How many different warnings the run has had. 0 if it has had only hints, and undefined if not even those. */
  get warnings(): number | undefined {
    const levels = [...this.#warnings.values()];
    return levels.length === 0 ? undefined : levels.filter((level) => level !== 'hint').length;
  }

  listen(onOutput: (name: string, block: Buffer) => void, signal: AbortSignal): void {
    if (signal.aborted) return;
    const subscribe = (channel: LogChannel, name: string) => channel.listen((block) => onOutput(name, block), signal);
    this.#channels.forEach(subscribe);
    this.#listeners.add(subscribe);
    signal.addEventListener('abort', () => this.#listeners.delete(subscribe));
  }

  /** Takes over the history once the run that had it has ended. */
  reconcile(): void {
    this.history.reconcile();
    const { takenBy } = this.history;
    if (takenBy === null || isAlive(takenBy)) return;
    this.history = this.#options.openHistory();
    for (const [name, channel] of this.#channels) this.#keep(name, channel);
    if (this.history.folder !== null)
      this.#options.report(`process ${takenBy} has ended: \`clusterctl logs -f\` shows the output from now on`);
  }

  endObserving(): void {
    this.#observing.abort();
  }

  #keep(name: string, channel: LogChannel): void {
    const writer = this.history.writerOf(name);
    if (writer !== null) channel.keepIn(writer);
  }
}
