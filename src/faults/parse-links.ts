/** Parses the words of faults on links: partition, delay, loss. Pure. */

import { err, ok, type Result } from '../base/result.ts';
import { type CutMode, cutModes } from '../etcd/admin-protocol.ts';
import type { FaultCommand, LinkChoice, LinkSpec, Partition } from './command.ts';
import { delayMaxMs, messageType } from './limits.ts';
import { type Flags, formatMs, milliseconds, only, possibleFlags, shareOf, type Words } from './words.ts';

/** The flags that say when and for which messages, not where. */
const generalFlags: Flags = { messages: 'value', flap: 'value', for: 'value' };

export const partitionFlags: Flags = {
  isolate: 'value',
  halves: 'optional',
  bridge: 'value',
  ring: 'none',
  link: 'value',
  'leader-outbound': 'none',
  'leader-inbound': 'none',
  majority: 'none',
  minority: 'none',
  mode: 'value',
  ...generalFlags,
};
export const linkFlags: Flags = { link: 'value', member: 'value', ...generalFlags };

export function partitionCommand(words: Words): Result<FaultCommand, string> {
  if (words.operands.length > 0) {
    return err(`${words.operands.join(' ')}: say how with a flag, as in --isolate ${words.operands[0]}`);
  }
  const shapes = [...words.flags.keys()].filter((name) => name !== 'mode' && !Object.hasOwn(generalFlags, name));
  const [shape, another] = shapes;
  if (shape === undefined) return err(`say how; ${possibleFlags(partitionFlags)}`);
  if (another !== undefined) return err(`--${shape} and --${another} are two partitions: inject one after the other`);
  const partition = partitionOf(shape, words.flags.get(shape) ?? []);
  if (!partition.ok) return partition;
  const mode = modeOf(words);
  if (!mode.ok) return mode;
  const messages = messagesOf(words);
  if (!messages.ok) return messages;
  return ok({ type: 'partition', partition: partition.value, mode: mode.value, messages: messages.value });
}

function partitionOf(shape: string, values: readonly string[]): Result<Partition, string> {
  const [value = '', second] = values;
  if (second !== undefined && shape !== 'link') return err(`--${shape} is given twice`);
  switch (shape) {
    case 'isolate':
    case 'bridge':
      return ok({ type: shape, target: value });
    case 'halves': {
      const group = value.split(',').filter((name) => name !== '');
      return ok({ type: 'halves', group: group.length === 0 ? null : group });
    }
    case 'link': {
      const links = parseLinks(values);
      return links.ok ? ok({ type: 'links', links: links.value }) : links;
    }
    case 'ring':
    case 'leader-outbound':
    case 'leader-inbound':
    case 'majority':
    case 'minority':
      return ok({ type: shape });
    default:
      return err(`there is no --${shape}`);
  }
}

function modeOf({ flags }: Words): Result<CutMode, string> {
  const word = flags.get('mode')?.at(-1) ?? 'hold';
  const mode = cutModes.find((one) => one === word);
  return mode === undefined ? err(`--mode is hold, drop or reset, not ${word}`) : ok(mode);
}

function messagesOf({ flags }: Words): Result<readonly string[] | null, string> {
  const given = flags.get('messages');
  if (given === undefined) return ok(null);
  const messages = given.flatMap((text) => text.split(',')).filter((name) => name !== '');
  const wrong = messages.find((name) => !messageType.test(name));
  return wrong === undefined && messages.length > 0
    ? ok(messages)
    : err(`--messages takes types of Raft messages such as MsgApp,MsgHeartbeat, not ${wrong ?? 'nothing'}`);
}

/** Parses links such as `A>B,C=D`. */
export function parseLinks(values: readonly string[]): Result<readonly LinkSpec[], string> {
  const links: LinkSpec[] = [];
  for (const text of values.flatMap((value) => value.split(','))) {
    const [, from, sign, to] = /^([^<>=,]+)([<>=])([^<>=,]+)$/.exec(text) ?? [];
    if (from === undefined || to === undefined) {
      return err(
        `${text === '' ? '--link' : text} is no link: write 'etcd1>etcd2' for one direction, etcd1=etcd2 for both`,
      );
    }
    if (from === to) return err(`${text}: a member has no link to itself`);
    links.push(sign === '<' ? { from: to, to: from, bothWays: false } : { from, to, bothWays: sign === '=' });
  }
  return ok(links);
}

function linkChoice({ flags }: Words): Result<LinkChoice, string> {
  const links = flags.get('link');
  const members = flags.get('member');
  if (links !== undefined && members !== undefined) return err('--link and --member exclude each other');
  if (members !== undefined) {
    const target = only(members, 'which member');
    return target.ok ? ok({ type: 'member', target: target.value }) : target;
  }
  if (links === undefined) return ok({ type: 'all' });
  const parsed = parseLinks(links);
  return parsed.ok ? ok({ type: 'links', links: parsed.value }) : parsed;
}

export function delayCommand(words: Words): Result<FaultCommand, string> {
  const time = only(words.operands, 'how much, as in 50ms or 50ms±20ms');
  if (!time.ok) return time;
  const [, base = '', jitter] = /^(.+?)(?:(?:\u00b1|\+-|\+\/-)(.+))?$/.exec(time.value) ?? [];
  const delayMs = milliseconds(base);
  const jitterMs = jitter === undefined ? 0 : milliseconds(jitter);
  if (delayMs === null || jitterMs === null || delayMs === 0) {
    return err(`${time.value} is no delay such as 50ms or 50ms±20ms, of ${formatMs(delayMaxMs)} at most`);
  }
  if (jitterMs > delayMs) return err(`${time.value}: it cannot vary by more than the delay`);
  const links = linkChoice(words);
  if (!links.ok) return links;
  const messages = messagesOf(words);
  return messages.ok
    ? ok({ type: 'delay', links: links.value, delayMs, jitterMs, messages: messages.value })
    : messages;
}

export function lossCommand(words: Words): Result<FaultCommand, string> {
  const text = only(words.operands, 'how much, as in 5%');
  if (!text.ok) return text;
  const share = shareOf(text.value);
  if (share === null) return err(`${text.value} is no share of messages such as 5%`);
  const links = linkChoice(words);
  if (!links.ok) return links;
  const messages = messagesOf(words);
  return messages.ok ? ok({ type: 'loss', links: links.value, share, messages: messages.value }) : messages;
}
