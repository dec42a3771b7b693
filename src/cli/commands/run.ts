/** `clusterctl run` is goreman's remote control, and foreman's one-off command. goreman's words are never taken for a command. */

import { controlCommands, type ProcessStatus } from '../../supervisor/control/protocol.ts';
import { defineCommand } from '../command-line/command.ts';
import { described, type Values } from '../command-line/flags.ts';
import { fileFlags, outputFlags, processFlags, targetFlags } from '../command-line/shared-flags.ts';
import { oneOf } from '../completion/wanted.ts';
import { changeRun, restartFlags, restartProcesses, scaleEntries } from '../control/change-run.ts';
import { findSupervisorToShow } from '../control/control-target.ts';
import { failed, misused } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { faultLines } from './status.ts';

/** goreman's words after `run`, and two of our own. Any other word begins a command line of the user. */
export const remoteWords = ['list', 'status', 'start', 'stop', 'restart', 'stop-all', 'restart-all', 'reload', 'scale'];
const needNames = ['start', 'stop', 'restart'];

const ownFlags = {
  ...targetFlags,
  ...restartFlags,
  ...outputFlags,
  ...fileFlags,
  ...described(fileFlags, {
    procfile: 'Choose the run of this Procfile, or its environment',
    members: targetFlags.members.summary,
  }),
  ...described(restartFlags, { deadline: 'With --rolling: give up if not ready after this time' }),
  etcd: processFlags.etcd,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Control a run from another terminal, or run one command',
  usage: 'WORD [NAME…]',
  example: 'clusterctl run stop web',
  operands: [oneOf(...remoteWords), { type: 'processes' }],
  flags: ownFlags,
  isVerbatim: (word) => !remoteWords.includes(word),
  complete: ([word], current) =>
    word === undefined || needNames.includes(word) || current.startsWith('-')
      ? null
      : { type: 'candidates', candidates: [] },
  ignores([word], flags) {
    if (word === undefined) return null;
    if (!remoteWords.includes(word))
      return {
        form: 'run CMD',
        flags: ['control-tcp', 'control-token-file', 'rolling', 'tty', 'deadline', 'json', 'output'],
      };
    const ofRolling = isRolling(word, flags) ? [] : (['rolling', 'deadline'] as const);
    return { form: `run ${word}`, flags: ['config', 'env', 'env-rules', 'etcd', ...ofRolling] };
  },
  async run({ words, flags }) {
    const [word, ...names] = words;
    if (word === undefined) return misused(`run needs one of ${remoteWords.join(', ')}, or a command`);
    return remoteWords.includes(word)
      ? remote(word, names, flags)
      : (await import('./exec.ts')).exec(words, flags, remoteWords);
  },
});

function isRolling(word: string, { rolling }: OwnValues): boolean {
  return rolling && (word === 'restart' || word === 'restart-all');
}

/** Carries out `run WORD NAMES…` and prints what goreman prints. */
async function remote(word: string, names: readonly string[], flags: OwnValues): Promise<number> {
  if (word === 'restart' || isRolling(word, flags)) return restartProcesses(`run ${word}`, names, flags);
  if (needNames.includes(word) && names.length === 0)
    return misused(`run ${word} needs the names of processes: clusterctl status lists them`);
  if (flags.tty) return misused(`--tty cannot be used with run ${word}: use clusterctl restart --tty NAME`);
  if (word === 'scale') return scaleEntries('run scale', names, flags);
  // `list` is the only word without a request of its own. `list` prints part of a status.
  const command = controlCommands.find((one) => one === word) ?? 'status';
  if (command !== 'status') return changeRun({ command, names }, flags);
  const target = await findSupervisorToShow(flags, 'any');
  if (!target.ok) return failed(target.error);
  const { status } = target.value;
  if (word === 'status')
    return printResult(flags, status, [...status.processes.map(goremanLine), ...faultLines(status)]);
  const processes = status.processes.map((one) => one.name);
  return printResult(flags, { version: 1, processes }, processes);
}

/** Returns a line as goreman prints it. Paused processes are marked, which goreman does not know. */
function goremanLine({ name, state, paused }: ProcessStatus): string {
  return `${state === 'stopped' ? ' ' : '*'}${name}${paused ? ' (paused)' : ''}`;
}
