/** `clusterctl replay FILE` opens a recording in the dashboard, or prints its events if there is no terminal. */
import { basename } from 'node:path';
import { err, ok } from '../../base/result.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { exactTimeOfDay } from '../../base/text/time-of-day.ts';
import { chronicleOf } from '../../chaos/evidence/chronicle.ts';
import type { RecordedRun } from '../../chaos/recording/read.ts';
import { Replay } from '../../chaos/recording/replay.ts';
import { timelineOf } from '../../supervisor/observe/leader-timeline.ts';
import type { DashboardSource } from '../../ui/source.ts';
import { defineCommand } from '../command-line/command.ts';
import { outputFlags, projectFlags, screenFlags } from '../command-line/shared-flags.ts';
import { type DashboardSettings, dashboardSettings } from '../dashboard/dashboard-settings.ts';
import { showDashboard } from '../dashboard/show-dashboard.ts';
import { complain, failed, misused } from '../output/complain.ts';
import { type OutputValues, printResult } from '../output/output.ts';
import { wantsDashboard } from '../output/terminal-use.ts';
import { leaderTable } from './timeline.ts';

export const command = defineCommand({
  summary: 'Go through a recorded run, message by message',
  usage: 'FILE',
  example: 'clusterctl replay recording.jsonl',
  operands: [{ type: 'files' }],
  flags: { basedir: projectFlags.basedir, color: screenFlags.color, tui: screenFlags.tui, ...outputFlags },
  async run({ words: [file, ...rest], flags }) {
    if (file === undefined || rest.length > 0)
      return misused('replay needs one recording: clusterctl replay recording.jsonl');
    const { readRecording } = await import('../../chaos/recording/read.ts');
    const recorded = readRecording(file);
    if (!recorded.ok) return failed(recorded.error);
    if (recorded.value.cut !== null) complain(`${file}: ${recorded.value.cut}`);
    const run = new Replay(recorded.value);
    const settings = wantsDashboard(flags)
      ? await dashboardSettings({ tui: null, keys: {}, theme: null }, flags)
      : ok(null);
    if (!settings.ok) return misused(settings.error);
    return settings.value === null ? printStory(recorded.value, run, flags) : show(run, basename(file), settings.value);
  },
});

/** Prints what happened, a line for each moment, and who led when. As JSON, it has the fields of `timeline --json`. */
function printStory(recorded: RecordedRun, run: Replay, flags: OutputValues): number {
  const observation = run.observationAt(run.toMs, true);
  const { startedMs, atMs, events } = observation;
  const leaders = timelineOf(events).periods;
  const moments = chronicleOf(recorded, observation).map((moment) => `${exactTimeOfDay(moment.atMs)}  ${moment.text}`);
  const lines = [...moments, ...leaderTable(leaders, atMs)];
  return printResult(flags, { version: 1, startedMs, atMs, leaders, events }, lines.map(plainText));
}

/** Resolves to the exit code when the user has quit, or a signal has. */
function show(run: Replay, title: string, settings: DashboardSettings): Promise<number> {
  const whole = run.observationAt(run.toMs);
  const source: DashboardSource = {
    title,
    observation: () => whole,
    subscribe: () => () => {},
    past: { observationAt: (atMs) => run.observationAt(run.clockOf(atMs)) },
    history: null,
    act: async () => err('a recording is read-only'),
  };
  return showDashboard(source, settings);
}
