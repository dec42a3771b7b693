/** The fault `call` as words, as JSON, and as a sentence. Pure. */

import {
  type Fields,
  flag,
  integerFrom,
  listOf,
  numberFrom,
  orElse,
  orNull,
  text,
  variants,
} from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { type CallEffect, type CallFault, needsHttp1 } from '../model/call.ts';
import { formatLinks, type LinkSpec, linksField, parseLinks } from '../model/link-words.ts';
import {
  delayMaxMs,
  type Flags,
  flagValue,
  flagWords,
  formatMs,
  formatShare,
  milliseconds,
  oneFlagOf,
  shareField,
  shareOf,
  type Words,
} from '../model/words.ts';

export interface CallCommand extends CallFault {
  readonly type: 'call';
  readonly links: readonly LinkSpec[];
}

const countMax = 1_000_000;
const effects = [
  'lose-request',
  'lose-response',
  'close',
  'late',
  'kill-caller',
  'status',
  'status-after',
  'before',
  'after',
  'hold-request',
  'hold-response',
] as const;
const sizePattern = /^\d+(?::\d+)?$/;

export const callFlags = {
  link: {
    takes: 'value',
    isRepeatable: true,
    valueName: 'LINK',
    summary: 'A>B for the calls of A to B, A=B for those of both',
  },
  match: { takes: 'value', valueName: 'TEXT', summary: 'Only calls whose label contains this' },
  label: { takes: 'value', valueName: 'LABEL', summary: 'Only calls with exactly this label' },
  follows: { takes: 'value', valueName: 'LABEL', summary: 'Only calls right after one with this label' },
  'except-size': { takes: 'value', valueName: 'SIZES', summary: 'Not the calls of these sizes, such as heartbeats' },
  nth: { takes: 'value', valueName: 'N', summary: 'Begin with this call (default 1)' },
  times: { takes: 'value', valueName: 'N', summary: 'Hit this many calls, or all (default 1)' },
  share: { takes: 'value', valueName: 'PERCENT', summary: 'Hit this share of the calls, as in 20%' },
  'lose-request': { summary: 'Reset the connection instead of sending the request' },
  'lose-response': { summary: 'Reset the connection instead of sending the response' },
  close: { summary: 'Close the connection instead of sending the response' },
  late: { takes: 'value', valueName: 'TIME', summary: 'Hold the response for this time' },
  'kill-caller': { summary: 'Kill the caller before it gets the response' },
  status: { takes: 'value', valueName: 'CODE', summary: 'Respond with this HTTP status' },
  'retry-after': { takes: 'value', valueName: 'SECONDS', summary: 'With --status: the seconds in Retry-After' },
  'status-after': { takes: 'value', valueName: 'CODE', summary: 'Replace the response with this HTTP status' },
  before: { takes: 'value', valueName: 'FAULT', summary: 'Inject this fault while the request is held' },
  after: { takes: 'value', valueName: 'FAULT', summary: 'Inject this fault while the response is held' },
  'hold-request': { summary: 'Hold the request until the fault is healed' },
  'hold-response': { summary: 'Hold the response until the fault is healed' },
} as const satisfies Flags;

const labelField = orElse(text(/./, 'a label such as commit'), undefined);
const faultField = text(/./, 'the words of a fault');

export const callFields: Fields<Omit<CallCommand, 'type'>> = {
  links: linksField,
  label: labelField,
  match: labelField,
  follows: labelField,
  exceptSizes: orElse(listOf(text(sizePattern, 'sizes such as "14" or "14:5"')), undefined),
  nth: integerFrom(1, countMax),
  labelsOnly: orElse(flag, undefined),
  times: orNull(integerFrom(1, countMax)),
  share: shareField,
  effect: variants<CallEffect>({
    'lose-request': {},
    'lose-response': {},
    close: {},
    'hold-request': {},
    'hold-response': {},
    'kill-caller': {},
    late: { delayMs: numberFrom(1, delayMaxMs) },
    status: { status: integerFrom(400, 599), retryAfterSeconds: orNull(integerFrom(0, countMax)) },
    'status-after': { status: integerFrom(400, 599) },
    before: { fault: faultField },
    after: { fault: faultField },
  }),
};

export function parseCall(words: Words): Result<CallCommand, string> {
  const { operands, flags } = words;
  if (operands.length > 0)
    return err(
      `unexpected argument ${operands[0]}: use flags, and quote values with spaces, as in --link web=db --match 'insert into'`,
    );
  for (const [name, values] of flags) {
    if (name !== 'link' && values.length > 1) return err(`--${name} is given twice`);
    if (['label', 'match', 'follows'].includes(name) && values[0] === '')
      return err(`--${name} is empty: expected a call's label, such as commit`);
  }
  const links = parseLinks(flags.get('link') ?? []);
  if (!links.ok) return links;
  if (links.value.length === 0) return err("name the caller and the server, as in --link 'web>db'");
  const effect = parseEffect(words);
  if (!effect.ok) return effect;
  const counts = parseCounts(words);
  if (!counts.ok) return counts;
  const [label, match, follows] = ['label', 'match', 'follows'].map((name) => flagValue(words, name));
  const exceptSizes = flagValue(words, 'except-size')?.split(',');
  if (exceptSizes?.some((size) => !sizePattern.test(size)))
    return err(`invalid --except-size ${exceptSizes}: expected bytes as REQUEST or REQUEST:RESPONSE, as in 14,30:5`);
  return ok({
    type: 'call',
    links: links.value,
    effect: effect.value,
    ...counts.value,
    ...(label && { label }),
    ...(match && { match }),
    ...(follows && { follows }),
    ...(exceptSizes && { exceptSizes }),
  });
}

