/** Kills a process, optionally as a power failure, at once or before a file call. It stays down until the fault is healed. */

import { invariant } from '../../base/assert.ts';
import { flag, oneOf, orElse } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { messageOf } from '../../base/thrown.ts';
import { hasDataFolder } from '../../supervisor/participant.ts';
import { aimSteps, fileCallsOf } from '../disk/aim-steps.ts';
import { aimField, aimFlags, aimWords, parseAim, parseChoice } from '../disk/aim-words.ts';
import { needsTracer } from '../disk/report.ts';
import { tearWal } from '../etcd/member-files.ts';
import { aimText, type FileAim, keptPages } from '../model/file-call.ts';
import {
  alike,
  type CommandOn,
  defineProcessFault,
  planOn,
  type Timed,
  type Traits,
  type Verb,
} from '../model/kind.ts';
import {
  type Applied,
  type Outcome,
  ownMember,
  type PowerLoss,
  type ProcessTools,
  success,
  watchEnd,
} from '../model/tools.ts';
import { flagWords, forceDiskFlag, formatMs, targetField, whom, withTarget } from '../model/words.ts';

interface KillCommand extends CommandOn<'kill'>, PowerLoss {
  /** What the process has written but not synced is lost. */
  readonly losesUnsynced: boolean;
  /** The log ends with a part of a record, as if the power had failed in the middle of a write. */
  readonly tearsWal: boolean;
  /** The kill waits for this file call. */
  readonly before?: FileAim | undefined;
  /** The data folder may be outside the state folder. */
  readonly isForced?: boolean | undefined;
}

const common: Verb<KillCommand> & Traits<KillCommand, ProcessTools> = {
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
    keep: {
      takes: 'value',
      valueName: 'PAGES',
      summary: 'Keep the first or the later unsynced pages of each file',
      values: keptPages,
    },
    ...aimFlags,
    force: forceDiskFlag,
  },
  lasts: true,
  fields: {
    target: targetField,
    losesUnsynced: flag,
    tearsWal: flag,
    isStrict: orElse(flag, undefined),
    keeps: orElse(oneOf(keptPages), undefined),
    before: orElse(aimField, undefined),
    isForced: orElse(flag, undefined),
  },
  parse(words) {
    const before = parseAim(words);
    if (!before.ok) return before;
    const keeps = parseChoice(words, 'keep', keptPages);
    if (!keeps.ok) return keeps;
    const parsed = withTarget(words, whom, {
      type: 'kill' as const,
      losesUnsynced: words.flags.has('lose-unsynced'),
      tearsWal: words.flags.has('tear-wal'),
      ...(words.flags.has('strict') && { isStrict: true }),
      ...(keeps.value && { keeps: keeps.value }),
      ...(before.value && { before: before.value }),
      ...(words.flags.has('force') && { isForced: true }),
    });
    const checked = parsed.ok ? checkFlags(parsed.value) : parsed;
    return checked.ok ? parsed : checked;
  },
  checkTogether: checkFlags,
  format: ({ target, losesUnsynced, tearsWal, isStrict = false, keeps = null, before, isForced = false }) => [
    target,
    ...flagWords({
      'lose-unsynced': losesUnsynced,
      'tear-wal': tearsWal,
      strict: isStrict,
      keep: keeps,
      force: isForced,
    }),
    ...(before === undefined ? [] : aimWords(before)),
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
      requires: ['uncontained', 'data', 'traceable', 'unshared', 'fsync'],
    },
    {
      flag: '--lose-unsynced',
      isSet: ({ losesUnsynced, isForced }) => losesUnsynced && !isForced,
      requires: ['disposable'],
    },
    { flag: '--before', isSet: ({ before }) => before !== undefined, requires: ['uncontained', 'data', 'traceable'] },
    { flag: '--tear-wal', isSet: ({ tearsWal }) => tearsWal, requires: ['generated'] },
  ],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode refuse`, process: `stop ${target}` }),
  worksRemotely: true,
  leaves: ({ target }) => ({ processes: [target], adjective: 'down' }),
  takesData: ({ losesUnsynced }) => losesUnsynced,
  plan(command, resolver) {
    const { target, losesUnsynced, tearsWal, keeps, before } = command;
    const found = resolver.process(target);
    if (!found.ok) return found;
    const { name, state } = found.value;
    const isTraced = hasDataFolder(found.value);
    if (!isTraced && (before || keeps)) return err(needsTracer(before ? '--before' : '--keep', name));
    if (state !== 'running' && !(isTraced && worksWithoutProcess(command, state))) return err(`${name} is not running`);
    const except = keeps === undefined ? '' : ` except the ${keeps === 'first' ? 'first page' : 'later pages'}`;
    const loses = losesUnsynced ? `, loses what it had not synced${except}` : '';
    const tears = tearsWal ? ', leaves an unfinished record in its log' : '';
    const when = before === undefined ? '' : `${aimText(before)}, `;
    // The duration of the fault follows this text.
    const harm = loses + tears === '' ? '' : `${loses}${tears},`;
    return ok(planOn(name, command, `${when}${name} is killed (SIGKILL)${harm} and stays down`));
  },
  admit(plan, tools, active) {
    const { target, losesUnsynced, before, isForced = false } = plan.command;
    if (before !== undefined && alike(plan, active).some((other) => other.before !== undefined))
      return err(`another kill is aimed at a file call of ${target}: heal it first`);
    const traced = before === undefined ? success : fileCallsOf(target, tools);
    if (!traced.ok) return traced;
    if (!losesUnsynced) return success;
    const disk = tools.diskOf(target);
    return disk.ok ? disk.value.admitDamage(isForced) : disk;
  },
};

/** Waits for the call of `--before`, and then sets off the same command without it. */
const aimedKill = defineProcessFault<KillCommand>({
  ...common,
  isArmed: true,
  defers: true,
  setsOff({ before, forMs, ...command }: KillCommand & Timed) {
    const time = flagWords({ for: forMs !== undefined && formatMs(forMs) });
    return ['kill', ...common.format(command), ...time].map(shellWord).join(' ');
  },
  bringsBack: ({ before }) => before?.during === 'stop' || before?.during === 'recovery',
  steps({ command: { target, before } }, tools) {
    invariant(before !== undefined, 'an aimed kill has an aim');
    return aimSteps(target, before, tools);
  },
});

export const kill = defineProcessFault<KillCommand>({
  ...common,
  variantFor: ({ before }) => (before === undefined ? undefined : aimedKill),
  onProcess: 'silences',
  ends: 'abruptly',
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

/** Unsynced writes outlive a process that has exited, and a process that is stopping still makes file calls. */
function worksWithoutProcess({ losesUnsynced, before }: KillCommand, state: 'stopped' | 'changing'): boolean {
  return before === undefined ? losesUnsynced || state === 'changing' : before.during === 'start';
}

function checkFlags({ losesUnsynced, isStrict, keeps, isForced }: KillCommand): Outcome {
  if (losesUnsynced || !(isStrict || keeps || isForced)) return success;
  return err(`${isStrict ? '--strict' : keeps ? '--keep' : '--force'} needs --lose-unsynced`);
}

async function cutPower({ target, isStrict, keeps }: KillCommand, tools: ProcessTools): Promise<Applied> {
  const disk = tools.diskOf(target);
  return disk.ok ? disk.value.cutPower({ isStrict, keeps }) : disk;
}
