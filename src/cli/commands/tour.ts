/** `clusterctl tour` teaches etcd in the dashboard, on a cluster of its own that is gone afterwards. */
import { err, ok, type Result } from '../../base/result.ts';
import { apartRun } from '../../run/apart.ts';
import { defaultOptions } from '../../run/options.ts';
import { languageOf } from '../../ui/tour/languages.ts';
import { complain } from '../complain.ts';
import { dashboardSettings } from '../dashboard-settings.ts';
import { exitCode } from '../exit-codes.ts';
import { removeOnSignal } from '../remove-on-signal.ts';
import { runHere } from '../run-here.ts';
import { dashboardScreen, type RunScreen } from '../run-screen.ts';
import type { Options } from '../syntax.ts';
import { wantsDashboard } from '../terminal-use.ts';

const memberCount = 3;

/** Resolves to the exit code when the cluster has ended. */
export async function tour(words: readonly string[], options: Options, given: ReadonlySet<string>): Promise<number> {
  if (words.length > 0) {
    complain(`tour takes no names, but got ${words.join(' ')}: clusterctl tour --lang en`);
    return exitCode.usage;
  }
  // The tour needs its screen, so CI and TERM cannot switch that off.
  const request = { names: [], options, given: new Set([...given, 'tui']) };
  if (!wantsDashboard(request)) {
    complain('tour needs a terminal, in the foreground: run clusterctl tour in a shell');
    return exitCode.usage;
  }
  const language = options.lang ?? languageOf(process.env);
  const run = await apartRun({ ...defaultOptions, members: memberCount });
  // The files of this folder must not affect the tour's cluster.
  process.chdir(run.stateDir);
  const onBegun = removeOnSignal(run);
  try {
    const screenFor = async (): Promise<Result<RunScreen, string>> => {
      const settings = await dashboardSettings({ tui: true, keys: {}, theme: null }, request);
      if (!settings.ok) return settings;
      if (settings.value === null) return err('the tour needs the dashboard');
      const screen = await dashboardScreen(settings.value, language);
      return ok({
        ...screen,
        open: (begun, onQuit) => {
          onBegun();
          begun.supervisor.ownFolders(run.folders);
          return screen.open(begun, onQuit);
        },
      });
    };
    return await runHere({ options: run.options, flags: options, task: null, screenFor });
  } finally {
    run.removeFolders();
  }
}
