/** Makes the disk of a process slow, failing or full. The process may exit when it cannot write or sync. */
import { flag, numberFrom, object, oneOf, orElse, orNull, where } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { hasDataFolder } from '../../supervisor/participant.ts';
import { needsTracer } from '../disk/report.ts';
import { alike, type CommandOn, defineProcessFault, type Plan, planOn } from '../model/kind.ts';
import { type DiskRule, failsCalls, findProcess, type Outcome, type ProcessTools, success } from '../model/tools.ts';
import {
  delayMaxMs,
  flagValue,
  flagWords,
  forceDiskFlag,
  formatMs,
  milliseconds,
  only,
  targetField,
} from '../model/words.ts';

interface DiskCommand extends CommandOn<'disk'> {
  readonly rule: DiskRule;
  /** The data folder may be outside the state folder. */
  readonly isForced?: boolean | undefined;
}

const errors = ['EIO', 'ENOSPC', 'EDQUOT', 'EROFS'];
const shortNeedsFull = '--short needs --full';

export const disk = defineProcessFault<DiskCommand>({
  type: 'disk',
  usage: 'disk NAME FLAG',
  summary: 'Make the disk slow, failing or full',
  example: 'disk leader --slow 200ms',
  operands: 'targets',
  takesAll: true,
  flags: {
    slow: { takes: 'value', valueName: 'TIME', summary: 'Each sync takes this much longer' },
    fail: { takes: 'value', valueName: 'ERROR', summary: 'Syncs fail with this error', values: errors },
    full: { summary: 'Writes fail: no space' },
    short: { summary: 'With --full: the first such write is short' },
    force: forceDiskFlag,
  },
  lasts: true,
  fields: {
    target: targetField,
    isForced: orElse(flag, undefined),
    rule: where(
      object({
        slowMs: numberFrom(0, delayMaxMs),
        error: orNull(oneOf(errors)),
        isFull: flag,
        writesShort: orElse(flag, undefined),
      }),
      (rule) => rule.slowMs > 0 || isFatal({ rule }),
      'at least one of slowMs, error and isFull to be set',
    ),
  },
  checkTogether: ({ rule }) => (rule.writesShort && !rule.isFull ? err(shortNeedsFull) : success),
  parse(words) {
    const target = only(words.operands, 'process name, as in disk --slow 200ms leader');
    if (!target.ok) return target;
    const [slow, error, isFull] = [flagValue(words, 'slow'), flagValue(words, 'fail'), words.flags.has('full')];
    if (words.flags.has('short') && !isFull) return err(shortNeedsFull);
    if (slow === null && error === null && !isFull) {
      return err('missing flag: expected --slow 200ms, --fail EIO or --full');
    }
    const slowMs = slow === null ? 0 : milliseconds(slow);
    if (slowMs === null || (slow !== null && slowMs === 0)) {
      return err(`--slow ${slow}: expected a time such as 200ms, of ${formatMs(delayMaxMs)} at most`);
    }
    if (error !== null && !errors.includes(error)) return err(`--fail ${error}: expected one of ${errors.join(', ')}`);
    return ok({
      type: 'disk',
      target: target.value,
      rule: { slowMs, error, isFull, ...(words.flags.has('short') && { writesShort: true }) },
      ...(words.flags.has('force') && { isForced: true }),
    });
  },
  format: ({ target, rule: { slowMs, error, isFull, writesShort = false }, isForced = false }) => [
    ...flagWords({
      slow: slowMs > 0 && formatMs(slowMs),
      fail: error,
      full: isFull,
      short: writesShort,
      force: isForced,
    }),
    target,
  ],
  samples: [
    // With syncs near the election timeout, bundled members lose leases that real ones keep.
    [2, 'all --slow 300ms', 'the disks of all members are slow'],
    [3, 'MEMBER --slow 500ms', 'the disk of MEMBER is slow'],
    [3, 'MEMBER --full', 'the disk of MEMBER is full'],
  ],
  dataSamples: [
    [2, 'PROCESS --fail EIO', 'the syncs of PROCESS fail'],
    [2, 'PROCESS --full', 'the disk of PROCESS is full'],
    [2, 'PROCESS --full --short', 'the disk of PROCESS fills up during a write'],
    [3, 'PROCESS --slow 500ms', 'the disk of PROCESS is slow'],
    [3, 'all --fail EIO', 'all syncs fail'],
  ],
  harm: (command) => (isFatal(command) ? 'stops' : 'slows'),
  requires: [
    'uncontained',
    'data',
    'traceable',
    { flag: '--fail', isSet: ({ rule, isForced }) => rule.error !== null && !isForced, requires: ['disposable'] },
    { flag: '--full', isSet: ({ rule, isForced }) => rule.isFull && !isForced, requires: ['disposable'] },
  ],
  alternative: (target) => ({ supervised: `delay 200ms --member ${target}` }),
  plan(command, resolver) {
    const found = resolver.process(command.target);
    if (!found.ok) return found;
    const { name } = found.value;
    const { slowMs, error, isFull, writesShort } = command.rule;
    if (writesShort && !hasDataFolder(found.value)) return err(needsTracer('--short', name));
    const slow = slowMs > 0 ? [`take ${formatMs(slowMs)} longer`] : [];
    const syncs = [...slow, ...(error === null ? [] : [`fail with ${error}`])].join(' and ');
    const full = isFull ? [`the disk of ${name} is full${writesShort ? ' after a short write' : ''}`] : [];
    return ok(planOn(name, command, [...(syncs === '' ? [] : [`syncs of ${name} ${syncs}`]), ...full].join(', and ')));
  },
  admit({ command }, tools) {
    const found = tools.diskOf(command.target);
    if (!found.ok) return found;
    return isFatal(command) ? found.value.admitDamage(command.isForced === true) : success;
  },
  keepsDown: isFatal,
  explainsExit: ({ isHealed }, command) => !isHealed && isFatal(command),
  // A process that was stopped on purpose stays down.
  bringsBack: (command, { isWanted, wasEndedByFault }) => isFatal(command) && (isWanted || wasEndedByFault),
  isTiedToEtcd: true,
  // The effect needs a write, which may never come.
  effectTimeoutMs: 500,
  whyUnseen: 'nothing was written since',
  async watch({ command }, tools) {
    const found = tools.diskOf(command.target);
    return found.ok ? found.value.watchHits(command.rule) : () => false;
  },
  hint({ command: { target, rule } }, tools) {
    if (findProcess(target, tools)?.adminSocket !== null) return null;
    return `${target} has not ${rule.isFull ? 'needed more space' : 'synced anything'} in its data folder yet`;
  },
  apply: setDisk,
  lift: setDisk,
});

function isFatal({ rule }: Pick<DiskCommand, 'rule'>): boolean {
  return failsCalls(rule);
}

/** Combines the active faults of the disk. Delays add up, and the first error counts. */
async function setDisk(plan: Plan<DiskCommand>, tools: ProcessTools, active: readonly Plan[]): Promise<Outcome> {
  const rules = alike(plan, active).map(({ rule }) => rule);
  const together = (a: DiskRule, b: DiskRule) => ({
    slowMs: a.slowMs + b.slowMs,
    error: a.error ?? b.error,
    isFull: a.isFull || b.isFull,
    ...((a.writesShort || b.writesShort) && { writesShort: true }),
  });
  const found = tools.diskOf(plan.command.target);
  return found.ok ? found.value.setRule(rules.length === 0 ? null : rules.reduce(together)) : found;
}
