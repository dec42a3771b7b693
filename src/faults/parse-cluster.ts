/** Parses the words of changes to a cluster, which any etcd accepts. Pure. */
import { err, ok, type Result } from '../base/result.ts';
import { alarmNames, type FaultCommand } from './command.ts';
import { everyMinMs } from './limits.ts';
import { type Flags, flagValue, milliseconds, only, possibleFlags, type Words } from './words.ts';

export const replaceFlags: Flags = { learner: 'none', force: 'none' };
export const outdateFlags: Flags = { for: 'value' };
export const removeFlags: Flags = { force: 'none', for: 'value' };
export const alarmFlags: Flags = { nospace: 'none', corrupt: 'none', for: 'value' };
export const electionsFlags: Flags = { every: 'value', for: 'value' };

const whom = 'which member: its name, or leader, follower or random';

export function replaceCommand({ operands, flags }: Words): Result<FaultCommand, string> {
  const target = only(operands, whom);
  if (!target.ok) return target;
  return ok({
    type: 'replace',
    target: target.value,
    isLearnerFirst: flags.has('learner'),
    isForced: flags.has('force'),
  });
}

export function outdateCommand({ operands }: Words): Result<FaultCommand, string> {
  const target = only(operands, whom);
  return target.ok ? ok({ type: 'outdate', target: target.value }) : target;
}

export function removeCommand({ operands, flags }: Words): Result<FaultCommand, string> {
  const target = only(operands, whom);
  return target.ok ? ok({ type: 'remove', target: target.value, isForced: flags.has('force') }) : target;
}

export function defragCommand({ operands }: Words): Result<FaultCommand, string> {
  const target = only(operands, whom);
  return target.ok ? ok({ type: 'defrag', target: target.value }) : target;
}

export function alarmCommand({ operands, flags }: Words): Result<FaultCommand, string> {
  const target = only(operands, 'which member raises it, as in alarm --nospace leader');
  if (!target.ok) return target;
  const [alarm, another] = alarmNames.filter((name) => flags.has(name));
  if (alarm === undefined) return err(`say which alarm; ${possibleFlags(alarmFlags)}`);
  if (another !== undefined) return err(`--${alarm} and --${another} are two faults: inject one after the other`);
  return ok({ type: 'alarm', target: target.value, alarm });
}

/** Parses a command that is about the cluster as a whole. */
export function clusterCommand(type: 'compact' | 'rolling-restart', { operands }: Words): Result<FaultCommand, string> {
  return operands.length === 0 ? ok({ type }) : err('it takes no names');
}

const everyDefault = '1s';

export function electionsCommand(words: Words): Result<FaultCommand, string> {
  if (words.operands.length > 0) return err('it takes no names');
  const every = flagValue(words, 'every') ?? everyDefault;
  const everyMs = milliseconds(every);
  return everyMs === null || everyMs < everyMinMs
    ? err(`--every ${every}: expected a time such as 2s, of ${everyMinMs} ms at least`)
    : ok({ type: 'elections', everyMs });
}
