/** Parses the words of faults on one member: its process, disk, clock, data and place in the cluster. Pure. */
import { err, ok, type Result } from '../base/result.ts';
import { damages, type FaultCommand } from './command.ts';
import { delayMaxMs, diskErrors, driftMax, jumpMaxMs } from './limits.ts';
import {
  type Flags,
  flagValue,
  formatMs,
  milliseconds,
  only,
  possibleFlags,
  signedMilliseconds,
  type Words,
} from './words.ts';

export const killFlags: Flags = { 'lose-unsynced': 'none', 'tear-wal': 'none', for: 'value' };
export const diskFlags: Flags = { slow: 'value', fail: 'value', full: 'none', for: 'value' };
export const clockFlags: Flags = { jump: 'value', strobe: 'value', drift: 'value', for: 'value' };
export const damageFlags: Flags = {
  ...Object.fromEntries(damages.map((what) => [what, 'none'])),
  force: 'none',
  for: 'value',
};

const whom = 'whom: the name of a process, or leader, follower or random';

export function killCommand({ operands, flags }: Words): Result<FaultCommand, string> {
  const target = only(operands, whom);
  if (!target.ok) return target;
  return ok({
    type: 'kill',
    target: target.value,
    losesUnsynced: flags.has('lose-unsynced'),
    tearsWal: flags.has('tear-wal'),
  });
}

/** Parses a command that takes nothing but the name of a process. */
export function processCommand<Type extends 'stop' | 'restart' | 'pause' | 'resume'>(
  type: Type,
  { operands }: Words,
): Result<{ readonly type: Type; readonly target: string }, string> {
  const target = only(operands, whom);
  return target.ok ? ok({ type, target: target.value }) : target;
}

export function diskCommand(words: Words): Result<FaultCommand, string> {
  const target = only(words.operands, 'whose disk, as in disk --slow 200ms leader');
  if (!target.ok) return target;
  const slow = flagValue(words, 'slow');
  const error = flagValue(words, 'fail');
  const isFull = words.flags.has('full');
  if (slow === null && error === null && !isFull) {
    return err('say what is wrong with the disk: --slow 200ms, --fail EIO or --full');
  }
  const slowMs = slow === null ? 0 : milliseconds(slow);
  if (slowMs === null || (slow !== null && slowMs === 0)) {
    return err(`--slow ${slow}: expected a time such as 200ms, of ${formatMs(delayMaxMs)} at most`);
  }
  if (error !== null && !diskErrors.some((one) => one === error)) {
    return err(`--fail ${error}: syncs can fail with ${diskErrors.join(', ')}`);
  }
  return ok({ type: 'disk', target: target.value, rule: { slowMs, error, isFull } });
}

export function clockCommand(words: Words): Result<FaultCommand, string> {
  const target = only(words.operands, 'whose clock, as in clock --jump 1h leader');
  if (!target.ok) return target;
  const given = ['jump', 'strobe', 'drift'].filter((name) => words.flags.has(name));
  const [what, another] = given;
  if (what === undefined) return err('say what is wrong with the clock: --jump 1h, --strobe 1h or --drift 10%');
  if (another !== undefined) return err(`--${what} and --${another} are two faults: inject one after the other`);
  const value = flagValue(words, what) ?? '';
  if (what === 'drift') {
    const [, digits] = /^([+-]?\d{1,2}(?:\.\d{1,4})?)%?$/.exec(value) ?? [];
    const drift = Number(digits) / 100;
    return Math.abs(drift) > 0 && Math.abs(drift) <= driftMax
      ? ok({ type: 'clock', target: target.value, rule: { jumpMs: 0, strobeMs: 0, rate: 1 + drift } })
      : err(`--drift ${value}: expected how much too fast or slow, such as 10% or -10%, of ${driftMax * 100}% at most`);
  }
  const ms = signedMilliseconds(value);
  if (ms === null || ms === 0 || Math.abs(ms) > jumpMaxMs) {
    return err(`--${what} ${value}: expected how far, such as 1h or -1h, of ten years at most`);
  }
  const rule = what === 'jump' ? { jumpMs: ms, strobeMs: 0, rate: 1 } : { jumpMs: 0, strobeMs: ms, rate: 1 };
  return ok({ type: 'clock', target: target.value, rule });
}

export function damageCommand({ operands, flags }: Words): Result<FaultCommand, string> {
  const target = only(operands, 'whose data, as in damage --wal etcd2');
  if (!target.ok) return target;
  const [what, another] = damages.filter((name) => flags.has(name));
  if (what === undefined) return err(`say what to damage; ${possibleFlags(damageFlags)}`);
  if (another !== undefined) return err(`--${what} and --${another} are two faults: inject one after the other`);
  return ok({ type: 'damage', target: target.value, what, isForced: flags.has('force') });
}
