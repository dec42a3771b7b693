/** The screen of a run: lines on standard output, or the dashboard, which buffers the lines until it closes. */

import { counted } from '../../base/text/english.ts';
import { messageOf } from '../../base/thrown.ts';
import { noOutput } from '../../run/headless.ts';
import type { Run } from '../../run/run.ts';
import { sourceText } from '../../supervisor/control/path.ts';
import { durationText } from '../../supervisor/observe/event-text.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import { standardOutput, terminalErrors } from '../../supervisor/output/open-output.ts';
import type { Output } from '../../supervisor/output/output.ts';
import { outcomeOf } from '../../supervisor/process/process-status.ts';
import { terminalsOf } from '../../supervisor/process/terminals.ts';
import type { Dashboard } from '../../ui/dashboard.ts';
import { commandText, type Narration } from '../../ui/source.ts';
import type { Language } from '../../ui/tour/languages.ts';
import { nearby, wordsNaming } from '../control/control-target.ts';
import { actOn } from '../dashboard/dashboard-actions.ts';
import { RunLoad } from '../dashboard/dashboard-load.ts';
import type { DashboardSettings } from '../dashboard/dashboard-settings.ts';
import { complain } from '../output/complain.ts';
import { lastWords, stopTroubles, watchFailures } from './last-words.ts';

/** How many lines of the log are left on the screen if the dashboard closes unexpectedly. */
const linesLeft = 10;
/** How many messages on standard error are kept to be shown afterwards. */
const messagesMax = 100;

export interface RunScreen {
  /** Where the lines of processes go. */
  readonly output: Output;
  /** Shows the run. Resolves when it is visible, or cannot be. `onQuit` is called at each request to quit. */
  open(run: Run, onQuit: () => void): Promise<void>;
  /** Settles when the pager that owns the terminal exits. Null if there is none. */
  lent(): Promise<void> | null;
  /** Stops a pager, and gives the terminal back. From now on, lines go to standard output. */
  close(): void;
  /** Resolves when standard error is flushed, or when the terminal has been blocked for this long. */
  flush(timeoutMs: number): Promise<void>;
}

/** Shows only lines. Messages on standard error do not wait either for a terminal that is held with Ctrl-S. */
export function lineScreen(): RunScreen {
  const errors = terminalErrors();
  if (errors !== null) divertErrors((text) => errors.write(Buffer.from(text)));
  return {
    output: standardOutput(),
    open: async () => {},
    lent: () => null,
    close: () => {},
    flush: async (timeoutMs) => {
      await errors?.flush(timeoutMs);
    },
  };
}

/** Shows nothing, because standard output belongs to another program, or nobody reads it. */
export function noScreen(): RunScreen {
  return { output: noOutput(), open: async () => {}, lent: () => null, close: () => {}, flush: async () => {} };
}

/** With a `tour` in its language or a `narration`, the dashboard shows that, and nothing of the run is left when it closes. */
export async function dashboardScreen(
  settings: DashboardSettings,
  tour: Language | null = null,
  narration?: () => Narration,
): Promise<RunScreen> {
  const isPlain = tour === null && narration === undefined;
  const { HeldOutput } = await import('../../supervisor/output/held-output.ts');
  const held = new HeldOutput(isPlain ? linesLeft : 0);
  const errors = new HeldErrors();
  let dashboard: Pick<Dashboard, 'close' | 'report' | 'lent'> | null = null;
  let load: RunLoad | null = null;
  /** Null until the dashboard is open, and in a tour. */
  let closing: ClosingOutput | null = null;
  let closed = false;
  let hasFailed = false;
  /** Resolves when a pager that was open at the close has exited, and the lines are released. */
  let released = Promise.resolve();
  const release = () => {
    // A user who has quit has seen the lines already, and a tour's members print nothing of interest.
    if (hasFailed || (isPlain && (closing?.needsLines() ?? true))) held.release();
    // These follow the lines, which take a turn to be written.
    void held.output.flush(1_000).then(() => errors.release());
  };
  const close = () => {
    if (closed) return;
    closed = true;
    load?.close();
    const lent = dashboard?.lent ?? null;
    dashboard?.close();
    dashboard = null;
    if (lent === null) release();
    else released = lent.then(release, release);
  };
  return {
    output: held.output,
    lent: () => dashboard?.lent ?? null,
    close,
    async flush(timeoutMs) {
      await released;
      await held.output.flush(timeoutMs);
      errors.release();
      // The log history is complete by now.
      if (closing !== null) process.stderr.write(closing.text());
    },
    async open(run, onQuit) {
      const { supervisor, observer, history } = run;
      let ui: typeof import('../../ui/open.ts');
      try {
        ui = await (await import('../dashboard/load-dashboard.ts')).loadDashboard();
      } catch (error) {
        complain(`cannot load the dashboard, so lines are printed instead: ${messageOf(error)}`);
        close();
        return;
      }
      if (closed) return;
      // Earlier messages stand above the dashboard.
      errors.hold((text) => dashboard?.report(text));
      const named = wordsNaming(run.source);
      const logs = history === null ? null : commandText({ words: ['logs'] }, named);
      if (isPlain) closing = closingOutputOf(run, logs);
      load = new RunLoad({
        ended: run.ended,
        writePrefix: run.dashboardSetup.writePrefix,
        observation: () => observer.observation(),
        endpoints: async () => run.everybody.map(({ spec }) => spec),
      });
      dashboard = ui.openDashboard({
        source: {
          title: tour === null ? (narration?.().title ?? titleOf(run)) : 'tour',
          ...(narration && { narration }),
          named,
          observation: () => observer.observation(),
          subscribe: (listener) => observer.subscribe(listener),
          watchRaftLogs: () => observer.watchRaftLogs(),
          onOutput: (listener, signal) => run.listen(listener, signal),
          history: history === null ? null : { folder: history, unfinished: () => run.unfinished() },
          act: (action) => actOn({ supervisor: run, faults: run.faults }, action),
          terminals: terminalsOf(supervisor),
          async scanPorts(name) {
            await observer.ports.scan();
            return observer.observation().processes.find((process) => process.name === name)?.listening;
          },
          load,
        },
        keymap: settings.keymap,
        theme: settings.theme,
        isThemeGuessed: settings.isThemeGuessed,
        input: process.stdin,
        output: process.stdout,
        environment: process.env,
        offsetMinutes: -new Date().getTimezoneOffset(),
        tour,
        onQuit,
        onTerminalTaken: (undo) => supervisor.terminalTaken(undo),
        onFailed: (error) => {
          dashboard = null;
          hasFailed = true;
          const why = error instanceof Error ? (error.stack ?? error.message) : String(error);
          errors.add(`clusterctl: the dashboard crashed (please report this bug); the run continues\n${why}\n`);
          close();
        },
      });
    },
  };
}

