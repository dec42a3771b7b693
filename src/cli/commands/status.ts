/** `clusterctl status` shows the processes of a run. With `--cluster` the command shows the members of the run's clusters. */

import { setTimeout as sleep } from 'node:timers/promises';
import { qualifier } from '../../base/notices/qualifier.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import type { ProcessStatus, RunStatus } from '../../supervisor/control/protocol.ts';
import { alarmWarnings, removedMembers, slowStopNotes } from '../../supervisor/observe/cluster-progress.ts';
import { withCurrentLag } from '../../supervisor/observe/current-lag.ts';
import { rivalsText } from '../../supervisor/observe/event-text.ts';
import { bytesText, countText, latencyText } from '../../supervisor/observe/format.ts';
import {
  isEtcd,
  isMember,
  leaderless,
  type Member,
  type MemberFacts,
  type Observation,
  type ProcessFacts,
} from '../../supervisor/observe/model.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import { undeclaredLines } from '../../supervisor/services/undeclared.ts';
import { defineCommand } from '../command-line/command.ts';
import { switchFlag, type Values } from '../command-line/flags.ts';
import { reachFlags, remoteFlagProblem } from '../command-line/remote-flags.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { findSupervisorToShow } from '../control/control-target.ts';
import { noCluster, observedCluster } from '../control/observed-run.ts';
import { failed, misused } from '../output/complain.ts';
import { printResult, wantsJson } from '../output/output.ts';
import { tableLines } from '../output/table.ts';
import { warn } from '../output/warn.ts';

/** Rates and lag need two samples from each member, this far apart. */
const watchedMs = 600;
const portsShownMax = 4;

const ownFlags = {
  ...targetFlags,
  cluster: switchFlag('Show the members: roles, terms, indexes'),
  ...reachFlags,
  ...outputFlags,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Show what runs; with --cluster, the members',
  example: 'clusterctl status --cluster',
  flags: ownFlags,
  run: ({ flags }) => (flags.cluster || flags.endpoints !== null ? showCluster(flags) : showProcesses(flags)),
});

async function showProcesses(flags: OwnValues): Promise<number> {
  const problem = remoteFlagProblem(flags, {});
  if (problem !== null) return misused(problem);
  const target = await findSupervisorToShow(flags, 'any');
  if (!target.ok) return failed(target.error);
  const reply = await askSupervisor(target.value.address, { command: 'ports' });
  const { status } = reply?.ok === true ? reply : target.value;
  warnOfLostFolder(status);
  const sections = [serviceTable(status), undeclaredLines(status.undeclared ?? [])];
  const outside = sections.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines.map(plainText)]));
  return printResult(flags, status, [...statusTable(status.processes), ...faultLines(status), ...outside]);
}

async function showCluster(flags: OwnValues): Promise<number> {
  const run = await observedCluster(flags, () => sleep(watchedMs), 'any');
  if (!run.ok) return run.error;
  const { status, observation } = run.value;
  warnOfLostFolder(status);
  if (!wantsJson(flags) && !observation.processes.some(isMember)) return failed(noCluster);
  const { events: _, messages: __, ...facts } = observation;
  const { version, pid, source } = status;
  const parts = [etcdLines(observation), declaredLines(observation)].filter((part) => part.length > 0);
  const lines = parts.flatMap((part, at) => (at === 0 ? part : ['', ...part]));
  return printResult(flags, { version, pid, source, ...facts }, lines.map(plainText));
}

function warnOfLostFolder({ lostFolder }: Pick<RunStatus, 'lostFolder'>): void {
  if (lostFolder !== undefined) warn(qualifier('lost-folder', lostFolder));
}

export function faultLines({ faults }: RunStatus): string[] {
  return faults.map(({ id, text }) => `fault ${id}: ${text}`);
}

function statusTable(processes: readonly ProcessStatus[]): string[] {
  return tableLines([
    ['NAME', 'STATE', 'READY', 'PID', 'PORT', 'UPTIME', 'RESTARTS', 'LAST EXIT'],
    ...processes.map((process) => [
      process.name,
      process.paused ? 'paused' : process.outcome === 'done' ? 'done' : process.state,
      process.ready ? 'yes' : 'no',
      String(process.pid ?? '-'),
      portsText(process),
      process.uptimeMs === null ? '-' : uptimeText(process.uptimeMs),
      String(process.restarts),
      process.exit === null ? '-' : describeExit(process.exit),
    ]),
  ]);
}

/** Shows where the process listens, or its PORT if the system does not tell. */
function portsText({ pid, port, listening }: ProcessStatus): string {
  if (listening === undefined) return String((pid === null ? null : port) ?? '-');
  const shown = listening
    .slice(0, portsShownMax)
    .map(({ host, port }) => (host === 'localhost' ? port : `${host}:${port}`));
  return [...shown, ...(listening.length > portsShownMax ? ['…'] : [])].join() || '-';
}

