/** Plans faults on one process or member. Pure. */

import { err, ok, type Result } from '../base/result.ts';
import type { AdminClockRule } from '../etcd/admin-protocol.ts';
import type { DiskRule, FaultCommand, Target } from './command.ts';
import type { FaultEffect, UntimedPlan } from './effects.ts';
import type { TargetResolver } from './target-resolver.ts';
import { formatMs, formatShare } from './words.ts';

const processTexts = {
  kill: 'is killed (SIGKILL) and stays down',
  stop: 'is stopped',
  restart: 'is restarted',
  pause: 'is paused (SIGSTOP)',
} as const;

export function planProcess(
  type: 'stop' | 'restart' | 'pause',
  target: Target,
  resolver: TargetResolver,
): Result<UntimedPlan, string> {
  const found = resolver.process(target);
  if (!found.ok) return found;
  const { name, state, paused } = found.value;
  if (state !== 'running' && type !== 'restart') return err(`${name} does not run`);
  if (paused && type === 'pause') return err(`${name} is paused already`);
  return ok(planOne(name, type, processTexts[type], { type, name }));
}

export function planKill(
  { target, losesUnsynced, tearsWal }: Extract<FaultCommand, { type: 'kill' }>,
  resolver: TargetResolver,
): Result<UntimedPlan, string> {
  const found = losesUnsynced || tearsWal ? resolver.member(target) : resolver.process(target);
  if (!found.ok) return found;
  const { name, state } = found.value;
  if (state !== 'running') return err(`${name} does not run`);
  const flags = `${losesUnsynced ? ' --lose-unsynced' : ''}${tearsWal ? ' --tear-wal' : ''}`;
  const losses = [
    ...(losesUnsynced ? ['loses what it had not synced'] : []),
    ...(tearsWal ? ['leaves an unfinished record in its log'] : []),
  ];
  const text = [processTexts.kill, ...losses].join(', ');
  return ok(planOne(name, 'kill', text, { type: 'kill', name, losesUnsynced, tearsWal }, flags));
}

export function planDisk(target: Target, rule: DiskRule, resolver: TargetResolver): Result<UntimedPlan, string> {
  const found = resolver.member(target);
  if (!found.ok) return found;
  const { name } = found.value;
  const { slowMs, error, isFull } = rule;
  const slow = slowMs > 0 ? [`take ${formatMs(slowMs)} longer`] : [];
  const fail = error === null ? [] : [`fail with ${error}`];
  const syncs = [...slow, ...fail].join(' and ');
  const parts = [
    ...(syncs === '' ? [] : [`syncs of ${name} ${syncs}`]),
    ...(isFull ? [`the disk of ${name} is full`] : []),
  ];
  const flags = `${slowMs > 0 ? ` --slow ${formatMs(slowMs)}` : ''}${error === null ? '' : ` --fail ${error}`}${isFull ? ' --full' : ''}`;
  return ok({
    command: `disk${flags} ${name}`,
    text: parts.join(', and '),
    targets: [name],
    effect: { type: 'disk', name, rule },
  });
}

export function planClock(target: Target, rule: AdminClockRule, resolver: TargetResolver): Result<UntimedPlan, string> {
  const found = resolver.member(target);
  if (!found.ok) return found;
  const { name } = found.value;
  const { jumpMs, strobeMs, rate } = rule;
  const ms = jumpMs + strobeMs; // one of them is 0
  const by = formatMs(Math.abs(ms));
  const drift = formatShare(Math.abs(rate - 1));
  const [flag, text] =
    rate !== 1
      ? [`--drift ${rate < 1 ? '-' : ''}${drift}`, `is ${drift} too ${rate < 1 ? 'slow' : 'fast'}`]
      : strobeMs !== 0
        ? [`--strobe ${ms < 0 ? '-' : ''}${by}`, `jumps by ${by} back and forth`]
        : [`--jump ${ms < 0 ? '-' : ''}${by}`, `is ${by} ${ms < 0 ? 'behind' : 'ahead'}`];
  return ok({
    command: `clock ${flag} ${name}`,
    text: `the clock of ${name} ${text}`,
    targets: [name],
    effect: { type: 'clock', name, rule },
  });
}

function planOne(name: string, verb: string, text: string, effect: FaultEffect, flags = ''): UntimedPlan {
  return { command: `${verb} ${name}${flags}`, text: `${name} ${text}`, targets: [name], effect };
}
