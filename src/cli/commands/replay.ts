/** `clusterctl replay FILE` opens the recording of a run in the dashboard. Where there is no terminal, it tells what happened. */
import { basename } from 'node:path';
import { plainText } from '../../base/plain-text.ts';
import { err } from '../../base/result.ts';
import { chronicleOf } from '../../chaos/evidence/chronicle.ts';
import { type RecordedRun, readRecording } from '../../chaos/recording/read.ts';
import { Replay } from '../../chaos/recording/replay.ts';
import { timelineOf } from '../../supervisor/observe/leader-timeline.ts';
import { complain } from '../complain.ts';
import { type DashboardSettings, dashboardSettings } from '../dashboard-settings.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import { loadDashboard } from '../load-dashboard.ts';
import { momentText } from '../observed-run.ts';
import type { Options } from '../syntax.ts';
import { wantsDashboard } from '../terminal-use.ts';
import { leaderTable } from './timeline.ts';

export async function replay(
  [file, ...rest]: readonly string[],
  options: Options,
  given: ReadonlySet<string>,
): Promise<number> {
  if (file === undefined || rest.length > 0) {
    complain('replay needs one recording: clusterctl replay recording.jsonl');
    return exitCode.usage;
  }
  const recorded = readRecording(file);
  if (!recorded.ok) {
    complain(recorded.error);
    return exitCode.failed;
  }
  if (recorded.value.cut !== null) complain(`${file}: ${recorded.value.cut}`);
  const run = new Replay(recorded.value);
  const request = { names: [], options, given };
  const settings =
    !options.json && wantsDashboard(request)
      ? await dashboardSettings({ tui: null, keys: {}, theme: null }, request)
      : null;
  if (settings?.ok === false) {
    complain(settings.error);
    return exitCode.usage;
  }
  if (settings === null || settings.value === null) process.stdout.write(storyOf(recorded.value, run, options.json));
  else return show(run, basename(file), settings.value);
  return exitCode.ok;
}

/** Returns what happened, a line for each moment, and who led when. As JSON, it has the fields of `timeline --json`. */
function storyOf(recorded: RecordedRun, run: Replay, isJson: boolean): string {
  const observation = run.observationAt(run.toMs, true);
  const { startedMs, atMs, events } = observation;
  const leaders = timelineOf(events).periods;
  if (isJson) return `${JSON.stringify({ version: 1, startedMs, atMs, leaders, events })}\n`;
  const moments = chronicleOf(recorded, observation).map((moment) => `${momentText(moment.atMs)}  ${moment.text}`);
  const lines = leaders.length === 0 ? moments : [...moments, '', ...leaderTable(leaders, atMs)];
  return lines.map((line) => `${plainText(line)}\n`).join('');
}

/** Resolves to the exit code when the user has quit, or a signal has. */
async function show(run: Replay, title: string, { keymap, theme, isThemeGuessed }: DashboardSettings): Promise<number> {
  const { openDashboard } = await loadDashboard();
  const whole = run.observationAt(run.toMs);
  return new Promise((resolve, reject) => {
    const end = (code: number) => {
      dashboard.close();
      resolve(code);
    };
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => end(signalCode(signal)));
    const dashboard = openDashboard({
      source: {
        title,
        observation: () => whole,
        subscribe: () => () => {},
        past: { observationAt: (atMs) => run.observationAt(run.clockOf(atMs)) },
        history: null,
        act: async () => err('this is a recording: nothing can be done to it'),
      },
      ...{ keymap, theme, isThemeGuessed, input: process.stdin, output: process.stdout, environment: process.env },
      offsetMinutes: offsetMinutes(),
      tour: null,
      onQuit: () => end(exitCode.ok),
      onTerminalTaken: () => {},
      onFailed: reject,
    });
  });
}

function offsetMinutes(): number {
  return -new Date().getTimezoneOffset();
}
