/** Restarts the processes of a run when their files change. Processes with equal settings share a watcher, whose code is loaded only if a watcher is needed. */
import { pause } from '../../base/async/pause.ts';
import type { Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { SupervisedProcess } from '../process/process.ts';
import { isKeptDown } from '../process/wish.ts';
import type { WatchSettings } from './settings.ts';

/** Restarts processes. `superseded` aborts when their files change again. */
type Renew = (processes: readonly SupervisedProcess[], superseded: AbortSignal) => Promise<Result<null, string>>;

const retryMs = 1_000;

/** Whether a process has ended by itself, so that the next change of its files starts the process again. */
export function awaitsChange({ spec, state }: SupervisedProcess): boolean {
  return spec.watch !== undefined && state.type === 'idle' && state.retry;
}

export class Watches {
  readonly #processes: () => readonly SupervisedProcess[];
  readonly #renew: Renew;
  /** What ends each watcher, keyed by its settings as JSON. */
  readonly #open = new Map<string, AbortController>();

  constructor(processes: () => readonly SupervisedProcess[], renew: Renew) {
    this.#processes = processes;
    this.#renew = renew;
  }

  /** Call this when there may be other processes or settings. */
  update(): void {
    const all = this.#processes().flatMap(({ spec }) => spec.watch ?? []);
    const wanted = new Map(all.map((settings) => [JSON.stringify(settings), settings]));
    for (const [key, open] of this.#open) if (!wanted.has(key) && this.#open.delete(key)) open.abort();
    for (const [key, settings] of wanted) {
      if (this.#open.has(key)) continue;
      const open = new AbortController();
      this.#open.set(key, open);
      void this.#watch(key, settings, open.signal);
    }
  }

  close(): void {
    for (const open of this.#open.values()) open.abort();
    this.#open.clear();
  }

  async #watch(key: string, settings: WatchSettings, closed: AbortSignal): Promise<void> {
    const sinceMs = Date.now();
    const watching = () => this.#processes().filter(({ spec }) => JSON.stringify(spec.watch) === key);
    const watchFiles = await loadWatcher(
      (problem) => tell(watching(), `its files are not watched yet: ${problem}`),
      closed,
    );
    if (watchFiles === null || closed.aborted) return;
    let last = new AbortController();
    const close = watchFiles(settings, sinceMs, {
      onNote: (text) => tell(watching(), text),
      onChanged: ([first = '', ...others]) => {
        last.abort();
        last = new AbortController();
        const { signal } = last;
        const processes = watching().filter((one) => !isKeptDown(one));
        const more = others.length === 0 ? 'has' : `and ${others.length} more have`;
        tell(processes, `${first} ${more} changed: restarting`);
        void this.#renew(processes, signal).then((renewed) => {
          if (!renewed.ok && !signal.aborted && !closed.aborted) tell(processes.slice(0, 1), renewed.error);
        });
      },
    });
    closed.addEventListener('abort', close);
  }
}

/** Tries until the code can be loaded, as when `npm ci` has finished. `onProblem` gets the first failure. Resolves to null once `closed` aborts. */
async function loadWatcher(onProblem: (problem: string) => void, closed: AbortSignal) {
  for (let attempt = 0; !closed.aborted; attempt++) {
    try {
      return (await import('./file-watch.ts')).watchFiles;
    } catch (error) {
      if (attempt === 0) onProblem(messageOf(error));
      await pause(retryMs, closed);
    }
  }
  return null;
}

/** Writes to the log of the first instance of each entry. */
function tell(processes: readonly SupervisedProcess[], text: string): void {
  const firsts = new Map(processes.toReversed().map((process) => [process.spec.entry, process]));
  for (const process of firsts.values()) process.note(text);
}
