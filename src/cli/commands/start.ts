/** `clusterctl start` runs the Procfile or a generated cluster in this terminal, with the dashboard or with lines. */

import { warning } from '../../base/notice.ts';
import { ok, type Result } from '../../base/result.ts';
import { sourceOf } from '../../run/options.ts';
import type { DashboardConfig } from '../../supervisor/config/settings.ts';
import { defineCommand } from '../command.ts';
import { complain, misused } from '../complain.ts';
import type { ControlTarget } from '../control-target.ts';
import { dashboardSettings } from '../dashboard-settings.ts';
import { detachedTask, startDetached } from '../detached-start.ts';
import { durationFlag, switchFlag, type Values } from '../flags.ts';
import { offerToJoin } from '../join-offer.ts';
import { remoteFlagProblem, remoteFlags } from '../remote-flags.ts';
import { runHere } from '../run-here.ts';
import { runOptions } from '../run-options.ts';
import { dashboardScreen, lineScreen, noScreen, type RunScreen } from '../run-screen.ts';
import { runFlags, screenFlags } from '../shared-flags.ts';
import { wantsDashboard } from '../terminal-use.ts';

const help = `Usage: clusterctl start [NAME… [--with-deps]] [flags]
Starts the Procfile, in a dashboard. Ctrl-C stops everything; twice kills it.
  -f, --procfile FILE    The Procfile (default Procfile; - reads stdin)
      --config FILE      Settings of the processes (default clusterctl.yaml)
  -d, --basedir DIR      Change to this folder first
  -e, --env FILES        Env files (default .env); --env-rules foreman|overmind
  -m, --formation F      Instances: web=2 (no others), or all=1,web=2
  -b, --base-port N      First PORT (default 5000) or auto; --set-ports=false
      --members N        No Procfile, but N etcds; --client-port N, --etcd-flags
      --tls              Give them certificates; --snapshot FILE: begin with it
      --etcd WHICH       bundled (default), system or a path; --etcd-version 3.7
      --state-dir DIR    Cluster data (default .clusterctl); --fresh deletes it
      --endpoints URLS   Watch a cluster elsewhere; --faults, --write-prefix
      --links, --disks   Link and disk faults on any process; also --fabric F
      --detach           Return when all is ready, or fail at --deadline TIME
  -t, --grace TIME       From the stop signal to SIGKILL (default 10s)
      --stop-signal SIG  TERM, INT, HUP or QUIT (default: the one received)
      --exit-on-error    Stop all when one fails; --exit-on-any: when one ends
      --exit-on-stop=false  Keep running when no process is left
      --exit-code P      goreman (default: 0), or first or max of the processes'
      --control=false    No control; --control-tcp PORT, --control-token-file F
      --history=false    No logs; their size: --history-size, --history-files
      --tui=false        Lines, no dashboard; --logtime=false, --prefix=false
  -c, --color[=WHEN]     auto, always, never; --json: lines as JSON
`;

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
  help,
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
      return misused('--endpoints runs no Procfile by itself: name it with -f');
    const task = detachedTask(flags.deadline);
    if (flags.detach && task === null) {
      const spelling = typed.get('grace');
      if (spelling !== undefined && !spelling.endsWith('grace') && flags.deadline === null)
        complain(
          warning(`${spelling} sets the grace period for stopping: use --deadline to limit how long --detach waits`),
        );
      return startDetached(flags, from);
    }
    const options = { ...runOptions(flags, words), withDependencies: flags['with-deps'] };
    const isSameRun = flags.endpoints === null && (words.length > 0 || !choosesEntries);
    // A user who prefers lines to the dashboard is asked too.
    if (task === null && isSameRun && wantsDashboard({ ...flags, tui: flags.tui || null, prefix: true })) {
      const code = await offerToJoin(sourceOf(options), words, (target) => join(target, flags));
      if (code !== null) return code;
    }
    const folders = [...new Set([from, process.cwd()])];
    // Nobody reads the output of a detached run.
    return runHere({
      options: { ...options, control: { ...options.control, folders } },
      flags,
      task,
      screenFor: async (dashboard) => (task === null ? screenFor(flags, dashboard) : ok(noScreen())),
    });
  },
});

/** Shows the run of another process, in the dashboard or as lines. Resolves to the exit code. */
async function join(target: ControlTarget, flags: OwnValues): Promise<number> {
  if (wantsDashboard(flags)) return (await import('../join-run.ts')).joinRun(target, flags.color);
  const { attach } = await import('./attach.ts');
  return attach([], { ...flags, 'control-tcp': null, lines: null, since: null, grep: null });
}

async function screenFor(flags: OwnValues, dashboard: DashboardConfig): Promise<Result<RunScreen, string>> {
  if (!wantsDashboard(flags)) return ok(lineScreen());
  const settings = await dashboardSettings(dashboard, flags);
  if (!settings.ok) return settings;
  return ok(settings.value === null ? lineScreen() : await dashboardScreen(settings.value));
}