function parseCounts(words: Words): Result<Pick<CallFault, 'nth' | 'times' | 'share'>, string> {
  const percentage = flagValue(words, 'share');
  const share = percentage === null ? 1 : percentage.endsWith('%') ? shareOf(percentage) : null;
  if (share === null) return err(`invalid --share ${percentage}: expected a percentage such as 20%`);
  const nth = parseInteger('nth', flagValue(words, 'nth') ?? '1', 1, countMax);
  if (!nth.ok) return nth;
  const limit = flagValue(words, 'times') ?? (percentage === null ? '1' : 'all');
  const times = limit === 'all' ? ok(null) : parseInteger('times', limit, 1, countMax);
  return times.ok ? ok({ nth: nth.value, times: times.value, share }) : err(`${times.error}, or all`);
}

function parseEffect(words: Words): Result<CallEffect, string> {
  const names = effects.map((name) => `--${name}`);
  const chosen = oneFlagOf(words, effects, `missing effect: expected ${listed(names, 'or')}`);
  if (!chosen.ok) return chosen;
  const type = chosen.value;
  const [value, retryAfter] = [flagValue(words, type) ?? '', flagValue(words, 'retry-after')];
  if (type === 'status') {
    const status = parseInteger(type, value, 400, 599);
    if (!status.ok) return status;
    const seconds =
      retryAfter === null ? ok(null) : parseInteger('retry-after', retryAfter.replace(/(?<=\d)s$/, ''), 0, countMax);
    return seconds.ok ? ok({ type, status: status.value, retryAfterSeconds: seconds.value }) : seconds;
  }
  if (retryAfter !== null) return err('--retry-after needs --status');
  if (type === 'status-after') {
    const status = parseInteger(type, value, 400, 599);
    return status.ok ? ok({ type, status: status.value }) : status;
  }
  if (type === 'before' || type === 'after') return ok({ type, fault: value });
  if (type !== 'late') return ok({ type });
  const delayMs = milliseconds(value) ?? 0;
  return delayMs >= 1 ? ok({ type, delayMs }) : err(`invalid --late ${value}: expected a time from 1ms to 1m`);
}

function parseInteger(flag: string, value: string, min: number, max: number): Result<number, string> {
  const isValid = /^\d+$/.test(value) && Number(value) >= min && Number(value) <= max;
  return isValid ? ok(Number(value)) : err(`invalid --${flag} ${value}: expected an integer from ${min} to ${max}`);
}

export function callWords(command: CallCommand): readonly string[] {
  const { links, label = null, match = null, follows = null, exceptSizes, nth, times, share, effect } = command;
  return flagWords({
    link: formatLinks(links),
    label,
    match,
    follows,
    'except-size': exceptSizes?.join(',') ?? null,
    nth: nth > 1 && String(nth),
    times: times !== (share < 1 ? null : 1) && String(times ?? 'all'),
    share: share < 1 && formatShare(share),
    ...effectFlags(effect),
  });
}

function effectFlags(effect: CallEffect): Readonly<Record<string, string | true | null>> {
  if (effect.type === 'late') return { late: formatMs(effect.delayMs) };
  if (effect.type === 'status')
    return { status: String(effect.status), 'retry-after': effect.retryAfterSeconds?.toString() ?? null };
  if (effect.type === 'status-after') return { 'status-after': String(effect.status) };
  return { [effect.type]: 'fault' in effect ? effect.fault : true };
}

/** Returns a clause such as `response lost for the next call "commit"`. */
export function callText({ label, match = label, nth, times, share, effect }: CallFault): string {
  const amount = times === null ? 'all calls' : times === 1 ? 'the next call' : `the next ${times} calls`;
  const skipped = nth > 1 ? ` after skipping ${nth - 1}` : '';
  const chance = share < 1 ? ` with a chance of ${formatShare(share)}` : '';
  const protocol = needsHttp1(effect) ? ', only in plain HTTP/1' : '';
  return `${effectText(effect)}${chance} for ${amount}${match === undefined ? '' : ` "${match}"`}${skipped}${protocol}`;
}

export function effectText(effect: CallEffect): string {
  switch (effect.type) {
    case 'lose-request':
      return 'request lost';
    case 'lose-response':
      return 'response lost';
    case 'hold-request':
      return 'request held';
    case 'hold-response':
      return 'response held';
    case 'close':
      return 'closed without a response';
    case 'status-after':
      return `response replaced by status ${effect.status}`;
    case 'kill-caller':
      return 'caller killed';
    case 'late':
      return `response ${formatMs(effect.delayMs)} late`;
    case 'status':
      return `status ${effect.status}`;
    case 'before':
      return `\`${effect.fault}\` before the request`;
    case 'after':
      return `\`${effect.fault}\` before the response`;
  }
}
