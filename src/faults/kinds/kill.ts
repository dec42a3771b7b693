/** Kills a process, with the losses of a power failure if they are asked for. It stays down until the fault is healed. */
import { flag } from '../../base/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { type CommandOn, defineProcessFault, planOn } from '../kind.ts';
import { tearWal } from '../member-files.ts';
import { ownMember, success, watchEnd } from '../tools.ts';
import { flagWords, targetField, whom, withTarget } from '../words.ts';

interface KillCommand extends CommandOn<'kill'> {
  /** What the member has written but not synced is lost. */
  readonly losesUnsynced: boolean;
  /** The log ends with a part of a record, as if the power had failed in the middle of a write. */
  readonly tearsWal: boolean;
}

export const kill = defineProcessFault<KillCommand>({
  type: 'kill',
  usage: 'kill NAME; with --lose-unsynced or --tear-wal as if the power had failed',
  operands: 'targets',
  takesAll: true,
  flags: {
    'lose-unsynced': { summary: 'Lose what was not synced' },
    'tear-wal': { summary: 'End the log with a part of a record' },
  },
  lasts: true,
  fields: { target: targetField, losesUnsynced: flag, tearsWal: flag },
  parse: (words) =>
    withTarget(words, whom, {
      type: 'kill',
      losesUnsynced: words.flags.has('lose-unsynced'),
      tearsWal: words.flags.has('tear-wal'),
    }),
  format: ({ target, losesUnsynced, tearsWal }) => [
    target,
    ...flagWords({ 'lose-unsynced': losesUnsynced, 'tear-wal': tearsWal }),
  ],
  memberOffers: (target) => [
    [
      `Power failure of ${target}: unsynced data are lost`,
      { type: 'kill', target, losesUnsynced: true, tearsWal: false },
    ],
    [`Power failure of ${target}: a torn log`, { type: 'kill', target, losesUnsynced: false, tearsWal: true }],
  ],
  samples: [
    [1, 'PROCESS', 'PROCESS is killed'],
    [2, 'all', 'all are killed at once'],
    [3, 'MEMBER --lose-unsynced', 'MEMBER loses power'],
    [3, 'MEMBER --tear-wal', 'MEMBER loses power during a write'],
  ],
  requires: [
    'process',
    { flag: '--lose-unsynced', isSet: ({ losesUnsynced }) => losesUnsynced, requires: ['bundled', 'fsync'] },
    { flag: '--tear-wal', isSet: ({ tearsWal }) => tearsWal, requires: ['generated'] },
  ],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode refuse`, process: `stop ${target}` }),
  worksRemotely: true,
  plan(command, resolver) {
    const { target, losesUnsynced, tearsWal } = command;
    const found = resolver.running(target);
    if (!found.ok) return found;
    const { name } = found.value;
    const loses = losesUnsynced ? ', loses what it had not synced' : '';
    const tears = tearsWal ? ', leaves an unfinished record in its log' : '';
    return ok(planOn(name, command, `${name} is killed (SIGKILL) and stays down${loses}${tears}`));
  },
  onProcess: 'silences',
  keepsDown: () => true,
  // A member may exit by itself when it loses power.
  explainsExit: ({ isMember, isHealed }) => isMember && !isHealed,
  isUndone: (hasStarted) => hasStarted,
  watch: async ({ command }, tools) => watchEnd(command.target, tools),
  async apply({ command: { target, losesUnsynced, tearsWal } }, tools) {
    const { processes, members } = tools;
    if (!losesUnsynced && !tearsWal) {
      void processes.kill(target);
      return success;
    }
    const lost = losesUnsynced ? await members.losePower(target) : ok(0);
    if (!lost.ok) return lost;
    await processes.kill(target);
    if (losesUnsynced) processes.note(target, `${lost.value} bytes were not synced, and are lost`);
    if (!tearsWal) return success;
    const torn = await tearWal(ownMember(target, tools).dataDir).catch((error) => err(messageOf(error)));
    return torn.ok ? success : err(`${target} is killed, but its log is whole: ${torn.error}`);
  },
});
