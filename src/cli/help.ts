/** The texts of `clusterctl help`. Each fits a screen of 80 by 24. */

import { commandHelp } from './command-help.ts';

const overview = `Usage: clusterctl [flags] COMMAND [names] [flags]
Runs the processes of a Procfile, or a whole etcd cluster, in one terminal.
Commands
  start [NAME…]        Start the Procfile, or only these entries
  stop                 Stop what runs in this folder
  test -- CMD…         Start everything, run CMD, and stop everything
  run WORD [NAME…]     list, start, stop, restart or reload what runs here
  exec CMD…            Run one command in the environment of the processes
  status [--cluster]   Show what runs; --cluster: the etcd members
  endpoints [--shell]  Print the URLs for clients of the etcds
  timeline, events     Show who led when; follow what happens
  logs [-f] [NAME…]    Print the output of processes; -n LINES, --since 5m
  attach [NAME…]       Follow the output from here, or type into one process
  wait [NAME…]         Wait until all are ready; --for leader, caught-up, exit
  fault VERB …         Kill, pause, delay or cut off members, and heal them
  chaos run FILE…      Break a cluster as a file says, and check its promises
  replay FILE          Go through a recorded run, message by message
  check, env           Check the Procfile; print what the env files set
  export FORMAT DIR    Write files for systemd, upstart, supervisord or launchd
  etcdctl, etcdutl …   etcd's own tools, with their usual commands and flags
  help [COMMAND]       Flags of a command; also version, config, completion
Common flags: -f FILE (another Procfile), -m web=2 (two instances of web),
  --members 3 (an etcd cluster, without a Procfile), --etcd PATH (a real etcd)
Example: clusterctl start --members 3     New to etcd? clusterctl tour
`;

const start = `Usage: clusterctl start [NAME…] [flags]
Starts the Procfile, in a dashboard. Ctrl-C stops everything; twice kills it.
  -f, --procfile FILE    The Procfile (default Procfile; - reads stdin)
      --config FILE      Settings of the processes (default clusterctl.yaml)
  -d, --basedir DIR      Change to this folder first
  -e, --env FILES        Env files, separated by commas (default .env)
      --env-rules R      goreman (default): the environment wins, then the first
                         file; foreman: the last file wins
  -m, --formation F      Instances: web=2 (no others), or all=1,web=2
  -b, --base-port N      PORT of the first (default 5000), or --set-ports=false
      --members N        No Procfile, but N etcds; --client-port N, --etcd-flags
      --etcd WHICH       bundled (default), system, or the path of an etcd
      --state-dir DIR    Cluster data (default .clusterctl); --fresh deletes it
      --fabric F         Link faults on real members: auto (default), off, socks
      --detach           Return when all is ready; clusterctl stop ends it
  -t, --grace TIME       From the stop signal to SIGKILL (default 10s)
      --stop-signal SIG  TERM, INT, HUP or QUIT (default: the one received)
      --exit-on-error    Stop all when one fails; --exit-on-any: when one ends
      --exit-on-stop=false  Keep running when no process is left
      --exit-code P      goreman (default: 0), or first or max of the processes'
      --control=false    No control; --control-tcp PORT, --control-token-file F
      --history=false    No logs; their size: --history-size, --history-files
      --tui=false        Lines, no dashboard; --logtime=false: without the time
  -c, --color[=WHEN]     auto, always, never; --output ndjson: lines as JSON
`;

const test = `Usage: clusterctl test [flags] [--] CMD…
Starts the Procfile or a cluster, runs CMD when everything is ready, then stops
everything and exits with the code of CMD (128 + N after signal N).
      --members N        No Procfile, but a cluster of N etcd members
  -f, --procfile FILE    The Procfile (default Procfile)
  -m, --formation F      Instances: web=2 (no others), or all=1,web=2
      --timeout TIME     For everything to be ready (default 5m); then exit 124
      --keep             Keep data and logs, and print where they are
      --state-dir DIR    Keep the data there for the next run
      --base-port N      PORT of the first entry (default: free ports)
Also the flags of start: --config, --env, --etcd, --fabric, --grace…
CMD gets these variables:
  CLUSTERCTL_ENDPOINTS   Client URLs of the etcds, separated by commas
  CLUSTERCTL_PORT_WEB    PORT of the entry web
  CLUSTERCTL_RUN         Makes clusterctl fault, status… in CMD act on this run
Any number can run at once in one folder: each has its own ports and data.
Example: clusterctl test --members 3 -- npm test
`;

