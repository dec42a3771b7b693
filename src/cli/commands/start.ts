/** `clusterctl start` runs the Procfile or a generated cluster in this terminal, with the dashboard or with lines. */
import { ok, type Result } from '../../base/result.ts';
import type { DashboardConfig } from '../../supervisor/config/settings.ts';
import { dashboardSettings } from '../dashboard-settings.ts';
import { runHere } from '../run-here.ts';
import { type RunRequest, runOptions } from '../run-options.ts';
import { dashboardScreen, lineScreen, noScreen, type RunScreen } from '../run-screen.ts';
import type { RunTask } from '../run-task.ts';
import { wantsDashboard } from '../terminal-use.ts';

/** Resolves to the exit code. With a `task`, the run exists only for that, and none of its output is shown. */
export function start(request: RunRequest, task: RunTask | null): Promise<number> {
  return runHere({
    options: runOptions(request),
    flags: request.options,
    task,
    screenFor: async (dashboard) => (task === null ? screenFor(request, dashboard) : ok(noScreen())),
  });
}

async function screenFor(request: RunRequest, dashboard: DashboardConfig): Promise<Result<RunScreen, string>> {
  if (!wantsDashboard(request)) return ok(lineScreen());
  const settings = await dashboardSettings(dashboard, request);
  if (!settings.ok) return settings;
  return ok(settings.value === null ? lineScreen() : await dashboardScreen(settings.value));
}
