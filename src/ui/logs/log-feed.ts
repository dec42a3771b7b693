/**
 * Feeds the view with what processes have written. It reads and searches the history on disk in steps that leave the thread to others, and
 * gives up patterns that take too long.
 */

import { withTimeLimit } from '../../supervisor/output/time-limit.ts';
import type { LogHistory } from '../source.ts';
import type { LogView } from './log-view.ts';
import { type MemberNames, memberNames, type NamedProcess } from './member-names.ts';
import { PageCache } from './page-table.ts';
import { ProcessHistory } from './process-history.ts';

export interface FeedOptions {
  readonly history: LogHistory;
  /** Returns the processes whose lines are shown, in order. Later ones are put behind the others. Lines below `notableLevel` are routine. */
  readonly processes: () => readonly (NamedProcess & {
    readonly colourIndex: number;
    readonly notableLevel?: 'warn' | 'error' | undefined;
  })[];
  /** Returns why new lines do not reach the history, if so. */
  readonly historyError?: () => string | undefined;
  /** Returns the Unix time in milliseconds. */
  readonly now: () => number;
}

export interface FeedEvents {
  /** The view has changed outside of a tick. */
  onChanged(): void;
  /** There is something to tell the user. An empty text takes back what was said. */
  onNote(text: string): void;
}

/** How long reading and searching go on before others have their turn. */
const turnMs = 8;
/** A pattern that takes longer than this is given up. */
const patternMsMax = 500;
/** How often the screen is drawn again while the feed catches up. */
const catchUpDrawMs = 100;
/** How much is read at once. A pattern is tried on no more than this of a longer line. */
const bufferBytes = 1024 * 1024;

const wrappedNote = { 1: 'wrapped to the oldest', [-1]: 'wrapped to the newest' } as const;

/** Whether an unfinished line may have grown from `before` to `now`. The beginning of a long one is left out. */
function continues(before: Buffer, now: Buffer): boolean {
  const at = before.indexOf(now.subarray(0, Math.min(before.length, comparedBytes)));
  return at >= 0 && now.subarray(0, before.length - at).equals(before.subarray(at));
}

/** How much has to be the same to find the place where a line now begins. */
const comparedBytes = 64;

export class LogFeed {
  readonly #view: LogView;
  readonly #options: FeedOptions;
  readonly #events: FeedEvents;
  readonly #cache = new PageCache();
  readonly #buffer = Buffer.allocUnsafeSlow(bufferBytes);
  /** The direction in which to go to a match as soon as the search is done. */
  #wanted: 1 | -1 | null = null;
  /** The next step, if there is more to do. */
  #turn: NodeJS.Immediate | null = null;
  #drawnMs = 0;
  #changed = true;
  #closed = false;
  #members: MemberNames = new Map();

  constructor(view: LogView, options: FeedOptions, events: FeedEvents) {
    this.#view = view;
    this.#options = options;
    this.#events = events;
  }

  /** True while it reads or searches by itself. It reports when it is done. */
  get busy(): boolean {
    return this.#turn !== null;
  }

  get wanted(): 1 | -1 | null {
    return this.#wanted;
  }

  /** Goes to a match in this direction as soon as the search is done. Null calls that off. */
  want(direction: 1 | -1 | null): void {
    this.#wanted = direction;
  }

  /** Call this before the view is drawn anyway. */
  untouch(): void {
    this.#changed = false;
  }

  /** Takes in what is new. Returns true if the view has changed since it was last drawn. */
  tick(): boolean {
    this.#addProcesses();
    this.#addUnfinished();
    const historyError = this.#options.historyError?.();
    this.#changed ||= historyError !== this.#view.historyError;
    this.#view.historyError = historyError;
    this.goOn();
    const changed = this.#changed;
    this.#changed = false;
    return changed;
  }

