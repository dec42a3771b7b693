/** `clusterctl run` is goreman's remote control, and foreman's one-off command. goreman's words are never taken for a command. */
import { askSupervisor } from '../../supervisor/control/client.ts';
import { controlCommands, type ProcessStatus } from '../../supervisor/control/protocol.ts';
import { parseFormation } from '../../supervisor/formation.ts';
import { defineCommand } from '../command.ts';
import { failed, misused } from '../complain.ts';
import { oneOf } from '../completion/wanted.ts';
import { findSupervisor, findSupervisorToShow } from '../control-target.ts';
import { switchFlag, type Values } from '../flags.ts';
import { printResult } from '../output.ts';
import { deadlineFlags, fileFlags, outputFlags, processFlags, targetFlags } from '../shared-flags.ts';
import { faultLines } from './status.ts';

/** goreman's words after `run`, and two of our own. Any other word begins a command line of the user. */
export const remoteWords = ['list', 'status', 'start', 'stop', 'restart', 'stop-all', 'restart-all', 'reload', 'scale'];
const needNames = ['start', 'stop', 'restart'];

const ownFlags = {
  ...targetFlags,
  rolling: switchFlag('For restart: one process after the other'),
  tty: switchFlag('For restart: give the process a terminal'),
  ...deadlineFlags,
  ...outputFlags,
  ...fileFlags,
  etcd: processFlags.etcd,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Control a run from another terminal, or run one command',
  usage: 'WORD [NAME…]',
  example: 'clusterctl run restart web',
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
    if (word === 'scale') return scale(names, flags);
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
  const rolls = isRolling(word, flags);
  // `list` is the only word without a request of its own. It prints part of a status.
  const request = rolls ? 'rolling-restart' : (controlCommands.find((one) => one === word) ?? 'status');
  if (needNames.includes(request) && names.length === 0) return misused(`run ${word} needs the names of processes`);
  if (flags.tty && request !== 'restart')
    return misused(`--tty is for run restart NAME, not for run ${word}${rolls ? ' --rolling' : ''}`);
  const target = await (request === 'status' ? findSupervisorToShow : findSupervisor)(flags);
  if (!target.ok) return failed(target.error);
  const { address, status } = target.value;
  if (word === 'list') {
    const processes = status.processes.map((one) => one.name);
    return printResult(flags, { version: 1, processes }, processes);
  }
  if (request === 'status')
    return printResult(flags, status, [...status.processes.map(goremanLine), ...faultLines(status)]);
  const more = {
    ...(rolls && flags.deadline !== null && { timeoutMs: flags.deadline }),
    ...(flags.tty && { tty: true }),
  };
  const reply = await askSupervisor(address, { command: request, names, ...more });
  if (reply === null) return failed(`the supervisor (process ${status.pid}) ended without an answer`);
  return reply.ok ? printResult(flags, reply.status, []) : failed(reply.error);
}

/** Carries out `run scale web=3 worker=0`. */
async function scale(words: readonly string[], flags: OwnValues): Promise<number> {
  const example = 'as in clusterctl run scale web=3';
  if (words.length === 0) return misused(`run scale needs entries with their counts, ${example}`);
  if (flags.tty) return misused('--tty is for run restart NAME, not for run scale');
  const formation = parseFormation(words.join(','));
  if (!formation.ok) return misused(`run scale: ${formation.error}, ${example}`);
  if (/(?:^|,)\s*all\s*=/.test(words.join(',')))
    return misused(`run scale: name each entry instead of all, ${example}`);
  const target = await findSupervisor(flags);
  if (!target.ok) return failed(target.error);
  const { address, status } = target.value;
  const reply = await askSupervisor(address, { command: 'scale', counts: Object.fromEntries(formation.value.counts) });
  if (reply === null) return failed(`the supervisor (process ${status.pid}) ended without an answer`);
  if (reply.ok) return printResult(flags, reply.status, []);
  const isOld = reply.error === 'unknown command scale';
  return failed(isOld ? `the supervisor (process ${status.pid}) is too old to scale: start it again` : reply.error);
}

/** Returns a line as goreman prints it. Paused processes are marked, which goreman does not know. */
function goremanLine({ name, state, paused }: ProcessStatus): string {
  return `${state === 'stopped' ? ' ' : '*'}${name}${paused ? ' (paused)' : ''}`;
}