function titleOf({ remote, source }: Run): string {
  const [first] = remote?.address.endpoints ?? [];
  return first === undefined ? nearby(sourceText(source)) : `elsewhere: ${new URL(first).hostname}`;
}

/** What is left on the screen of a run whose dashboard has closed. */
interface ClosingOutput {
  /** Whether to print the last lines of all processes: if all are done, or if a failure has no other record. */
  needsLines(): boolean;
  text(): string;
}

function closingOutputOf(run: Run, logs: string | null): ClosingOutput {
  const failures = watchFailures(run);
  const areDone = () =>
    run.remote === null && run.supervisor.processes.every((process) => outcomeOf(process) === 'done');
  return {
    needsLines: () => (failures.size === 0 ? areDone() : run.history === null),
    text() {
      const observation = run.observer.observation();
      const troubles = stopTroubles(run.supervisor.processes);
      return lastWords(failures, run.history, observation) + troubles + summaryOf(observation, logs);
    },
  };
}

/** Sums the run up. `logs` is the command that prints its output, if that was kept. */
export function summaryOf(
  { events, startedMs }: Pick<Observation, 'events' | 'startedMs'>,
  logs: string | null,
): string {
  const changes = events.filter((event) => event.type === 'leader-changed');
  const gaps = changes.flatMap((event) => (event.downtimeMs === null ? [] : [event.downtimeMs]));
  const faults = events.filter((event) => event.type === 'fault-injected').length;
  const parts = [`ran ${durationText(Date.now() - startedMs)}`];
  if (changes.length > 0) parts.push(counted(changes.length, 'leadership'));
  const bound = changes.some(({ isLowerBound }) => isLowerBound) ? 'at least' : 'at most';
  if (gaps.length > 0) parts.push(`${bound} ${durationText(Math.max(...gaps))} without a leader`);
  if (faults > 0) parts.push(counted(faults, 'fault'));
  return `clusterctl: ${parts.join(', ')}\n${logs === null ? '' : `${logs} shows the output of the processes\n`}`;
}

/** Passes what would be written to standard error to `onText`. */
function divertErrors(onText: (text: string) => void): void {
  process.stderr.write = (chunk: string | Uint8Array, encoding?: unknown, callback?: unknown) => {
    onText(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString());
    for (const done of [encoding, callback]) if (typeof done === 'function') process.nextTick(done);
    return true;
  };
}

/** Standard error while the dashboard is open. Messages appear in it, and are printed again when it closes. */
class HeldErrors {
  readonly #write = process.stderr.write;
  #messages: string[] = [];

  hold(show: (text: string) => void): void {
    divertErrors((text) => {
      this.add(text);
      show(text.replace(/^clusterctl: /, '').trimEnd());
    });
  }

  add(text: string): void {
    if (this.#messages.length < messagesMax) this.#messages.push(text);
  }

  release(): void {
    process.stderr.write = this.#write;
    for (const text of this.#messages.splice(0)) process.stderr.write(text);
  }
}
