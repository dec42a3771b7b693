/** Converts the arguments of `Cluster` methods into typed fault commands. Pure. */
import type { Result } from '../base/result.ts';
import type { Timed } from '../faults/model/kind.ts';
import { type LinkChoice, type LinkSpec, parseLinks } from '../faults/model/link-words.ts';
import { parseMemory } from '../faults/model/words.ts';
import type { CommandOf, FaultCommand } from '../faults/table.ts';
import {
  type ClockTrouble,
  type ClusterChange,
  ClusterError,
  type DiskTrouble,
  type FaultOptions,
  type Forceable,
  type KillOptions,
  type LinkOptions,
  type MessageOptions,
  type PartitionOptions,
  type PartitionShape,
  type Shortage,
  type Target,
  type Time,
} from './api.ts';
import { milliseconds, signedMilliseconds } from './time.ts';

export function processFault(type: 'stop' | 'pause', target: Target, options: FaultOptions): FaultCommand {
  return { type, target, ...timed(options) };
}

export function killFault(target: Target, options: KillOptions): FaultCommand {
  const { loseUnsynced = false, tearWal = false, strict, keep, before } = options;
  return {
    type: 'kill',
    target,
    losesUnsynced: loseUnsynced,
    tearsWal: tearWal,
    ...(strict && { isStrict: strict }),
    ...(keep && { keeps: keep }),
    ...(before && { before: { ...before, nth: before.nth ?? 1 } }),
    ...timed(options),
  };
}

export function partitionFault(shape: PartitionShape, options: PartitionOptions): FaultCommand {
  const { mode = null, messages = null } = options;
  return { type: 'partition', partition: partitionOf(shape), mode, messages, ...flapping(options) };
}

function partitionOf(shape: PartitionShape): CommandOf<'partition'>['partition'] {
  if ('isolate' in shape) return { type: 'isolate', target: shape.isolate };
  if ('halves' in shape) return { type: 'halves', group: shape.halves === true ? null : shape.halves };
  if ('bridge' in shape) return { type: 'bridge', target: shape.bridge };
  if ('ring' in shape) return { type: 'ring' };
  if ('links' in shape) return { type: 'links', links: linksOf(shape.links) };
  const { leader } = shape;
  return { type: leader === 'outbound' || leader === 'inbound' ? `leader-${leader}` : leader };
}

export function offlineFault(targets: Target | readonly Target[], options: MessageOptions): FaultCommand {
  return { type: 'offline', targets: [targets].flat(), ...flapping(options) };
}

export function delayFault(by: Time, options: LinkOptions & { readonly jitter?: Time }): FaultCommand {
  const { jitter = 0, messages = null } = options;
  return {
    type: 'delay',
    links: linkChoice(options),
    delayMs: milliseconds(by, 'delay'),
    jitterMs: milliseconds(jitter, 'jitter'),
    messages,
    ...flapping(options),
  };
}

export function lossFault(share: number, options: LinkOptions): FaultCommand {
  const { messages = null } = options;
  return { type: 'loss', links: linkChoice(options), share, messages, ...flapping(options) };
}

export function rateFault(bytesPerSecond: number, options: LinkOptions): FaultCommand {
  const { messages = null } = options;
  return { type: 'rate', links: linkChoice(options), bytesPerSecond, messages, ...flapping(options) };
}

export function cutAfterFault(bytes: number, options: LinkOptions): FaultCommand {
  const { messages = null } = options;
  return { type: 'cut-after', links: linkChoice(options), bytes, messages, ...flapping(options) };
}

function linkChoice({ member, links }: LinkOptions): LinkChoice {
  if (member !== undefined && links !== undefined)
    throw new ClusterError('refused', 'member and links cannot be used together');
  if (member !== undefined) return { type: 'member', target: member };
  return links === undefined ? { type: 'all' } : { type: 'links', links: linksOf(links) };
}

export function diskFault(target: Target, trouble: DiskTrouble, options: FaultOptions): FaultCommand {
  const rule = {
    slowMs: 'slow' in trouble ? milliseconds(trouble.slow, 'slow') : 0,
    error: 'fail' in trouble ? trouble.fail : null,
    isFull: 'full' in trouble,
    ...('full' in trouble && trouble.short && { writesShort: true }),
  };
  return { type: 'disk', target, rule, ...timed(options) };
}

export function clockFault(target: Target, trouble: ClockTrouble, options: FaultOptions): FaultCommand {
  const rule = {
    jumpMs: 'jump' in trouble ? signedMilliseconds(trouble.jump, 'jump') : 0,
    strobeMs: 'strobe' in trouble ? signedMilliseconds(trouble.strobe, 'strobe') : 0,
    rate: 'drift' in trouble ? 1 + trouble.drift : 1,
  };
  return { type: 'clock', target, rule, ...timed(options) };
}

export function starveFault(target: Target, of: Shortage, options: FaultOptions): FaultCommand {
  if ('cpu' in of) return { type: 'throttle', target, share: of.cpu, ...timed(options) };
  const limit =
    'files' in of
      ? ({ resource: 'files', more: of.files } as const)
      : ({ resource: 'memory', more: accepted(parseMemory(of.memory)) } as const);
  return { type: 'limit', target, limit, ...timed(options) };
}

export function damageFault(
  target: Target,
  what: CommandOf<'damage'>['what'],
  options: FaultOptions & Forceable,
): FaultCommand {
  return { type: 'damage', target, what, isForced: options.force === true, ...timed(options) };
}

export function changeFault(change: ClusterChange, options: FaultOptions): FaultCommand {
  return { ...untimedChange(change), ...timed(options) };
}

function untimedChange(change: ClusterChange): FaultCommand {
  if (change === 'restore') return untimedChange({ restore: {} });
  if (typeof change === 'string') return { type: change };
  if ('restore' in change)
    return { type: 'restore', bump: change.restore.bumpRevision ?? 0, isForced: change.restore.force === true };
  if ('replace' in change) {
    const { replace: target, learner = false, force = false, newAddress } = change;
    return {
      type: 'replace',
      target,
      isLearnerFirst: learner,
      isForced: force,
      ...(newAddress === true && { hasNewAddress: true }),
    };
  }
  if ('remove' in change) return { type: 'remove', target: change.remove, isForced: change.force === true };
  if ('outdate' in change) return { type: 'outdate', target: change.outdate };
  if ('alarm' in change) return { type: 'alarm', target: change.of, alarm: change.alarm };
  if ('defrag' in change) return { type: 'defrag', target: change.defrag };
  return { type: 'elections', everyMs: milliseconds(change.elections, 'elections') };
}

function timed(options: FaultOptions): Timed {
  return options.for === undefined ? {} : { forMs: milliseconds(options.for, 'for') };
}

function flapping(options: MessageOptions): Timed {
  return { ...timed(options), ...(options.flap !== undefined && { flapMs: milliseconds(options.flap, 'flap') }) };
}

function linksOf(texts: readonly string[]): readonly LinkSpec[] {
  if (!Array.isArray(texts)) throw new TypeError(`links: expected a list such as ['etcd1>etcd2'], not ${texts}`);
  return accepted(parseLinks(texts));
}

function accepted<T>(result: Result<T, string>): T {
  if (!result.ok) throw new ClusterError('refused', result.error);
  return result.value;
}
