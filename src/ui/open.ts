/** The way into the dashboard. Everything that React needs is loaded behind it, and only if a dashboard is wanted. */
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { Dashboard, type DashboardOptions } from './dashboard.ts';
import { LogPane } from './logs/log-pane.ts';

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
        const { processes, services = [] } = source.observation();
        return [...processes, ...services.map(({ name }, index) => ({ name, colourIndex: processes.length + index }))];
      };
      return new LogPane({ history, host, keymap, named, processes, now: Date.now, environment });
    },
  });
  dashboard.open();
  return dashboard;
}
