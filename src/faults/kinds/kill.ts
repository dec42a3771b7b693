/** Kills a process, optionally as a power failure. It stays down until the fault is healed. */
import { flag, orElse } from '../../base/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { hasDataFolder } from '../../supervisor/participant.ts';
import { type CommandOn, defineProcessFault, planOn } from '../kind.ts';
import { tearWal } from '../member-files.ts';
import { type Applied, type Outcome, ownMember, type ProcessTools, success, watchEnd } from '../tools.ts';
import { flagWords, forceDiskFlag, targetField, whom, withTarget } from '../words.ts';

interface KillCommand extends CommandOn<'kill'> {
  /** What the process has written but not synced is lost. */
  readonly losesUnsynced: boolean;
  /** The log ends with a part of a record, as if the power had failed in the middle of a write. */
  readonly tearsWal: boolean;
  /** A file that has replaced another without a sync ends up empty, as POSIX allows. */
  readonly isStrict?: boolean | undefined;
  /** The data folder may be outside the state folder. */
  readonly isForced?: boolean | undefined;
}

export const kill = defineProcessFault<KillCommand>({
  type: 'kill',
  usage: 'kill NAME',
  summary: 'Send SIGKILL, optionally as a power failure',
  example: 'kill leader --for 5s',
  operands: 'targets',
  takesAll: true,
  flags: {
    'lose-unsynced': { summary: 'Lose what was not synced' },
    'tear-wal': { summary: 'End the log with a part of a record' },
    strict: { summary: 'Also empty files that were replaced without a sync' },
    force: forceDiskFlag,
  },
  lasts: true,
  fields: {
    target: targetField,
    losesUnsynced: flag,
    tearsWal: flag,
    isStrict: orElse(flag, undefined),
    isForced: orElse(flag, undefined),
  },
  parse(words) {
    const parsed = withTarget(words, whom, {
      type: 'kill' as const,
      losesUnsynced: words.flags.has('lose-unsynced'),
      tearsWal: words.flags.has('tear-wal'),
      ...(words.flags.has('strict') && { isStrict: true }),
      ...(words.flags.has('force') && { isForced: true }),
    });
    const checked = parsed.ok ? checkFlags(parsed.value) : parsed;
    return checked.ok ? parsed : checked;
  },
  checkTogether: checkFlags,
  format: ({ target, losesUnsynced, tearsWal, isStrict = false, isForced = false }) => [
    target,
    ...flagWords({ 'lose-unsynced': losesUnsynced, 'tear-wal': tearsWal, strict: isStrict, force: isForced }),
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
  dataSamples: [
    [1, 'PROCESS --lose-unsynced', 'PROCESS loses power', 'disk PROCESS --fail EIO'],
    [1, 'all --lose-unsynced', 'all lose power at once', 'disk all --fail EIO'],
  ],
  requires: [
    'process',
    {
      flag: '--lose-unsynced',
      isSet: ({ losesUnsynced }) => losesUnsynced,
      requires: ['data', 'traceable', 'unshared', 'fsync'],
    },
    {
      flag: '--lose-unsynced',
      isSet: ({ losesUnsynced, isForced }) => losesUnsynced && !isForced,
      requires: ['disposable'],
    },
    { flag: '--tear-wal', isSet: ({ tearsWal }) => tearsWal, requires: ['generated'] },
  ],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode refuse`, process: `stop ${target}` }),
  worksRemotely: true,
  plan(command, resolver) {
    const { target, losesUnsynced, tearsWal } = command;
    const found = resolver.process(target);
    if (!found.ok) return found;
    const { name, state } = found.value;
    const isTraced = losesUnsynced && hasDataFolder(found.value);
    // Unsynced writes outlive a process that has exited, for example after a failed sync.
    if (state !== 'running' && !isTraced) return err(`${name} is not running`);
    const loses = losesUnsynced ? ', loses what it had not synced' : '';
    const tears = tearsWal ? ', leaves an unfinished record in its log' : '';
    return ok(planOn(name, command, `${name} is killed (SIGKILL) and stays down${loses}${tears}`));
  },
  admit({ command: { target, losesUnsynced, isForced = false } }, tools) {
    if (!losesUnsynced) return success;
    const disk = tools.diskOf(target);
    return disk.ok ? disk.value.admitDamage(isForced) : disk;
  },
  onProcess: 'silences',
  keepsDown: () => true,
  // A member may exit by itself when it loses power.
  explainsExit: ({ isMember, isHealed }) => isMember && !isHealed,
  isUndone: (hasStarted) => hasStarted,
  watch: async ({ command }, tools) => watchEnd(command.target, tools),
  async apply({ command }, tools) {
    const { target, losesUnsynced, tearsWal } = command;
    if (!losesUnsynced && !tearsWal) {
      void tools.processes.kill(target);
      return success;
    }
    const killed = losesUnsynced ? await cutPower(command, tools) : ok(await tools.processes.kill(target));
    if (!killed.ok || !tearsWal) return killed;
    const torn = await tearWal(ownMember(target, tools).dataDir).catch((error) => err(messageOf(error)));
    return torn.ok ? killed : err(`${target} was killed, but --tear-wal failed: ${torn.error}`);
  },
});

function checkFlags({ losesUnsynced, isStrict, isForced }: KillCommand): Outcome {
  if (losesUnsynced || !(isStrict || isForced)) return success;
  return err(`${isStrict ? '--strict' : '--force'} needs --lose-unsynced`);
}

async function cutPower({ target, isStrict = false }: KillCommand, tools: ProcessTools): Promise<Applied> {
  const disk = tools.diskOf(target);
  return disk.ok ? disk.value.cutPower(isStrict) : disk;
}
