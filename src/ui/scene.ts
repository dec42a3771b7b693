/** What to draw: an observation and the UI state. It tracks whether the last frame is out of date. */
import type { Observation } from '../supervisor/observe/model.ts';
import { sameFields } from '../supervisor/observe/observation.ts';
import type { FrameInput } from './frame.tsx';
import { RecentPast } from './past.ts';
import type { DashboardSource } from './source.ts';
import type { Layout, Size } from './view-model/layout.ts';
import { agreedMoment } from './view-model/moment.ts';
import { hasCluster } from './view-model/offers.ts';
import { type ProcessScreen, processOnScreen } from './view-model/process-screen.ts';
import { type Notice, settle, type UiState } from './view-model/ui-state.ts';

/** The shortest interval between two updates of figures: every second tick. Events and states appear at once. */
const figuresIntervalMs = 400;
/** The interval if only the uptimes have changed, and no timeline moves: every third notification of the observer. */
const uptimesIntervalMs = 2_500;
/** Bundled members report at the same moments, and their reports arrive within this time. */
const reportSpreadMs = 100;
/** How long a notice stays if nothing replaces it. */
const noticeMs = 10_000;

export class Scene {
  /** True if something that is drawn has changed since the last frame. */
  isStale = true;
  /** The last snapshot of the watched terminal, if any. */
  processScreen: ProcessScreen | null = null;
  readonly #source: DashboardSource;
  #state: UiState;
  #observation: Observation;
  /** What was known at the last polls. */
  readonly #recent = new RecentPast();
  #polledMs = 0;
  #noticed: { readonly notice: Notice | null; readonly sinceMs: number } = { notice: null, sinceMs: 0 };

  constructor(source: DashboardSource, state: UiState) {
    this.#source = source;
    this.#state = state;
    this.#observation = source.observation();
    this.#recent.add(this.#observation);
  }

  get state(): UiState {
    return this.#state;
  }

  set state(state: UiState) {
    this.#state = state;
    this.isStale = true;
  }

  /** The newest observation that is drawn. */
  get observation(): Observation {
    return this.#observation;
  }

  /** Adopts the observation, unless only figures have changed too soon. Returns true for a new event or process state. */
  tick(newest: Observation): boolean {
    const { events, processes } = this.#observation;
    const hasStateChanged =
      newest.events !== events ||
      newest.processes.some(
        ({ state, pid }, index) => state !== processes[index]?.state || pid !== processes[index].pid,
      );
    const isIdle = !hasCluster(newest) && sameFields({ ...newest, atMs: this.#observation.atMs }, this.#observation);
    const intervalMs = isIdle ? uptimesIntervalMs : figuresIntervalMs * (isPartial(newest) ? 2 : 1);
    if (hasStateChanged || performance.now() - this.#polledMs >= intervalMs) this.poll(newest);
    this.#expireNotice();
    return hasStateChanged;
  }

  /** Takes in what is known now. */
  poll(newest = this.#source.observation()): void {
    this.#polledMs = performance.now();
    if (newest === this.#observation) return;
    this.#observation = newest;
    this.#recent.add(newest);
    this.isStale = true;
  }

  notify(level: Notice['level'], text: string): void {
    this.state = { ...this.#state, notice: { level, text } };
  }

  #expireNotice(): void {
    const { notice, typing } = this.#state;
    // How to stop typing stays on the screen.
    if (typing !== null) return;
    if (notice !== this.#noticed.notice) this.#noticed = { notice, sinceMs: performance.now() };
    if (notice === null || notice.level === 'busy' || performance.now() - this.#noticed.sinceMs < noticeMs) return;
    this.state = { ...this.#state, notice: null };
  }

  /** Fits the state to the frame just drawn. Returns true if the state has changed and needs another frame. */
  settle(layout: Layout): boolean {
    const settled = settle(this.#state, this.#observation, layout);
    if (settled === this.#state) return false;
    this.#state = settled;
    return true;
  }

  /** Returns what a frame of this size shows. */
  frameInput(size: Size): FrameInput {
    const { title, load, past = this.#recent } = this.#source;
    const newest = this.#observation;
    const { frozen } = this.#state;
    const observation = frozen === null ? newest : agreedMoment(past.observationAt(frozen.atMs));
    const isShown = processOnScreen(this.#state, newest)?.name === this.processScreen?.name;
    const processScreen = isShown ? this.processScreen : null;
    return { title, observation, newest, writes: load?.writes() ?? [], processScreen, state: this.#state, size };
  }
}

/** Whether only some reports of a moment have arrived. A follower would then seem to be ahead of its leader. */
function isPartial({ processes, atMs }: Observation): boolean {
  const times = processes.flatMap(({ state, member }) =>
    state === 'running' && member?.source === 'admin' ? member.updatedMs : [],
  );
  const newestMs = Math.max(...times);
  return atMs - newestMs < reportSpreadMs && newestMs - Math.min(...times) > reportSpreadMs;
}
