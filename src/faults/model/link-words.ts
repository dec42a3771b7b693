/** The selection of links and messages for link faults, as arguments and as JSON. Pure. */
import { flag, listOf, object, orNull, text, variants, where } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { FlagRequirement } from './requirements.ts';
import type { Target } from './target-resolver.ts';
import { type Flags, flagWords, only, targetField, type Words } from './words.ts';

/** A link as people write it: `A>B` is one direction, `A=B` is both. */
export interface LinkSpec {
  readonly from: Target;
  readonly to: Target;
  readonly bothWays: boolean;
}

export type LinkChoice =
  /** All links of the cluster. */
  | { readonly type: 'all' }
  /** All links to and from a member. */
  | { readonly type: 'member'; readonly target: Target }
  | { readonly type: 'links'; readonly links: readonly LinkSpec[] };

/** What a fault on links applies to. */
export interface LinkScope {
  readonly links: LinkChoice;
  /** Types of Raft messages, or null for all. */
  readonly messages: readonly string[] | null;
}

export const scopeFlags = {
  link: { takes: 'value', isRepeatable: true, valueName: 'LINK', summary: 'A>B for one direction, A=B for both' },
  member: { takes: 'value', valueName: 'NAME', summary: 'All links of this process', values: 'targets' },
  messages: { takes: 'value', isRepeatable: true, valueName: 'TYPES', summary: 'Only these types of Raft messages' },
} as const satisfies Flags;

export const messagesRequirement: FlagRequirement<Pick<LinkScope, 'messages'>> = {
  flag: '--messages',
  isSet: ({ messages }) => messages !== null,
  requires: ['raft-link', 'bundled-link'],
};

const messageType = /^Msg[A-Za-z]+$/;

export const linksField = listOf(
  where(
    object<LinkSpec>({ from: targetField, to: targetField, bothWays: flag }),
    ({ from, to }) => from !== to,
    'a link between two members',
  ),
);
export const scopeFields = {
  links: variants<LinkChoice>({ all: {}, member: { target: targetField }, links: { links: linksField } }),
  messages: orNull(listOf(text(messageType, 'a type of Raft message such as MsgApp'))),
};

/** Adds what the `scopeFlags` say to a command. */
export function withScope<const C>(words: Words, command: C): Result<C & LinkScope, string> {
  const links = linkChoice(words);
  if (!links.ok) return links;
  const messages = parseMessages(words);
  return messages.ok ? ok({ ...command, links: links.value, messages: messages.value }) : messages;
}

export function scopeWords({ links, messages }: LinkScope): string[] {
  return flagWords({
    link: links.type === 'links' && formatLinks(links.links),
    member: links.type === 'member' && links.target,
    messages: messages?.join(',') ?? null,
  });
}

export function retargetScope<C extends LinkScope>(command: C, replace: (target: Target) => Target): C {
  const { links } = command;
  if (links.type === 'member') return { ...command, links: { ...links, target: replace(links.target) } };
  return links.type === 'all'
    ? command
    : { ...command, links: { ...links, links: retargetLinks(links.links, replace) } };
}

export function retargetLinks(links: readonly LinkSpec[], replace: (target: Target) => Target): LinkSpec[] {
  return links.map(({ from, to, bothWays }) => ({ from: replace(from), to: replace(to), bothWays }));
}

export function parseMessages({ flags }: Words): Result<readonly string[] | null, string> {
  const given = flags.get('messages');
  if (given === undefined) return ok(null);
  const messages = given.flatMap((text) => text.split(',')).filter((name) => name !== '');
  const wrong = messages.find((name) => !messageType.test(name));
  return wrong === undefined && messages.length > 0
    ? ok(messages)
    : err(`--messages takes types of Raft messages such as MsgApp,MsgHeartbeat, not ${wrong ?? 'nothing'}`);
}

export function formatLinks(links: readonly LinkSpec[]): string {
  return links.map(({ from, to, bothWays }) => `${from}${bothWays ? '=' : '>'}${to}`).join(',');
}

/** Parses links such as `A>B,C=D`. */
export function parseLinks(values: readonly string[]): Result<readonly LinkSpec[], string> {
  const links: LinkSpec[] = [];
  for (const text of values.flatMap((value) => value.split(','))) {
    const [, from, sign, to] = /^([^<>=,]+)([<>=])([^<>=,]+)$/.exec(text) ?? [];
    if (from === undefined || to === undefined) {
      return err(
        `${text === '' ? '--link' : text} is not a link: write 'etcd1>etcd2' for one direction, etcd1=etcd2 for both`,
      );
    }
    if (from === to) return err(`${text}: a link needs two different ends`);
    links.push(sign === '<' ? { from: to, to: from, bothWays: false } : { from, to, bothWays: sign === '=' });
  }
  return ok(links);
}

function linkChoice({ flags }: Words): Result<LinkChoice, string> {
  const links = flags.get('link');
  const members = flags.get('member');
  if (links !== undefined && members !== undefined) return err('--link and --member cannot be used together');
  if (members !== undefined) {
    const target = only(members, 'process name');
    return target.ok ? ok({ type: 'member', target: target.value }) : target;
  }
  if (links === undefined) return ok({ type: 'all' });
  const parsed = parseLinks(links);
  return parsed.ok ? ok({ type: 'links', links: parsed.value }) : parsed;
}
