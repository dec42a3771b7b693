/**
 * Collects the events and the output for a summary in the process of the run, which sees both before the log history.
 */

import { setMaxListeners } from 'node:events';
import { lastChars } from '../base/text/shortened.ts';
import { textLines } from '../chaos/runner/logs/log-tail.ts';
import type { Run } from '../run/run.ts';
import { eventText } from '../supervisor/observe/event-text.ts';
import type { RunEvent } from '../supervisor/observe/model.ts';
import { describeExit, type Exit } from '../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import { type SummaryEvent, type SummaryForm, type SummaryOutput, summaryText } from './summary.ts';

/** At least this many characters from the end of each output are kept. */
const tailLength = 32 * 1024;
/** Exits come from the supervisor instead, because the timeline has only the exits of members. */
const shownTypes: readonly RunEvent['type'][] = [
  'fault-injected',
  'fault-healed',
  'leader-changed',
  'leader-lost',
  'two-leaders',
];

interface UnexpectedExit {
  readonly atMs: number;
  /** The number of the instance that has exited. */
  readonly starts: number;
  /** The end of the output, without the output of later instances. */
  tail: string;
}

export class SummaryRecorder {
  readonly #run: Run;
  readonly #listening = new AbortController();
  /** By process name, as are the last unexpected exits. */
  readonly #tails = new Map<string, string>();
  readonly #unexpected = new Map<string, UnexpectedExit>();
  readonly #events: SummaryEvent[] = [];
  #sinceMs = 0;
  #lastResetMs = 0;

  constructor(run: Run) {
    this.#run = run;
    setMaxListeners(0, this.#listening.signal); // a listener for each process
    run.listen((name, block) => this.#onOutput(name, block), this.#listening.signal);
    run.onExit((process, exit) => this.#onExit(process, exit));
  }

  /** Keeps the test that this reset ends, because a test runner may report a failure after its cleanup. */
  noteReset(): void {
    this.#sinceMs = this.#lastResetMs;
    this.#lastResetMs = Date.now();
    this.#events.push({ atMs: this.#lastResetMs, text: 'the cluster is reset' });
  }

  text(form?: SummaryForm): string {
    const { observer, supervisor } = this.#run;
    const timeline = observer
      .observation()
      .events.filter(({ type }) => shownTypes.includes(type))
      .map((event) => ({ atMs: event.atMs, text: eventText(event) }));
    return summaryText(
      [...timeline, ...this.#events].filter(({ atMs }) => atMs >= this.#sinceMs),
      supervisor.processes.map((process) => this.#outputOf(process)),
      form,
    );
  }

  close(): void {
    this.#listening.abort();
  }

  #onOutput(name: string, block: Buffer): void {
    const all = (this.#tails.get(name) ?? '') + block.toString();
    const tail = all.length > 2 * tailLength ? lastChars(all, tailLength) : all;
    this.#tails.set(name, tail);

    // The last output of an instance may be read after its exit.
    const exit = this.#unexpected.get(name);
    if (exit && this.#run.supervisor.processes.some(({ spec, starts }) => spec.name === name && starts === exit.starts))
      exit.tail = tail;
  }

  #onExit({ spec: { name }, state, starts }: SupervisedProcess, exit: Exit): void {
    const atMs = Date.now();
    const isUnexpected = state.type === 'running' && exit.code !== 0;
    const text = `${name} ${describeExit(exit)}${isUnexpected ? ' unexpectedly' : ''}`;
    this.#events.push({ atMs, text, isCrash: isUnexpected });
    if (isUnexpected) this.#unexpected.set(name, { atMs, starts, tail: this.#tails.get(name) ?? '' });
  }

  /** An etcd has lines only after an unexpected exit. */
  #outputOf({ spec: { name, endpoint } }: SupervisedProcess): SummaryOutput {
    const exit = this.#unexpected.get(name);
    const hasCrashed = exit !== undefined && exit.atMs >= this.#sinceMs;
    const isEtcd = endpoint !== null;
    if (!hasCrashed && isEtcd) return { name, isEtcd, hasCrashed, lines: [] };

    const unfinished = this.#run.allUnfinished().flatMap((line) => (line.name === name ? line.bytes.toString() : []));
    const texts = hasCrashed ? [exit.tail] : [this.#tails.get(name) ?? '', ...unfinished];
    return { name, isEtcd, hasCrashed, lines: texts.flatMap(textLines).filter((line) => line.trim() !== '') };
  }
}
