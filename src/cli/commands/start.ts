/** `clusterctl start` runs the Procfile or a generated cluster in this terminal, with the dashboard or with lines. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { ok, type Result } from '../../base/result.ts';
import { sourceOf } from '../../run/options.ts';
import { unbufferedVariables } from '../../run/processes/unbuffered.ts';
import type { DashboardConfig } from '../../supervisor/config/settings.ts';
import { awaitRenewals } from '../../supervisor/control/living-runs.ts';
import { defineCommand } from '../command-line/command.ts';
import { durationFlag, switchFlag, type Values } from '../command-line/flags.ts';
import { remoteFlagProblem, remoteFlags } from '../command-line/remote-flags.ts';
import { runFlags, screenFlags } from '../command-line/shared-flags.ts';
import type { ControlTarget } from '../control/control-target.ts';
import { dashboardSettings } from '../dashboard/dashboard-settings.ts';
import { misused } from '../output/complain.ts';
import { wantsDashboard } from '../output/terminal-use.ts';
import { followWarnings, warn } from '../output/warn.ts';
import { linkedRunWarnings } from '../project/linked-run.ts';
import { runOptions } from '../project/run-options.ts';
import { unusedProcfileHints } from '../project/unused-procfile.ts';
import { detachedTask, startDetached } from '../start/detached-start.ts';
import { offerToJoin } from '../start/join-offer.ts';
import { runHere } from '../start/run-here.ts';
import { dashboardScreen, lineScreen, noScreen, type RunScreen } from '../start/run-screen.ts';

const details = `On a terminal, it opens the dashboard. Ctrl-C stops all processes, and a second
Ctrl-C kills them.`;

const ownFlags = {
  ...runFlags,
  ...remoteFlags,
  ...screenFlags,
  'with-deps': switchFlag('Also start what the named entries depend on'),
  detach: switchFlag('Return when everything is ready, and keep it running'),
  deadline: durationFlag('For --detach: give up after this time (default 5m)'),
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Start the Procfile, or only these entries',
  usage: '[NAME…]',
  details,
  example: 'clusterctl start --members 3',
  operands: [{ type: 'entries' }],
  flags: ownFlags,
  supervises: true,
  ignores: (_, { detach }) =>
    detach
      ? { form: 'start --detach', flags: ['tui', 'color', 'timestamps', 'prefix'] }
      : { form: 'start without --detach', flags: ['deadline'] },
  async run({ words, flags, typed, from, settings }) {
    const { members, tls, snapshot, fresh, etcd } = flags;
    const ofMembers = {
      'etcd-flags': flags['etcd-flags'],
      'client-port': flags['client-port'],
      'etcd-version': flags['etcd-version'],
    };
    const problem = remoteFlagProblem(flags, { members, tls, snapshot, fresh, etcd, ...ofMembers });
    if (problem !== null) return misused(problem);
    const choosesEntries =
      words.length > 0 || (flags.formation !== null && !settings.some(({ flag }) => flag === 'formation'));
    if (flags.endpoints !== null && flags.procfile === null && choosesEntries)
      return misused('with --endpoints, no Procfile is read by default: add -f Procfile to start its entries');
    const task = detachedTask(flags.deadline);
    if (task === null) await awaitRenewals();
    if (task === null && members === null && typed.has('etcd-flags'))
      warn(
        qualifier(
          'ignored-flag',
          '--etcd-flags has no effect without --members: add the flags to the etcd commands in the Procfile',
        ),
      );
    if (task === null) for (const hint of await unusedProcfileHints(runOptions(flags), settings)) warn(hint);
    if (task === null) for (const item of linkedRunWarnings(sourceOf(runOptions(flags)))) warn(item);
    if (flags.detach && task === null) {
      const spelling = typed.get('grace');
      if (spelling !== undefined && !spelling.endsWith('grace') && flags.deadline === null)
        warn(
          qualifier(
            'ignored-flag',
            `${spelling} sets the grace period for stopping: use --deadline to limit how long --detach waits`,
          ),
        );
      return startDetached(flags, from);
    }
    const options = { ...runOptions(flags, words), withDependencies: flags['with-deps'] };
    const isSameRun = flags.endpoints === null && (words.length > 0 || !choosesEntries);
    // The prompt also appears if the user prefers line output to the dashboard.
    if (task === null && isSameRun && wantsDashboard({ ...flags, tui: flags.tui || null, prefix: true })) {
      const code = await offerToJoin(sourceOf(options), words, flags, (target) => join(target, flags));
      if (code !== null) return code;
    }
    const folders = [...new Set([from, process.cwd()])];
    // Nobody reads the output of a detached run.
    return runHere({
      options: { ...options, control: { ...options.control, folders } },
      flags,
      task,
      report: warn,
      onOpened: (run) => {
        followWarnings((line, level) => run.keepWarning(line, level));
        run.supervisor.instanceVariables = ({ env, endpoint }) => (endpoint === null ? unbufferedVariables(env) : {});
      },
      screenFor: async (dashboard) => (task === null ? screenFor(flags, dashboard) : ok(noScreen())),
    });
  },
});

/** Shows the run of another process, in the dashboard or as lines. Resolves to the exit code. */
async function join(target: ControlTarget, flags: OwnValues): Promise<number> {
  if (wantsDashboard(flags)) return (await import('../dashboard/join-run.ts')).joinRun(target, flags.color);
  const { attach } = await import('./attach.ts');
  return attach([], { ...flags, 'control-tcp': null, lines: null, since: null, grep: null });
}

async function screenFor(flags: OwnValues, dashboard: DashboardConfig): Promise<Result<RunScreen, string>> {
  if (!wantsDashboard(flags)) return ok(lineScreen());
  const settings = await dashboardSettings(dashboard, flags);
  if (!settings.ok) return settings;
  return ok(settings.value === null ? lineScreen() : await dashboardScreen(settings.value));
}