const exporting = `Usage: clusterctl export FORMAT DIR [NAME…] [flags]
Writes files for systemd, upstart, supervisord or launchd, which then run the
Procfile as start does: commands, PORT, PS, env files, folder, grace period.
      --app NAME         The files' names begin with it (default app)
      --user USER        Runs the processes (default the app; '' for none)
      --log DIR          Folder for logs (default the journal, or /var/log/APP)
      --force            Replace files that no export of this app wrote
  -f, --procfile FILE    The Procfile (default Procfile)
  -d, --basedir DIR      Change to this folder first; DIR above is not in it
  -e, --env FILES        Env files, separated by commas (default .env)
  -m, --formation F      Instances: web=2 (no others), or all=1,web=2
  -p, --base-port N      PORT of the first entry; +100 for each (default 5000)
      --members N        No Procfile, but a cluster of N etcd members
      --etcd WHICH       bundled (default), system, or the path of an etcd
  -t, --grace TIME       From the stop signal to SIGKILL (default 10s)
      --stop-signal SIG  TERM (default), INT, HUP or QUIT
Files of an earlier export that are no longer needed are removed.
Example: clusterctl export systemd /etc/systemd/system --app shop -m web=2
`;

const fault = `Usage: clusterctl fault VERB … [--json]
Breaks the running cluster, and waits until the effect shows. heal ends it.
  kill, stop, restart, pause, resume NAME; rolling-restart
  kill NAME --lose-unsynced, --tear-wal     As if the power had failed
  throttle NAME 20%; limit NAME --files, --memory 100M
  partition --isolate NAME, --halves [A,B], --bridge NAME, --ring, --majority,
            --minority, --leader-outbound, --leader-inbound, --link 'A>B,C=D';
            --mode hold (default: deliver late), drop, or reset
  delay 50ms±20ms, loss 5%                  On --link, --member NAME, or all
  disk NAME --slow 200ms, --fail EIO, --full
  clock NAME --jump 1h, --strobe 1h, --drift 10%
  damage NAME --wal, --database, --snapshot, --wipe
  move-leader [NAME], elections --every 2s, replace NAME, remove NAME
  outdate NAME           Down until it needs a snapshot to catch up
  alarm NAME --nospace, --corrupt; compact; defrag NAME
  heal f1 | --all        Heal this fault, or all; list shows the active ones
NAME is a process, or leader, follower or random.
--for 5s heals the fault after 5 s. --flap 2s makes a link fault come and go,
and --messages MsgApp,MsgVote limits it to these Raft messages.
Example: clusterctl fault partition --isolate leader
`;

const chaos = `Usage: clusterctl chaos WORD [FILE…] [flags]
Breaks a cluster as a scenario says, while clients read and write, and checks
that it keeps its promises. docs/guides/chaos.md describes scenarios.
  init [FILE]            Write an example to start from; --from NAME: another
  lint FILE…             Print the mistakes in scenarios, and run nothing
  run FILE…              Run scenarios, each on a new cluster
      --seed N           Make the same random choices as an earlier run
      --repeat N         Run N times, each time with the next seed
      --until-fail       Repeat until a round does not pass, or for --repeat N
      --etcd WHICH       bundled (default), system, or the path of an etcd
      --report DIR       Keep the evidence of all runs (default: if not passed)
      --junit FILE       Write the results for CI systems
      --output json      Print the results for programs; --color WHEN
  record [FILE]          Write a scenario from the faults that you inject until
                         Ctrl-C, with clusterctl fault or the dashboard
  check FILE…            Check a history of what clients saw; - reads stdin
      --write-gap TIME   Fail if no write was acknowledged for this long
Exit code: 0 all passed, 1 something failed, 2 a file has a mistake, 3 something
could not be decided, 130 Ctrl-C.
Example: clusterctl chaos init && clusterctl chaos run leader-loss.yaml
`;

/** Returns the help on a command, or the overview. */
export function helpText(topic: string | null): string {
  switch (topic) {
    case 'start':
      return start;
    case 'test':
      return test;
    case 'export':
      return exporting;
    case 'fault':
      return fault;
    case 'chaos':
      return chaos;
    default:
      return (topic === null ? null : commandHelp(topic)) ?? overview;
  }
}
