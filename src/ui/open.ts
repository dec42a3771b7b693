/** The way into the dashboard. Everything that React needs is loaded behind it, and only if a dashboard is wanted. */

import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';
import { ownLogName } from '../supervisor/history/files.ts';
import { isEtcd, type ProcessFacts } from '../supervisor/observe/model.ts';
import { Dashboard, type DashboardOptions } from './dashboard.ts';
import { LogPane } from './logs/log-pane.ts';
import { SearchScreen, type SearchScreenOptions } from './search/screen.ts';

export interface OpenOptions extends Omit<DashboardOptions, 'pane'> {
  /** The environment for programs that the dashboard starts: PAGER and what that needs. */
  readonly environment: EnvironmentVariables;
}

export function openDashboard({ environment, ...options }: OpenOptions): Dashboard {
  const { source, keymap } = options;
  const dashboard = new Dashboard({
    ...options,
    pane: (host) => {
      const { history, named = [] } = source;
      if (history === null) return null;
      const processes = () => {
        const { processes, services = [], warnings } = source.observation();
        return [
          ...processes.map((process) => ({ ...process, notableLevel: notableLevelOf(process) })),
          ...services.map(({ name }, index) => ({ name, colourIndex: processes.length + index })),
          ...(warnings === undefined || processes.some(({ name }) => name === ownLogName)
            ? []
            : [{ name: ownLogName, colourIndex: processes.length + services.length }]),
        ];
      };
      const historyError = () => source.observation().historyError;
      return new LogPane({ history, historyError, host, keymap, named, processes, now: Date.now, environment });
    },
  });
  dashboard.open();
  return dashboard;
}

export function openSearchScreen(options: SearchScreenOptions): SearchScreen {
  const screen = new SearchScreen(options);
  screen.open();
  return screen;
}

/** An etcd warns of every lost peer, which the dashboard shows anyway. Once it has failed, a warning may be the cause. */
function notableLevelOf(process: ProcessFacts): 'warn' | 'error' | undefined {
  if (!isEtcd(process)) return undefined;
  return (process.exit?.code ?? 0) === 0 ? 'error' : 'warn';
}