  #addProcesses(): void {
    const { lines } = this.#view;
    const known = new Set(lines.processes.map(({ history }) => history.name));
    const processes = this.#options.processes();
    const members = memberNames(processes, this.#members);
    if (members !== this.#members) {
      this.#members = members;
      this.#view.layout.setMembers(members);
      this.#changed = true;
    }
    if (processes.some(({ name, notableLevel }) => notableLevel !== lines.notableLevels.get(name))) {
      lines.notableLevels = new Map(
        processes.flatMap(({ name, notableLevel }) => (notableLevel ? [[name, notableLevel]] : [])),
      );
      this.#changed = true;
    }
    for (const { name, colourIndex } of processes) {
      if (known.has(name)) continue;
      lines.add({ history: new ProcessHistory(this.#options.history.folder, name, this.#cache), colourIndex });
      this.#changed = true;
    }
    this.#cache.reserve(lines.processes.length);
  }

  #addUnfinished(): void {
    const lines = this.#options.history.unfinished();
    const before = this.#view.unfinished;
    const isSame = ({ name, bytes }: { readonly name: string; readonly bytes: Buffer }, at: number) =>
      before[at]?.name === name && bytes.equals(before[at].bytes);
    if (lines.length === before.length && lines.every(isSame)) return;
    const timeMs = this.#options.now();
    const colours = new Map(this.#options.processes().map(({ name, colourIndex }) => [name, colourIndex]));
    this.#view.unfinished = lines.map(({ name, bytes }, at) => {
      const known = before[at]?.name === name ? before[at] : before.find((one) => one.name === name);
      const isKnown = known !== undefined && continues(known.bytes, bytes);
      const colourIndex = colours.get(name) ?? 0;
      return { timeMs: isKnown ? known.timeMs : timeMs, name, colourIndex, stream: 'o', bytes, length: bytes.length };
    });
    this.#changed = true;
  }

  /** Goes on reading and searching at once instead of at the next tick. */
  goOn(): void {
    if (this.#turn === null) this.#advance();
  }

  /** Reads and searches for one turn. If there is more to do, another turn follows after others have had theirs. */
  #advance(): void {
    if (this.#closed) return;
    const deadline = performance.now() + turnMs;
    const mayGoOn = () => performance.now() < deadline;
    const { lines } = this.#view;
    if (lines.refresh(this.#buffer, mayGoOn)) this.#changed = true;
    if (mayGoOn() && (this.limited(() => lines.scan(this.#buffer, mayGoOn)) ?? true)) this.#changed = true;
    if (this.#wanted !== null && !lines.isBehind) this.#goToMatch(this.#wanted);
    this.#turn = lines.isBehind ? setImmediate(() => this.#nextTurn()) : null;
  }

  #nextTurn(): void {
    this.#turn = null;
    this.#advance();
    const now = performance.now();
    const isDue = this.#turn === null || now - this.#drawnMs > catchUpDrawMs;
    if (!this.#changed || !isDue) return;
    this.#drawnMs = now;
    this.#changed = false;
    this.#events.onChanged();
  }

  #goToMatch(direction: 1 | -1): void {
    this.#wanted = null;
    const reached = this.#view.toMatch(direction);
    this.#events.onNote(reached === null ? 'no match' : reached.wrapped ? wrappedNote[direction] : '');
    this.#changed = true;
  }

  /** Runs what tries the search and the filter on lines. If they take too long, gives them up and returns null. */
  limited<T>(run: () => T): T | null {
    const { lines } = this.#view;
    const mayRunAway = (lines.filter?.mayRunAway ?? false) || (lines.search?.mayRunAway ?? false);
    if (!mayRunAway) return run();
    const result = withTimeLimit(patternMsMax, run);
    if (result !== null) return result;
    lines.search = null;
    lines.filter = null;
    this.#wanted = null;
    this.#events.onNote('the pattern takes too long: make it simpler');
    this.#changed = true;
    return null;
  }

  close(): void {
    this.#closed = true;
    if (this.#turn !== null) clearImmediate(this.#turn);
    for (const { history } of this.#view.lines.processes) history.close();
  }
}