function serviceTable({ services = [] }: RunStatus): string[] {
  const rows = services.map(({ name, address, isUp, error }) => [
    name,
    isUp ? 'up' : 'down',
    address || '-',
    error ?? '-',
  ]);
  return rows.length === 0 ? [] : tableLines([['SERVICE', 'STATE', 'ADDRESS', 'ERROR'], ...rows]);
}

/** Formats a duration, as in `4s`, `3m4s`, `2h3m` or `5d2h`. */
function uptimeText(uptimeMs: number): string {
  const seconds = Math.floor(uptimeMs / 1000);
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3_600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const;
  const first = parts.findIndex(([count]) => count > 0);
  return first < 0
    ? '0s'
    : parts
        .slice(first, first + 2)
        .map(([count, unit]) => `${count}${unit}`)
        .join('');
}

const columns = [
  'NAME',
  'ROLE',
  'TERM',
  'LEADER',
  'RAFT',
  'APPLIED',
  'LAG',
  'COMMITS/S',
  'DB',
  'IN USE',
  'SYNC P99',
  'HEALTH',
  'VERSION',
  'CLIENTS',
] as const;

function declaredLines({ processes, clusters = [] }: Observation): string[] {
  const members = processes.filter(isMember).filter((process) => !isEtcd(process));
  if (members.length === 0) return [];
  const rows = members.map(({ name, state, member: { role, term, clusterId } }) => [
    name,
    state === 'running' || state === 'stopping' ? (role ?? '-') : state,
    text(term, String),
    clusters.find((cluster) => cluster.name === clusterId)?.leader ?? '-',
    clusterId ?? '-',
  ]);
  return [
    ...tableLines([['NAME', 'ROLE', 'TERM', 'LEADER', 'CLUSTER'], ...rows]),
    ...clusters.flatMap(({ rivals }) => (rivals.length === 0 ? [] : [rivalsText(rivals)])),
    ...members.flatMap(({ name, state, member: { clientError } }) =>
      clientError === null || state !== 'running' ? [] : [`${name}: ${clientError}`],
    ),
  ];
}

export function etcdLines(observation: Observation): string[] {
  const { processes } = observation;
  const etcds = processes.filter(isEtcd);
  if (etcds.length === 0) return [];
  const names = new Map(processes.map(({ name, member }) => [member?.memberId ?? '', name]));
  return [
    ...tableLines([
      columns,
      ...etcds.map((process) => memberRow(process, withCurrentLag(process.member, observation), names)),
    ]),
    ...alarmWarnings(observation),
    ...etcds.flatMap(silenceOf),
    ...slowStopNotes(observation),
    ...removedMembers(observation).map((name) => `${name} has been removed from its cluster`),
    ...processes.flatMap(({ name, state, proxy }) =>
      proxy === undefined ? [] : [`${name}: a proxy at ${proxy}, ${state}`],
    ),
  ];
}

function memberRow(
  { name, state, remote }: ProcessFacts,
  member: MemberFacts,
  names: ReadonlyMap<string, string>,
): readonly string[] {
  const { role, term, leader, raftIndex, appliedIndex, lag, commitsPerSecond, dbBytes, dbInUseBytes } = member;
  const isUp = state === 'running' || state === 'stopping';
  return [
    name,
    isUp ? (role ?? '-') : remote === undefined ? state : 'no answer',
    text(term, String),
    text(leader === '0' ? null : leader, (id) => names.get(id) ?? id),
    text(raftIndex, String),
    text(appliedIndex, String),
    text(lag.at(-1) ?? null, String),
    text(commitsPerSecond, countText),
    text(dbBytes, bytesText),
    text(dbInUseBytes, bytesText),
    text(member.syncP99Ms, latencyText),
    text(isUp ? member.healthMs : null, latencyText),
    text(member.version, String),
    member.clientUrl,
  ];
}

/** Explains why columns are empty if a member does not respond. */
function silenceOf({ name, state, member, remote }: Member): string[] {
  if (member.clientError === null || (state !== 'running' && remote === undefined)) return [];
  const { source, clientUrl, clientError, raftIndex } = member;
  if (clientError === leaderless) return [`${name} answers no reads at ${clientUrl}: ${clientError}`];
  if (source === 'admin' || remote !== undefined) return [`${name} does not answer at ${clientUrl}: ${clientError}`];
  const known = raftIndex === null ? 'only its log is known' : 'only its log and metrics are known';
  return [`${name} does not report its status at ${clientUrl}, so ${known}: ${clientError}`];
}

function text<T>(value: T | null, show: (value: T) => string): string {
  return value === null ? '-' : show(value);
}
