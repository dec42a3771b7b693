/** `clusterctl tour` teaches etcd in the dashboard, on a cluster of its own that is gone afterwards. */

import { err, ok, type Result } from '../../base/result.ts';
import { defaultOptions } from '../../run/options.ts';
import { isolatedRun } from '../../run/project/isolated.ts';
import { languageOf, languages } from '../../ui/tour/languages.ts';
import { defineCommand } from '../command-line/command.ts';
import { choiceFlag, optional, unlisted, type Values } from '../command-line/flags.ts';
import { screenFlags } from '../command-line/shared-flags.ts';
import { dashboardSettings } from '../dashboard/dashboard-settings.ts';
import { misused } from '../output/complain.ts';
import { wantsDashboard } from '../output/terminal-use.ts';
import { warn } from '../output/warn.ts';
import { runHere } from '../start/run-here.ts';
import { dashboardScreen, type RunScreen } from '../start/run-screen.ts';
import { removeOnSignal } from '../start/signals.ts';

const memberCount = 3;

const { color, json: _, ...others } = screenFlags;
const ownFlags = {
  lang: optional(choiceFlag('Language (default: that of the locale)', ...languages)),
  color,
  ...unlisted(others),
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Learn etcd in eight short lessons, on a live cluster',
  example: 'clusterctl tour',
  flags: ownFlags,
  supervises: true,
  run: ({ words, flags }) => tour(words, flags),
});

/** Resolves to the exit code when the cluster has ended. */
async function tour(words: readonly string[], flags: OwnValues): Promise<number> {
  if (words.length > 0) return misused(`unexpected argument ${words[0]}: tour takes only flags, such as --lang en`);
  // The tour needs its screen, so CI and TERM cannot switch the screen off.
  const screen = { ...flags, json: false, tui: flags.tui ?? true };
  if (!wantsDashboard(screen))
    return misused('tour needs a terminal, in the foreground: run clusterctl tour in a shell');
  const language = flags.lang ?? languageOf(process.env);
  // A learner should see the election timer run out.
  const run = await isolatedRun({ ...defaultOptions, members: memberCount, recovery: 'etcd' });
  // The files of this folder must not affect the tour's cluster.
  process.chdir(run.stateDir);
  const onBegun = removeOnSignal(run);
  try {
    const screenFor = async (): Promise<Result<RunScreen, string>> => {
      const settings = await dashboardSettings({ tui: true, keys: {}, theme: null }, screen);
      if (!settings.ok) return settings;
      if (settings.value === null) return err('the tour needs the dashboard');
      const dashboard = await dashboardScreen(settings.value, language);
      return ok({
        ...dashboard,
        open: (begun, onQuit) => {
          onBegun();
          begun.supervisor.ownFolders(run.folders);
          return dashboard.open(begun, onQuit);
        },
      });
    };
    return await runHere({ options: run.options, flags: screen, task: null, report: warn, screenFor });
  } finally {
    run.removeFolders();
  }
}
