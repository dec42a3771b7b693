/** Opens the dashboard on the run of another process. Leaving the dashboard stops nothing. */
import { existsSync } from 'node:fs';
import { err, ok } from '../../base/result.ts';
import { connectDashboard, type DashboardConnection } from '../../supervisor/control/dashboard-client.ts';
import { readOrigins } from '../../supervisor/control/origin.ts';
import type { AnyRequest } from '../../supervisor/control/protocol.ts';
import { readUnfinished } from '../../supervisor/history/unfinished.ts';
import { withLeaveKey } from '../../ui/input/keymap.ts';
import { commandText, type DashboardSource, type LogHistory } from '../../ui/source.ts';
import type { ColourChoice } from '../command-line/shared-flags.ts';
import {
  askTarget,
  type ControlTarget,
  nearby,
  ofThisRelease,
  versionMismatch,
  wordsNaming,
} from '../control/control-target.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, failed } from '../output/complain.ts';
import { requestOf, resultOf } from './dashboard-actions.ts';
import { RunLoad } from './dashboard-load.ts';
import { type DashboardSettings, dashboardSettings } from './dashboard-settings.ts';
import { showDashboard } from './show-dashboard.ts';

/** A supervisor that sends nothing for this long is reported, because the dashboard would look alive with old facts. */
const silenceTimeoutMs = 3_000;

/** Resolves to the exit code when the user has left or the run has ended. */
export async function joinRun(target: ControlTarget, color: ColourChoice): Promise<number> {
  const connection = ofThisRelease(target).ok ? await connectDashboard(target.address) : err(versionMismatch(target));
  if (!connection.ok) return failed(`cannot open the dashboard: ${connection.error}`);
  try {
    const settings = await dashboardSettings(connection.value.setup.config, { tui: true, color });
    return settings.ok ? await show(target, connection.value, settings.value) : failed(settings.error);
  } finally {
    connection.value.close();
  }
}

async function show(
  target: ControlTarget,
  connection: DashboardConnection,
  settings: DashboardSettings,
): Promise<number> {
  const source = dashboardSource(target, connection);
  const command = (word: string) => commandText({ words: [word] }, source.named);
  const supervisor = `the supervisor (process ${target.status.pid})`;
  const logsHint = source.history === null ? '' : `; ${command('logs')} shows its output`;
  let closingMessage = `the run continues; ${command('stop')} ends it`;
  const code = await showDashboard(
    source,
    { ...settings, keymap: withLeaveKey(settings.keymap) },
    (dashboard, close) => {
      watchSilence(connection, (isSilent) =>
        dashboard.report(`${supervisor} ${isSilent ? 'is not responding: is it suspended?' : 'responds again'}`),
      );
      void connection.closed.then(async (reason) => {
        closingMessage = `${reason === 'ended' ? 'the run has ended' : `lost the connection to ${supervisor}`}${logsHint}`;
        await dashboard.lent?.catch(() => {});
        close(reason === 'ended' ? exitCode.ok : exitCode.failed);
      });
    },
  );
  complain(closingMessage);
  return code;
}

/** Calls `listener` repeatedly while no observation arrives, and once when observations arrive again. */
function watchSilence(connection: DashboardConnection, listener: (isSilent: boolean) => void): void {
  let previous = connection.observation();
  let wasSilent = false;
  const check = () => {
    const isSilent = connection.observation() === previous;
    if (isSilent || wasSilent) listener(isSilent);
    previous = connection.observation();
    wasSilent = isSilent;
  };
  // After this process was suspended itself, the timer fires before the socket is read.
  const timer = setInterval(() => setImmediate(check), silenceTimeoutMs);
  void connection.closed.then(() => clearInterval(timer));
}

function dashboardSource(target: ControlTarget, connection: DashboardConnection): DashboardSource {
  const { setup, observation, terminals, closed } = connection;
  const { status } = target;
  const ask = (request: AnyRequest) => askTarget(atCurrentSocket(target), request);
  return {
    title: nearby(status.source),
    named: wordsNaming(setup.source),
    isJoined: true,
    observation,
    // The supervisor observes for as long as the connection is open.
    subscribe: () => () => {},
    watchRaftLogs: connection.watchRaftLogs,
    history: status.history === null ? null : historyIn(status.history, connection),
    terminals,
    load: new RunLoad({
      ended: closed,
      writePrefix: setup.writePrefix,
      observation,
      async endpoints() {
        const reply = await ask({ command: 'status', names: [] });
        return reply.ok ? reply.status.processes : [];
      },
    }),
    async scanPorts(name) {
      const reply = await ask({ command: 'ports' });
      return reply.ok ? reply.status.processes.find((process) => process.name === name)?.listening : undefined;
    },
    async act(action) {
      const request = action.fault ? ok({ command: 'fault', fault: action.fault } as const) : requestOf(action.words);
      const reply = request.ok ? await ask(request.value) : request;
      if (!reply.ok) return reply;
      return reply.fault === undefined ? resultOf(reply.warnings ?? [], reply.notes ?? []) : ok(reply.fault.text);
    },
  };
}

/** A run whose folder is renamed gets another socket, and another checkout may take the old one. */
function atCurrentSocket(target: ControlTarget): ControlTarget {
  if (typeof target.address !== 'string') return target;
  const sockets = readOrigins().flatMap(({ pid, socket }) => (pid === target.status.pid ? socket : []));
  // The note of an ended run may have the same pid.
  const address = sockets.includes(target.address) ? undefined : sockets.find((socket) => existsSync(socket));
  return address === undefined ? target : { ...target, address };
}

function historyIn(folder: string, { observation }: DashboardConnection): LogHistory {
  const unfinishedOf = (name: string) =>
    readUnfinished(folder, name).map(({ block }) => ({ name, bytes: block.subarray(0, -1) }));
  return { folder, unfinished: () => observation().processes.flatMap(({ name }) => unfinishedOf(name)) };
}
