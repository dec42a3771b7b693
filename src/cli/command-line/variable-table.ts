/** The variables that clusterctl sets and reads, for `clusterctl help variables` and the reference. Pure. */
import type { HelpSection } from './command.ts';

export const variableSections: readonly HelpSection[] = [
  {
    title: 'Set for processes, checks and commands of a run',
    rows: [
      ['PORT', 'The port of this process'],
      ['PORT_<NAME>', 'One of its named ports, such as PORT_ADMIN'],
      ['PS', 'Its entry and instance, such as web.1'],
      [
        'CLUSTERCTL_PORT_<NAME>',
        'A port of another process, such as CLUSTERCTL_PORT_WEB (the first replica), _WEB_2 or _WEB_ADMIN',
      ],
      ['CLUSTERCTL_ENDPOINTS', 'The client URLs of the etcd members, separated by commas'],
      [
        'CLUSTERCTL_STATE_DIR',
        "The folder for this run's data; it exists before a process starts. The command of test needs clusterctl exec to get it",
      ],
      ['CLUSTERCTL_RUN', 'In tests and scenarios: makes clusterctl commands act on this run'],
      [
        'CLUSTERCTL_RUN_FLAGS',
        'In tests and scenarios: lets clusterctl commands recognize the -f or --members of this run',
      ],
      ['CLUSTERCTL_TEST_ENDPOINTS', 'In tests and scenarios: where etcdctl connects if it is given no endpoints'],
      [
        'CLUSTERCTL_ETCD_CHECK',
        'In tests and scenarios: lets the run check the folders of an etcd that a script starts',
      ],
      ['CLUSTERCTL_PROCESS', 'In the role check and the commands of a cluster: the name of the member'],
      [
        'MEMBER, NODE',
        'In the commands of a cluster: the member that is meant, and the one to ask; also with _HOST and _PORT',
      ],
      [
        'CLUSTERCTL_MEMBER_<NAME>',
        'In run steps: the members that a name of a sequence stands for; also with _HOST and _PORT',
      ],
      ['CLUSTERCTL_HISTORY', 'For load.command: the file to write the history to'],
      ['CLUSTERCTL_HOST_<NAME>', 'In exported containers: the host of another entry'],
      ['CLUSTERCTL_DOCKER', 'If Docker is installed: leads the wrappers of its client to the run'],
      ['CLUSTERCTL_DOCKER_STOPS', 'In a test: the same for clients that stop containers'],
      ['CLUSTERCTL_INSTANCE', 'Identifies the children of a process; keep it in their environment'],
    ],
  },
  {
    title: 'Set for actions, and for the checks that follow them',
    rows: [
      ['CLUSTERCTL_ACTION', 'The name of the latest action'],
      ['CLUSTERCTL_ACTION_ID', 'A number that is new each time an action runs, and in each attempt of an http probe'],
      ['CLUSTERCTL_ACTION_OUTCOME', 'succeeded or failed; none before an action has ended'],
      ['CLUSTERCTL_ACTION_SUCCESSES', 'How often the action has reported success since the stack started'],
      ['CLUSTERCTL_ACTION_FAILURES', 'How often it has reported failure'],
    ],
  },
  {
    title: 'Read by clusterctl',
    rows: [
      ['CLUSTERCTL_ETCD_VERSION', 'The default of --etcd-version'],
      ['CLUSTERCTL_RECOVERY', 'The default of --recovery, also for a member that runs alone: etcd or fast'],
      [
        'CLUSTERCTL_SANDBOX',
        'Whether a sandbox keeps a test without the tap from outside stores: auto (default), processes (but not its commands) or off',
      ],
      ['CLUSTERCTL_SHARE_DATA', '1 lets tests change the servers and data outside their run, as in a CI job'],
      [
        'CLUSTERCTL_TAP',
        'Whether the tap redirects connections: auto (default), on, processes (but not the commands of a test) or off',
      ],
      ['CLUSTERCTL_TOKEN', 'The token for --control-tcp'],
      ['CLUSTERCTL_TRUST', 'Other users whose project files are trusted, separated by commas, or *'],
      ['CLUSTERCTL_NODE', 'The path of the Node 26 or newer that runs clusterctl and the bundled programs'],
      ['CLUSTERCTL_NODE_OPTIONS', 'Flags for that Node, separated by spaces. NODE_OPTIONS is only for your processes'],
      ['CLUSTERCTL_PROGRAM', 'The clusterctl executable that the Go and Python packages start'],
      ['ETCDCTL_PASSWORD', 'The password for --user'],
      ['NO_COLOR', 'Turns colours off'],
    ],
  },
];
