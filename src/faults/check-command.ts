/** Checks faults that other programs send as JSON. docs/reference/control-protocol.md describes their fields. Pure. */

import { flag, listOf, numberFrom, object, oneOf, orNull, text, variants, where } from '../base/json-check.ts';
import { err, ok, type Result } from '../base/result.ts';
import { cutModes } from '../etcd/admin-protocol.ts';
import {
  alarmNames,
  damages,
  type FaultCommand,
  type LinkChoice,
  type LinkSpec,
  type Partition,
  type ResourceLimit,
  type UntimedCommand,
} from './command.ts';
import {
  delayMaxMs,
  diskErrors,
  driftMax,
  everyMinMs,
  flapMinMs,
  forMaxMs,
  jumpMaxMs,
  messageType,
  moreBytesMax,
  moreFilesMax,
  shareMin,
} from './limits.ts';
import { faultFlags } from './parse.ts';

/** Times shorter than a microsecond could not be written as words. */
const leastMs = 0.001;

const target = text(/./, 'the name of a process, or leader, follower or random');
const messages = orNull(listOf(text(messageType, 'a type of Raft message such as MsgApp')));
const share = numberFrom(shareMin, 1);

const links = listOf(
  where(
    object<LinkSpec>({ from: target, to: target, bothWays: flag }),
    ({ from, to }) => from !== to,
    'a link between two members',
  ),
);
const partition = variants<Partition>({
  isolate: { target },
  halves: { group: orNull(listOf(target)) },
  bridge: { target },
  ring: {},
  links: { links },
  'leader-outbound': {},
  'leader-inbound': {},
  majority: {},
  minority: {},
});
const linkChoice = variants<LinkChoice>({ all: {}, member: { target }, links: { links } });

const disk = where(
  object({ slowMs: numberFrom(0, delayMaxMs), error: orNull(oneOf(diskErrors)), isFull: flag }),
  ({ slowMs, error, isFull }) => slowMs > 0 || error !== null || isFull,
  'something that is wrong with the disk',
);
const jump = numberFrom(-jumpMaxMs, jumpMaxMs);
const clock = where(
  object({ jumpMs: jump, strobeMs: jump, rate: numberFrom(1 - driftMax, 1 + driftMax) }),
  ({ jumpMs, strobeMs, rate }) => [jumpMs !== 0, strobeMs !== 0, rate !== 1].filter((is) => is).length === 1,
  'one thing that is wrong with the clock',
);
const limit = where(
  object<ResourceLimit>({ resource: oneOf(['files', 'memory']), more: numberFrom(0, moreBytesMax) }),
  ({ resource, more }) => Number.isInteger(more) && (resource === 'memory' || more <= moreFilesMax),
  `a whole number, and ${moreFilesMax} files at most`,
);

const command = variants<UntimedCommand>({
  kill: { target, losesUnsynced: flag, tearsWal: flag },
  stop: { target },
  restart: { target },
  pause: { target },
  resume: { target },
  'move-leader': { to: orNull(target) },
  partition: { partition, mode: oneOf(cutModes), messages },
  delay: {
    links: linkChoice,
    delayMs: numberFrom(leastMs, delayMaxMs),
    jitterMs: numberFrom(0, delayMaxMs),
    messages,
  },
  loss: { links: linkChoice, share, messages },
  disk: { target, rule: disk },
  clock: { target, rule: clock },
  damage: { target, what: oneOf(damages), isForced: flag },
  replace: { target, isLearnerFirst: flag, isForced: flag },
  remove: { target, isForced: flag },
  alarm: { target, alarm: oneOf(alarmNames) },
  compact: {},
  defrag: { target },
  'rolling-restart': {},
  elections: { everyMs: numberFrom(everyMinMs, delayMaxMs) },
  throttle: { target, share: where(share, (one) => one < 1, 'less than 1') },
  limit: { target, limit },
  outdate: { target },
  heal: { ids: (value, at) => (value === 'all' ? ok(value) : listOf(text(/./, 'the id of a fault'))(value, at)) },
  list: {},
});

/** Returns the command, or says which of its fields is wrong. */
export function checkFaultCommand(value: object): Result<FaultCommand, string> {
  const { forMs, flapMs, ...untimed }: { readonly forMs?: unknown; readonly flapMs?: unknown } = value;
  const checked = command(untimed, 'fault');
  if (!checked.ok) return checked;
  if (checked.value.type === 'delay' && checked.value.jitterMs > checked.value.delayMs) {
    return err('fault.jitterMs: expected no more than delayMs');
  }
  const flags = faultFlags[checked.value.type];
  const healing = checkTime(forMs, 'fault.forMs', 'for' in flags ? 1 : null);
  if (!healing.ok) return healing;
  const flapping = checkTime(flapMs, 'fault.flapMs', 'flap' in flags ? flapMinMs : null);
  if (!flapping.ok) return flapping;
  return ok({
    ...checked.value,
    ...(healing.value !== null && { forMs: healing.value }),
    ...(flapping.value !== null && { flapMs: flapping.value }),
  });
}

/** Returns null if no time is given. `leastMs` is null if this fault can have none. */
function checkTime(value: unknown, at: string, leastMs: number | null): Result<number | null, string> {
  if (value === undefined) return ok(null);
  return leastMs === null ? err(`${at} is not known here`) : numberFrom(leastMs, forMaxMs)(value, at);
}
