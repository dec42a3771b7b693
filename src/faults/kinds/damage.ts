/**
 * Starts a member with damaged data. etcd refuses to run on most kinds of damage. So the fault has taken effect when
 * the member has exited by itself, or when it runs in spite of the damage. Undoing the fault puts the old data back,
 * unless the member has written more since.
 */

import { pollUntil } from '../../base/async/poll-until.ts';
import { flag, oneOf } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { dropFaultNote, readFaultNote, undoDamage } from '../../supervisor/etcd/fault-notes.ts';
import { checkWalInDataDir, type Damage, damage as damageFiles, damages } from '../etcd/member-files.ts';
import { alike, type CommandOn, defineEtcdFault, planOn } from '../model/kind.ts';
import { type FaultTools, ownMember, processCalled, type Steps, success } from '../model/tools.ts';
import { flagWords, oneFlagOf, only, targetField } from '../model/words.ts';
import { admitUnlessRemoved, forceFlag } from './replace.ts';

interface DamageCommand extends CommandOn<'damage'> {
  readonly what: Damage;
  readonly isForced: boolean;
}

const timeoutMs = 30_000;

const texts: Readonly<Record<Damage, string>> = {
  wal: 'finds a damaged record in its log',
  database: 'finds its database damaged',
  snapshot: 'lacks its newest snapshot file',
  wipe: 'has lost all of its data',
};

export const damage = defineEtcdFault<DamageCommand>({
  type: 'damage',
  usage: 'damage NAME FLAG',
  summary: 'Restart a member with damaged data',
  example: 'damage follower --wal',
  operands: 'targets',
  flags: {
    wal: { summary: 'A changed record in the log' },
    database: { summary: 'A database that cannot be opened' },
    snapshot: { summary: 'Without the newest snapshot file' },
    wipe: { summary: 'Without any data' },
    force: forceFlag,
  },
  lasts: true,
  fields: { target: targetField, what: oneOf(damages), isForced: flag },
  parse(words) {
    const target = only(words.operands, 'member name, as in damage --wal etcd2');
    if (!target.ok) return target;
    const what = oneFlagOf(words, damages, `missing damage type; ${words.possible}`);
    return what.ok
      ? ok({ type: 'damage', target: target.value, what: what.value, isForced: words.flags.has('force') })
      : what;
  },
  format: ({ target, what, isForced }) => [target, ...flagWords({ [what]: true, force: isForced })],
  memberOffers: (target) => [
    [`Damage the log of ${target}`, { type: 'damage', target, what: 'wal', isForced: false }],
    [`Damage the database of ${target}`, { type: 'damage', target, what: 'database', isForced: false }],
    [`Take away all data of ${target}`, { type: 'damage', target, what: 'wipe', isForced: false }],
  ],
  takesData: () => true,
  requires: ['generated'],
  plan(command, resolver) {
    const name = resolver.expendable(command.target, command.isForced);
    return name.ok ? ok(planOn(name.value, command, `${name.value} ${texts[command.what]}`)) : name;
  },
  admit(plan, tools, active) {
    // Data that are damaged twice could not be put back one fault at a time.
    if (alike(plan, active).length > 0)
      return err(`the data of ${plan.process} are damaged already: heal that fault first`);
    const { target, what } = plan.command;
    const admitted = admitUnlessRemoved(plan, tools, active);
    const hitsWal = what === 'wipe' || what === 'wal';
    return admitted.ok && hitsWal ? checkWalInDataDir(target, ownMember(target, tools).dataDir) : admitted;
  },
  keepsDown: () => true,
  // A member may need several starts until it is back in its cluster.
  explainsExit: ({ isMember }) => isMember,
  lastsUntilUndone: true,
  isUndone: (_, process) => process === undefined,
  steps: ({ command }, tools) => damaging(command, tools),
});

function damaging({ target, what }: DamageCommand, tools: FaultTools): Steps {
  const { processes } = tools;
  const process = () => processCalled(target, tools);
  let hasRun = false;
  return {
    async begin(signal) {
      const { dataDir } = ownMember(target, tools);
      await processes.kill(target);
      const damaged = await damageFiles(dataDir, what);
      if (!damaged.ok) return err(`${target}: ${damaged.error}`);
      const { starts } = process();
      const started = await processes.control('start', target);
      if (!started.ok) return started;
      const isDecided = () => {
        const { ready, state, starts: now } = process();
        return now > starts && (ready || state === 'stopped' || now > starts + 1);
      };
      const isSeen = await pollUntil(isDecided, { timeoutMs, signal });
      hasRun = process().ready;
      if (hasRun) processes.note(target, 'it runs in spite of the damage');
      return isSeen || signal.aborted
        ? success
        : err(`${target} neither became ready nor exited within ${timeoutMs / 1000} s: see clusterctl logs ${target}`);
    },
    async end() {
      const { dataDir } = ownMember(target, tools);
      if (hasRun || process().ready) {
        // The member has acknowledged entries on the basis of these data. If it has been removed since, another fault
        // needs the note.
        if (readFaultNote(dataDir)?.type === 'damaged') dropFaultNote(dataDir);
        return success;
      }
      await processes.kill(target);
      undoDamage(dataDir);
      return success;
    },
  };
}
